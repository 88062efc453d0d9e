//go:build e2e || soak

package terraform

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/unpushed"
)

// waitingRoot returns a root whose apply writes to the pipe ready, and then waits on the pipe goOn.
func waitingRoot(ready, goOn string) string {
	return backend + `
resource "terraform_data" "net" {
  input = "v"
  provisioner "local-exec" { command = "echo ready >` + ready + `; read x <` + goOn + `" }
}
output "v" { value = terraform_data.net.output }
`
}

// await blocks until a child has written to the pipe.
func await(t *testing.T, fifo string) {
	t.Helper()
	if _, err := os.ReadFile(fifo); err != nil {
		t.Error(err)
	}
}

// startServer runs an apply in a process of its own.
func (s *site) startServer(p engine.Planned, env ...string) *osexec.Cmd {
	s.t.Helper()
	data, err := json.Marshal(saved{Wall: exec.WallAuto, State: s.state, Target: p.Target, File: p.File, Hash: p.Hash})
	file := filepath.Join(s.t.TempDir(), "planned.json")
	if err = errors.Join(err, os.WriteFile(file, data, 0o600)); err != nil {
		s.t.Fatal(err)
	}
	server := osexec.Command(os.Args[0], serverArg, file)
	server.Stderr = os.Stderr
	server.Env = append(os.Environ(), env...)
	if err := server.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = server.Process.Kill(); _ = server.Wait() })
	return server
}

func TestAnApplyOutlivesAKilledServerAndIsRecovered(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil)
	ready, goOn := s.fifo("ready"), s.fifo("go-on")
	s.write(s.checkout, map[string]string{"roots/net/main.tf": waitingRoot(ready, goOn)})
	d := s.driver()
	p := s.plan(d)
	if _, found, err := d.Recover(context.Background(), p); found || err != nil {
		t.Fatalf("an apply was found before there was one: %v", err)
	}
	second := s.replan(d) // while no lock is held
	temp := t.TempDir()
	server := s.startServer(p, "TMPDIR="+temp)
	await(t, ready)
	if err := server.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = server.Wait()
	if !keepsSavedPlan(t, temp) {
		t.Error("the files of a running apply were removed")
	}

	ctx, cancel := context.WithCancelCause(context.Background())
	cancel(errors.New("shutting down"))
	if _, found, err := d.Recover(ctx, p); !found || err == nil {
		t.Errorf("a running apply: found %v, %v", found, err)
	}
	if _, err := d.Apply(context.Background(), p, nil); err == nil || !strings.Contains(err.Error(), "already used (running)") {
		t.Errorf("the same plan again gave %v", err)
	}
	if d.opener.Host.Config.Wall.Mounts() { // otherwise runs of one root wait for each other
		if _, err := d.Apply(context.Background(), second, nil); !errors.Is(err, exec.ErrRunning) {
			t.Errorf("a second plan beside the orphan gave %v", err)
		}
	}
	if err := os.WriteFile(goOn, []byte("\n"), 0); err != nil {
		t.Fatal(err)
	}
	out, found, err := d.Recover(context.Background(), p)
	if err != nil || !found || out.Unknown || out.Error != "" || text(out.Outputs["v"].Value) != `"v"` {
		t.Errorf("recovered %+v, %v, %v", out, found, err)
	}
	if p := s.replan(d); !p.NoChanges {
		t.Errorf("what was applied is not in the state: %v", entries(p))
	}
	if keepsSavedPlan(t, temp) {
		t.Error("the files of an ended apply were kept")
	}
}

// keepsSavedPlan removes what is abandoned in a temporary directory, and reports whether a plan is left.
func keepsSavedPlan(t *testing.T, temp string) bool {
	t.Helper()
	removeErr := exec.RemoveAbandoned(temp)
	left, err := filepath.Glob(filepath.Join(temp, "chant-run-*", layout.SavedPlan))
	if err := errors.Join(removeErr, err); err != nil {
		t.Fatal(err)
	}
	return len(left) > 0
}

func TestAnApplyWhoseSupervisorDiedIsUnknownAndNeverRepeated(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": netRoot})
	d := s.driver()
	p := s.plan(d)
	// Create the files that a power loss leaves of a started apply.
	dir := filepath.Join(p.Target.RunDir, layout.ApplyDir)
	s.write(dir, map[string]string{"lock": "", "child.lock": "", "started": ""})
	// The backend had rejected the state, so only errored.tfstate records what the apply created.
	s.write(p.Target.RunDir, map[string]string{unpushed.ApplyDirFile: `{"worktree":"` + s.checkout + `","dir":"roots/net"}`})
	s.write(s.checkout, map[string]string{"roots/net/" + layout.ErroredFile: `{"version":4,"serial":1,"lineage":"l","resources":[{}]}`})
	out, found, err := d.Recover(context.Background(), p)
	if err != nil || !found || !out.Unknown {
		t.Errorf("recovered %+v, %v, %v", out, found, err)
	}
	if kept := filesIn(t, d.opener.Store().StatesDir()); len(kept) != 1 || !strings.Contains(out.Error, kept[0]) {
		t.Errorf("kept is %v, and the outcome is %q", kept, out.Error)
	}
	if _, err := d.Apply(context.Background(), p, nil); err == nil || !strings.Contains(err.Error(), "already used (unknown)") {
		t.Errorf("the plan again gave %v", err)
	}
}

func TestACancelledApplySavesItsStateAndSaysSo(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil)
	ready, goOn := s.fifo("ready"), s.fifo("go-on")
	// The whole group gets the signal. If it ended the provisioner, the apply could fail before the tool handled it.
	code := strings.Replace(waitingRoot(ready, goOn), "echo ready", "trap '' INT; echo ready", 1)
	s.write(s.checkout, map[string]string{"roots/net/main.tf": code})
	d := s.driver(func(c *Config) { c.ApplyGrace = 5 * time.Minute })
	p := s.plan(d)
	ctx, cancel := context.WithCancelCause(context.Background())
	go func() {
		await(t, ready)
		cancel(errors.New("stopped by an operator"))
	}()
	out, err := d.Apply(ctx, p, s.lines.add)
	if err != nil || !strings.Contains(out.Error, "interrupted (stopped by an operator)") {
		t.Errorf("got %+v, %v", out, err)
	}
	if log := s.lines.text(); !strings.Contains(log, "Interrupt received") {
		t.Errorf("the tool was not interrupted in order: %q", log)
	}
	if data, err := os.ReadFile(filepath.Join(s.state, "net.tfstate")); err != nil || !strings.Contains(string(data), "tainted") {
		t.Errorf("the state is %q, %v", data, err)
	}
}

func TestACancelledPlanIsAnErrorWithItsCause(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": netRoot})
	d := s.driver()
	cause := errors.New("superseded by a push")
	ctx, cancel := context.WithCancelCause(context.Background())
	cancel(cause)
	if _, err := d.Plan(ctx, s.target, nil); !errors.Is(err, cause) || !strings.Contains(err.Error(), "root net") {
		t.Errorf("got %v", err)
	}
}
