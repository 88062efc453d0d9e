//go:build e2e || soak

package cli

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/forges/forgetest"
)

// fastForwards lands two approved merge requests whose commits are older than the window.
func fastForwards(t *testing.T) (w *hosted, first, second string) {
	t.Helper()
	w = newHosted(t, "gitlab", "", map[string]string{"chant.workspace.json": `{"name": "w", "schema": 1,
		"ci": {"green": {"branch": "main", "phases": {"check": ["test"]}, "require": ["check"]}}, "x-bot": {"envs": [{"name": "prod", "applyOnMerge": true}]}}`})
	w.check(forgetest.Must(w.repo.Commit("main", map[string]string{"README": "start"}, w.forge.User("alice"))), "success")
	w.poll(Done, "--apply-on-merge")
	var heads []string
	for _, name := range []string{"a", "b"} {
		p := w.propose(name+".txt", name+"2")
		w.poll(Done, "--apply-on-merge")
		w.say("alice", p, w.approveLine(p))
		w.forge.Advance(30 * time.Hour)
		if err := w.repo.ForcePush("main", p.Head(), w.forge.User("alice")); err != nil || !p.Merged() {
			t.Fatalf("not merged: %v", err)
		}
		heads = append(heads, p.Head())
	}
	return w, heads[0], heads[1]
}

func (w *hosted) check(sha, conclusion string) {
	forgetest.Must(w.repo.SetCheck(sha, "test", "completed", conclusion))
}

func (w *hosted) ticks(want ...string) {
	w.t.Helper()
	w.expect(Done, call(w.workspace, Tick, w.flags))
	if strings.Count(w.stdout, "ci/") != len(want) || slices.ContainsFunc(want, func(tag string) bool { return !strings.Contains(w.stdout, tag) }) {
		w.t.Fatalf("want the tags %v:\n%s", want, w.stdout)
	}
}

func TestTickTagsAndRevokesOldFastForwards(t *testing.T) {
	t.Parallel()
	w, first, second := fastForwards(t)
	w.check(first, "success")
	w.check(second, "success")
	w.ticks("ci/green/"+first, "ci/green/"+second)
	w.check(first, "failure")
	w.ticks("ci/revoked/" + first)

	// After 25 hours, a failed check no longer revokes a green tag.
	w.forge.Advance(25 * time.Hour)
	w.check(second, "failure")
	w.ticks()
}

func TestTickLeavesOldCommitsFromBeforeTheDeclaration(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", map[string]string{"chant.workspace.json": `{"name": "w", "schema": 1}`})
	declared := forgetest.Must(w.repo.Commit("main", map[string]string{
		"chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true, "envs": [{"name": "prod", "branch": "main"}]}}`,
	}, w.forge.User("alice")))
	tip := forgetest.Must(w.repo.Commit("main", map[string]string{"a.txt": "a2"}, w.forge.User("alice")))
	w.forge.Advance(30 * time.Hour)
	gittest.Run(t, w.dir, "pull", "-q")
	w.ticks("ci/green/"+declared, "ci/green/"+tip)
}
