package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// measureArg makes this program the wrapper that go test runs each test binary with.
	measureArg = "measure"
	// timesVar names the file to which the wrappers append.
	timesVar = "TESTRUN_TIMES"
)

// measure runs a test binary, records the CPU time of all its descendants, and returns its exit code.
func measure(args []string) (int, error) {
	if err := adoptOrphans(); err != nil {
		return 1, err
	}
	flags, err := ownFlags(os.Getenv(flagsVar))
	if err != nil {
		return 1, err
	}
	args = append(args, flags...)
	if !slices.Contains(args, "-test.count=1") {
		// go test omits this flag under -exec, but caches the result if the log is there.
		args = slices.Insert(args, 1, "-test.testlogfile="+filepath.Join(filepath.Dir(args[0]), "testlog.txt"))
	}
	test, err := os.StartProcess(args[0], args, &os.ProcAttr{Files: []*os.File{os.Stdin, os.Stdout, os.Stderr}})
	if err != nil {
		return 1, err
	}
	var status syscall.WaitStatus
	for pid := 0; pid != test.Pid; {
		if pid, err = syscall.Wait4(-1, &status, 0, nil); err != nil && !errors.Is(err, syscall.EINTR) {
			return 1, err
		}
	}
	if status.Signaled() {
		return 1, fmt.Errorf("the test binary got the signal %q", status.Signal())
	}
	return status.ExitStatus(), record(os.Getenv(timesVar))
}

func record(file string) error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	out, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(out, "%f %s\n", childrenCPU().Seconds(), dir)
	return errors.Join(err, out.Close())
}

// childrenCPU is the user and system time of the descendants that have been waited for.
func childrenCPU() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_CHILDREN, &usage) // fails only for a wrong argument
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// printTimes prints the recorded packages, the most expensive last. The rest of total is the toolchain's.
func printTimes(out io.Writer, recorded, root string, total time.Duration) {
	type row struct {
		seconds float64
		name    string
	}
	var rows []row
	build := total.Seconds()
	for line := range strings.Lines(recorded) {
		number, dir, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		seconds, _ := strconv.ParseFloat(number, 64) // record wrote it
		rows = append(rows, row{seconds, "." + strings.TrimPrefix(dir, root)})
		build -= seconds
	}
	slices.SortFunc(rows, func(a, b row) int { return cmp.Compare(a.seconds, b.seconds) })
	fmt.Fprintln(out, "\nCPU seconds, with child processes:")
	for _, r := range append(rows, row{build, "compiling and linking"}, row{total.Seconds(), "total"}) {
		fmt.Fprintf(out, "%8.1f  %s\n", r.seconds, r.name)
	}
}
