//go:build soak

package terraform

import (
	"context"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"testing"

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
			// The locks outlive the server, so nobody comes between.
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
