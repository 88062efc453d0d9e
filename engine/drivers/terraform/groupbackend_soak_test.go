//go:build soak

package terraform

import (
	"fmt"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/group"
	"github.com/chant-bot/chant/engine/report"
)

// Roots that are planned concurrently against a new PostgreSQL database do not make each other's init fail.
func TestRootsMeetInANewDatabase(t *testing.T) {
	t.Parallel()
	server, files := postgres(t), map[string]string{}
	const roots = 6
	for i := range roots {
		files[fmt.Sprintf("roots/r%d/main.tf", i)] = "terraform {\n  backend \"pg\" {}\n}\n" + `resource "terraform_data" "it" {}` + "\n"
	}
	d := newSite(t, nil).driver()
	planned := make(chan error, roots)
	for i := range roots {
		// Each root has its own worktree, as in a run: a plan lists every file in it.
		target := newSite(t, files).member(fmt.Sprintf("r%d", i), `{}`).Target
		target.Root.BackendConfig = map[string]string{"conn_str": server, "schema_name": target.Root.Name}
		target.RunDir = shortDir(t)
		go func() {
			p, err := d.Plan(t.Context(), target, nil)
			if err == nil && p.NoChanges {
				err = fmt.Errorf("%s: nothing is planned", target.Root.Name)
			}
			planned <- err
		}()
	}
	for range roots {
		if err := <-planned; err != nil {
			t.Error(err)
		}
	}
}

func TestAGroupIsAppliedBehindEveryWall(t *testing.T) {
	t.Parallel()
	for _, name := range []string{exec.WallBwrap, exec.WallLandlock, exec.WallUser, exec.WallNone} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wall := sandboxNamed(t, name)
			s := newSite(t, groupRoots())
			g := s.grouper(func(c *Config) { c.Wall = wall })
			target := s.netAndApp()
			for i, cidr := range []string{"10.0.0.0/8", "10.9.0.0/16"} {
				s.write(s.checkout, map[string]string{"roots/net/net.auto.tfvars": `cidr = "` + cidr + `"` + "\n"})
				target.RunDir = shortDir(t)
				out := s.applyGroup(g, s.planGroup(g, target))
				if statuses(out) != "net applied, app applied" {
					t.Fatalf("apply %d: %s: %+v", i, statuses(out), out)
				}
			}
			s.noLeftovers()
		})
	}
}

// On the pg backend, a console holds each member's lock from the pull to the push, and the backend accepts the push
// meanwhile. Other tests cover the local backend.
func TestAGroupsStatesInProvenBackends(t *testing.T) {
	t.Parallel()
	server := postgres(t)
	for kind, config := range map[string]func(name string) map[string]string{
		"pg": func(name string) map[string]string { return map[string]string{"conn_str": server, "schema_name": name} },
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			files := groupRoots()
			for name, content := range files {
				files[name] = strings.Replace(content, `backend "local"`, `backend "`+kind+`"`, 1)
			}
			s := newSite(t, files)
			g := s.grouper()
			target := s.netAndApp()
			for i := range target.Members {
				root := &target.Members[i].Target.Root
				root.BackendConfig = config(root.Name)
			}
			p, err := g.PlanGroup(t.Context(), target, nil)
			if err != nil || len(p.Fallbacks) != 2 || p.Fallbacks[0].Kind != report.FallbackBackend {
				t.Fatalf("before the first states: %+v, %v", p.Fallbacks, err)
			}
			for i, values := range []string{`{}`, `{"net":"10.0.0.0/8"}`} {
				s.apply(s.driver(), s.alone(target.Members[i], values))
			}
			s.write(s.checkout, map[string]string{"roots/net/net.auto.tfvars": `cidr = "10.9.0.0/16"` + "\n"})
			delete(target.Members[1].Target.Vars, "net")
			target.RunDir = shortDir(t)
			p = s.planGroup(g, target)
			binary, err := tool()
			if err != nil {
				t.Fatal(err)
			}
			locked := 0
			g.AfterStep = func(step string) {
				if step == group.StepDone {
					return
				}
				for _, name := range []string{"net", "app"} {
					out, err := osexec.Command(binary, "-chdir="+filepath.Join(s.checkout, "roots", name), "plan", "-input=false").CombinedOutput()
					if err == nil || !strings.Contains(string(out), "state lock") {
						t.Errorf("a plan of %s after %s: %v, %s", name, step, err, out)
					}
					locked++
				}
			}
			if out := s.applyGroup(g, p); statuses(out) != "net applied, app applied" || locked == 0 {
				t.Fatalf("%s, %d plans beside it: %+v", statuses(out), locked, out)
			}
			for i, values := range []string{`{}`, `{"net":"10.9.0.0/16"}`} {
				if p := s.alone(target.Members[i], values); !p.NoChanges {
					t.Errorf("%s alone: %v", p.Target.Member, entries(p))
				}
			}
		})
	}
}
