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
func (w *workdir) addEnv(pairs []string) error {
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		paths := namedPaths(key, value)
		if slices.ContainsFunc(paths, w.d.isPrivate) {
			return engine.Tell(fmt.Errorf("root %s: %s names one of chant's own files, which planned code must not read; move the file out of chant's state directory and configuration", w.t.Root.Name, key))
		}
		value, err := w.share(key, value, paths)
		if err == nil && key == "NETRC" && len(paths) > 0 { // git reads only ~/.netrc
			err = errors.Join(w.private.RemoveAll("home/.netrc"), w.private.Symlink(value, "home/.netrc"))
		}
		if err != nil {
			return fmt.Errorf("sharing the file that %s names with root %s: %w", key, w.t.Root.Name, err)
		}
		w.env = append(w.env, key+"="+value)
	}
	return nil
}

// share returns the value under which the runs can read a variable's files. An input variable
// keeps its value, which is part of the plan.
func (w *workdir) share(key, value string, paths []string) (string, error) {
	if !strings.HasPrefix(key, "TF_VAR_") || w.d.cfg.Wall.Mounts() {
		return w.files.Share(value, paths...)
	}
	for _, path := range paths {
		w.readable = append(w.readable, filepath.Clean(path))
	}
	return value, nil
}

func (w *workdir) newFiles() exec.CredentialFiles {
	cfg := w.d.cfg
	return exec.CredentialFiles{Sandbox: cfg.Wall, TempDir: cfg.TempDir, Writable: append([]string{w.t.Worktree, w.t.RunDir}, cfg.Writable...)}
}

// isPrivate reports whether opening a path would expose the server's own files.
func (d *Driver) isPrivate(path string) bool {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return true
	}
	return !d.mayWrite(path) && slices.ContainsFunc(append([]string{d.cfg.StateDir, "/proc"}, d.cfg.Private...), func(private string) bool {
		abs, err := filepath.Abs(private)
		if err == nil {
			abs, err = filepath.EvalSymlinks(abs)
		}
		return private != "" && err == nil && (within(abs, path) || within(path, abs))
	})
}
