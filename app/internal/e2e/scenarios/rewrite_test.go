//go:build e2e || soak

package scenarios_test

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/forges/forgetest"
)

// rewrite replaces main by one commit on a parent, which may be "". That has main's files, with some edits.
func (w *world) rewrite(user, parent string, edits map[string]string) string {
	w.t.Helper()
	files := map[string]string{"README.md": "Rewritten."}
	maps.Copy(files, edits)
	edited := forgetest.Must(w.repo.Commit("rewritten", files, w.forge.User(user)))
	if parent != "" {
		parent = "parent " + parent + "\n"
	}
	text := strings.Replace(gittest.Run(w.t, w.repo.Dir(), "cat-file", "commit", edited), "parent "+w.head()+"\n", parent, 1)
	file := filepath.Join(w.t.TempDir(), "commit")
	w.check(os.WriteFile(file, []byte(text+"\n"), 0o600))
	return w.forcePush(user, gittest.Run(w.t, w.repo.Dir(), "hash-object", "-t", "commit", "-w", file))
}

func (w *world) forcePush(user, commit string) string {
	w.t.Helper()
	w.check(w.repo.ForcePush("main", commit, w.forge.User(user)))
	w.react(merged, nil)
	return commit
}

// purge removes the commits that main no longer has from the forge, and gives the host a new clone.
func (w *world) purge() {
	w.t.Helper()
	for ref := range strings.FieldsSeq(gittest.Run(w.t, w.repo.Dir(), "for-each-ref", "--format=%(refname)", "--no-merged=main")) {
		if !strings.Contains(ref, "/chant/") {
			gittest.Run(w.t, w.repo.Dir(), "update-ref", "-d", ref)
		}
	}
	gittest.Run(w.t, w.repo.Dir(), "reflog", "expire", "--expire=now", "--all")
	gittest.Run(w.t, w.repo.Dir(), "gc", "-q", "--prune=now")
	w.react = hosts[w.host](w)
}

// hide lets a host see a rewrite only after the old commits are gone.
func (w *world) hide(play func()) {
	w.react = func(event, *forgetest.Pull) {}
	play()
	w.purge()
	w.react(merged, nil)
}

func (w *world) head() string { return forgetest.Must(w.repo.Head("main")) }

var rewrites = []struct {
	name, hosts, env string
	play             func(w *world)
}{
	{"an amended commit needs one approval even for an empty plan", "soak", `"applyBy": "root"` + reviewed, func(w *world) {
		start := w.head()
		w.ship("prod", "a", "second")
		open := w.propose("b", "second")
		tip := w.rewrite("bob", start, nil)
		if w.host != "server" { // the other hosts write a note only with a plan or an apply
			open = w.propose("b", "other")
		}
		w.noted(open, "prod", "was rewritten or reset")
		w.await("the gate on the new tip", func() bool { return w.repo.Status(tip, "chant/apply").State == "pending" })

		p := w.propose("b", "third")
		w.approve(p, "prod", "pr-")
		w.merge(p)
		w.noted(p, "prod", "main was rewritten")
		w.holds("b", "first")
		w.say(p, remark{"bob", w.line(p, "prod", "green-"), refused("")})
		w.approve(p, "prod", "green-")
		w.status(p, "chant/apply", "success", "applied")
		w.holds("b", "third")
		w.ship("prod", "a", "third")
		w.audited("the branch was rewritten", "its approvals cannot be checked")
	}},
	{"an open pull request brings a replaced merge back", "only server soak", `"applyBy": "root"`, func(w *world) {
		w.ship("prod", "b", "second")
		before := w.head()
		replaced := w.propose("a", "second")
		w.merge(replaced)
		open := w.propose("b", "third")
		w.noted(replaced, "prod", "green-")
		w.rewrite("bob", before, nil)
		w.noted(replaced, "prod", "rewritten since this merge")
		w.sweep()
		if text := w.noted(open, "prod", "was rewritten or reset"); strings.Contains(text, "not applied yet: #1") {
			w.t.Errorf("an applied merge is listed as unapplied:\n%s", text)
		}
		w.merge(open)
		w.approve(open, "prod", "green-")
		w.holds("a", "second")
		w.status(replaced, "chant/apply", "success", "superseded")
	}},
	{"a reset undoes an applied change only with an approval", "job", `"applyBy": "environment"`, func(w *world) {
		w.ship("prod", "b", "second")
		before := w.head()
		w.ship("prod", "a", "second")
		repair := w.failApplies("b")
		failed := w.propose("b", "third")
		w.approve(failed, "prod", "pr-")
		w.merge(failed)
		w.status(failed, "chant/apply", "failure", "failed")
		repair()
		w.forcePush("alice", before)
		if w.host == "server" { // the other hosts do not revisit a merge that the branch has lost
			w.status(failed, "chant/apply", "failure", "main was rewritten or reset")
		}
		w.holds("a", "second")

		p := w.propose("b", "fourth")
		w.approve(p, "prod", "pr-")
		w.merge(p)
		w.status(p, "chant/apply", "pending", "")
		w.holds("a", "second")
		if w.host == "server" {
			w.approve(failed, "prod", "green-")
			w.status(failed, "chant/apply", "success", "superseded")
		} else {
			w.approve(p, "prod", "green-")
		}
		w.holds("a", "first")
		w.holds("b", "fourth")
	}},
	{"the earlier rules hold in a new clone without the old commits", "only job", `"minApprovals": 2`, func(w *world) {
		p := w.propose("a", "second")
		w.say(p, remark{"robot-admin", w.line(p, "prod", "pr-"), counted("")})
		w.say(p, remark{"alice", w.line(p, "prod", "pr-"), counted("")})
		w.merge(p)
		w.holds("a", "second")
		w.hide(func() { w.rewrite("bob", "", declaration(`"prod", "applyOnMerge": true`)) })

		next := w.propose("b", "second")
		w.merge(next)
		line := w.line(next, "prod", "green-")
		w.say(next, remark{"alice", line, counted("")})
		w.holds("b", "first")
		w.say(next, remark{"robot-admin", line, counted("")})
		w.holds("b", "second")
		w.audited("the branch was rewritten")
	}},
	{"rules that cannot be read need a waiver", "only job", `"applyBy": "root"`, func(w *world) {
		w.ship("prod", "a", "second")
		stored := strings.Fields(gittest.Run(w.t, w.repo.Dir(), "ls-tree", "-r", "--name-only", ledger.Branch, "_rules"))
		w.repairLedger(func() { // as an earlier release left it
			forgetest.Must(w.repo.Remove(ledger.Branch, w.forge.User("robot"), stored...))
		})
		w.hide(func() { w.rewrite("bob", "", nil) })

		p := w.propose("b", "second")
		w.merge(p)
		w.approve(p, "prod", "green-")
		w.noted(p, "prod", "force push")
		w.holds("b", "first")

		edit := w.declare("edit", `"prod", "applyOnMerge": true`)
		waive := "chant " + regexp.MustCompile(`waive [0-9a-f]{8,}`).FindString(w.noted(edit, "prod", "force push"))
		w.say(edit, remark{"robot-admin", strings.Replace(w.line(edit, "prod", "pr-"), "chant approve", waive, 1), counted("")})
		w.merge(edit)
		w.approve(p, "prod", "green-")
		w.holds("b", "second")
	}},
}

func TestRewrittenHistory(t *testing.T) {
	t.Parallel()
	for _, s := range rewrites {
		runCase(t, s.name, s.hosts, func(t *testing.T, host string) {
			t.Helper()
			w := newWorld(t, host, []string{`"prod", ` + s.env})
			w.react = hosts[host](w)
			s.play(w)
		})
	}
}
