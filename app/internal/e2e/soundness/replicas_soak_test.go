//go:build soak

package soundness_test

import (
	"database/sql"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

// The forge sends nothing a second time, so the sweep finds what was said while
// the database was away.
func TestTwoReplicasLoseNothingWhenOneIsKilledAndTheirDatabaseStops(t *testing.T) {
	t.Parallel()
	names := []string{"one", "two", "three", "four"}
	p := project{}
	for _, name := range names {
		p.roots = append(p.roots, root{name: name, tf: plain("a")})
	}
	r := newReplicas(t, p, settings{})
	r.begin()

	held := r.tool.at(t, "plan", "start")
	var pulls []*forgetest.Pull
	for _, name := range names {
		pulls = append(pulls, r.propose(name, tf(name, plain("b"))))
	}
	held.wait(r.ctx)
	r.kill(0)
	held.release()
	var lines []string
	for _, pr := range pulls {
		lines = append(lines, r.line(pr, opOf(pr)))
	}

	r.run(0)
	if err := r.database.Stop(); err != nil {
		t.Fatal(err)
	}
	for i, pr := range pulls {
		must(r.Forge.As(r.Alice).Comment(pr, lines[i]))(t)
	}
	if err := r.database.Run(r.ctx); err != nil {
		t.Fatal(err)
	}
	r.sweep()
	for _, pr := range pulls {
		r.awaitNote(pr, "Approved by")
	}

	var newest string
	for _, pr := range pulls {
		newest = r.merged(pr, "squash")
	}
	r.green(newest)
	r.awaitStatus(newest, "chant/apply", "success", "applied: 4 roots")
	for _, pr := range pulls {
		r.awaitStatus(pr.Head(), "chant/apply", "success", "applied: 1 root")
		r.awaitNote(pr, "applied")
	}
	r.appliedOnce(pulls, names, newest)
}

func TestAnotherReplicaStopsOnlyTheStepThatWasLost(t *testing.T) {
	t.Parallel()
	r := newReplicas(t, chain("root"), settings{})
	pr, merge, net := r.applyingNet("start")
	i, stateDir := r.applier()
	r.loseMachine(r.running[i], stateDir, net)
	db := must(sql.Open("pgx", r.database.URL))(t)
	must(db.ExecContext(r.ctx, `UPDATE replicas SET seen_at = 0 WHERE id LIKE $1`, fmt.Sprintf("%%:%d:%%", r.running[i].cmd.Process.Pid)))(t)
	must(0, db.Close())(t)

	r.awaitStatus(merge, "chant/apply", "pending", "waits: net may still be applying on a lost machine; once it has ended, comment `chant apply prod net`")
	if n := r.tool.runs("apply"); n != 1 {
		t.Fatalf("terraform applied %d times before anyone checked the lost step", n)
	}
	must(r.Forge.As(r.Alice).Comment(pr, "chant apply prod net"))(t)
	r.awaitStatus(pr.Head(), "chant/apply", "success", "applied: 2 roots")
	r.holds("app", "two")
}

// appliedOnce checks that everything happened, and nothing twice.
func (r *replicas) appliedOnce(pulls []*forgetest.Pull, names []string, newest string) {
	r.t.Helper()
	for _, name := range names {
		r.holds(name, "b")
	}
	if n := r.tool.runs("apply"); n != len(names) {
		r.t.Errorf("terraform applied %d times, want once a root", n)
	}
	if got := r.applied("prod"); got != newest {
		r.t.Errorf("the ledger says %q was applied, want %q", got, newest)
	}
	r.idle()
	for _, pr := range pulls {
		if n := len(r.approvals(opOf(pr))); n != 1 {
			r.t.Errorf("%d approvals of #%d on the ledger, want one", n, pr.Number)
		}
		r.saidOnce(pr)
	}
	for i, s := range r.running {
		s.stop()
		if log := string(must(os.ReadFile(r.logOf(i)))(r.t)); !strings.Contains(log, `msg="job done"`) {
			r.t.Errorf("replica %d did no work", i)
		} else {
			for line := range strings.Lines(log) {
				if strings.Contains(line, "unknown revision") {
					r.t.Errorf("replica %d relied on a commit that only the other one had fetched: %s", i, line)
				}
			}
		}
	}
	r.settled()
}
