package sandbox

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

// GcSettings make Terraform collect garbage less often, which otherwise takes much of its time. The operator's
// own values override them.
var GcSettings = []string{"GOGC=400", "GOMEMLIMIT=2GiB"}

// directoryKeys are the variables that may name a directory or a socket. Others can share only regular files,
// because a value such as "/home" need not be a path on this machine.
var directoryKeys = []string{
	"SSL_CERT_DIR", "GIT_SSL_CAPATH", "VAULT_CAPATH", "CONSUL_CAPATH", "AZURE_CONFIG_DIR", "CLOUDSDK_CONFIG", "DOCKER_CONFIG", "DOCKER_CERT_PATH", "SSH_AUTH_SOCK",
}

// pathInCommand finds absolute paths among a command's words and option values.
var pathInCommand = regexp.MustCompile(`"(/[^"]+)"|'(/[^']+)'|(?:^!?|[\s=]|\s-[iF])(/[^\s"']+)`)

// NamedPaths are the existing paths that a variable names.
func NamedPaths(key, value string) []string {
	paths := append([]string{value}, filepath.SplitList(value)...)
	if key == "GIT_SSH_COMMAND" || strings.HasPrefix(key, "GIT_CONFIG_VALUE_") {
		for _, m := range pathInCommand.FindAllStringSubmatch(value, -1) {
			paths = append(paths, m[1]+m[2]+m[3])
		}
	}
	slices.Sort(paths)
	return slices.DeleteFunc(slices.Compact(paths), func(path string) bool {
		info, err := os.Stat(path)
		if err != nil || !filepath.IsAbs(path) {
			return true
		}
		return !info.Mode().IsRegular() && !slices.Contains(directoryKeys, key)
	})
}

// Add adds variables, and makes the files that they name readable in the sandbox.
func (e *Environment) Add(pairs []string) error {
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		paths := NamedPaths(key, value)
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
		e.Pairs = append(e.Pairs, key+"="+value)
	}
	return nil
}

// share makes a variable's files readable, and returns the value that commands must get. A TF_VAR_ variable
// keeps its value, because that is part of the plan.
func (e *Environment) share(key, value string, paths []string) (string, error) {
	if !strings.HasPrefix(key, "TF_VAR_") || e.cfg.Wall.Mounts() {
		return e.Files.Share(value, paths...)
	}
	for _, path := range paths {
		e.Readable = append(e.Readable, filepath.Clean(path))
	}
	return value, nil
}

// Environment has the variables of a sandboxed command, and the files that they make readable.
type Environment struct {
	cfg     *Config
	root    project.Root
	private *os.Root // the scratch directory, which has the home directory

	Pairs []string // KEY=VALUE; the last of a key wins
	// Readable are programs, and the files that input variables name.
	Readable []string
	Files    exec.CredentialFiles
}

// NewEnvironment starts with pairs, the garbage collector's settings and the operator's programs.
// The caller must remove its files.
func NewEnvironment(cfg *Config, t engine.Target, private *os.Root, pairs []string) *Environment {
	e := &Environment{cfg: cfg, root: t.Root, private: private, Pairs: slices.Concat(pairs, GcSettings)}
	e.Files = exec.CredentialFiles{Sandbox: cfg.Wall, TempDir: cfg.TempDir, Writable: append([]string{t.Worktree, t.RunDir}, cfg.Writable...)}
	e.addPrograms()
	return e
}

// refusedKeys are the variables that would change how Terraform runs without chant knowing. A trailing "*" marks
// a prefix.
var refusedKeys = [...]string{
	"TF_CLI_ARGS*", "TF_REATTACH_PROVIDERS", "TF_CLI_CONFIG_FILE", "TERRAFORM_CONFIG", "TF_DATA_DIR", "TF_WORKSPACE",
	"TF_PLUGIN_CACHE*", "TF_INPUT", "TF_IN_AUTOMATION", "TF_LOG*", "TF_TEMP_LOG_PATH", "TF_FORK", "PATH", "HOME", "TMPDIR", "LD_*",
}

// CheckPairs refuses a malformed pair, or a variable that only chant may set. Its error has no value, because
// that may be secret.
func CheckPairs(pairs []string) error {
	for _, pair := range pairs {
		key, _, ok := strings.Cut(pair, "=")
		if !ok || key == "" {
			return errors.New("an environment entry is not KEY=VALUE")
		}
		for _, refused := range refusedKeys {
			prefix, wild := strings.CutSuffix(refused, "*")
			hasPrefix := wild && strings.HasPrefix(key, prefix)
			if key == refused || hasPrefix {
				return fmt.Errorf("%s can't be set for terraform runs; remove it from the configured credentials and environment", key)
			}
		}
	}
	return nil
}
