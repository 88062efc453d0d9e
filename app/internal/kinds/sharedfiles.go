package kinds

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform"
)

// SharedFiles lets a sandboxed program read the files that its credentials name.
type SharedFiles struct {
	Runtime  Runtime
	Dir      string   // the program's own
	Readable []string // for its exec.View
}

// Env shares the files that KEY=VALUE pairs name, and returns the pairs for the program.
func (s *SharedFiles) Env(pairs ...string) (env []string, _ error) {
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		for _, path := range terraform.CredentialPaths(key, value) {
			shared, err := s.Share(key, path)
			if err != nil {
				return nil, err
			}
			value = strings.ReplaceAll(value, path, shared)
		}
		env = append(env, key+"="+value)
	}
	return env, nil
}

// Check refuses a path that is missing or would expose chant's own files.
func (s *SharedFiles) Check(setting, path string) error {
	resolved, err := filepath.EvalSymlinks(path)
	if err != nil || !filepath.IsAbs(path) {
		return engine.Tell(fmt.Errorf("%s must be the absolute path of an existing file; correct the credentials", setting))
	}
	for _, private := range append([]string{"/proc"}, s.Runtime.Private...) {
		abs, err := filepath.Abs(private)
		if err == nil {
			abs, err = filepath.EvalSymlinks(abs)
		}
		if private != "" && err == nil && (within(abs, resolved) || within(resolved, abs)) {
			return engine.Tell(fmt.Errorf("%s names one of chant's own files; move it out of chant's state directory and configuration", setting))
		}
	}
	return nil
}

func within(dir, path string) bool {
	rel, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(rel)
}

// Share returns the path at which the program can read a file. Isolation by user gets a copy,
// because a file can be lent to only one user at a time.
func (s *SharedFiles) Share(setting, path string) (string, error) {
	if err := s.Check(setting, path); err != nil {
		return "", err
	}
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if s.Runtime.Sandbox.Name() != exec.WallUser || exec.IsTokenFile(path) || !info.Mode().IsRegular() {
		s.Readable = append(s.Readable, filepath.Clean(path))
		return path, nil
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	path = filepath.Join(s.Dir, "files", path)
	return path, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, data, 0o700)) //nolint:gosec // may be a credential helper
}
