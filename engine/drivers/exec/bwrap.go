package exec

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"slices"
)

// bwrap is bubblewrap: new process, IPC and host name spaces, no capability,
// and a file system in which only the view and the system's read-only
// directories exist. The network is shared.
type bwrap struct{ program string }

func newBwrap() bwrap {
	program, err := osexec.LookPath("bwrap")
	if err != nil {
		return bwrap{}
	}
	return bwrap{program: program}
}

func (bwrap) Name() string { return WallBwrap }

func (bwrap) Mounts() bool { return true }

// systemDirs hold programs and libraries, besides /usr.
var systemDirs = [...]string{"/bin", "/sbin", "/lib", "/lib32", "/lib64", "/libx32"}

// systemEtc are the files of /etc that programs need to resolve names, check
// certificates and load libraries. None holds a secret: /etc/ssl/private and
// its like stay out.
var systemEtc = [...]string{
	"alternatives", "ca-certificates", "gai.conf", "group", "host.conf", "hosts", "ld.so.cache", "ld.so.conf",
	"ld.so.conf.d", "localtime", "nsswitch.conf", "passwd", "protocols", "resolv.conf", "services", "ssh/ssh_known_hosts",
	"ssl/certs", "ssl/cert.pem", "ssl/openssl.cnf", "crypto-policies", "pki/ca-trust", "pki/tls/certs", "pki/tls/cert.pem", "pki/tls/openssl.cnf",
}

func (b bwrap) Wrap(cmd Cmd, view View) (Cmd, error) {
	if b.program == "" {
		return Cmd{}, errors.New("bubblewrap is not installed (apt-get install bubblewrap)")
	}
	if err := view.validate(); err != nil {
		return Cmd{}, err
	}
	args := []string{
		b.program, "--unshare-pid", "--unshare-ipc", "--unshare-uts",
		// The command leads a session of its own, so that a signal reaches it
		// and its children but not bubblewrap, which would die of it.
		"--as-pid-1", "--new-session", "--cap-drop", "ALL",
	}
	if !view.Detached {
		args = append(args, "--die-with-parent")
	}
	if view.NoNetwork {
		args = append(args, "--unshare-net")
	}
	system, err := systemBinds()
	if err != nil {
		return Cmd{}, err
	}
	args = append(args, system...)
	args = append(args, "--proc", "/proc", "--dev", "/dev")
	tmp, err := tmpBind(view)
	if err != nil {
		return Cmd{}, err
	}
	args = slices.Concat(args, tmp, viewBinds(view))
	// Without read-only mounts, a write outside the view, such as a state file, would seem to work and then be lost. And
	// if the server is root, a command could change the machine's kernel settings: /proc/sys requires only root's user ID
	// and no capability, and bubblewrap leaves it writable.
	args = append(args, "--remount-ro", "/", "--remount-ro", "/proc")
	if cmd.Dir != "" {
		args = append(args, "--chdir", view.seen(cmd.Dir))
	}
	cmd.Args = append(append(args, "--"), view.Limits.wrap(cmd.Args)...)
	cmd.Dir = "/"
	cmd.Launcher = true
	return cmd, nil
}

// systemBinds opens the system's program directories read-only, keeping links
// such as /bin -> usr/bin.
func systemBinds() ([]string, error) {
	args := []string{"--ro-bind", "/usr", "/usr"}
	for _, dir := range systemDirs {
		info, err := os.Lstat(dir)
		switch {
		case errors.Is(err, os.ErrNotExist):
		case err != nil:
			return nil, fmt.Errorf("looking at %s: %w", dir, err)
		case info.Mode()&os.ModeSymlink != 0:
			target, err := os.Readlink(dir)
			if err != nil {
				return nil, fmt.Errorf("looking at %s: %w", dir, err)
			}
			args = append(args, "--symlink", target, dir)
		default:
			args = append(args, "--ro-bind", dir, dir)
		}
	}
	for _, name := range systemEtc {
		path := filepath.Join("/etc", name)
		args = append(args, "--ro-bind-try", path, path)
	}
	return args, nil
}

// tmpBind mounts /tmp. Bubblewrap follows links when it creates mount points, so a link
// that an earlier command left in their place could make it write to the host.
func tmpBind(view View) ([]string, error) {
	if view.Tmp == "" {
		return []string{"--size", "67108864", "--tmpfs", "/tmp"}, nil
	}
	for _, p := range append(view.paths(), view.Base.At) {
		for p = view.seen(p); below("/tmp", p); p = filepath.Dir(p) {
			if _, err := os.Readlink(view.Tmp + p[len("/tmp"):]); err == nil {
				return nil, fmt.Errorf("the mount point %s was replaced by a symbolic link", p)
			}
		}
	}
	return []string{"--bind", view.Tmp, "/tmp"}, nil
}

func inSystem(path string) bool {
	return below("/usr", path) || slices.ContainsFunc(systemEtc[:], func(name string) bool { return below("/etc/"+name, path) })
}

// behindSystemLinks resolves a path in the system's directories. Their links, such as
// a CA bundle's, are visible already and cannot be mounted over.
func behindSystemLinks(path string) string {
	if !inSystem(path) {
		return path
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	return path
}

// viewBinds returns bubblewrap's arguments that mount the view's paths, outer directories first. Each source is a path of
// the host, so it can be mounted even where View.Base hides it.
func viewBinds(view View) []string {
	type bind struct{ flag, from, at string }
	var binds []bind
	if view.Base != (Mount{}) {
		binds = append(binds, bind{"--ro-bind", view.Base.From, view.seen(view.Base.At)})
	}
	sharedReadOnly, sharedWritable := view.sharedPaths()
	for _, p := range slices.Concat(view.ReadOnly, sharedReadOnly) {
		p = behindSystemLinks(p)
		from := p
		if i := slices.IndexFunc(view.copies, func(c fileCopy) bool { return c.From == p }); i >= 0 {
			from = view.copies[i].To
		}
		binds = append(binds, bind{"--ro-bind", from, view.seen(p)})
	}
	for _, p := range slices.Concat(view.ReadWrite, sharedWritable) {
		binds = append(binds, bind{"--bind", p, view.seen(p)})
	}
	slices.SortStableFunc(binds, func(a, b bind) int { return cmp.Compare(len(a.at), len(b.at)) })
	var args []string
	for i, b := range binds {
		// Bubblewrap reads the whole mount table for each mount, so a needless one is worth skipping.
		covered := slices.ContainsFunc(binds[:i], func(outer bind) bool { return outer != b && below(outer.at, b.at) })
		if b.flag == "--ro-bind" && !covered && (b.from == b.at && inSystem(b.at) || slices.Contains(binds[:i], b)) {
			continue
		}
		args = append(args, b.flag, b.from, b.at)
	}
	return args
}
