//go:build e2e || soak

package app_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

const (
	earlierRead = "an earlier plan read the cloud at"
	setByHand   = "set by hand"
)

// reuseWorld has the targets a and b applied. A note shows a drifted b only if its plan has read the cloud.
type reuseWorld struct {
	*world

	cloud  string
	pushes int
}

func (w *reuseWorld) targets(a string) map[string]string {
	const target = "resource \"probe_target\" %[1]q {\n  name = %[1]q\n  value = %[2]q\n}\n"
	return map[string]string{"roots/app/targets.tf": inCloud(w.cloud) + fmt.Sprintf(target, "a", a) + fmt.Sprintf(target, "b", "first")}
}

func (w *reuseWorld) setB(value string) {
	w.t.Helper()
	must(w.t)(nil, os.WriteFile(filepath.Join(w.cloud, "b.json"), fmt.Appendf(nil, `{"id": "b-1", "value": %q, "serial": 1}`, value), 0o600))
}

func (w *reuseWorld) pushReadme(pr *forgetest.Pull) {
	w.t.Helper()
	w.pushes++
	must(w.t)(pr.Push(map[string]string{"README.md": strings.Repeat("More.\n", w.pushes)}, w.Bob))
}

// expect checks whether the note says that it relies on an earlier read, and whether it shows the drift.
func (w *reuseWorld) expect(what string, pr *forgetest.Pull, earlier, drift bool) (note string) {
	w.t.Helper()
	w.awaitStatus(pr.Head(), "chant/plan", "success", "planned")
	for _, c := range w.Repo.Comments(pr.Number) {
		if strings.Contains(c.Body, "probe_target.a") {
			note, _, _ = strings.Cut(c.Body, "Earlier plans")
		}
	}
	if strings.Contains(note, earlierRead) != earlier || strings.Contains(note, setByHand) != drift {
		w.t.Fatalf("%s: want an earlier read: %v, and the drift: %v\n%s", what, earlier, drift, note)
	}
	return note
}

func TestOnlyAPlanOfAPullRequestReliesOnAnEarlierRead(t *testing.T) {
	t.Parallel()
	base, cloud, tune := newCloudWorld(t)
	w := &reuseWorld{world: base, cloud: cloud}
	w.edit("chant.workspace.json", `"envs"`, `"plan": {"forks": "on-command"}, "envs"`)
	stop := w.serveTuned(tune)
	defer func() { stop() }()
	first := w.proposeFiles("targets", w.targets("first"))
	w.approved(first, "pr-1")
	w.green(w.merge(first))
	w.awaitStatus(first.Head(), "chant/apply", "success", "applied")

	pr := w.proposeFiles("second", w.targets("second"))
	w.expect("the first plan", pr, false, false)
	w.setB(setByHand)
	w.pushReadme(pr)
	log := regexp.MustCompile(`/logs/\w+`).FindString(w.expect("a push without inputs", pr, true, false))
	w.watch.Busy = true // texts are rendered after their jobs
	w.await("the text of the reused plan", func() bool {
		page := w.page(log + "?expand")
		return strings.Contains(page, "chant: reusing the plan") && strings.Contains(page, "will be updated in-place")
	})
	w.watch.Busy = false

	outsider := w.Forge.User("outsider")
	w.Repo.SetPublic(true)
	fork := forgetest.Must(w.Repo.Fork(outsider))
	must(t)(fork.Commit("forked", w.targets("forked"), outsider))
	forked := forgetest.Must(w.Repo.OpenFromFork(outsider, fork, "forked", "main", "Fix"))
	w.said(forked, "chant plan "+forked.Head())
	w.expect("a fork", forked, false, true)
	must(t)(pr.Push(w.targets("third"), w.Bob))
	w.expect("a push after the fork's plan", pr, true, false)

	if testenv.Soak {
		must(t)(nil, pr.Close(w.Bob))
		w.idle()
		must(t)(nil, pr.Reopen(w.Bob))
		w.expect("reopened", pr, false, true)
		w.setB("first")
		w.pushReadme(pr)
		w.expect("a push after reopening", pr, true, true)
		w.said(pr, "chant plan")
		w.expect("chant plan", pr, false, false)

		w.setB(setByHand)
		w.pushReadme(pr)
		w.expect("before the approval", pr, true, false)
	}
	w.approved(pr, "pr-2")
	must(t)(w.Repo.Commit("main", map[string]string{"NOTES.md": "Unrelated.\n"}, w.Alice))
	w.green(w.merge(pr))
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "approval")
	if b := forgetest.Must(os.ReadFile(filepath.Join(cloud, "b.json"))); !strings.Contains(string(b), setByHand) {
		t.Fatalf("the apply overwrote the drift: %s", b)
	}
	if notes := w.notes(); !strings.Contains(notes, "undoes 1 change made outside Terraform") {
		t.Errorf("the note does not explain the wait:\n%s", notes)
	}
	if !testenv.Soak {
		return
	}

	stop()
	tune.config = func(c *config.Config) { c.NoPlanReuse = true }
	stop = w.serveTuned(tune)
	last := w.proposeFiles("last", w.targets("last"))
	w.expect("without reuse", last, false, true)
	w.setB("first")
	w.pushReadme(last)
	w.expect("a push without reuse", last, false, false)
}
