//go:build e2e

package gitea_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/internal/browsertest"
	"github.com/chant-bot/chant/app/internal/dist"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// machine is an ordinary user's home directory, outside the checkout, with tofu and no terraform.
type machine struct {
	t    *testing.T
	home string
	user *syscall.Credential
}

func newMachine(t *testing.T) machine {
	t.Helper()
	m := machine{t, must(os.MkdirTemp("", "chant-home-"))(t), must(testenv.Unprivileged())(t)} //nolint:usetesting // other users cannot enter t.TempDir
	t.Cleanup(func() { _ = os.RemoveAll(m.home) })
	giteatest.Output(t, exec.Command("install", "-D", testenv.Program(t, "tofu"), filepath.Join(m.home, "bin", "tofu")))
	if m.user != nil {
		giteatest.Output(t, exec.Command("chown", "-R", fmt.Sprint(m.user.Uid), m.home))
	}
	return m
}

func (m machine) command(script string) *exec.Cmd {
	cmd := exec.Command("/bin/sh", "-ec", script)
	cmd.Dir, cmd.SysProcAttr = m.home, &syscall.SysProcAttr{Credential: m.user}
	// The free port is the only setting. A user would keep 8080.
	cmd.Env = []string{"HOME=" + m.home, "PATH=" + m.home + "/bin:/usr/bin:/bin", "CHANT_LISTEN=127.0.0.1:0", "CHECKPOINT_DISABLE=1"}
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

// doctor requires that exactly these checks are not ok.
func (m machine) doctor(want ...string) {
	m.t.Helper()
	out, err := m.command("chant doctor --json").Output()
	var report app.DoctorReport
	if err := json.Unmarshal(out, &report); err != nil {
		m.t.Fatalf("%v: %s", err, out)
	}
	var got []string
	for _, r := range report.Checks {
		if r.Status != "ok" {
			got = append(got, r.Check+" "+string(r.Status))
		}
	}
	if !slices.Equal(got, want) || (err != nil) != report.Failed() {
		m.t.Fatalf("want %q; doctor ended with %v:\n%s", want, err, report.Text())
	}
	m.t.Log("\n" + report.Text())
}

const networkRoot = `terraform {
  required_version = ">= 1.6"
  backend "http" {
    address = %q
  }
}

resource "terraform_data" "vpc" {
  input = "10.0.0.0/16"
}
`

// remoteState serves one state for the http backend.
func remoteState(t *testing.T) (address string, state *atomic.Value) {
	t.Helper()
	state = new(atomic.Value)
	state.Store("")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); r.Method == http.MethodPost {
			state.Store(string(body))
		}
		fmt.Fprint(w, state.Load())
	}))
	t.Cleanup(server.Close)
	return server.URL, state
}

func TestFromTheArchiveToAPlanInFiveSteps(t *testing.T) {
	testenv.Sandbox(t)
	w := &world{t: t, repo: "acme/infra", env: "prod", Server: giteatest.Start(t, "alice", "bob", "chant")}
	w.Do(t, giteatest.Admin, "POST", "orgs", object{"username": "acme"}, nil)
	w.Do(t, giteatest.Admin, "POST", "orgs/acme/repos", object{"name": "infra", "auto_init": true, "default_branch": "main"}, nil)
	for user, permission := range map[string]string{"alice": "write", "bob": "write", "chant": "admin"} {
		w.as(giteatest.Admin, "PUT", "collaborators/"+user, object{"permission": permission}, nil)
	}
	backend, state := remoteState(t)
	w.commit("alice", "main", map[string]string{"network/main.tf": fmt.Sprintf(networkRoot, backend)})
	m := newMachine(t)

	// 1. Install.
	archive := must(dist.Release{Source: "../../../..", Out: m.home, Version: "v1.2.3", Quick: true}.Build(t.Context(), dist.Host()))(t)
	m.run("tar -xf " + archive + " -C bin chant")

	// 2. Start.
	link := m.serve()

	// 3. Connect the forge.
	b := browsertest.Start(t)
	b.Open(link)
	b.Click(`[value=forgejo]`)
	b.Look("setup-start")
	b.Follow("button")
	connect := func(scopes ...string) {
		b.Fill("#webUrl", w.URL)
		b.Fill("#token", w.Token(t, "chant", scopes...))
		b.Follow("button")
		b.Look("setup-repositories")
		b.Follow("button")
	}
	b.Look("setup-connect")
	connect("read:repository", "read:issue", "read:user")
	b.WaitText("chant needs the scope write:repository, for statuses and pushes; and the scope write:issue")
	b.Look("setup-refused")
	b.Open(strings.Split(link, "?")[0] + "/connect")
	connect("write:repository", "write:issue", "write:user", "read:organization")
	b.WaitText("Sign in to chant")
	b.Look("setup-done")
	b.Follow("a.primary")
	b.Follow("a.primary") // sign in through the OAuth application that setup created
	b.Fill("#user_name", "alice")
	b.Fill("#password", "secret-secret")
	b.Follow("form button.primary")
	b.Follow("#authorize-app")
	b.WaitText("Sign out")
	b.Open(link)
	b.WaitText("Setup is closed")

	// 4. Run chant init.
	m.run("git clone -q " + w.Remote("bob", w.repo) + " infra; cd infra; git switch -qc add-chant; chant init")

	// 5. Open a pull request.
	m.run(`cd infra; sed -i s/10.0.0.0/10.1.0.0/ network/main.tf; git add -A
		git -c user.name=bob -c user.email=bob@example.com commit -qm "Move the network"; git push -q origin add-chant`)
	var made struct{ Number int }
	giteatest.Eventually(t, "the branch", func() bool {
		return w.Try(t, "bob", "POST", "repos/acme/infra/pulls", object{"head": "add-chant", "base": "main", "title": "Move the network"}, &made) == nil
	})
	p := pull{number: made.Number, head: strings.TrimSpace(m.run("git -C infra rev-parse HEAD"))}
	w.noted(p, "chant plan")
	if note := w.note(p).Body; strings.Contains(note, "did not plan") {
		t.Fatal(note)
	}
	w.noted(p, "terraform_data.vpc")
	b.Open(fmt.Sprintf("%s/acme/infra/pulls/%d", w.URL, p.number))
	b.WaitText("terraform_data.vpc")
	b.WaitText("chant approve")
	b.Screenshot("setup-first-note")

	w.as("alice", "POST", fmt.Sprintf("pulls/%d/reviews", p.number), object{"event": "APPROVED", "body": w.line(p, p.op())}, nil)
	w.noted(p, "alice")
	w.merges(p, "merge")
	giteatest.Eventually(t, "the first apply", func() bool { return strings.Contains(state.Load().(string), "10.1.0.0/16") })

	m.doctor("ledger-protection failed", "tag-protection failed", "credentials warning")
	w.as(giteatest.Admin, "POST", "branch_protections", object{
		"rule_name": "chant/lifecycle", "enable_push": true, "enable_push_whitelist": true, "push_whitelist_usernames": []string{"chant"},
		"enable_merge_whitelist": true, "merge_whitelist_usernames": []string{"chant"},
	}, nil)
	w.as(giteatest.Admin, "POST", "tag_protections", object{"name_pattern": "ci/**", "whitelist_usernames": []string{"chant"}}, nil)

	// A second setup leaves one webhook, which doctor then tests.
	base, _, _ := strings.Cut(link, "/setup")
	b.Open(base + regexp.MustCompile(`/setup\?token=\w+`).FindString(m.run("chant setup")))
	b.Follow("button")
	b.Follow("button")
	b.WaitText("chant is connected")
	var hooks []object
	if w.as(giteatest.Admin, "GET", "hooks", nil, &hooks); len(hooks) != 1 {
		t.Errorf("webhooks: %v", hooks)
	}
	m.doctor("credentials warning")
	if refs := m.run("git -C infra ls-remote origin"); strings.Contains(refs, "doctor") {
		t.Errorf("test refs remain:\n%s", refs)
	}
	m.run("chant migrate; chant replay 1; chant cancel acme/infra --pr 1 || test $? = 3")
	if printed := m.run("chant config print"); !strings.Contains(printed, "- acme/infra") || !strings.Contains(printed, "# From the setup page: externalUrl") {
		t.Errorf("chant config print:\n%s", printed)
	}
}
