//go:build e2e || soak

package app

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/config"
)

// unprepared returns a configuration whose programs and files are all missing.
func unprepared(t *testing.T) *config.Config {
	t.Helper()
	dir := t.TempDir()
	c := config.Default()
	c.StateDir, c.Isolation, c.Terraform = dir, "moat", filepath.Join(dir, "terraform")
	c.WritablePaths = []string{filepath.Join(dir, "state")}
	c.ProviderMirror = filepath.Join(dir, "providers")
	c.Credentials = []config.Credentials{{
		Repository: "acme/infra", Env: "prod",
		Plan:  config.CredentialsSet{File: filepath.Join(dir, "plan.env")},
		Apply: config.CredentialsSet{Command: []string{filepath.Join(dir, "mint")}},
	}}
	return &c
}

func TestAllThatIsMissingIsSaidBeforeTheServerStarts(t *testing.T) {
	t.Parallel()
	c := unprepared(t)
	_, _, err := preflight(t.Context(), c, direct)
	if err == nil {
		t.Fatal("the server would start")
	}
	for _, want := range []string{
		`isolation: isolation "moat" is unknown`,
		"terraform: " + c.Terraform + " does not exist; install it",
		"writablePaths[0]: " + c.WritablePaths[0] + " is not a directory; create it",
		"providerMirror: " + c.ProviderMirror + " is not a directory; create it",
		"credentials[0].plan: reading the credentials file: open " + c.Credentials[0].Plan.File,
		"credentials[0].apply: the command " + c.Credentials[0].Apply.Command[0] + " cannot be found",
	} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q is not in\n%v", want, err)
		}
	}
}

func TestACredentialsFileIsReadBeforeTheServerStarts(t *testing.T) {
	t.Parallel()
	c := unprepared(t)
	if err := os.WriteFile(c.Credentials[0].Plan.File, []byte("A=b\nhunter2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	err := prerequisites(c)
	if want := "plan.env, line 2: want NAME=VALUE"; err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("%v, want %q", err, want)
	}
}
