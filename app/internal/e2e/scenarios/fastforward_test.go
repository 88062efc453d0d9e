//go:build e2e || soak

package scenarios_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgetest"
)

// mergeCommit makes a commit on the forge whose first parent is ours.
func (w *world) mergeCommit(ours, theirs string) string {
	w.t.Helper()
	tree := strings.TrimSpace(gittest.Run(w.t, w.repo.Dir(), "merge-tree", "--write-tree", ours, theirs))
	return strings.TrimSpace(gittest.Run(w.t, w.repo.Dir(), "commit-tree", "-m", "Merge", "-p", ours, "-p", theirs, tree))
}

// update merges main into a pull request's branch, as the button "Update branch" does.
func (w *world) update(p *forgetest.Pull, branch string) {
	w.t.Helper()
	w.check(w.repo.ForcePush(branch, w.mergeCommit(p.Head(), "main"), w.forge.User("bob")))
	w.pushed(p)
}

func (w *world) fastForward(p *forgetest.Pull) {
	w.t.Helper()
	w.check(w.repo.ForcePush("main", p.Head(), w.forge.User("alice")))
	w.react(merged, p)
}

var fastForwards = []struct {
	name, hosts, env string
	play             func(w *world)
}{
	{"the applied commit becomes a second parent", "job", `"applyBy": "environment"`, func(w *world) {
		p := w.propose("b", "second")
		earlier := w.ship("prod", "a", "second")
		later := w.propose("a", "third") // its plan has the base that is about to leave the first parents
		w.approve(later, "prod", "pr-")
		w.update(p, "b-second")
		w.approve(p, "prod", "pr-")
		w.fastForward(p)
		w.status(p, "chant/apply", "success", "applied: 1 root")
		w.holds("b", "second")
		w.merge(later)
		w.status(later, "chant/apply", "success", "applied: 1 root")
		w.holds("a", "third")
		w.status(earlier, "chant/apply", "success", "applied: 1 root")
		w.audited("pr-1", "pr-2", "pr-3")
	}},
	{"the author pulls the update into commits of their own", "soak", `"applyBy": "root"`, func(w *world) {
		p := w.propose("b", "second")
		first := p.Head()
		w.ship("prod", "a", "second")
		updated := w.mergeCommit(first, "main")
		local := forgetest.Must(p.Push(root("b", "third"), w.forge.User("bob")))
		w.check(w.repo.ForcePush("b-second", w.mergeCommit(local, updated), w.forge.User("bob")))
		forgetest.Must(p.Push(root("b", "fourth"), w.forge.User("bob")))
		w.pushed(p)
		w.approve(p, "prod", "pr-")
		w.fastForward(p)
		w.status(p, "chant/apply", "success", "applied: 1 root")
		w.holds("b", "fourth")
		w.audited("pr-1", "pr-2")
	}},
	{"a revoked merge that becomes a second parent still waits", "soak", `"applyBy": "root"`, func(w *world) {
		w.ship("prod", "b", "second")
		p, revoked := w.propose("b", "third"), w.propose("a", "second")
		w.approve(revoked, "prod", "pr-")
		w.say(revoked, remark{"alice", "chant freeze prod a --reason audit", counted("")})
		w.merge(revoked)
		w.noted(revoked, "prod", "is frozen by")
		w.update(p, "b-third")
		w.approve(p, "prod", "pr-")
		w.fastForward(p)
		w.noted(p, "prod", ": applied")
		w.say(revoked, remark{"alice", "chant revoke", counted("")}, remark{"alice", "chant unfreeze prod", counted("")})
		w.noted(revoked, "prod", "revoked")
		w.holds("a", "first")
		w.approve(revoked, "prod", "green-")
		w.status(revoked, "chant/apply", "success", "applied: 1 root")
		w.holds("a", "second")
	}},
	{"a merge becomes a second parent before it is recorded", "soak", `"applyBy": "root"`, func(w *world) {
		w.ship("prod", "b", "second")
		p, hidden := w.propose("b", "third"), w.propose("a", "second")
		w.approve(hidden, "prod", "pr-")
		forgetest.Must(hidden.Merge("squash", w.forge.User("alice")))
		w.update(p, "b-third")
		w.approve(p, "prod", "pr-")
		w.fastForward(p)
		w.status(hidden, "chant/apply", "success", "applied")
		w.holds("a", "second")
		w.holds("b", "third")
	}},
	{"the author of a commit that was pulled and pushed", "job", `"applyBy": "root"` + reviewed, func(w *world) {
		local := forgetest.Must(w.repo.Commit("local", root("b", "second"), w.forge.User("bob")))
		p := w.ship("prod", "a", "second")
		w.check(w.repo.ForcePush("main", w.mergeCommit(local, "main"), w.forge.User("alice")))
		w.react(merged, p)
		w.await("the gate of the push", func() bool { return w.repo.Status(w.head(), "chant/apply").State == "pending" })
		want := []string{w.account("bob")}
		if w.host == "server" { // the server also counts who pushed
			want = append(want, w.account("alice"))
		}
		if got := w.mergeRecord("main").Authors; !slices.Equal(got, want) {
			w.t.Errorf("the authors are %v", got)
		}
		w.holds("b", "first")
	}},
	{"records that an earlier release skipped or misplaced", "only job", `"applyBy": "root"` + reviewed, func(w *world) {
		start, p := forgetest.Must(w.repo.Head("main")), w.propose("b", "second")
		w.ship("prod", "a", "second")
		w.say(p, remark{"alice", "chant freeze prod b --reason upgrade", counted("")})
		w.update(p, "b-second")
		w.approve(p, "prod", "pr-")
		w.fastForward(p)
		skipped, last := w.propose("a", "third"), w.propose("b", "third")
		w.merge(skipped, last)

		old, right := w.mergeRecord(p.Head()), w.mergeRecord(p.Head())
		old.Base, old.Approved, old.Approval = start, nil, record.Approval{Status: "pending"}
		forgetest.Must(w.repo.Commit(ledger.Branch, map[string]string{record.MergePath("", "prod", p.Head()): string(old.JSON())}, w.forge.User("robot")))
		forgetest.Must(w.repo.Remove(ledger.Branch, w.forge.User("robot"), record.MergePath("", "prod", skipped.MergeCommit())))
		w.react(merged, last)
		if got := w.mergeRecord(p.Head()); got.Base != right.Base || got.Approved == nil || *w.mergeRecord(skipped.MergeCommit()).PR != skipped.Number {
			w.t.Errorf("the record of #1 is %+v", got)
		}
	}},
}

func (w *world) mergeRecord(rev string) record.Merge {
	commit := strings.TrimSpace(gittest.Run(w.t, w.repo.Dir(), "rev-parse", rev))
	return forgetest.Must(record.ParseMerge([]byte(forgetest.Must(w.repo.ReadFile(ledger.Branch, record.MergePath("", "prod", commit))))))
}

func TestFastForwardAfterAnUpdate(t *testing.T) {
	t.Parallel()
	for _, s := range fastForwards {
		runCase(t, s.name, s.hosts, func(t *testing.T, host string) {
			t.Helper()
			w := newWorld(t, host, []string{`"prod", ` + s.env})
			w.react = hosts[host](w)
			s.play(w)
		})
	}
}
