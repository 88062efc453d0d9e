package exec

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Wall is a sandbox: it lets a command see its own files, but not the server's environment, state directory, clone or
// other runs. The network stays open, since providers and backends need it.
type Wall interface {
	// Name is "bwrap", "landlock", "user" or "none".
	Name() string
	// Wrap returns the command in the sandbox, with access to the view's paths. Paths must be absolute and exist.
	Wrap(cmd Cmd, view View) (Cmd, error)
	// Mounts reports whether the sandbox can mount a directory in another's place, which View.Base needs. One that
	// cannot refuses such a view.
	Mounts() bool
}

// View is what a sandboxed command may access besides the system's read-only directories.
type View struct {
	ReadOnly, ReadWrite []string
	// Base is a read-only directory that is mounted before the other paths; the zero value is none. Another path inside
	// it must be a directory that Base has too, reached through no link.
	Base Mount
	// Moved shows the view's paths below From, and Cmd.Dir, below At instead. Only a
	// sandbox that mounts can do that.
	Moved Mount
	// Tmp is a directory to show as /tmp in place of an empty one. It needs mounts too.
	Tmp string
	// Shared are writable too but belong to no single run, such as a state directory: the sandbox does not change their
	// owner.
	Shared []string
	// SharedReadOnly makes the Shared paths read-only.
	SharedReadOnly bool
	// Detached lets the command outlive the server. Otherwise it ends with the server, if the sandbox supports that.
	Detached bool
	Limits   Limits
	// NoNetwork leaves the command at most its own loopback. Without a sandbox it has no effect.
	NoNetwork bool

	copies []fileCopy // of credential files
}

// Mount is the directory From, seen as At.
type Mount struct{ From, At string }

// seen is the path at which the command finds a path of the host.
func (v View) seen(path string) string {
	if v.Moved != (Mount{}) && below(v.Moved.From, path) {
		return v.Moved.At + path[len(v.Moved.From):]
	}
	return path
}

func below(dir, path string) bool { return strings.HasPrefix(path+"/", dir+"/") }

func (v View) validate() error {
	paths := v.paths()
	if v.Base != (Mount{}) {
		paths = append(paths, v.Base.From, v.Base.At)
	}
	if v.Moved != (Mount{}) {
		paths = append(paths, v.Moved.From, v.Moved.At)
	}
	if v.Tmp != "" {
		paths = append(paths, v.Tmp)
	}
	for _, p := range paths {
		if !filepath.IsAbs(p) || filepath.Clean(p) != p || p == "/" {
			return fmt.Errorf("sharing %q with a sandboxed process: want a clean absolute path below /", p)
		}
	}
	return nil
}

func (v View) paths() []string { return slices.Concat(v.ReadOnly, v.ReadWrite, v.Shared) }

// sharedPaths splits Shared by what the command may do.
func (v View) sharedPaths() (readOnly, writable []string) {
	if v.SharedReadOnly {
		return v.Shared, nil
	}
	return nil, v.Shared
}

// The names DetectWall takes.
const (
	WallAuto     = "auto"
	WallBwrap    = "bwrap"
	WallLandlock = "landlock"
	WallUser     = "user"
	WallNone     = "none"
)

const probeTimeout = 10 * time.Second

// DetectWall returns the named sandbox after testing it with a command. For "auto" it returns the first of bwrap,
// landlock and user that works, or an error that says why each failed. "auto" never chooses "none", which has no
// isolation.
func DetectWall(ctx context.Context, want string) (Wall, error) {
	candidates := []Wall{newBwrap(), landlocked{}, newUser()}
	switch want {
	case WallNone:
		return noWall{}, nil
	case WallAuto, "":
		var failed []string
		for _, w := range candidates {
			err := probe(ctx, w)
			if err == nil && w.Name() == WallLandlock {
				version, _ := landlockVersion()
				err = checkSockets(version, trustingSockets())
			}
			if err == nil {
				return w, nil
			}
			failed = append(failed, fmt.Sprintf("%s: %v", w.Name(), err))
		}
		return nil, fmt.Errorf("no isolation works on this machine (%s); install bubblewrap, or set isolation to none to run unapproved code without a sandbox",
			strings.Join(failed, "; "))
	}
	for _, w := range candidates {
		if w.Name() == want {
			if err := probe(ctx, w); err != nil {
				return nil, fmt.Errorf("isolation %s does not work on this machine: %w", want, err)
			}
			return w, nil
		}
	}
	return nil, fmt.Errorf("isolation %q is unknown; use auto, bwrap, landlock, user or none", want)
}

// probe checks that the sandbox can run a command, and that the command cannot read a directory outside its view.
func probe(ctx context.Context, w Wall) error {
	open, closed, cleanup, err := probeDirs()
	if err != nil {
		return err
	}
	defer cleanup()
	script := `test -r "$1/file" && echo out >"$1/new" && ! cat "$2/file" 2>/dev/null`
	cmd, err := w.Wrap(Cmd{
		Args: []string{"/bin/sh", "-c", script, "sh", open, closed},
		Dir:  open, Env: BaseEnv(open, open), MaxOutput: 64 << 10, Grace: time.Second,
	}, View{ReadWrite: []string{open}, Limits: DefaultLimits()})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	res, err := Run(ctx, cmd)
	if err != nil {
		return err
	}
	return res.Err("probe")
}

// unmounted returns an error if the view needs mounts. Sandboxes that cannot mount call it.
func (v View) unmounted(wall Wall) error {
	if v.Base != (Mount{}) {
		return fmt.Errorf("isolation %s can't mount %s as %s", wall.Name(), v.Base.From, v.Base.At)
	}
	if v.Moved != (Mount{}) || v.Tmp != "" {
		return fmt.Errorf("isolation %s can't mount a directory at another path", wall.Name())
	}
	return nil
}

// noWall applies resource limits but no isolation.
type noWall struct{}

func (noWall) Name() string { return WallNone }

func (noWall) Mounts() bool { return false }

func (w noWall) Wrap(cmd Cmd, view View) (Cmd, error) {
	if err := errors.Join(view.validate(), view.unmounted(w)); err != nil {
		return Cmd{}, err
	}
	cmd.Args = view.Limits.wrap(cmd.Args)
	return cmd, nil
}
