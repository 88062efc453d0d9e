package terraform

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/project"
)

// directoryKeys may name a directory or a socket. Other variables open regular files only,
// since a value such as "/home" need not mean this machine.
var directoryKeys = []string{
	"SSL_CERT_DIR", "GIT_SSL_CAPATH", "VAULT_CAPATH", "CONSUL_CAPATH", "AZURE_CONFIG_DIR", "CLOUDSDK_CONFIG", "DOCKER_CONFIG", "DOCKER_CERT_PATH", "SSH_AUTH_SOCK",
}

// pathInCommand finds absolute paths among a command's words and option values.
var pathInCommand = regexp.MustCompile(`"(/[^"]+)"|'(/[^']+)'|(?:^!?|[\s=]|\s-[iF])(/[^\s"']+)`)

// namedPaths are the existing paths that a variable names.
func namedPaths(key, value string) []string {
	paths := append([]string{value}, filepath.SplitList(value)...)
	if key == "GIT_SSH_COMMAND" || strings.HasPrefix(key, "GIT_CONFIG_VALUE_") {
		for _, m := range pathInCommand.FindAllStringSubmatch(value, -1) {
			paths = append(paths, m[1]+m[2]+m[3])
		}
	}
	slices.Sort(paths)
	return slices.DeleteFunc(slices.Compact(paths), func(path string) bool {
		info, err := os.Stat(path)
		return !filepath.IsAbs(path) || err != nil || !info.Mode().IsRegular() && !slices.Contains(directoryKeys, key)
	})
}

// addEnv adds variables to the runs' environment and makes the files they name readable.
func (e *environment) addEnv(pairs []string) error {
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		paths := namedPaths(key, value)
		if slices.ContainsFunc(paths, e.cfg.isPrivate) {
			return engine.Tell(fmt.Errorf("root %s: %s names one of chant's own files, which planned code must not read; move the file out of chant's state directory and configuration", e.root.Name, key))
		}
		value, err := e.share(key, value, paths)
		if err == nil && key == "NETRC" && len(paths) > 0 { // git reads only ~/.netrc
			err = errors.Join(e.private.RemoveAll("home/.netrc"), e.private.Symlink(value, "home/.netrc"))
		}
		if err != nil {
			return fmt.Errorf("sharing the file that %s names with root %s: %w", key, e.root.Name, err)
		}
		e.pairs = append(e.pairs, key+"="+value)
	}
	return nil
}

// share returns the value under which the runs can read a variable's files. An input variable
// keeps its value, which is part of the plan.
func (e *environment) share(key, value string, paths []string) (string, error) {
	if !strings.HasPrefix(key, "TF_VAR_") || e.cfg.Wall.Mounts() {
		return e.files.Share(value, paths...)
	}
	for _, path := range paths {
		e.readable = append(e.readable, filepath.Clean(path))
	}
	return value, nil
}

// environment has the variables of a sandboxed command, and the files that they make readable.
type environment struct {
	cfg     *sandboxConfig
	root    project.Root
	private *os.Root // the scratch directory, which has the home directory

	pairs []string // KEY=VALUE; the last of a key wins
	// readable are programs, and the files that input variables name.
	readable []string
	files    exec.CredentialFiles
}

// newEnvironment starts with pairs, the garbage collector's settings and the operator's programs.
// The caller must remove its files.
func newEnvironment(cfg *sandboxConfig, t engine.Target, private *os.Root, pairs []string) *environment {
	e := &environment{cfg: cfg, root: t.Root, private: private, pairs: slices.Concat(pairs, collector)}
	e.files = exec.CredentialFiles{Sandbox: cfg.Wall, TempDir: cfg.TempDir, Writable: append([]string{t.Worktree, t.RunDir}, cfg.Writable...)}
	e.addPrograms()
	return e
}

// isPrivate reports whether opening a path would expose the server's own files.
func (c *sandboxConfig) isPrivate(path string) bool {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return true
	}
	return !c.mayWrite(path) && slices.ContainsFunc(append([]string{c.StateDir, "/proc"}, c.Private...), func(private string) bool {
		abs, err := filepath.Abs(private)
		if err == nil {
			abs, err = filepath.EvalSymlinks(abs)
		}
		return private != "" && err == nil && (within(abs, path) || within(path, abs))
	})
}
