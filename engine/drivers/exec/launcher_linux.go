package exec

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// launch is what landlocked.Wrap tells this program.
type launch struct {
	dir               string
	read, write, args []string
	detached, offline bool
}

// The launcher runs in init, because every program that detects a sandbox must be able to launch it, and because init
// stays on one thread, to which restrictions and death signals belong.
func init() { //nolint:gochecknoinits // see above
	if len(os.Args) < 2 || os.Args[1] != reapArg && os.Args[1] != confineArg {
		return
	}
	var l launch
	flags := flag.NewFlagSet("sandbox", flag.ExitOnError)
	flags.StringVar(&l.dir, "dir", "", "")
	flags.BoolVar(&l.detached, "detached", false, "")
	flags.BoolVar(&l.offline, "offline", false, "")
	flags.Func("read", "", func(path string) error { l.read = append(l.read, path); return nil })
	flags.Func("write", "", func(path string) error { l.write = append(l.write, path); return nil })
	code, err := 0, flags.Parse(os.Args[2:])
	l.args = flags.Args()
	switch {
	case err != nil || len(l.args) == 0:
		err = errors.New("the command is empty")
	case os.Args[1] == reapArg:
		code, err = l.reap()
	default:
		err = l.confine(os.Environ())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "landlock:", err)
		code = 126 // a shell's code for a command that cannot run
	}
	syscall.Exit(code) // os.Exit would write coverage data, and sleep under the race detector
}

// reap stands in for a process namespace: it stays outside the sandbox, adopts the
// command's orphans, and kills them when the command ends.
func (l launch) reap() (int, error) {
	serverDied := make(chan os.Signal, 1)
	signal.Notify(serverDied, syscall.SIGUSR1)
	// A service manager sends this to every process. The command's exit status must not be lost.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM)
	err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
	if err == nil && !l.detached {
		err = unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(syscall.SIGUSR1), 0, 0, 0)
	}
	if err != nil {
		return 0, err
	}
	command, err := os.StartProcess(os.Args[0], slices.Concat([]string{os.Args[0], confineArg}, os.Args[2:]), &os.ProcAttr{ //nolint:gosec // this program again
		Files: []*os.File{os.Stdin, os.Stdout, os.Stderr},
		Sys:   &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL},
	})
	if err != nil {
		return 0, err
	}
	go func() { <-serverDied; _ = command.Kill() }()
	defer killOrphans()
	for {
		var status syscall.WaitStatus
		switch pid, err := syscall.Wait4(-1, &status, 0, nil); {
		case pid == command.Pid:
			return exitCodeOf(status), nil
		case err != nil && !errors.Is(err, syscall.EINTR):
			return 0, err
		}
	}
}

// killOrphans kills this process's children until none is left. It loops because it inherits the children of each.
func killOrphans() {
	for {
		pid, err := syscall.Wait4(-1, nil, syscall.WNOHANG, nil)
		if err != nil {
			return
		}
		if pid != 0 {
			continue
		}
		for _, child := range childrenOf(os.Getpid()) {
			if group, err := syscall.Getpgid(child); err == nil && group > 1 {
				_ = syscall.Kill(-group, syscall.SIGKILL)
			}
		}
	}
}
