//go:build e2e || soak

package app_test

import (
	"errors"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/store"
)

// editState changes a root as if someone had bypassed chant.
func (w *world) editState(root, old, now string) {
	w.t.Helper()
	state, err := os.ReadFile(w.StateFile(root))
	if err == nil {
		err = os.WriteFile(w.StateFile(root)+".new", []byte(strings.ReplaceAll(string(state), old, now)), 0o600)
	}
	if err == nil {
		err = os.Rename(w.StateFile(root)+".new", w.StateFile(root))
	}
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) body(path string) string {
	w.t.Helper()
	request, err := http.NewRequestWithContext(w.ctx, http.MethodGet, "http://"+w.addr+path, http.NoBody)
	if err != nil {
		w.t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		w.t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		w.t.Fatal(err)
	}
	return string(text)
}

// checkDrift makes the last check an old one, and sweeps.
func (w *world) checkDrift() {
	w.t.Helper()
	w.idle()
	db := forgetest.Must(store.Open(w.ctx, w.watch.Database))
	_, err := db.Write.ExecContext(w.ctx, "UPDATE drift_checks SET checked_at = 1")
	must(w.t)(nil, errors.Join(err, db.Close()))
	w.sweep()
}

func (w *world) hasDriftedRoots(count string) bool {
	return regexp.MustCompile(`(?m)^chant_drift_roots\{env="prod",member="",repository="\S+/acme/infra"\} ` + count + `$`).MatchString(w.body("/metrics"))
}

func (w *world) awaitDriftedRoots(count string) {
	w.t.Helper()
	w.checkDrift()
	w.await(count+" drifted roots", func() bool { return w.hasDriftedRoots(count) })
}

// awaitCorrection returns the approve command on the page that a commit's status links to.
func (w *world) awaitCorrection(commit, gate string) (line string) {
	w.t.Helper()
	pattern := regexp.MustCompile(`chant approve green-` + commit[:12] + " " + gate + ` --plan jcs1-sha256:[0-9a-f]{64} --sources jcs1-sha256:[0-9a-f]{64}`)
	w.await("a correction at "+gate, func() bool {
		status := w.Repo.Status(commit, "chant/apply")
		if status.State == "pending" && strings.HasPrefix(status.Description, "drift found") {
			line = pattern.FindString(w.body(strings.TrimPrefix(status.TargetURL, "http://"+anyPort)))
		}
		return line != ""
	})
	return line
}

func TestScheduledDriftWaitsForItsOwnApproval(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	defer w.serveTuned(tuning{config: func(c *config.Config) { c.Drift.Interval = config.Duration(time.Hour) }})()
	pr := w.propose("wider", "app", "listens in", "serves")
	must(t)(w.Forge.As(w.Alice).Comment(pr, w.approveLineOf(pr, "pr-1")))
	w.await("the approval in the note", func() bool { return strings.Contains(w.notes(), "Approved by") })
	merge, err := pr.Merge("merge", w.Alice)
	if err != nil {
		t.Fatal(err)
	}
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.awaitDriftedRoots("0")

	// The correction has the plan that was approved for the pull request.
	w.editState("app", "serves", "listens in")
	w.awaitDriftedRoots("1")
	line := w.awaitCorrection(merge, "pr-apply-drift-1")
	w.holds("app", "service", "listens in 10.0.0.0/16")
	w.await("the gate on the overview", func() bool { return strings.Contains(w.body("/"), "This plan corrects drift") })
	must(t)(w.Forge.As(w.Alice).CommitComment(w.Repo, merge, line))
	w.awaitStatus(merge, "chant/apply", "success", "drift correction: ")
	w.holds("app", "service", "serves 10.0.0.0/16")
	w.awaitDriftedRoots("0")

	applied := "serves"
	if testenv.Soak {
		pr, applied = w.overtakeCorrections(merge), "answers in"
	}

	// A requested correction updates the result of the last check.
	w.editState("app", applied, "listens in")
	w.awaitDriftedRoots("1")
	must(t)(w.Forge.As(w.Alice).Comment(pr, "chant correct prod app"))
	w.await("the plan of the request", func() bool {
		comments := w.Repo.Comments(pr.Number)
		line = regexp.MustCompile(`(?m)^chant approve green-repair1 .*`).FindString(comments[len(comments)-1].Body)
		return line != ""
	})
	must(t)(w.Forge.As(w.Alice).Comment(pr, line))
	w.await("no drifted roots", func() bool { return w.hasDriftedRoots("0") })
	w.holds("app", "service", applied+" 10.0.0.0/16")
}

// overtakeCorrections ends one waiting correction by hand and another by a merge, whose pull request it returns.
func (w *world) overtakeCorrections(merge string) *forgetest.Pull {
	w.t.Helper()
	// Drift that goes away closes its gate.
	w.editState("app", "serves", "listens in")
	w.awaitDriftedRoots("1")
	w.awaitCorrection(merge, "pr-apply-drift-2")
	w.editState("app", "listens in", "serves")
	w.awaitDriftedRoots("0")
	w.awaitStatus(merge, "chant/apply", "success", "drift correction: nothing to apply")
	w.editState("app", "serves", "listens in")
	w.awaitDriftedRoots("1")
	w.awaitCorrection(merge, "pr-apply-drift-3")
	w.holds("app", "service", "listens in 10.0.0.0/16")

	// A waiting correction does not hold up a merge.
	next := w.propose("again", "app", "serves", "answers in")
	must(w.t)(w.Forge.As(w.Alice).Comment(next, w.approveLineOf(next, "pr-2")))
	w.await("the second approval", func() bool { return strings.Contains(w.Repo.Comments(next.Number)[0].Body, "Approved by") })
	w.green(forgetest.Must(next.Merge("merge", w.Alice)))
	w.awaitStatus(next.Head(), "chant/apply", "success", "applied")
	w.holds("app", "service", "answers in 10.0.0.0/16")
	w.awaitDriftedRoots("0")
	return next
}
