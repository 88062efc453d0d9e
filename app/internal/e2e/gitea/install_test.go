//go:build e2e || soak

package gitea_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// machine is an ordinary user's home directory, outside the checkout, with tofu and no terraform.
type machine struct {
	t    *testing.T
	home string
	user *syscall.Credential
	env  []string
}

func newMachine(t *testing.T) machine {
	t.Helper()
	m := machine{t, must(os.MkdirTemp("", "chant-home-"))(t), must(testenv.Unprivileged())(t), nil} //nolint:usetesting // other users cannot enter t.TempDir
	t.Cleanup(func() { _ = os.RemoveAll(m.home) })
	giteatest.Output(t, exec.Command("install", "-D", testenv.Program(t, "tofu"), filepath.Join(m.home, "bin", "tofu")))
	// As in a container, bubblewrap does not work.
	giteatest.Output(t, exec.Command("install", "/bin/false", filepath.Join(m.home, "bin", "bwrap")))
	if m.user != nil {
		giteatest.Output(t, exec.Command("chown", "-R", fmt.Sprint(m.user.Uid), m.home))
	}
	return m
}

func (m machine) history() string { return filepath.Join(m.home, "history") }

func (m machine) command(script string) *exec.Cmd {
	cmd := shell(m.history(), script)
	cmd.Dir, cmd.SysProcAttr = m.home, &syscall.SysProcAttr{Credential: m.user}
	// A user would keep port 8080, and download providers.
	cmd.Env = []string{"HOME=" + m.home, "PATH=" + m.home + "/bin:/usr/bin:/bin", "CHANT_LISTEN=127.0.0.1:0", "CHANT_PROVIDER_MIRROR=" + os.Getenv(mirrorVar), "CHECKPOINT_DISABLE=1"}
	cmd.Env = append(cmd.Env, m.env...)
	return cmd
}

func (m machine) run(script string) string {
	m.t.Helper()
	return giteatest.Output(m.t, m.command(script))
}

// serve starts the server and returns the link that it prints.
func (m machine) serve() (link string) {
	m.t.Helper()
	server := m.command("exec chant serve 2>server.log")
	if err := server.Start(); err != nil {
		m.t.Fatal(err)
	}
	log := func() string { text, _ := os.ReadFile(filepath.Join(m.home, "server.log")); return string(text) }
	m.t.Cleanup(func() {
		_ = server.Process.Signal(syscall.SIGTERM)
		if err := server.Wait(); err != nil || m.t.Failed() || strings.Contains(log(), "level=ERROR") {
			m.t.Errorf("the server ended with %v:\n%s", err, log())
		}
	})
	giteatest.Eventually(m.t, "the setup link", func() bool {
		link = regexp.MustCompile(`http://\S+/setup\?token=\w+`).FindString(log())
		return link != "" || strings.HasPrefix(log(), "chant: ")
	})
	if link == "" || !strings.Contains(log(), "the state directory is "+m.home+"/.local/state/chant") {
		m.t.Fatal("want a link and the state directory")
	}
	return link
}

// doctor requires that every check is ok, under Landlock.
func (m machine) doctor(flags string) {
	m.t.Helper()
	out, err := m.command("chant doctor --json " + flags).Output()
	var report app.DoctorReport
	if err := json.Unmarshal(out, &report); err != nil {
		m.t.Fatalf("%v: %s", err, out)
	}
	if text := report.Text(); err != nil || !strings.Contains(text, " 0 failed, 0 with warnings, 0 unchecked") || !strings.Contains(text, "landlock runs") {
		m.t.Errorf("doctor ended with %v", err)
	}
	m.t.Log("\n" + report.Text())
}

const networkRoot = `terraform {
  required_version = ">= 1.6"
  backend "s3" {
    bucket         = "state"
    key            = "network"
    region         = "us-east-1"
    use_path_style = true
    use_lockfile   = true
  }
}

provider "aws" {
  region = "us-east-1"
}

resource "aws_ssm_parameter" "cidr" {
  name           = "cidr"
  type           = "String"
  insecure_value = "10.0.0.0/16"
}
`
