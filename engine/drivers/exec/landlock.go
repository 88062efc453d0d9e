package exec

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
)

// landlocked confines a command with Landlock, which needs no privileges and no namespaces.
// The command keeps the server's user, and can look up but not open what is outside its view.
type landlocked struct{}

// The hidden first arguments of this program's two steps towards a confined command.
const (
	reapArg    = "__sandbox"
	confineArg = "__confine"
)

func (landlocked) Name() string { return WallLandlock }

func (landlocked) Mounts() bool { return false }

func (w landlocked) Wrap(cmd Cmd, view View) (Cmd, error) {
	self, err := selfExecutable()
	if err := errors.Join(err, checkLandlock(landlockVersion()), view.validate(), view.unmounted(w)); err != nil {
		return Cmd{}, err
	}
	paths, err := pathFlags(view)
	if err != nil {
		return Cmd{}, err
	}
	cmd.Args = slices.Concat(
		[]string{self, reapArg, "-dir=" + cmd.Dir, fmt.Sprint("-detached=", view.Detached), fmt.Sprint("-offline=", view.NoNetwork)},
		paths, []string{"--"}, view.Limits.wrap(cmd.Args))
	// Git fails on a system file that exists and cannot be read, and that file may hold tokens.
	cmd.Env = append([]string{"GIT_CONFIG_NOSYSTEM=1", "GIT_ATTR_NOSYSTEM=1"}, cmd.Env...)
	cmd.Dir, cmd.Launcher = "/", true
	return cmd, nil
}

// checkLandlock requires version 3. Before it, a command can truncate any file of its user.
func checkLandlock(version int, err error) error {
	const needs = "it needs Linux 6.2 or newer with Landlock enabled and allowed by the seccomp profile"
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", needs, err)
	case version < 3:
		return fmt.Errorf("%s: this kernel has Landlock version %d, not 3", needs, version)
	}
	return nil
}

// pathFlags returns the launcher's -read and -write flags for a view. No flag names a path inside a writable directory:
// Landlock only adds rights, and an earlier command could have replaced such a path by a link to any file.
func pathFlags(view View) ([]string, error) {
	var flags, targets []string
	sharedReadOnly, sharedWritable := view.sharedPaths()
	writable := slices.Concat(view.ReadWrite, sharedWritable)
	for _, path := range writable {
		if !slices.ContainsFunc(writable, func(dir string) bool { return dir != path && below(dir, path) }) {
			flags, targets = append(flags, "-write="+path), append(targets, path, resolved(path))
		}
	}
	for _, path := range sharedReadOnly {
		flags = append(flags, "-read="+path)
		targets = append(targets, path, resolved(path)) // so that a plan fails where its apply would
	}
	for _, path := range view.ReadOnly {
		target := resolved(path)
		if i := slices.IndexFunc(targets, func(dir string) bool { return below(dir, path) || below(dir, target) }); i >= 0 {
			return nil, fmt.Errorf("isolation landlock cannot keep %s read-only inside the writable %s; move it out", path, targets[i])
		}
		flags = append(flags, "-read="+path)
	}
	for _, c := range view.copies {
		flags = append(flags, "-read="+c.To)
	}
	return flags, nil
}

func resolved(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	return path
}
