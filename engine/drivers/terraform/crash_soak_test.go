//go:build soak

package terraform

import (
	"context"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/record"
)

func TestAFailedApplyIsRecoveredAsFailed(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": backend + "resource \"terraform_data\" \"d\" {\n  provisioner \"local-exec\" {\n    command = \"echo why >&2; exit 1\"\n  }\n}\n"})
	binary, _ := toolVersion(t)
	d := s.driver()
	p := s.plan(d)
	out, err := d.Apply(context.Background(), p, nil)
	if err != nil || !strings.Contains(out.Error, "root net: "+filepath.Base(binary)+" apply exited with 1") {
		t.Errorf("applied %+v, %v", out, err)
	}
	again, found, err := d.Recover(context.Background(), p)
	if err != nil || !found || again.Error != out.Error || again.Unknown {
		t.Errorf("recovered %+v, %v, %v", again, found, err)
	}
	for _, o := range []engine.Outcome{out, again} {
		if got := o.Progress.ResultOf(changeset.Entry{Address: "terraform_data.d", Action: changeset.Create}); got.Partly != record.PartlyTainted {
			t.Errorf("the resource is %+v in %+v", got, o.Progress)
		}
	}
}

// If chant is killed, nothing recovers its apply. The next plan must find the state that the backend rejected, and not
// create its resources again.
func TestWhatAnApplyLeftThatNobodyCameBackToIsKept(t *testing.T) {
	t.Parallel()
	testenv.Sandbox(t) // only with mounts can a plan run beside the apply
	backend := &stateServer{}
	server := httptest.NewServer(backend)
	t.Cleanup(server.Close)
	s := newSite(t, nil)
	ready, goOn := s.fifo("ready"), s.fifo("go-on")
	s.write(s.checkout, map[string]string{"roots/net/main.tf": strings.Replace(waitingRoot(ready, goOn), `"local"`, `"http"`, 1)})
	s.target.Root.BackendConfig = map[string]string{"address": server.URL}
	d := s.driver()
	p := s.plan(d)
	running := s.startServer(p)
	await(t, ready)
	if err := running.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = running.Wait()
	backend.set(true, nil)
	again := s.target // with its own directories
	again.RunDir, again.Worktree = shortDir(t), shortDir(t)
	again.ProjectDir = again.Worktree
	s.write(again.Worktree, map[string]string{"roots/net/main.tf": strings.Replace(waitingRoot(ready, goOn), `"local"`, `"http"`, 1)})
	if _, err := d.Plan(t.Context(), again, nil); err != nil { // this backend has no lock to block it
		t.Fatalf("beside one that runs: %v", err)
	}
	if err := os.WriteFile(goOn, []byte("\n"), 0); err != nil {
		t.Fatal(err)
	}
	if _, err := exec.AwaitRecovered(t.Context(), filepath.Join(p.Target.RunDir, layout.ApplyDir)); err != nil {
		t.Fatal(err)
	}
	all := &known{}
	again.RunDir, again.UnpushedStates = shortDir(t), all
	_, err := d.Plan(t.Context(), again, nil)
	kept := filesIn(t, d.opener.Store().StatesDir())
	if len(kept) != 1 || err == nil || !strings.Contains(err.Error(), kept[0]) || len(all.kept) != 1 {
		t.Fatalf("planned: %v; kept are %v, others know of %v", err, kept, all.kept)
	}
	state, err := os.ReadFile(kept[0])
	if err != nil {
		t.Fatal(err)
	}
	backend.set(false, state) // as if a user had pushed the state
	again.RunDir = shortDir(t)
	if p, err := d.Plan(t.Context(), again, nil); err != nil || !p.NoChanges {
		t.Errorf("after it was pushed: %v, %v", entries(p), err)
	}
	if left := append(filesIn(t, d.opener.Store().StatesDir()), filesIn(t, d.opener.Store().NotesDir())...); len(left) > 0 {
		t.Errorf("left are %v", left)
	}
}
