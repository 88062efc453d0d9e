//go:build e2e || soak

package terraform

import (
	"bufio"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// postgres starts a server and returns its address. It ends with the test.
func postgres(t *testing.T) string {
	t.Helper()
	bin, dir := testenv.Postgres(t), shortDir(t)
	run := func(name string, args ...string) *osexec.Cmd {
		cmd := osexec.Command(filepath.Join(bin, name), args...)
		cmd.Dir = dir
		if os.Geteuid() == 0 { // it refuses root
			const nobody = 65534
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
			if err := os.Chown(dir, nobody, nobody); err != nil {
				t.Fatal(err)
			}
		}
		return cmd
	}
	data := filepath.Join(dir, "data")
	if out, err := run("initdb", "--no-sync", "--auth=trust", "--username=chant", "--locale=C", "-D", data).CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v: %s", err, out)
	}
	port := testenv.Port(t)
	server := run("postgres", "-D", data, "-p", port, "-k", dir, "-c", "listen_addresses=127.0.0.1", "-c", "fsync=off")
	log, err := server.StderrPipe()
	if err == nil {
		err = server.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Process.Signal(syscall.SIGQUIT); _ = server.Wait() })
	lines := bufio.NewScanner(log)
	for lines.Scan() && !strings.Contains(lines.Text(), "ready to accept connections") {
	}
	go func() {
		for lines.Scan() { // so that it never waits for its log to be read
		}
	}()
	return "postgres://chant@127.0.0.1:" + port + "/postgres?sslmode=disable"
}
