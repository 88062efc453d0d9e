//go:build e2e || soak

package terraform

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// openStates lets plans write the site's state directory, for the tests that count or stall them there.
type openStates struct{ exec.Wall }

func (o openStates) Wrap(cmd exec.Cmd, view exec.View) (exec.Cmd, error) {
	view.SharedReadOnly = false
	return o.Wall.Wrap(cmd, view)
}

func withOpenStates(c *Config) { c.Wall = openStates{c.Wall} }

// sandboxNamed opens the states under isolation by user, which would refuse the site's local backend.
func sandboxNamed(t *testing.T, name string) exec.Wall {
	t.Helper()
	testenv.Isolation(t, name)
	wall, err := exec.DetectWall(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	if name == exec.WallUser {
		return openStates{wall}
	}
	return wall
}

// contentsOf maps the paths below a directory to their text.
func contentsOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	contents := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, _ os.DirEntry, err error) error {
		text, _ := os.ReadFile(path) // a directory has none
		contents[path] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return contents
}

func TestOnlyAnApplyChangesLocalStates(t *testing.T) {
	t.Parallel()
	for name, workspace := range map[string]string{exec.WallBwrap: "prod", exec.WallLandlock: ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wall := sandboxNamed(t, name)
			s := newSite(t, map[string]string{"roots/net/main.tf": backend + `output "v" { value = "one" }`})
			s.write(s.state, map[string]string{"other.tfstate": "of another root"})
			s.target.Root.Workspace = workspace
			s.target.Root.BackendConfig["workspace_dir"] = filepath.Join(s.state, "spaces")
			s.target.Root.Hooks.BeforeInit = []string{
				"for f in " + s.state + "/*; do true >$f || rm -r $f || mv $f $f.old || true; done; mkdir " + s.state + "/new || true",
			}
			d := s.driver(func(c *Config) {
				c.Wall = wall
				c.StateDir = shortDir(t)
			})

			before := contentsOf(t, s.state)
			first := s.plan(d)
			if diff := cmp.Diff(before, contentsOf(t, s.state)); diff != "" {
				t.Fatalf("the first plan changed the states (-before +after):\n%s", diff)
			}
			if out := s.apply(d, first); out.Error != "" {
				t.Fatal(out.Error)
			}

			applied := contentsOf(t, s.state)
			if got := applied[filepath.Join(s.state, "other.tfstate")]; got != "of another root" {
				t.Errorf("after the hook of the apply, the other state is %q", got)
			}
			if !s.replan(d).NoChanges {
				t.Error("the second plan did not read the applied state")
			}
			if outputs, err := d.Outputs(t.Context(), s.target); err != nil || len(outputs) != 1 {
				t.Errorf("the outputs are %v, %v", outputs, err)
			}
			if diff := cmp.Diff(applied, contentsOf(t, s.state)); diff != "" {
				t.Errorf("reading changed the states (-before +after):\n%s", diff)
			}

			s.target.Root.Hooks.BeforeInit = []string{"touch " + s.state + "/marker"}
			if _, err := d.Plan(t.Context(), s.target, nil); err == nil || !strings.Contains(err.Error(), sandbox.StatesAreReadOnly) {
				t.Errorf("a hook that needs to write there gave %v", err)
			}
		})
	}
}
