//go:build e2e || soak

package terraform

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// wrapped runs a script after each run of the real binary, where a provider would act.
func (s *site) wrapped(script string) func(*Config) {
	s.t.Helper()
	binary, err := filepath.EvalSymlinks(testenv.Planner(s.t))
	if err != nil {
		s.t.Fatal(err)
	}
	bin := filepath.Join(shortDir(s.t), filepath.Base(binary))
	if err := os.WriteFile(bin, []byte("#!/bin/sh\n"+binary+" \"$@\"\ncode=$?\n"+script+"\nexit $code\n"), 0o755); err != nil {
		s.t.Fatal(err)
	}
	return func(c *Config) { c.Binary, c.ReadOnly = bin, append(c.ReadOnly, binary) }
}

// fresh moves the target to a new copy of the checkout.
func (s *site) fresh(d *Driver) engine.Target {
	s.t.Helper()
	if s.share(d); s.target.Own[0] == "." {
		s.target.Base, s.target.Own = "", nil
	}
	return s.target
}

func inEachSandbox(t *testing.T, test func(t *testing.T, sandbox func(*Config))) {
	t.Helper()
	names := []string{exec.WallBwrap, exec.WallLandlock}
	if testenv.Soak {
		names = append(names, exec.WallUser, exec.WallNone)
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wall := sandboxNamed(t, name)
			test(t, func(c *Config) { c.Wall = wall })
		})
	}
}

const planWrites = `case $1 in
init) mkdir -p .terraform/modules/m; echo module >.terraform/modules/m/main.tf ;;
plan)
	echo new >old.zip; rm gone; mkdir ../build; echo above >../build/f.zip
	echo 'echo executable' >run; chmod 700 run; ln -s run link
	echo in-module >.terraform/modules/m/f.zip; echo temporary >"$TMPDIR/f"; echo "$TMPDIR/f" >tmp-path
	echo replaced >.terraform/modules/m/main.tf; echo >evil.tf ;;
esac`

func TestApplySeesThePlansFilesAtTheSamePaths(t *testing.T) {
	t.Parallel()
	inEachSandbox(t, func(t *testing.T, sandbox func(*Config)) {
		t.Helper()
		s := newSite(t, map[string]string{"roots/net/old.zip": "old", "roots/net/gone": "", "roots/net/main.tf": backend + `
resource "terraform_data" "d" {
  input = abspath("${path.cwd}/old.zip")
  provisioner "local-exec" {
    command = "test ! -e gone -a ! -e evil.tf && touch ../build/more && echo $(cat ${self.input} ../build/f.zip .terraform/modules/m/* $(cat tmp-path) $KEY_FILE ~/.netrc; ./link)"
  }
}
`})
		key := filepath.Join(t.TempDir(), "key")
		if err := os.WriteFile(key, []byte("key\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		s.target.Credentials = []string{"KEY_FILE=" + key, "NETRC=" + key}
		d := s.driver(sandbox, s.wrapped(planWrites))
		s.fresh(d)
		first := s.plan(d)
		s.fresh(d)
		p := s.replan(d)
		if a, b := first.Part.Member.PlanDigest.String(), p.Part.Member.PlanDigest.String(); a != b {
			t.Errorf("two checkouts gave the digests %s and %s", a, b)
		}
		if err := os.RemoveAll(p.Target.Worktree); err != nil {
			t.Fatal(err)
		}
		p.Target = s.fresh(d)
		s.apply(d, p)
		if log := s.lines.text(); !strings.Contains(log, "new above in-module module temporary key key executable") {
			t.Errorf("the apply saw:\n%s", log)
		}
	})
}

func TestPlanCannotRedirectItsRoot(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/real/main.tf": netRoot, "roots/other/main.tf": netRoot})
	if err := os.Symlink("real", filepath.Join(s.checkout, "roots/net")); err != nil {
		t.Fatal(err)
	}
	d := s.driver(s.wrapped("test $1 = show && ln -sfn other ../net"))
	s.fresh(d)
	p := s.plan(d)
	p.Target = s.fresh(d)
	if _, err := d.Apply(t.Context(), p, nil); err == nil || !strings.Contains(err.Error(), "changed a link") {
		t.Errorf("got %v", err)
	}
}

func TestApplyReusesThePlansInit(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		main string
		want string
	}{
		"with outputs":    {main: netRoot, want: "apply output"},
		"without outputs": {main: backend + `resource "terraform_data" "d" {}`, want: "apply"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, map[string]string{"roots/net/main.tf": tc.main})
			log := filepath.Join(s.state, "log")
			d := s.driver(s.wrapped("echo $1 >>"+log), withOpenStates)
			s.fresh(d)
			p := s.plan(d)
			p.Target = s.fresh(d)
			s.apply(d, p)
			runs, _ := os.ReadFile(log)
			if diff := cmp.Diff("version init plan show "+tc.want, tfoutput.OneLine(string(runs))); diff != "" {
				t.Error(diff)
			}
		})
	}
}
