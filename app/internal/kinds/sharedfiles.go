package kinds

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform"
)

// SharedFiles lets a sandboxed program read the files that its credentials name.
type SharedFiles struct {
	exec.CredentialFiles

	private []string
}

// NewSharedFiles returns an empty set. The caller must remove it.
func NewSharedFiles(rt Runtime) *SharedFiles {
	return &SharedFiles{CredentialFiles: exec.CredentialFiles{Sandbox: rt.Sandbox, Writable: rt.Writable}, private: rt.Private}
}

// Env shares the files that KEY=VALUE pairs name, and returns the pairs for the program.
func (s *SharedFiles) Env(pairs ...string) (env []string, _ error) {
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		value, err := s.Share(key, value, terraform.CredentialPaths(key, value)...)
		if err != nil {
			return nil, err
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
	for _, private := range append([]string{"/proc"}, s.private...) {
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

// Share checks the paths that a setting's value names, and returns the value for the program.
func (s *SharedFiles) Share(setting, value string, paths ...string) (string, error) {
	for _, path := range paths {
		if err := s.Check(setting, path); err != nil {
			return "", err
		}
	}
	return s.CredentialFiles.Share(value, paths...)
}
