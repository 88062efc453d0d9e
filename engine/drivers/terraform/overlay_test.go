//go:build e2e || soak

package terraform

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

const (
	// upstreamCode changes cidr and zones, drops old and adds added. id is unknown, and key is sensitive.
	upstreamCode = `terraform {
  backend "local" {}
}
resource "terraform_data" "made" {}
output "cidr" { value = "new" }
output "same" { value = "same" }
output "zones" { value = toset(["b", "c"]) }
output "added" { value = 9007199254740993 }
output "id" { value = terraform_data.made.id }
output "key" {
  value     = "a secret key"
  sensitive = true
}
output "url" { value = nonsensitive("https://${var.password}@db") }
variable "password" {
  default   = "a long password"
  sensitive = true
}
`
	upstreamState = `{"version": 4, "serial": 1, "lineage": "l", "resources": [], "outputs": {
"cidr": {"value": "old", "type": "string"}, "same": {"value": "same", "type": "string"},
"old": {"value": "old", "type": "string"}, "zones": {"value": ["a"], "type": ["set", "string"]}}}`
	readerBlock = `data "terraform_remote_state" "up" {
  backend = "local"
  config  = { path = "STATES/net.tfstate" }
}
`
	upstreamBlock = "data.terraform_remote_state.up"
)

type overlayCase struct {
	files map[string]string // of the reader
	// blocks is Overlay.Blocks. The default is upstreamBlock, which reads nothing else.
	blocks map[string]bool
	// absent deletes the upstream's state.
	absent bool
	// want is the reader's output got, or else the start of the error.
	want string
}

func overlayCases() map[string]overlayCase {
	const outputs = upstreamBlock + ".outputs"
	reads := func(block, value string) map[string]string {
		return map[string]string{"read.tf": block + "output \"got\" { value = " + value + " }\n"}
	}
	with := func(arguments string) string { return strings.Replace(readerBlock, "\n}", "\n"+arguments+"\n}", 1) }
	const byName = `data "terraform_remote_state" "up" {
  %s
  backend = "local"
  config  = { path = "STATES/${%s}.tfstate" }
}
`
	return map[string]overlayCase{
		"changed, unchanged, added and removed outputs": {
			files: reads(readerBlock, outputs),
			want:  `{"added":9007199254740993,"cidr":"new","same":"same","zones":["b","c"]}`,
		},
		"a set stays a set": {
			files: reads(readerBlock+"resource \"terraform_data\" \"z\" { for_each = "+outputs+".zones }\n", "keys(terraform_data.z)"),
			want:  `["b","c"]`,
		},
		"a removed output has its default": {
			files: reads(with("defaults = { old = \"default\", cidr = \"default\" }"), "["+outputs+".old, "+outputs+".cidr]"),
			want:  `["default","new"]`,
		},
		"a condition sees only the new value": {
			files: reads(with("lifecycle {\npostcondition {\ncondition = self.outputs.cidr == \"new\"\nerror_message = \"Old.\"\n}\n}"), outputs+".cidr"),
			want:  `"new"`,
		},
		"count and a sensitive setting": {
			files: reads(fmt.Sprintf(byName, "count = 1", `sensitive("net")`), upstreamBlock+"[0].outputs.cidr"),
			want:  `"new"`,
		},
		"for_each over two states": {
			files:  reads(fmt.Sprintf(byName, `for_each = toset(["net", "other"])`, "sensitive(each.key)"), "[for s in "+upstreamBlock+" : s.outputs.cidr]"),
			blocks: map[string]bool{upstreamBlock: false},
			want:   `["new","old"]`,
		},
		"a module that is called for two states": {
			files: map[string]string{
				"m/main.tf": fmt.Sprintf(byName, "", "var.of") + "variable \"of\" {}\noutput \"all\" { value = " + outputs + " }\n",
				"read.tf": `module "a" {
  source = "./m"
  of     = "net"
}
module "b" {
  source   = "./m"
  for_each = { x = "other" }
  of       = each.value
}
output "got" { value = [module.a.all.cidr, module.a.all.added, module.b["x"].all.cidr, module.b["x"].all.old] }
`,
			},
			blocks: map[string]bool{"module.a." + upstreamBlock: true},
			want:   `["new",9007199254740993,"old","old"]`,
		},
		"JSON with an override": {
			files: map[string]string{
				"read.tf.json":  `{"data": {"terraform_remote_state": {"up": {"backend": "local", "config": {"path": "nowhere"}}}}, "output": {"got": {"value": "${[` + outputs + `.cidr, ` + outputs + `.same]}"}}}`,
				"a_override.tf": readerBlock,
			},
			want: `["new","same"]`,
		},
		"a state that does not exist yet": {files: reads(readerBlock, outputs+".cidr"), absent: true, want: `"new"`},
		"a block that reads another state than it seemed to": {
			files: reads(fmt.Sprintf(byName, "", `"other"`), outputs+".cidr"),
			want:  "chant cannot tell which state " + upstreamBlock + " of root app reads",
		},
		"a read that waits for a resource": {
			files: reads(with("depends_on = [terraform_data.first]")+"resource \"terraform_data\" \"first\" {}\n", outputs+".cidr"),
			want:  "root app reads " + upstreamBlock + " only during its apply",
		},
	}
}

func TestAReaderIsPlannedWithPlannedOutputs(t *testing.T) {
	t.Parallel()
	if testenv.Soak {
		testenv.AlsoWithOpenTofu(t)
	}
	up := newSite(t, map[string]string{"roots/net/main.tf": upstreamCode})
	up.write(up.state, map[string]string{"net.tfstate": upstreamState})
	planned := up.plan(up.driver()).Outputs
	if got, want := slices.Sorted(maps.Keys(planned)), []string{"added", "cidr", "old", "zones"}; !slices.Equal(got, want) {
		t.Fatalf("the plan offers %v to readers, want %v", got, want)
	}
	for name, c := range overlayCases() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := overlaidSite(t, c, planned)
			p, err := s.driver().Plan(t.Context(), s.target, nil)
			if err != nil {
				if err.Error() != c.want {
					t.Fatalf("got %v, want %s", err, c.want)
				}
				return
			}
			if got := p.Details.Outputs[0].After.String(); got != c.want || len(p.Warnings) > 0 {
				t.Errorf("got %s with the warnings %q, want %s", got, p.Warnings, c.want)
			}
			s.checkNothingRemains(p, c)
		})
	}
}

func overlaidSite(t *testing.T, c overlayCase, outputs map[string]engine.Output) *site {
	t.Helper()
	s := newSite(t, map[string]string{"roots/app/backend.tf": "terraform {\n  backend \"local\" {}\n}\n"})
	for name, text := range c.files {
		s.write(s.checkout, map[string]string{"roots/app/" + name: strings.ReplaceAll(text, "STATES", s.state)})
	}
	if !c.absent {
		s.write(s.state, map[string]string{"net.tfstate": upstreamState, "other.tfstate": upstreamState})
	}
	if c.blocks == nil {
		c.blocks = map[string]bool{upstreamBlock: true}
	}
	s.target.Member = "app"
	s.target.Root.Name = "app"
	s.target.Root.Dir = "roots/app"
	s.target.Root.BackendConfig = map[string]string{"path": s.statePath("app")}
	s.target.Overlays = []engine.Overlay{{
		Blocks: c.blocks, Outputs: outputs, Empty: c.absent,
		Matches: func(_, _ string, config digest.Value) bool {
			return tfjson.TextAt(config, "path") == s.statePath("net")
		},
	}}
	return s
}

func (s *site) checkNothingRemains(p engine.Planned, c overlayCase) {
	s.t.Helper()
	if _, err := os.Stat(filepath.Join(s.target.RunDir, layout.PlanFile)); err == nil || p.File != "" {
		s.t.Error("the plan is saved")
	}
	if state, _ := os.ReadFile(s.statePath("net")); c.absent != (state == nil) || !c.absent && string(state) != upstreamState {
		s.t.Errorf("the upstream's state is now %s", state)
	}
	if left, _ := filepath.Glob(filepath.Join(s.checkout, "roots/app/zzzz*")); len(left) > 0 {
		s.t.Errorf("the root still has %v", left)
	}
}
