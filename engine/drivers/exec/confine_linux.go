package exec

import (
	"cmp"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"slices"

	"github.com/landlock-lsm/go-landlock/landlock"
	ll "github.com/landlock-lsm/go-landlock/landlock/syscall"
	"golang.org/x/sys/unix"
)

func landlockVersion() (int, error) { return ll.LandlockGetABIVersion() }

// confine restricts this thread and replaces the process with the command.
func (l launch) confine(env []string) error {
	// Wrap has checked the minimum Landlock version. Signals and sockets are restricted too if the kernel supports that.
	config := landlock.Config{HandledAccessFS: landlock.V9.HandledAccessFS, Scoped: landlock.V9.Scoped}
	ruleset, flags, err := config.BestEffort().NewRulesetFD(l.rules()...)
	if err != nil {
		return err
	}
	var none [2]unix.CapUserData
	if err := cmp.Or(
		unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0),
		unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]),
		ll.LandlockRestrictSelf(ruleset, flags),
		filterCalls(l.offline),
	); err != nil {
		return fmt.Errorf("restricting the process: %w", err)
	}
	if err := os.Chdir(cmp.Or(l.dir, "/")); err != nil {
		return err
	}
	program, err := osexec.LookPath(l.args[0])
	if err != nil {
		return err
	}
	return fmt.Errorf("starting %s: %w", program, unix.Exec(program, l.args, env))
}

func (l launch) rules() []landlock.Rule {
	rules := []landlock.Rule{landlock.RWFiles("/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom").WithIoctlDev().IgnoreIfMissing()}
	add := func(path string, ifDir, ifFile landlock.FSRule) {
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			ifFile = ifDir
		}
		rules = append(rules, ifFile.WithResolveUnix())
	}
	for _, path := range append(systemPaths(), l.read...) {
		add(path, landlock.RODirs(path), landlock.ROFiles(path))
	}
	for _, path := range l.write {
		add(path, landlock.RWDirs(path).WithRefer(), landlock.RWFiles(path))
	}
	return rules
}

// systemPaths returns the system files that every confined command may read. It leaves out the processes in /proc, which
// would show every command line on the machine.
func systemPaths() []string {
	// Python fails on files of /etc that exist and cannot be read.
	paths, _ := filepath.Glob("/etc/python3*")
	paths = append(paths, "/etc/mime.types", "/etc/os-release", "/etc/lsb-release", "/etc/debian_version",
		"/usr", "/proc/cpuinfo", "/proc/meminfo", "/proc/stat", "/proc/loadavg", "/proc/uptime", "/proc/version", "/proc/sys/kernel/random")
	for _, name := range systemEtc {
		paths = append(paths, "/etc/"+name)
	}
	return slices.DeleteFunc(append(paths, systemDirs[:]...), func(path string) bool {
		_, err := os.Stat(path)
		return err != nil
	})
}
