//go:build e2e || soak

package terraform

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestAGroupCarriesAValueWithinOneApply(t *testing.T) {
	t.Parallel()
	testenv.AlsoWithOpenTofu(t)
	s := newSite(t, groupRoots())
	g := s.grouper()
	target := s.netAndApp()
	p := s.planGroup(g, target)
	want := []string{`app: create terraform_data.app["$${b}"]`, `app: create terraform_data.app["a"]`, "net: create terraform_data.net"}
	if diff := cmp.Diff(want, groupEntries(p)); diff != "" || p.NoChanges || p.Members[0].NoChanges {
		t.Errorf("planned (-want +got):\n%s", diff)
	}
	for _, m := range p.Members {
		if m.Part.Member.PlanDigest == nil || !digest.Same(*m.Part.Member.PlanDigest, p.Digest) || m.Part.Member.Member != m.Member {
			t.Errorf("%s: %+v", m.Member, m.Part.Member)
		}
	}
	out := s.applyGroup(g, p)
	if out.Error != "" || out.Unknown || statuses(out) != "net applied, app applied" {
		t.Fatalf("%s: %+v", statuses(out), out)
	}
	if got := text(out.Members[1].Outputs["apps"].Value); got != `["${b} in 10.0.0.0/8","a in 10.0.0.0/8"]` {
		t.Errorf("app has %s", got)
	}
	if o := out.Members[0].Outputs["secret"]; text(o.Value) != `"hidden-10.0.0.0/8"` || !o.Sensitive {
		t.Errorf("secret is %+v", o)
	}
	s.noLeftovers()
	// Planned alone afterwards, each root has no changes.
	for i, values := range []string{`{}`, `{"net":"10.0.0.0/8"}`} {
		if p := s.alone(target.Members[i], values); !p.NoChanges {
			t.Errorf("%s alone: %v", p.Target.Member, entries(p))
		}
	}
	again := target
	again.RunDir = shortDir(t)
	p = s.planGroup(g, again)
	if !p.NoChanges || !p.Members[0].NoChanges || !p.Members[1].NoChanges {
		t.Errorf("the group again: %v", groupEntries(p))
	}
	before := serialOf(t, s.stateOf("net"))
	if out := s.applyGroup(g, p); statuses(out) != "net no-changes, app no-changes" || serialOf(t, s.stateOf("net")) != before {
		t.Errorf("applied again: %s", statuses(out))
	}
}

// failing returns a root app in which one resource's provisioner runs the command, and another resource succeeds.
func failing(command string) string {
	return backend + `
variable "net" { type = string }
variable "names" { type = list(string) }
resource "terraform_data" "app" { input = var.net }
resource "terraform_data" "fails" {
  input = terraform_data.app.output
  provisioner "local-exec" {
    command     = "` + command + `"
    working_dir = path.module
  }
}
output "app" { value = terraform_data.fails.output }
`
}

func TestAGroupThatFailsHalfWayGivesEveryMemberWhatApplied(t *testing.T) {
	t.Parallel()
	files := groupRoots()
	files["roots/app/main.tf"] = failing("echo why >&2; exit 1")
	files["roots/last/main.tf"] = backend + "variable \"app\" { type = string }\nresource \"terraform_data\" \"last\" { input = var.app }\n"
	s := newSite(t, files)
	target := s.netAndApp()
	target.Members = append(target.Members, s.member("last", "", reads("app", "app", "app")))
	g := s.grouper()
	out := s.applyGroup(g, s.planGroup(g, target))
	if statuses(out) != "net applied, app partial, last not-started" || !strings.Contains(out.Error, "why") || out.Unknown {
		t.Errorf("%s: %+v", statuses(out), out)
	}
	for name, want := range map[string]string{"app": "applied", "fails": "failed, leaving a tainted object", "net": "not started"} {
		if got := out.Members[1].Progress.ResultOf(changeset.Entry{Address: "terraform_data." + name, Action: changeset.Create}).Describe(); got != want {
			t.Errorf("%s in app: got %q, want %q", name, got, want)
		}
	}
	if strings.Contains(out.Error, "module.m") || strings.Contains(out.Error, s.checkout) {
		t.Errorf("the error is %q", out.Error)
	}
	s.noLeftovers()
	if p := s.alone(target.Members[0], `{}`); !p.NoChanges {
		t.Errorf("net alone: %v", entries(p))
	}
	if got := s.stateOf("app").String(); !strings.Contains(got, `"name":"app"`) {
		t.Errorf("the state of app is %s", got)
	}
	// The same group can continue after the failure.
	files["roots/app/main.tf"] = failing("true")
	s.write(s.checkout, files)
	target.RunDir = shortDir(t)
	if out := s.applyGroup(g, s.planGroup(g, target)); statuses(out) != "net no-changes, app applied, last applied" {
		t.Errorf("then %s: %s", statuses(out), out.Error)
	}
}

// asKilled reports whether the outcomes fit a group that was killed after it created net, while it was creating app.
// Terraform may have saved part of the state by then, but OpenTofu saves nothing for 20 seconds.
func asKilled(t *testing.T, out engine.GroupOutcome) bool {
	t.Helper()
	binary, err := tool()
	if err != nil {
		t.Fatal(err)
	}
	if filepath.Base(binary) == "tofu" {
		return statuses(out) == "net failed, app failed"
	}
	return slices.Contains([]string{"net applied, app partial", "net partial, app partial"}, statuses(out))
}

func TestAGroupIsRefusedWhenAStateMovedSinceItsPlan(t *testing.T) {
	t.Parallel()
	s := newSite(t, groupRoots())
	g := s.grouper()
	target := s.netAndApp()
	p := s.planGroup(g, target)
	s.write(s.checkout, map[string]string{"roots/net/net.auto.tfvars": `cidr = "10.1.0.0/16"` + "\n"})
	s.apply(s.driver(), s.alone(target.Members[0], `{}`))
	out := s.applyGroup(g, p)
	if !out.Moved || statuses(out) != "net not-started, app not-started" || !strings.Contains(out.Error, "state of net") {
		t.Errorf("%s: %+v", statuses(out), out)
	}
	if !s.stateOf("app").IsAbsent() {
		t.Errorf("app was applied: %s", s.stateOf("app"))
	}
	s.noLeftovers()
}
