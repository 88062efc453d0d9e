//go:build soak

package terraform

import (
	"context"
	"errors"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/group"
)

func TestAGroupsApplyThatIsKilledAtAnyStepIsEndedByTheNextServer(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		step  string
		after int
		found bool
	}{
		"after the pull, before the apply": {group.StepPulled, 0, false},
		"after the caller knew of it":      {group.StepBegun, 0, false},
		"after the apply":                  {group.StepApplied, 0, true},
		"between two pushes":               {group.StepPushed, 0, true},
		"after the last push":              {group.StepPushed, 1, true},
		"when all have their states":       {group.StepGiven, 0, true},
		"after all":                        {group.StepDone, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, groupRoots())
			g := s.grouper()
			target := s.netAndApp()
			target.Members[1].Target.Vars["names"] = s.decode(`["one"]`)
			p := s.planGroup(g, target)
			killed(t, s.groupServer(p, tc.step, tc.after))
			if _, err := os.Stat(filepath.Join(s.state, "mark")); (err == nil) != (tc.step != group.StepPulled && tc.step != group.StepDone) {
				t.Errorf("the others know of it: %v", err)
			}
			// The state locks outlive the server, so no other run can use the states before recovery.
			if binary, err := tool(); err != nil {
				t.Fatal(err)
			} else if tc.step != group.StepDone && tc.step != group.StepGiven {
				out, err := osexec.Command(binary, "-chdir="+filepath.Join(s.checkout, "roots/net"), "plan", "-input=false").CombinedOutput()
				if err == nil || !strings.Contains(string(out), "state lock") {
					t.Errorf("a plan of net beside it: %v, %s", err, out)
				}
			}
			for range 2 { // a second recovery finds the same
				out, found, err := g.RecoverGroup(context.Background(), p)
				if err != nil || found != tc.found {
					t.Fatalf("recovered %+v, %v, %v", out, found, err)
				}
				if !found {
					continue
				}
				if statuses(out) != "net applied, app applied" || out.Unknown || text(out.Members[1].Outputs["apps"].Value) != `["one in 10.0.0.0/8"]` {
					t.Errorf("recovered %s: %+v", statuses(out), out)
				}
				s.placed(map[string]string{"net": "net", "app": "app"})
			}
			if tc.found {
				return
			}
			s.placed(map[string]string{"net": "", "app": ""})
			if out := s.applyGroup(g, p); statuses(out) != "net applied, app applied" {
				t.Errorf("applied afterwards: %s", statuses(out))
			}
			s.placed(map[string]string{"net": "net", "app": "app"})
		})
	}
}

func TestAGroupsApplyOutlivesAKilledServer(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ then, want string }{
		"and ends well":  {"true", "net applied, app applied"},
		"and then fails": {"exit 1", "net applied, app partial"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, nil)
			ready, goOn := s.fifo("ready"), s.fifo("go-on")
			s.write(s.checkout, waitingGroup(ready, goOn, tc.then))
			g := s.grouper()
			p := s.planGroup(g, s.netAndApp())
			server := s.groupServer(p, "", 0)
			await(t, ready)
			if err := server.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			_ = server.Wait()
			if _, err := g.ApplyGroup(context.Background(), p, nil); err == nil || !strings.Contains(err.Error(), "already used") {
				t.Errorf("the same plan again gave %v", err)
			}
			if err := os.WriteFile(goOn, []byte("\n"), 0); err != nil {
				t.Fatal(err)
			}
			out, found, err := g.RecoverGroup(context.Background(), p)
			if err != nil || !found || statuses(out) != tc.want || out.Unknown {
				t.Errorf("recovered %s: %+v, %v, %v", statuses(out), out, found, err)
			}
			s.placed(map[string]string{"net": "net", "app": "app", "waits": "app"})
		})
	}
}

// A state that someone wrote during the apply, bypassing its lock, is not overwritten.
func TestAPartThatCantBePushedIsKeptAndNamed(t *testing.T) {
	t.Parallel()
	s := newSite(t, groupRoots())
	g := s.grouper()
	target := s.netAndApp()
	p := s.planGroup(g, target)
	foreign := `{"version":4,"terraform_version":"1.9.0","serial":40,"lineage":"another","outputs":{},"resources":[],"check_results":null}`
	g.AfterStep = func(step string) {
		if step == group.StepApplied {
			s.write(s.state, map[string]string{"app.tfstate": foreign})
		}
	}
	out := s.applyGroup(g, p)
	if statuses(out) != "net applied, app partial" || !strings.Contains(out.Error, "app was applied, but its state can't be stored") {
		t.Fatalf("%s: %s", statuses(out), out.Error)
	}
	if _, _, err := g.RecoverGroup(t.Context(), p); err == nil || !strings.Contains(err.Error(), "kept") || !s.marked() {
		t.Errorf("the others are to know as long as the state is in a file: %v, %v", err, s.marked())
	}
	if got := s.stateOf("app"); !digest.Equal(got, s.decode(foreign)) {
		t.Errorf("the other state was overwritten: %s", got)
	}
	kept := filesIn(t, filepath.Join(s.state, "kept"))
	if len(kept) != 1 || !strings.Contains(out.Members[1].Error, kept[0]) {
		t.Fatalf("kept are %v, named is %q", kept, out.Members[1].Error)
	}
	data, err := os.ReadFile(kept[0])
	if err != nil || !strings.Contains(string(data), `"name":"app"`) {
		t.Errorf("it holds %s, %v", data, err)
	}
	if info, err := os.Stat(kept[0]); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("its mode is %v, %v", info.Mode(), err)
	}

	// A plan from the backend's current state would create existing resources again.
	again := s.netAndApp()
	planned, err := g.PlanGroup(t.Context(), again, nil)
	if err != nil || len(planned.Fallbacks) != 1 || !strings.Contains(planned.Fallbacks[0].Reason, kept[0]) || planned.Fallbacks[0].Member != "app" {
		t.Errorf("the group was planned again: %+v, %v", planned.Fallbacks, err)
	}
	alone := again.Members[1].Target
	alone.RunDir = t.TempDir()
	if _, err := driverOf(g).Plan(t.Context(), alone, nil); err == nil || !strings.Contains(err.Error(), kept[0]) {
		t.Errorf("app was planned without what it made: %v", err)
	}
	s.write(s.state, map[string]string{"app.tfstate": string(data)}) // as if a user had pushed the state
	q := s.planGroup(g, s.netAndApp())
	if !q.Members[1].NoChanges || len(filesIn(t, filepath.Join(s.state, "kept"))) > 0 {
		t.Errorf("after it was pushed app has %+v to do, and kept is %v", q.Members[1].Changes, filesIn(t, filepath.Join(s.state, "kept")))
	}
}

// The power failed while Terraform wrote the joined state. The truncated file must not be pushed to any member.
func TestAHalfWrittenStateOfAGroupIsGivenToNobodyAndNamed(t *testing.T) {
	t.Parallel()
	s, g, p, joined := killedOnceApplied(t)
	info, err := os.Stat(joined)
	if err == nil {
		err = os.Truncate(joined, info.Size()/2)
	}
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		_, found, err := g.RecoverGroup(context.Background(), p)
		if told, ok := errors.AsType[*engine.Told](err); !found || !ok || !strings.Contains(told.Error(), joined) {
			t.Errorf("recovered %v, %v", found, err)
		}
	}
	for _, name := range []string{"net", "app"} {
		if state := s.stateOf(name); state.Get("resources").Len() > 0 {
			t.Errorf("%s has %s", name, state)
		}
	}
	if unended, err := g.Unended(); err != nil || len(unended) != 1 || unended[0].Err != nil {
		t.Errorf("journals: %+v, %v", unended, err)
	}
}

// A lock held by someone else keeps a group from starting.
func TestAGroupWaitsForNoLockForever(t *testing.T) {
	t.Parallel()
	groupMeetsALock(t, func(*Config) {})
}

// If the journal cannot be written, nothing is applied, and the error can be shown to users.
func TestAGroupWithoutItsJournalIsNotApplied(t *testing.T) {
	t.Parallel()
	s := newSite(t, groupRoots())
	g := s.grouper()
	p := s.planGroup(g, s.netAndApp())
	if err := os.Symlink("nowhere", filepath.Join(s.state, "groups")); err != nil {
		t.Fatal(err)
	}
	_, err := g.ApplyGroup(t.Context(), p, nil)
	if _, told := errors.AsType[*engine.Told](err); !told || !strings.Contains(err.Error(), "nothing was applied: the journal of the group g1 can't be written") || strings.Contains(err.Error(), s.state) {
		t.Errorf("got %v", err)
	}
	for _, name := range []string{"net", "app"} {
		if _, err := os.Stat(s.statePath(name)); !os.IsNotExist(err) {
			t.Errorf("%s has a state: %v", name, err)
		}
	}
}

func groupMeetsALock(t *testing.T, binary func(*Config)) {
	t.Helper()
	s := newSite(t, nil)
	ready, goOn := s.fifo("ready"), s.fifo("go-on")
	files := groupRoots()
	files["roots/app/main.tf"] = strings.Replace(files["roots/app/main.tf"], `input    = `, "triggers_replace = 1\n  input = ", 1)
	s.write(s.checkout, files)
	g := s.grouper(binary, func(c *Config) { c.LockTimeout = 1 })
	target := s.netAndApp()
	p := s.planGroup(g, target)
	// Somebody applies app meanwhile.
	other := newSite(t, map[string]string{"roots/net/main.tf": waitingRoot(ready, goOn)})
	other.target.Root.BackendConfig["path"] = s.statePath("app")
	d := other.driver(func(c *Config) { c.Writable, c.StateDir, c.Scope = []string{s.state}, other.state, "other" })
	q := other.plan(d)
	done := make(chan engine.Outcome)
	go func() {
		out, err := d.Apply(context.Background(), q, nil)
		if err != nil {
			t.Error(err)
		}
		done <- out
	}()
	await(t, ready)
	out := s.applyGroup(g, p)
	if statuses(out) != "net not-started, app not-started" || !strings.Contains(out.Error, "root app: its state is locked by another process, so this run did not start; try again") {
		t.Errorf("%s: %s", statuses(out), out.Error)
	}
	if err := os.WriteFile(goOn, []byte("\n"), 0); err != nil {
		t.Fatal(err)
	}
	if out := <-done; out.Error != "" {
		t.Error(out.Error)
	}
	s.noLeftovers()
}
