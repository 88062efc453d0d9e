//go:build soak

package app_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	osexec "os/exec"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestARepositoryThatCannotBeReadHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Forge.Org("other")
	other, err := w.Forge.CreateRepo("other", "infra")
	if err != nil {
		t.Fatal(err)
	}
	must(t)(other.Commit("main", map[string]string{"a": "1"}, w.Alice))
	must(t)(w.App.Install("other"))
	defer w.serveTuned(tuning{text: func(s string) string {
		return strings.ReplaceAll(s, "repositories: [acme/infra]", "repositories: [acme/infra, other/infra]")
	}})()
	for _, path := range []string{fmt.Sprintf("/repositories/%d", other.ID), "/repos/other/infra"} {
		w.Forge.Faults.Fail(forgetest.Match{Path: path}, http.StatusBadGateway, 0)
	}
	other.SetPermission(w.Bob, "write")
	sha := must(t)(other.Commit("x", map[string]string{"a": "2"}, w.Bob)).(string)
	must(t)(other.SetCheck(sha, "lint", "completed", "success"))
	w.watch.Busy = true
	w.await("the other repository's deliveries to wait", func() bool { return strings.Contains(w.page("/deliveries"), "waiting") })

	pr := w.propose("wider", "app", "listens in", "serves")
	w.awaitStatus(pr.Head(), "chant/plan", "success", "1 root")
	w.Forge.Faults.Clear()
	w.watch.Busy = false
	w.await("every delivery to be handled", func() bool {
		page := w.page("/deliveries")
		return !strings.Contains(page, "waiting") && !strings.Contains(page, "queued")
	})
}

func TestAPersonWhoseTokenWeUseIsStillHeard(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	token := w.Forge.Token(w.Alice)
	defer w.serveTuned(tuning{text: func(s string) string {
		lines := strings.Split(s, "\n")
		for i, l := range lines {
			if strings.HasPrefix(l, "  appId:") {
				lines[i] = fmt.Sprintf("  token: %q", token)
			} else if strings.HasPrefix(l, "  privateKey:") {
				lines[i] = ""
			}
		}
		return strings.Join(lines, "\n")
	}})()
	pr := w.propose("wider", "app", "listens in", "serves")
	w.awaitStatus(pr.Head(), "chant/plan", "success", "1 root")
	w.said(pr, w.approveLineOf(pr, "pr-1"))
	w.await("the approval in the note", func() bool { return strings.Contains(w.notes(), "Approved by") })
}

// A revocation from the command line has no forge timestamp, and its clock may be an hour behind. A comment posted
// before it must still not count.
func TestACommentFromBeforeARevocationByHandDoesNotCount(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	defer w.serve()()
	pr := w.propose("wider", "app", "listens in", "serves")
	w.awaitStatus(pr.Head(), "chant/plan", "success", "1 root")
	op := fmt.Sprintf("pr-%d", pr.Number)
	line := w.approveLineOf(pr, op)

	w.Forge.Faults.DropDeliveries("issue_comment", 1)
	c := w.said(pr, line)
	dir := t.TempDir()
	if out, err := osexec.CommandContext(w.ctx, "git", "clone", "--quiet", w.Repo.Dir(), dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	slow := &cli.Host{
		Dir: dir, Environ: []string{"PATH=" + os.Getenv("PATH")}, Stdout: io.Discard, Stderr: t.Output(),
		Now: func() time.Time { return time.Now().Add(-time.Hour + time.Minute) },
	}
	if err := cli.Revoke(w.ctx, slow, cli.RevokeOptions{ActOptions: cli.ActOptions{Op: op, Gate: "pr-apply", Approver: "github:bob"}}); err != nil {
		t.Fatal(err)
	}
	for _, d := range w.Forge.Deliveries() {
		if d.Dropped {
			if err := w.Forge.Redeliver(d.GUID); err != nil {
				t.Fatal(err)
			}
		}
	}
	w.awaitAnswer(pr, c, "revoked on the command line")
	if n := w.approvals(op); n != 0 {
		t.Errorf("%d approvals counted", n)
	}
}
