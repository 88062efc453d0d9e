//go:build soak

package scenarios_test

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/forges/forgetest"
)

// withReader returns a world in which root b has applied some code that reads the one subnet of root a.
func withReader(t *testing.T, host, env, code string, edits ...func(*world, map[string]string)) *world {
	t.Helper()
	w := newWorld(t, host, []string{env}, append([]func(*world, map[string]string){withTerraform}, edits...)...)
	w.react = hosts[host](w)
	deliver(w, "network", subnets("a"))
	deliver(w, "reader", readerOf(w, "b", "a", code+"\n"+`output "seen" { value = net.last }`))
	return w
}

// addSubnet opens a pull request that changes the outputs of root a.
func addSubnet(w *world) *forgetest.Pull {
	return w.open(w.forge.User("bob"), "subnet", subnets("a", "b"))
}

func hasFollowed(w *world, reader string) bool {
	return output(w, reader, "seen") == output(w, "a", "last")
}

func wantFollowed(w *world, p *forgetest.Pull, reader string) {
	w.t.Helper()
	w.noted(p, "prod", ": applied")
	if !hasFollowed(w, reader) {
		w.t.Errorf("%s has %s, and a has %s", reader, output(w, reader, "seen"), output(w, "a", "last"))
	}
	w.check(cli.Audit(w.t.Context(), newCheckout(w).cliHost(), cli.AuditOptions{}))
}

// wantSecondApproval checks that root b waits, and that one more approval applies it.
func wantSecondApproval(w *world, p *forgetest.Pull) {
	w.t.Helper()
	line := w.line(p, "prod", "green-")
	if hasFollowed(w, "b") {
		w.t.Fatal("b applied a plan that nobody has seen")
	}
	w.say(p, remark{"alice", line, counted("")})
	wantFollowed(w, p, "b")
}

const plainReader = `resource "terraform_data" "node" { input = net.last }`

func TestPreviews(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		host, env, code string
		// note is a part of the plan's note. asks is set if the reader needs a second approval.
		note string
		asks bool
	}{
		"in a job":            {host: "job", code: plainReader, note: "(known after apply)"},
		"applying as a whole": {env: `"prod"`, code: plainReader, note: "(known after apply)"},
		"a list and a map that gain an element": {
			code: `resource "terraform_data" "node" { input = { list = net.ids, text = join(",", net.ids), map = net.by_name } }`, note: "(known after apply)",
		},
		"a replacement": {code: `resource "terraform_data" "node" { triggers_replace = net.last }`, note: "replace"},
		"a condition": {
			code: `resource "terraform_data" "node" { input = length(net.ids) > 1 && length(net.last) == 36 ? "public" : "private" }`, asks: true,
		},
		"a condition around the stand-in": {
			code: `resource "terraform_data" "node" { input = length(net.last) == 36 ? "public ${net.last}" : "private ${net.last}" }`, asks: true,
		},
		"a real ID that replaces another resource": {code: `
resource "terraform_data" "one" { triggers_replace = length(net.ids) > 1 && length(net.last) != 36 }
resource "terraform_data" "other" { triggers_replace = length(net.ids) > 1 && length(net.last) == 36 }`, note: "terraform_data.one", asks: true},
		"a hash": {code: `resource "terraform_data" "node" { input = md5(net.last) }`, note: "computes other values from it", asks: true},
		"a provisioner": {code: `
resource "terraform_data" "node" {
  provisioner "local-exec" { command = "echo ${net.last}" }
}`, note: "reaches a provisioner of `terraform", asks: true},
		"a data source": {code: `
data "terraform_remote_state" "other" {
  backend  = "local"
  config   = { path = data.terraform_remote_state.up.config.path }
  defaults = { id = net.last }
}`, note: "reaches `data.terraform", asks: true},
		"a sensitive value": {code: `resource "terraform_data" "node" { input = sensitive(net.last) }`, note: "reaches a sensitive value", asks: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := withReader(t, cmp.Or(c.host, "server"), cmp.Or(c.env, byRoot), c.code)
			p := addSubnet(w)
			w.noted(p, "prod", c.note)
			w.say(p, remark{"alice", w.line(p, "prod", "pr-"), counted("")})
			w.merge(p)
			if c.asks {
				wantSecondApproval(w, p)
			} else {
				wantFollowed(w, p, "b")
			}
		})
	}
}

func TestAPreviewAtTheGreenGate(t *testing.T) {
	t.Parallel()
	for _, env := range []string{byRoot, `"prod"`} {
		w := withReader(t, "server", env, plainReader)
		p := addSubnet(w)
		w.say(p, remark{"alice", w.line(p, "prod", "pr-"), counted("")})
		w.say(p, remark{"alice", "chant revoke", counted("")})
		w.merge(p)
		before := output(w, "a", "last")
		line := w.line(p, "prod", "green-")
		w.say(p, remark{"alice", line, counted("")})
		wantFollowed(w, p, "b")
		if output(w, "a", "last") == before {
			t.Error("a has not changed")
		}
	}
}

func TestAPreviewOutlastsAFreezeButNotAChangeByHand(t *testing.T) {
	t.Parallel()
	for _, byHand := range []bool{false, true} {
		w := withReader(t, "server", byRoot, plainReader)
		p := addSubnet(w)
		w.say(p, remark{"alice", w.line(p, "prod", "pr-"), counted("")}, remark{"robot-admin", "chant freeze prod b --reason test", counted("")})
		w.merge(p)
		w.noted(p, "prod", "frozen")
		if byHand {
			id := strings.Trim(output(w, "a", "last"), `"`)
			state := strings.ReplaceAll(string(forgetest.Must(os.ReadFile(w.state("a")))), id, "another")
			w.check(os.WriteFile(w.state("a"), []byte(state), 0o600))
		}
		w.say(p, remark{"robot-admin", "chant unfreeze prod b", counted("")})
		if byHand {
			wantSecondApproval(w, p)
		} else {
			wantFollowed(w, p, "b")
		}
	}
}

// withThirdRoot adds the empty root c.
func withThirdRoot(w *world, files map[string]string) {
	files["roots/c/main.tf"] = localBackend
	files["c.component.json"] = strings.ReplaceAll(files["b.component.json"], `"b"`, `"c"`)
	files["chant.workspace.json"] = strings.ReplaceAll(files["chant.workspace.json"], `"b"]`, `"b", "c"]`)
	files["chant.config.json"] = strings.Replace(files["chant.config.json"], `"roots": {`, fmt.Sprintf(`"roots": {"c": {"dir": "roots/c", "backendConfig": {"path": %q}}, `, w.state("c")), 1)
}

func TestAChainOfPreviews(t *testing.T) {
	t.Parallel()
	for _, frozen := range []string{"", "b", "c"} {
		w := withReader(t, "server", byRoot, plainReader, withThirdRoot)
		deliver(w, "chain", readerOf(w, "c", "b", `resource "terraform_data" "node" { input = net.seen }`+"\n"+`output "seen" { value = net.seen }`))
		p := addSubnet(w)
		w.say(p, remark{"alice", w.line(p, "prod", "pr-"), counted("")})
		if frozen != "" {
			w.say(p, remark{"robot-admin", "chant freeze prod " + frozen + " --reason test", counted("")})
		}
		w.merge(p)
		if frozen != "" {
			w.say(p, remark{"robot-admin", "chant unfreeze prod " + frozen, counted("")})
		}
		wantFollowed(w, p, "c")
	}
}

func TestOverlappingPreviewsNeedOneApprovalEach(t *testing.T) {
	t.Parallel()
	w := withReader(t, "server", byRoot, `
resource "terraform_data" "route" {
  for_each = net.by_name
  input    = each.value
}`)
	first := addSubnet(w)
	w.say(first, remark{"alice", w.line(first, "prod", "pr-"), counted("")}, remark{"robot-admin", "chant freeze prod --reason test", counted("")})
	w.merge(first)
	second := w.open(w.forge.User("bob"), "other", map[string]string{"roots/a/other.tf": `resource "terraform_data" "other" {}`})
	w.say(second, remark{"alice", w.line(second, "prod", "pr-"), counted("")})
	w.say(first, remark{"robot-admin", "chant unfreeze prod", counted("")})
	wantFollowed(w, first, "b")
	w.merge(second)
	wantFollowed(w, second, "b")
}

func TestARemovedOutputFailsItsReader(t *testing.T) {
	t.Parallel()
	w := withReader(t, "server", byRoot, plainReader)
	files := subnets("a")
	files["roots/a/main.tf"], _, _ = strings.Cut(files["roots/a/main.tf"], `output "last"`)
	p := w.open(w.forge.User("bob"), "remove", files)
	w.status(p, "chant/plan", "failure", "")
	w.noted(p, "prod", `"last"`)

	both := maps.Clone(files)
	maps.Copy(both, readerOf(w, "b", "a", `resource "terraform_data" "node" { input = try(net.last, "none") }`))
	deliver(w, "both", both)
}
