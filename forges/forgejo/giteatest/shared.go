package giteatest

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// Shared is one Gitea for several tests, each of which should make its own organisation.
// The zero value is ready to use. Call Stop from TestMain.
type Shared struct {
	mu       sync.Mutex
	server   *Server
	cleanups []func()
}

// Get starts the server on first use, and adds the users that it lacks.
func (s *Shared) Get(t testing.TB, users ...string) *Server {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.server == nil {
		s.server = s.start(t)
	}
	for _, user := range users {
		if s.server.tokenOf(user) == "" {
			s.server.AddUser(t, user)
		}
	}
	return s.server
}

// Stop ends the server and removes its files.
func (s *Shared) Stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, cleanup := range slices.Backward(s.cleanups) {
		cleanup()
	}
	s.server, s.cleanups = nil, nil
}

func (s *Shared) start(t testing.TB) *Server {
	t.Helper()
	port, reservation, err := testenv.ReservePort(t.Context())
	check(t, err)
	s.cleanups = append(s.cleanups, func() { _ = reservation.Close() })
	binary, dir, user := s.install(t, port)
	command := func(args ...string) *exec.Cmd {
		cmd := exec.CommandContext(context.WithoutCancel(t.Context()), binary, append([]string{"--config", filepath.Join(dir, "app.ini")}, args...)...)
		cmd.Dir, cmd.Env = dir, append(cmd.Environ(), "HOME="+dir, "TMPDIR="+dir, "XDG_CONFIG_HOME="+dir, "GOGC=400")
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: user}
		return cmd
	}
	Output(t, command("migrate"))
	Output(t, command("admin", "user", "create", "--admin", "--username", Admin, "--password", password, "--email", Admin+"@example.com", "--must-change-password=false"))
	web := command("web")
	check(t, web.Start())
	s.cleanups = append(s.cleanups, func() { _ = web.Process.Kill(); _ = web.Wait() })
	server := &Server{URL: "http://127.0.0.1:" + port}
	Eventually(t, "the server to answer", func() bool { return server.send(t, "", http.MethodGet, "version", nil, nil) == nil })
	server.tokens.Store(Admin, server.Token(t, Admin, "all"))
	return server
}

// install makes Gitea's directory. Gitea refuses to run as root, and the user that
// runs it instead may be unable to read the checkout, so that user gets a copy.
func (s *Shared) install(t testing.TB, port string) (binary, dir string, user *syscall.Credential) {
	t.Helper()
	binary = testenv.Program(t, "gitea")
	user, err := testenv.Unprivileged()
	check(t, err)
	dir, err = os.MkdirTemp("", "chant-gitea-") //nolint:usetesting // other users cannot enter t.TempDir
	check(t, err)
	s.cleanups = append(s.cleanups, func() { _ = os.RemoveAll(dir) })
	// Writing a program in this process would race with other tests' forks (ETXTBSY).
	if user != nil {
		Output(t, exec.CommandContext(t.Context(), "cp", binary, dir))
		binary = filepath.Join(dir, "gitea")
	}
	check(t, os.WriteFile(filepath.Join(dir, "app.ini"), fmt.Appendf(nil, appINI, dir, port), 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "hook"), fmt.Appendf(nil, hook, binary, dir), 0o600))
	hooks := exec.CommandContext(t.Context(), "/bin/sh", "-ec",
		"mkdir hooks; for name in pre-receive update post-receive proc-receive; do install hook hooks/$name; done")
	hooks.Dir = dir
	Output(t, hooks)
	if user != nil {
		Output(t, exec.CommandContext(t.Context(), "chown", "-R", fmt.Sprintf("%d:%d", user.Uid, user.Gid), dir))
	}
	return binary, dir, user
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
