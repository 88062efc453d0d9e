package git

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/chant-bot/chant/engine/drivers/exec"
)

// remoteTimeout bounds one command that talks to the remote; a first fetch of a
// large repository is the longest.
const remoteTimeout = 15 * time.Minute

// runner runs git commands in one directory, and gives credentials to those that contact the remote.
type runner struct {
	program string // an absolute path, because a child's PATH may find another git
	dir     string
	env     []string

	remote string                 // its name, or "" if there is none
	url    atomic.Pointer[string] // of the remote; known only if owned is set
	auth   Auth
	token  *tokenAuth // for a user's checkout; may be nil

	// owned is set for a clone that chant made. The user's git configuration does not apply to it.
	owned bool
	// cache is set for an owned clone that is not a submodule's. It may be pruned and cloned again.
	cache  bool
	health health
}

// call is one git command.
type call struct {
	args     []string
	stdin    io.Reader
	settings []setting // added to the clone's own
	large    bool      // its output may have a repository's files
	index    string    // replaces the index file
	objects  string    // replaces the object directory
	env      []string  // more variables
	remote   bool      // talks to the remote: credentials and a time limit
}

// run runs a command. It tries once more after removing an old lock file or renewing the credentials. A non-zero
// exit code is not an error.
func (g *runner) run(ctx context.Context, k call) (exec.Result, error) {
	res, err := g.runOnce(ctx, k)
	g.health.observe(res)
	again := false
	switch stderr := string(res.Stderr); {
	case isStaleLock(stderr) || strings.Contains(stderr, "could not lock config file"):
		again = g.clearLocks() && k.args[0] != "push" // a push takes local locks only after changing the remote
	case k.remote && g.auth.Refused != nil && hasAny(stderr, "Authentication failed", "could not read Username", "returned error: 401"):
		again = g.auth.Refused()
	}
	if err != nil || res.ExitCode == 0 || !again || k.stdin != nil {
		return res, err
	}
	return g.runOnce(ctx, k)
}

func (g *runner) runOnce(ctx context.Context, k call) (exec.Result, error) {
	cmd := exec.Cmd{Args: append([]string{g.program}, k.args...), Dir: g.dir, Env: g.env, Stdin: k.stdin, Grace: time.Second}
	if k.remote {
		bounded, cancel := context.WithTimeoutCause(ctx, remoteTimeout,
			fmt.Errorf("%w: timed out after %s", ErrUnreachable, remoteTimeout))
		defer cancel()
		ctx = bounded
		env, secrets, err := g.remoteEnv(ctx, k.args[0] == "push")
		if err != nil {
			return exec.Result{}, err
		}
		cmd.Env, cmd.Scrub = env, secrets
	} else {
		cmd.Env = append([]string{"GIT_FLUSH=0"}, cmd.Env...) // otherwise git log writes each commit separately
	}
	if k.large {
		cmd.MaxOutput = 1 << 30
	}
	if k.index != "" {
		cmd.Env = append([]string{"GIT_INDEX_FILE=" + k.index}, cmd.Env...)
	}
	if k.objects != "" {
		cmd.Env = append([]string{"GIT_OBJECT_DIRECTORY=" + k.objects}, cmd.Env...)
	}
	cmd.Env = slices.Concat(k.env, cmd.Env)
	if len(k.settings) > 0 {
		cmd.Env = withSettings(cmd.Env, k.settings)
	}
	return exec.Run(ctx, cmd)
}

// git runs a local command and returns its output. A non-zero exit code is an error, with git's message.
func (g *runner) git(ctx context.Context, args ...string) ([]byte, error) {
	res, err := g.run(ctx, call{args: args})
	if err != nil {
		return nil, err
	}
	return res.Stdout, failure("git "+args[0], res)
}

// failure is the error of a command that ended, nil for exit code 0.
func failure(command string, res exec.Result) error {
	err := res.Err(command)
	if err == nil {
		return nil
	}
	text := string(res.Stderr)
	switch {
	case isStaleLock(text):
		return fmt.Errorf("%w: %w", ErrStaleLock, err)
	case hasAny(text, "couldn't find remote ref", "not our ref", "unadvertised object"):
		return fmt.Errorf("%w: %w", ErrUnknownRevision, err)
	case hasAny(text, unreachableTexts()...):
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	return err
}

// unreachableTexts returns the messages of git and curl for a remote that did not answer or refused the
// credentials.
func unreachableTexts() []string {
	return []string{
		"unable to access", "Could not resolve", "Could not read from remote repository",
		"does not appear to be a git repository", "Authentication failed", "could not read Username",
		"could not read Password", "RPC failed", "early EOF", "hung up", "unexpected disconnect", "Connection",
		"timed out", "HTTP request failed", "remote error", "protocol error", "expected flush",
	}
}

// isStaleLock reports whether git's error is about an existing lock file.
func isStaleLock(stderr string) bool {
	return strings.Contains(stderr, "Unable to create '") && strings.Contains(stderr, ".lock': File exists")
}

func hasAny(text string, parts ...string) bool {
	for _, p := range parts {
		if strings.Contains(text, p) {
			return true
		}
	}
	return false
}

// isExit reports whether err is a command's exit with that code.
func isExit(err error, code int) bool { //nolint:unparam // callers are clearer with the code spelled out
	var exit *exec.ExitError
	return errors.As(err, &exit) && exit.ExitCode == code
}
