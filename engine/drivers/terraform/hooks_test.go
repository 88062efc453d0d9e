//go:build e2e || soak

package terraform

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
)

const hookedRoot = backend + `variable "size" { default = "" }
variable "pin" {
  sensitive = true
  default   = ""
}
`

// hooked runs hooks in a fresh checkout, without init, and returns the hash of their configuration.
func (s *site) hooked(ctx context.Context, d *Driver, commands ...string) (string, error) {
	s.target.Root.Hooks.BeforeInit = commands
	w, err := d.opener.OpenFor(ctx, engine.Planned{Target: s.fresh(d)}, false, s.lines.add)
	if err != nil {
		return "", err
	}
	defer w.Close()
	return w.Generated[0].Content, nil
}

func TestHooksHashConfigurationAndNoSecret(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": hookedRoot, "roots/net/1111.tf": "", "roots/net/2222.tf": "", "m/1111/x.tf": "", "m/2222/x.tf": ""})
	d := s.driver()
	for command, counts := range map[string]bool{
		`echo "# @" >new.tf`:                                 true,
		`echo "# @" >>main.tf`:                               true,
		`rm @.tf`:                                            true,
		`echo "# @" >text; ln -s text new.tf`:                true,
		`ln -s ../../m/@ module`:                             true,
		`echo @ >terraform-provider-x`:                       true,
		`echo 'size = "@"' >a.auto.tfvars`:                   true,
		`echo '{"size": "@"}' >a.auto.tfvars.json`:           true,
		`echo 'module "m" { source = "../../lib" }' >new.tf`: true,
		`echo "# fixed" >new.tf`:                             false,
		`echo @ >secrets.yaml`:                               false,
		`echo "# $TOKEN" >new.tf`:                            false,
		`echo '{"size": 1, "pin": "@", "other": "x@"}' >a.auto.tfvars.json`: false,
	} {
		hashes := map[string]bool{}
		for _, value := range []string{"1111", "2222"} {
			s.write(s.checkout, map[string]string{"lib/x.tf": "# " + value})
			s.target.Credentials = []string{"TOKEN=t" + value}
			hash, err := s.hooked(t.Context(), d, strings.ReplaceAll(command, "@", value))
			if hashes[hash] = true; err != nil {
				t.Fatal(command, err)
			}
		}
		if (len(hashes) == 2) != counts {
			t.Errorf("%s: two values give %d hashes", command, len(hashes))
		}
	}
}

func TestHooksFailWithACauseAndNoSecret(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": hookedRoot})
	s.target.Credentials, s.target.Root.VarFiles = []string{"TOKEN=hunter1"}, []string{"values"}
	d := s.driver()
	for command, want := range map[string]string{
		`echo 'x = "hunter2"' | tee values >&2; echo $TOKEN >&2; false; true`: "chant.config.json:3: root net: hooks.beforeInit[1] exited with 1: x = ",
		`no-such-program`:             "exited with 127",
		`true`:                        `the var file "values"`,
		`echo 'pin: hunter2' >values`: "roots/net/values, which is not a valid var file",
		`mkfifo new.tf`:               "roots/net/new.tf, which cannot be read",
		`touch "$TMPDIR/x"; ln -s "$TMPDIR/x" new.tf`:                                   "roots/net/new.tf, which cannot be read",
		`echo '{"terraform": {"backend": {"local": {"path": "x"}}}}' >override.tf.json`: "changed the committed backend",
	} {
		_, err := s.hooked(t.Context(), d, "echo first", command)
		if _, told := errors.AsType[*engine.Told](err); !told || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter") {
			t.Errorf("%s: %v", command, err)
		}
	}
	if log := s.lines.text(); !strings.Contains(log, "first") || strings.Contains(log, "hunter") {
		t.Errorf("the log is:\n%s", log)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	started := s.fifo("started")
	go func() {
		_, _ = os.ReadFile(started) // blocks until the hook runs
		cancel(context.DeadlineExceeded)
	}()
	if _, err := s.hooked(ctx, d, ": >'"+started+"'; sleep 600"); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("after the timeout: %v", err)
	}
}

func TestHooksMustRepeatThePlansConfiguration(t *testing.T) {
	t.Parallel()
	inEachSandbox(t, func(t *testing.T, sandbox func(*Config)) {
		t.Helper()
		s := newSite(t, map[string]string{"roots/net/main.in": backend})
		d := s.driver(sandbox)
		s.target.Root.Hooks.BeforeInit = []string{`cp "$DIR/main.in" main.tf`, `echo "output \"o\" { value = \"$WORKSPACE $REPO_REL_DIR $MY_REGION\" } # $DIR" >>main.tf`}
		in := func(region string) engine.Target {
			s.target.Credentials = []string{"MY_REGION=" + region}
			return s.fresh(d)
		}
		in("north")
		p := s.plan(d)
		if len(p.Warnings) != 1 || !strings.Contains(p.Warnings[0], "from hooks: roots/net/main.tf.") {
			t.Errorf("the warnings are %q", p.Warnings)
		}
		p.Target = in("south")
		if _, err := d.Apply(t.Context(), p, nil); err == nil || !strings.Contains(err.Error(), "wrote other configuration") {
			t.Fatalf("with other configuration: %v", err)
		}
		if _, err := os.Stat(filepath.Join(s.state, "net.tfstate")); err == nil {
			t.Fatal("the refused apply wrote a state")
		}
		p.Target = in("north")
		if got := text(s.apply(d, p).Outputs["o"].Value); got != `"default roots/net north"` {
			t.Errorf("the output is %s", got)
		}
		p.Target.Root.Hooks.BeforeInit = []string{"false"}
		if out, found, err := d.Recover(t.Context(), p); err != nil || !found || !out.Unknown {
			t.Errorf("recovery with a failing hook: %+v, %v, %v", out, found, err)
		}
	})
}

func TestAHookGeneratesTheDirectoryOfItsRoot(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"template": backend + `output "o" { value = "made" }`})
	s.target.Root.Hooks.BeforeInit = []string{"cd ../.. && rm -r roots && mkdir -p roots/net && cp template roots/net/main.tf"}
	d := s.driver()
	p, err := d.Plan(t.Context(), s.fresh(d), nil)
	if err != nil {
		t.Fatal(err)
	}
	p.Target = s.fresh(d)
	if out := s.apply(d, p); text(out.Outputs["o"].Value) != `"made"` {
		t.Errorf("outputs %v", out.Outputs)
	}
}
