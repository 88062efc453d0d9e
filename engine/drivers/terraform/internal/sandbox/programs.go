package sandbox

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
)

// programs are the operator's programs outside the system's directories.
type programs struct {
	path  []string // for PATH
	files []string // to show in the sandbox; none is inside another
}

// findPrograms reads Config.Path.
func (c *Config) findPrograms() (p programs) {
	var files []string
	for _, dir := range filepath.SplitList(c.Path) {
		if dir = filepath.Clean(dir); !c.mayShow(dir) || slices.Contains(p.path, dir) {
			continue
		}
		p.path = append(p.path, dir)
		if inSystem(dir) {
			continue
		}
		files = slices.Concat(files, []string{dir}, libraries(dir))
		entries, _ := os.ReadDir(dir)
		for _, e := range entries {
			if e.Type()&os.ModeSymlink == 0 {
				continue
			}
			target, _ := filepath.EvalSymlinks(filepath.Join(dir, e.Name()))
			if info, err := os.Stat(target); err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
				files = slices.Concat(files, []string{target}, libraries(filepath.Dir(target)))
			}
		}
	}
	slices.Sort(files)
	for _, file := range slices.Compact(files) {
		if !inSystem(file) && !c.MayWrite(file) && !slices.ContainsFunc(p.files, func(dir string) bool { return safefile.Within(dir, file) }) && c.mayShow(file) {
			p.files = append(p.files, file)
		}
	}
	return p
}

// libraries returns the paths that the programs in a bin directory may load. It leaves out the rest of the
// parent directory, which can hold credentials.
func libraries(dir string) (paths []string) {
	if filepath.Base(dir) == "bin" && strings.Count(dir, "/") > 2 {
		for _, name := range []string{"bin", "lib", "lib64", "libexec", "pyvenv.cfg"} {
			paths = append(paths, filepath.Join(filepath.Dir(dir), name))
		}
	}
	return paths
}

func inSystem(path string) bool {
	return slices.ContainsFunc([]string{"/usr", "/bin", "/sbin", "/lib"}, func(dir string) bool { return safefile.Within(dir, path) })
}

// mayShow reports whether a path is safe to show in the sandbox. Chant's own files, other runs, a home directory
// and a git clone are not.
func (c *Config) mayShow(path string) bool {
	home, _ := os.UserHomeDir()
	target, _ := filepath.EvalSymlinks(path)
	_, notClone := os.Lstat(filepath.Join(path, ".git"))
	return filepath.IsAbs(path) && !c.isPrivate(path) && notClone != nil && !safefile.Within(target, home) && !safefile.Within(target, cmp.Or(c.TempDir, os.TempDir()))
}

// addPrograms puts the operator's directories after the system's. A version manager's shim does not
// work without its home directory, so it must not hide a program that does.
func (e *Environment) addPrograms() {
	found := e.cfg.findPrograms()
	for i, pair := range e.Pairs {
		if system, ok := strings.CutPrefix(pair, "PATH="); ok {
			more := slices.DeleteFunc(found.path, func(dir string) bool { return slices.Contains(filepath.SplitList(system), dir) })
			e.Pairs[i] = strings.Join(append([]string{pair}, more...), ":")
		}
	}
	if sandbox := e.cfg.Wall; sandbox.Mounts() || sandbox.Name() == exec.WallLandlock {
		e.Readable = append(e.Readable, found.files...)
	}
}

// WithPrograms adds the operator's programs to the PATH in env, and returns the files that they need.
func (c *Config) WithPrograms(env []string) (_, readable []string) {
	e := Environment{cfg: c, Pairs: env}
	e.addPrograms()
	return e.Pairs, e.Readable
}
