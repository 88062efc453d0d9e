//go:build soak

package soundness_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A change that reaches a component and the reader of its output is planned together,
// approved once and applied in one run, in which the value reaches its reader.
func TestAChangeOfWhatIsReadIsApprovedOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t, grouped(), settings{})
	w.start()
	for _, value := range []string{"two", "three"} {
		pr := w.changeBoth(value)
		w.approved(pr)
		w.green(w.merged(pr, "merge"))
		w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
		w.holds("net", value)
		w.holds("app", "reads "+value)
		if note := w.note(pr); !strings.Contains(note, "one group") || strings.Contains(note, "Round") {
			t.Errorf("the note of %s says\n%s", value, note)
		}
	}
	w.eachOnce("net", "app")
}

// A member of a group fails halfway. The others keep their results, and the next apply is of a smaller group, under the
// same approval.
func TestWhatAGroupLeftIsASmallerGroup(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{groups: true, roots: []root{
		{name: "net", tf: plain("one")}, {name: "app", tf: reader, vars: readsFrom("net")}, {name: "edge", tf: reader, vars: readsFrom("app")},
	}}, settings{})
	w.start()
	word := filepath.Join(w.State, "word.tfstate")
	pr := w.propose("two", map[string]string{
		"roots/net/main.tf": plain("two"), "roots/app/main.tf": late("two", word), "roots/edge/main.tf": reader + "# two\n",
	})
	w.approved(pr)
	merge := w.merged(pr, "merge")
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "failure", "app")
	w.holds("net", "two")
	w.holds("app", "reads two")
	w.holds("edge", "")
	before := must(os.ReadFile(w.StateFile("net")))(t)

	if err := os.WriteFile(word, []byte(aWord), 0o600); err != nil {
		t.Fatal(err)
	}
	must(w.Forge.As(w.Alice).Comment(pr, "chant apply"))(t)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("edge", "reads reads two two and more")
	w.eachOnce("net", "app", "edge")
	if n := w.tool.runs("apply"); n != 2 {
		t.Errorf("terraform applied %d times, want twice", n)
	}
	if after := must(os.ReadFile(w.StateFile("net")))(t); string(after) != string(before) {
		t.Error("net, which had applied, was applied again")
	}
	w.awaitNote(pr, "planned with `edge` as one group")
	if got := w.applied("prod"); got != merge {
		t.Errorf("the ledger says %q was applied, want %q", got, merge)
	}
}

// A value that a member reads from outside its group has changed since the plan: the whole group is held, planned
// again, and applied once its round is approved.
func TestAMovedInputHoldsAWholeGroupBack(t *testing.T) {
	t.Parallel()
	p := grouped()
	p.roots[1].tf, p.roots[1].vars = both, object{"from": readsFrom("net")["from"], "zone": readsFrom("dns")["from"]}
	p.roots = append(p.roots, root{name: "dns", tf: plain("one")})
	w := newWorld(t, p, settings{})
	if err := os.WriteFile(w.StateFile("dns"), []byte(dnsState("here")), 0o600); err != nil {
		t.Fatal(err)
	}
	w.start()
	pr := w.propose("two", map[string]string{"roots/net/main.tf": plain("two"), "roots/app/main.tf": both + "# two\n"})
	w.approved(pr)
	merge := w.merged(pr, "merge")
	planned := w.tool.at(t, "plan", "end") // wait for a plan: a show may belong to the pull request's text plan
	w.green(merge)
	planned.wait(w.ctx)
	if err := os.WriteFile(w.StateFile("dns"), []byte(dnsState("there")), 0o600); err != nil {
		t.Fatal(err)
	}
	planned.release()
	w.awaitRound(pr, "pr-apply-round-2")
	w.holds("net", "")
	w.holds("app", "")
	w.awaitNote(pr, "`app` reads `dns.value`: planned with `\"here\"`, now `\"there\"`")
	w.approveRound(pr, merge, "pr-apply-round-2")
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("net", "two")
	w.holds("app", "reads two in there")
	w.eachOnce("net", "app")
	if n := w.tool.runs("apply"); n != 1 {
		t.Errorf("terraform applied %d times, want once", n)
	}
}

// Without its key, a killed server's journal cannot be read. The apply names it and leaves it alone, and finishes it
// once the key is back.
func TestAJournalWithoutItsKeyWaits(t *testing.T) {
	t.Parallel()
	w := newWorld(t, grouped(), settings{})
	w.start()
	pr := w.changeBoth("two")
	w.approved(pr)
	merge := w.merged(pr, "merge")
	applied := w.tool.at(t, "apply", "end")
	w.green(merge)
	applied.wait(w.ctx)
	w.server.kill()
	applied.release()
	key := filepath.Join(w.Dir, "server", "groups.key")
	text := must(os.ReadFile(key))(t)
	if err := os.Remove(key); err != nil {
		t.Fatal(err)
	}
	w.start()
	w.watch.Busy = true
	w.awaitLog("reading the journal of a group")
	w.watch.Busy = false
	if n := len(w.journals()); n != 1 {
		t.Fatalf("%d journals are left, want the one there was", n)
	}
	w.holds("app", "") // the applied state is still only in the journal
	w.server.kill()
	if err := os.WriteFile(key, text, 0o600); err != nil {
		t.Fatal(err)
	}
	w.start()
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("net", "two")
	w.holds("app", "reads two")
	w.eachOnce("net", "app")
	if n := w.tool.runs("apply"); n != 1 {
		t.Errorf("terraform applied %d times, want once", n)
	}
}

// The database is lost, and with it the run. The environment's next apply restores the group members' states from the
// journal before it plans, using the operator's key.
func TestAJournalNobodyWorksOnIsEndedByTheNextApply(t *testing.T) {
	t.Parallel()
	w := newWorld(t, grouped(), settings{more: "groupKey: env:GROUP_KEY\n", env: []string{"GROUP_KEY=" + strings.Repeat("5a", 32)}})
	w.start()
	pr := w.changeBoth("two")
	w.approved(pr)
	merge := w.merged(pr, "merge")
	applied := w.tool.at(t, "apply", "end")
	w.green(merge)
	applied.wait(w.ctx)
	w.server.kill()
	applied.release()
	for _, file := range must(filepath.Glob(filepath.Join(w.Dir, "server", "chant.db*")))(t) {
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
	w.start()
	w.watch.Busy = true // no job recovers a group
	w.awaitLog("found an interrupted group apply")
	w.watch.Busy = false
	w.green(merge)
	w.awaitStatus(merge, "chant/apply", "success", "applied: 2 roots")
	w.awaitNote(pr, "| `net` | applied | 1 | 0 | 0 | 0 | #1")
	w.holds("net", "two")
	w.holds("app", "reads two")
	w.eachOnce("net", "app")
	if n := w.tool.runs("apply"); n != 1 {
		t.Errorf("terraform applied %d times, want once", n)
	}
}

// late is a root that reads another state after it has created its resource, and fails while that state is missing.
func late(value, path string) string {
	return header + fmt.Sprintf(`variable "from" { type = string }
resource "terraform_data" "service" {
  input = "reads ${var.from}"
}
data "terraform_remote_state" "word" {
  backend    = "local"
  config     = { path = %q }
  depends_on = [terraform_data.service]
}
output "value" { value = "${terraform_data.service.output} %s ${data.terraform_remote_state.word.outputs.word}" }
`, path, value)
}

const aWord = `{"version":4,"terraform_version":"1.11.4","serial":1,"lineage":"11111111-2222-3333-4444-555555555555","outputs":{"word":{"value":"and more","type":"string"}},"resources":[]}`

// An approval that is revoked before a group starts starts none of it.
func TestAGroupWhoseApprovalFellDoesNotStart(t *testing.T) {
	t.Parallel()
	w := newWorld(t, grouped(), settings{})
	w.start()
	pr := w.changeBoth("two")
	w.approved(pr)
	merge := w.merged(pr, "merge")
	planning := w.tool.at(t, "plan", "start")
	w.green(merge)
	planning.wait(w.ctx)
	w.Forge.Advance(2e9)
	w.revoked(pr, opOf(pr))
	planning.release()
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "not covered")
	if n := w.tool.runs("apply"); n != 0 {
		t.Errorf("terraform applied %d times", n)
	}
	w.holds("net", "")
	w.holds("app", "")
}

// both is a root that reads from two others.
const both = header + `variable "from" { type = string }
variable "zone" { type = string }
resource "terraform_data" "service" {
  input = "reads ${var.from} in ${var.zone}"
}
`

func dnsState(value string) string {
	return fmt.Sprintf(`{"version":4,"terraform_version":"1.11.4","serial":1,"lineage":"11111111-2222-3333-4444-666666666666","outputs":{"value":{"value":%q,"type":"string"}},"resources":[]}`, value)
}
