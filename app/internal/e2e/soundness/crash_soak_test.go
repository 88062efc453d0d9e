//go:build soak

package soundness_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgetest"
)

// Every fault alone, so that none hides behind another one.
func TestEachFaultAlone(t *testing.T) {
	t.Parallel()
	for _, f := range faults {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, project{roots: []root{{name: "app", tf: plain("one")}}}, settings{})
			w.start()
			w.ended(w.crashes([]fault{f}), "two")
		})
	}
}

// Whenever the server is killed or a request is lost, the pull request ends as it would without the fault.
func TestAKilledServerEndsWhereOneThatLivedEnds(t *testing.T) {
	t.Parallel()
	for lane := range lanes {
		t.Run(fmt.Sprintf("loop %d", lane+1), func(t *testing.T) {
			t.Parallel()
			var struck []fault
			for i := lane; i < len(faults); i += lanes {
				struck = append(struck, faults[i])
			}
			w := newWorld(t, project{roots: []root{{name: "app", tf: plain("one")}}}, settings{})
			w.start()
			w.ended(w.crashes(struck), "two")
		})
	}
}

// stage is the point between plan and apply at which a fault happens.
type stage int

const (
	planning stage = iota
	approving
	merging
	greening
)

// fault is a request or a Terraform command at which the server is killed, or loses the response.
type fault struct {
	name  string
	stage stage
	// request and command are alternatives: where the fault happens.
	request func(*world) func(request) bool
	when    when
	command string // of terraform
	place   string
	// late means that the interrupted request or command still completes, once the next server runs.
	late bool
	// lost: the server lives on and only the answer is lost.
	lost bool
}

// faults are in the order in which the loop comes to them.
var faults = []fault{
	{name: "after the delivery was acknowledged", stage: planning, request: api("GET", "/pulls/1$", ""), when: before},
	{name: "while the pull request is planned", stage: planning, command: "plan", place: "start"},
	{name: "after the plan was made and before it is stored", stage: planning, command: "show", place: "end"},
	{name: "before the note is posted", stage: planning, request: api("POST", "/issues/1/comments$", "chant-pr:prod"), when: before},
	{name: "after the note was posted", stage: planning, request: api("POST", "/issues/1/comments$", "chant-pr:prod"), when: after},
	{name: "the answer to the note is lost", stage: planning, request: api("POST", "/issues/1/comments$", "chant-pr:prod"), when: after, lost: true},
	{name: "before the plan's status is set", stage: planning, request: api("POST", "/statuses/", "planned: "), when: before},
	{name: "after the plan's status was set", stage: planning, request: api("POST", "/statuses/", "planned: "), when: after},
	{name: "the answer to the plan's status is lost", stage: planning, request: api("POST", "/statuses/", "planned: "), when: after, lost: true},

	{name: "before the comment is read", stage: approving, request: api("GET", "/issues/comments/", ""), when: before},
	{name: "before the approval is pushed", stage: approving, request: pushed(ledgerRef), when: before},
	{name: "the approval's push ends after the restart", stage: approving, request: pushed(ledgerRef), when: before, late: true},
	{name: "after the approval was pushed", stage: approving, request: pushed(ledgerRef), when: after},
	{name: "the answer to the approval's push is lost", stage: approving, request: pushed(ledgerRef), when: after, lost: true},
	{name: "after the approval's reaction", stage: approving, request: api("POST", "/reactions$", "+1"), when: after},
	{name: "after the note says who approved", stage: approving, request: api("PATCH", "/issues/comments/", "Approved by"), when: after},

	{name: "before the merge record is pushed", stage: merging, request: pushed(ledgerRef), when: before},
	{name: "the merge record's push ends after the restart", stage: merging, request: pushed(ledgerRef), when: before, late: true},
	{name: "after the merge record was pushed", stage: merging, request: pushed(ledgerRef), when: after},

	{name: "before the green tag is pushed", stage: greening, request: pushed("refs/tags/ci/green/"), when: before},
	{name: "after the green tag was pushed", stage: greening, request: pushed("refs/tags/ci/green/"), when: after},
	{name: "before the lease is pushed", stage: greening, request: pushed(leaseRefs), when: before},
	{name: "the lease's push ends after the restart", stage: greening, request: pushed(leaseRefs), when: before, late: true},
	{name: "after the lease was pushed", stage: greening, request: pushed(leaseRefs), when: after},
	{name: "before the base of the apply is pushed", stage: greening, request: base, when: before},
	{name: "after the base of the apply was pushed", stage: greening, request: base, when: after},
	{name: "while the green commit is planned", stage: greening, command: "plan", place: "start"},
	{name: "before the attempt is pushed", stage: greening, request: attempt, when: before},
	{name: "after the attempt was pushed", stage: greening, request: attempt, when: after},
	{name: "before terraform applies", stage: greening, command: "apply", place: "start"},
	{name: "terraform applies on while the next server starts", stage: greening, command: "apply", place: "start", late: true},
	{name: "after terraform applied", stage: greening, command: "apply", place: "end"},
	{name: "while the outputs of what was applied are read", stage: greening, command: "output", place: "start"},
	{name: "before the apply record is pushed", stage: greening, request: applyRecord, when: before},
	{name: "the apply record's push ends after the restart", stage: greening, request: applyRecord, when: before, late: true},
	{name: "after the apply record was pushed", stage: greening, request: applyRecord, when: after},
	{name: "after the note says applied", stage: greening, request: api("PATCH", "/issues/comments/", "applied"), when: after},
	{name: "after the apply's status was set", stage: greening, request: api("POST", "/statuses/", "applied: "), when: after},
}

const leaseRefs = "refs/chant/lease/"

func api(method, path, body string) func(*world) func(request) bool {
	return func(*world) func(request) bool { return call(method, path, body) }
}

func pushed(prefix string) func(*world) func(request) bool {
	return func(*world) func(request) bool { return push(prefix) }
}

// base, attempt and applyRecord match the three ledger pushes of an apply. They differ in what the ledger already has,
// and in whether Terraform has applied.
func base(w *world) func(request) bool {
	return func(r request) bool { return push(ledgerRef)(r) && !hasBase(w) }
}

func attempt(w *world) func(request) bool {
	return func(r request) bool { return push(ledgerRef)(r) && hasBase(w) && w.tool.runs("apply") == 0 }
}

func hasBase(w *world) bool { return len(w.onLedger(record.BasePath("", "prod"))) > 0 }

// applyRecord's push also releases the lease.
func applyRecord(w *world) func(request) bool {
	return func(r request) bool { return push(ledgerRef)(r) && w.tool.runs("apply") > 0 }
}

// lanes is the number of runs among which the faults are divided. Each run suffers its faults in turn, with a restart
// after each.
const lanes = 4

// crashes takes a pull request from plan to apply, with the given faults.
func (w *world) crashes(faults []fault) *forgetest.Pull {
	w.t.Helper()
	at := func(s stage, stimulus func()) {
		w.t.Helper()
		w.struck(slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return f.stage != s }), stimulus)
	}
	w.idle() // so that the next push is the one that is meant
	var pr *forgetest.Pull
	at(planning, func() { pr = w.propose("two", tf("app", plain("two"))) })
	line := w.line(pr, opOf(pr))
	w.awaitStatus(pr.Head(), "chant/plan", "success", "planned: 1 root")
	at(approving, func() { must(w.Forge.As(w.Alice).Comment(pr, line))(w.t) })
	w.awaitNote(pr, "Approved by")
	var merge string
	at(merging, func() { merge = must(pr.Merge("merge", w.Alice))(w.t) })
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "waits for the checks")
	at(greening, func() { w.green(merge) })
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.awaitNote(pr, "applied")
	return pr
}

// strike arms a fault, calls stimulus, and waits for the fault to happen. It leaves a killed server down until the next
// fault is armed, because the restart itself may trigger that one.
func (w *world) strike(f fault, stimulus func()) {
	w.t.Helper()
	w.t.Logf("fault: %s", f.name)
	if f.command != "" {
		stop := w.tool.at(w.t, f.command, f.place)
		w.resume()
		stimulus()
		stop.wait(w.ctx)
		w.server.kill()
		if f.late {
			w.start()
		}
		stop.release() // Terraform outlives the killed server
		return
	}
	pt := w.proxy.at(f.when, f.request(w))
	w.resume()
	stimulus()
	pt.wait(w.ctx, w.t)
	if f.lost {
		pt.on <- drop
		return
	}
	w.server.kill()
	if f.late {
		w.start()
		pt.on <- goOn
		return
	}
	pt.on <- drop
}

// resume starts the server where a fault left it down.
func (w *world) resume() {
	w.t.Helper()
	if !w.server.running() {
		w.start()
	}
}
