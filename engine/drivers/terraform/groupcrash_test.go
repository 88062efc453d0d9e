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
	"syscall"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/sealed"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/group"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/statelock"
)

// groupServerArg makes the test program a server that applies a group and dies at
// a step.
const groupServerArg = "__test-group-server"

// savedGroup is what a server stores of a group's plan before it applies it.
type savedGroup struct {
	Wall, State, Key string
	Planned          engine.PlannedGroup
	DieAt            string // the step at which the server kills itself
	After            int    // how many times that step passes first
}

// actAsGroupServer applies and kills itself, as a power switch would.
func actAsGroupServer(path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var s savedGroup
	if err := json.Unmarshal(data, &s); err != nil {
		return err
	}
	ctx := context.Background()
	wall, err := exec.DetectWall(ctx, s.Wall)
	if err != nil {
		return err
	}
	binary, err := tool()
	if err != nil {
		return err
	}
	key, err := sealed.ParseKey([]byte(s.Key))
	if err != nil {
		return err
	}
	d, err := New(Config{Binary: binary, StateDir: s.State, Scope: "repo prod", Wall: wall, Writable: []string{s.State}})
	if err != nil {
		return err
	}
	g, err := d.Grouper(key)
	if err != nil {
		return err
	}
	g.CheckpointEvery = time.Hour
	if s.DieAt == group.StepCheckpoint {
		g.CheckpointEvery = 50 * time.Millisecond
	}
	g.AfterStep = func(step string) {
		if step != s.DieAt {
			return
		}
		if s.After == 0 {
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		}
		s.After--
	}
	marks(s.State, &s.Planned.Target)
	_, err = g.ApplyGroup(ctx, s.Planned, nil)
	return err
}

// marks makes a group's apply create a file when it begins, and remove it once every member has its state.
func marks(state string, t *engine.GroupTarget) {
	mark := filepath.Join(state, "mark")
	t.Begun = func(journal string) error { return os.WriteFile(mark, []byte(journal), 0o600) }
	t.Settled = func() error { return os.RemoveAll(mark) }
}

// groupServer runs an apply in a process of its own.
func (s *site) groupServer(p engine.PlannedGroup, dieAt string, after int) *osexec.Cmd {
	s.t.Helper()
	data, err := json.Marshal(savedGroup{
		Wall: exec.WallAuto, State: s.state, Key: strings.Repeat("0a", 32), Planned: p, DieAt: dieAt, After: after,
	})
	file := filepath.Join(s.t.TempDir(), "planned.json")
	if err = errors.Join(err, os.WriteFile(file, data, 0o600)); err != nil {
		s.t.Fatal(err)
	}
	server := osexec.Command(os.Args[0], groupServerArg, file)
	server.Stderr = os.Stderr
	if err := server.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		_ = server.Process.Kill()
		// The consoles that hold the state locks outlive the server.
		members, _ := filepath.Glob(filepath.Join(p.Target.RunDir, "members", "*"))
		for _, dir := range members {
			if err := statelock.ReleaseAll(context.Background(), engine.Target{RunDir: dir}); err != nil {
				s.t.Error(err)
			}
		}
	})
	return server
}

// killed waits for a server that kills itself.
func killed(t *testing.T, server *osexec.Cmd) {
	t.Helper()
	_ = server.Wait()
	if status, ok := server.ProcessState.Sys().(syscall.WaitStatus); !ok || !status.Signaled() {
		t.Fatalf("the server ended by itself: %v", server.ProcessState)
	}
}

// placed fails unless each resource is only in the state of the wanted member, and no journal is left.
func (s *site) placed(want map[string]string) {
	s.t.Helper()
	for resource, member := range want {
		for _, name := range []string{"net", "app"} {
			found := strings.Contains(s.stateOf(name).String(), `"name":"`+resource+`"`)
			if found != (name == member) {
				s.t.Errorf("%s is in the state of %s: %v", resource, name, found)
			}
		}
	}
	s.noLeftovers()
}

// waitingGroup is groupRoots with an app whose second resource waits.
func waitingGroup(ready, goOn, then string) map[string]string {
	files := groupRoots()
	files["roots/app/main.tf"] = strings.ReplaceAll(failing("echo ready >"+ready+"; read x <"+goOn+"; "+then), `"fails"`, `"waits"`)
	files["roots/app/main.tf"] = strings.ReplaceAll(files["roots/app/main.tf"], ".fails.", ".waits.")
	return files
}

func TestAGroupsApplyWhoseEndNobodySawGivesBackWhatItMade(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil)
	ready, goOn := s.fifo("ready"), s.fifo("go-on")
	s.write(s.checkout, waitingGroup(ready, goOn, "true"))
	g := s.grouper()
	p := s.planGroup(g, s.netAndApp())
	server := s.groupServer(p, "", 0)
	await(t, ready)
	// Kill the server, the supervisors and Terraform.
	apply := filepath.Join(p.Target.RunDir, layout.ApplyDir)
	pids := processesOf(t, p.Target.RunDir)
	for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} { // so none sees another die
		for _, pid := range append([]int{server.Process.Pid}, pids...) {
			_ = syscall.Kill(pid, signal)
		}
	}
	_ = server.Wait()
	if st, err := exec.AwaitRecovered(context.Background(), apply); err != nil || st.State != exec.Unknown {
		t.Fatalf("the apply is %v, %v", st.State, err)
	}
	out, found, err := g.RecoverGroup(context.Background(), p)
	if err != nil || !found || !out.Unknown || !asKilled(t, out) {
		t.Errorf("recovered %s: %+v, %v, %v", statuses(out), out, found, err)
	}
	if statuses(out) == "net failed, app failed" {
		s.placed(map[string]string{"net": "", "app": ""})
		return
	}
	s.placed(map[string]string{"net": "net", "app": "app"})
}

// processesOf are the supervisors, and what they started, whose files are below a
// directory.
func processesOf(t *testing.T, dir string) []int {
	t.Helper()
	fds, err := filepath.Glob("/proc/[0-9]*/fd/*")
	if err != nil {
		t.Fatal(err)
	}
	found := map[int]bool{}
	var pids []int
	for _, fd := range fds {
		to, err := os.Readlink(fd)
		if err != nil || !strings.HasPrefix(to, dir+"/") {
			continue
		}
		var pid int
		if err := json.Unmarshal([]byte(strings.Split(fd, "/")[2]), &pid); err != nil {
			t.Fatal(err)
		}
		if pid != os.Getpid() && !found[pid] {
			found[pid] = true
			pids = append(pids, pid)
		}
	}
	return pids
}
