package exec

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

const (
	unprivileged = "TEST_UNPRIVILEGED" // set where only Landlock can work
	tryArg       = "__test-try"        // makes the test program do what a shell cannot
)

func try(what, target string) error {
	switch what {
	case "truncate":
		return os.Truncate(target, 0)
	case "serve":
		cmd, err := landlocked{}.Wrap(shell(`setsid sleep 600 & echo $! >"$1"; wait`, target), View{ReadWrite: []string{target}})
		if err == nil {
			_, err = Run(context.Background(), cmd)
		}
		return err
	}
	_, err := net.Dial(what, target)
	return err
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestTheSandboxHoldsForAnOrdinaryUserWithoutUserNamespaces(t *testing.T) {
	t.Parallel()
	testenv.Sandbox(t)
	testenv.Isolation(t, WallLandlock)
	dir := workDir(t)
	copied := shell(`cp "$2" "$1/test" && cp "$3" "$1/bwrap" && chmod -R 755 "$1"`, dir, must(os.Executable()), testenv.Program(t, "bwrap"))
	if err := must(Run(t.Context(), copied)).Err("cp"); err != nil {
		t.Fatal(err)
	}
	cmd := Cmd{Dir: dir, Env: BaseEnv(dir, os.TempDir(), unprivileged+"=1", "PATH="+dir+":"+systemPath), Args: []string{
		dir + "/bwrap", "--unshare-user", "--disable-userns", "--unshare-net", "--dev-bind", "/", "/", "--tmpfs", "/run", dir + "/test", "-test.v",
		"-test.run=Landlock|Hostile|OfTheKernel|OutsideTheView|ReadOnlyAndShared|LimitsStop|CancellingASupervised|Readable",
	}}
	if os.Geteuid() == 0 {
		cmd.UID, cmd.GID = 65534, 65534
	}
	if res, err := Run(t.Context(), cmd); err != nil || res.ExitCode != 0 || !strings.Contains(string(res.Stdout), "auto is landlock") {
		t.Errorf("%v\n%s%s", err, res.Stdout, res.Stderr)
	}
}

func TestLandlockNamesWhatItCannotDo(t *testing.T) {
	t.Parallel()
	sandbox, work, link := sandboxNamed(t, WallLandlock), workDir(t), workDir(t)+"/link"
	t.Log("auto is", must(DetectWall(t.Context(), WallAuto)).Name())
	plant(t, work, "plan")
	if err := os.Symlink(work+"/plan", link); err != nil {
		t.Fatal(err)
	}
	_, nested := sandbox.Wrap(shell(":"), View{ReadWrite: []string{work}, ReadOnly: []string{work + "/plan"}})
	_, linked := sandbox.Wrap(shell(":"), View{Shared: []string{work}, ReadOnly: []string{link}})
	for want, err := range map[string]error{
		"plan read-only": nested, "link read-only": linked,
		"version 2, not 3": checkLandlock(2, nil), "Linux 6.2": checkLandlock(0, syscall.ENOSYS),
		"using " + link: checkSockets(8, []string{work + "/absent", link}), "<nil>": checkSockets(9, []string{link}),
	} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// Each script must work without a sandbox, and fail in it.
func TestLandlockDenies(t *testing.T) {
	t.Parallel()
	sandbox, self := sandboxNamed(t, WallLandlock), must(os.Executable())
	tcp, abstract := must(net.Listen("tcp", "127.0.0.1:0")), must(net.Listen("unix", "@"+workDir(t)))
	t.Cleanup(func() { _ = errors.Join(tcp.Close(), abstract.Close()) })
	for name, c := range map[string]struct {
		script  string
		version int
		offline bool
	}{
		"a command line":        {script: `cat /proc/$1/cmdline`},
		"an environment":        {script: `cat /proc/$1/environ`},
		"an open pipe":          {script: `: </proc/$1/fd/0`},
		"another's limits":      {script: `prlimit --pid $1 --nofile=9`},
		"a signal":              {script: `kill -0 $1`, version: 6},
		"a signal to a parent":  {script: `kill -0 $PPID`, version: 6},
		"the temporary files":   {script: `ls ..`},
		"a hard link":           {script: `ln "$2" hard`},
		"a replaced view entry": {script: `cat replaced`},
		"truncation":            {script: `try truncate "$2"`},
		"an abstract socket":    {script: "try unix " + abstract.Addr().String(), version: 6},
		"TCP":                   {script: "try tcp " + tcp.Addr().String(), offline: true},
		"UDP":                   {script: "try udp " + tcp.Addr().String(), offline: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if must(landlockVersion()) < c.version {
				t.Skip("this kernel cannot deny it")
			}
			e := newEstate(t)
			if err := os.Symlink(e.token, e.work+"/replaced"); err != nil {
				t.Fatal(err)
			}
			cmd := shell(`self=$3; try() { said=$("$self" `+tryArg+` "$@") || return 0; test "$said" = "<nil>"; }; (`+c.script+`) >/dev/null || echo denied`,
				strconv.Itoa(e.server.Process.Pid), e.token, self)
			cmd.Dir = e.work
			view := View{ReadWrite: []string{e.work, e.work + "/replaced"}, ReadOnly: []string{self}, NoNetwork: c.offline}
			if res := must(Run(t.Context(), must(sandbox.Wrap(cmd, view)))); string(res.Stdout) != "denied\n" {
				t.Errorf("it was not denied: %s", res.Stderr)
			}
			view.NoNetwork = false
			if c.offline {
				cmd = must(sandbox.Wrap(cmd, view))
			}
			if res := must(Run(t.Context(), cmd)); len(res.Stdout) > 0 {
				t.Errorf("it never works: %s", res.Stderr)
			}
		})
	}
}

func TestLandlockAllowsEverydayWorkAndARenewedToken(t *testing.T) {
	t.Parallel()
	work, tokens := workDir(t), workDir(t)
	plant(t, tokens, "token", "renewed")
	cmd := shell(`set -e; git init -q; mkdir a; : >f; ln f a/f; bash -c 'cat <(echo started)' >/dev/stderr
until grep -q renewed "$1/token"; do cat "$1/token" >/dev/null; sleep 0.05; done`, tokens)
	cmd.Dir, cmd.OnLine = work, func(_, _ string) { _ = os.Rename(tokens+"/renewed", tokens+"/token") }
	cmd = must(sandboxNamed(t, WallLandlock).Wrap(cmd, View{ReadWrite: []string{work}, ReadOnly: []string{tokens}}))
	if err := must(Run(t.Context(), cmd)).Err("the script"); err != nil {
		t.Error(err)
	}
}

func TestLandlockLeavesNoProcessBehind(t *testing.T) {
	t.Parallel()
	sandbox := sandboxNamed(t, WallLandlock)
	const daemon = `trap "" INT; pid=$(setsid sh -c 'sleep 600 >/dev/null 2>&1 & echo $!'); echo $pid >"$1"; `
	for name, script := range map[string]string{"it ends": daemon, "it is killed": daemon + "sleep 600", "the server dies": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fifo := newFIFO(t)
			cmd := must(sandbox.Wrap(shell(script, fifo), View{ReadWrite: []string{fifo}}))
			if script == "" {
				cmd = Cmd{Args: []string{must(os.Executable()), tryArg, "serve", fifo}}
			}
			cmd.Grace = time.Millisecond
			p := must(start(cmd, nil, nil))
			pid := must(strconv.Atoi(strings.TrimSpace(string(must(os.ReadFile(fifo))))))
			if script != daemon {
				p.stop()
			}
			<-p.done
			for began := time.Now(); syscall.Kill(pid, 0) == nil; time.Sleep(10 * time.Millisecond) {
				if time.Since(began) > 30*time.Second {
					t.Fatal("it still runs", syscall.Kill(pid, syscall.SIGKILL))
				}
			}
		})
	}
}

func TestReadableListsOnlyWhatTheSandboxCanOpen(t *testing.T) {
	t.Parallel()
	e := newEstate(t)
	for _, sandbox := range testWalls(t) {
		want := []string{"/etc/passwd", "/usr"}
		if got, err := Readable(t.Context(), sandbox, nil, append([]string{e.state, e.token}, want...)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v", sandbox.Name(), got, err)
		}
	}
}
