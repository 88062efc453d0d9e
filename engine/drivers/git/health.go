package git

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chant-bot/chant/engine/drivers/exec"
)

const (
	// maxFailures is how many fetches in a row may fail for no known reason before a clone counts as broken.
	maxFailures = 3
	// clonePause is the least time between two attempts to clone again, in case that does not help.
	clonePause = 5 * time.Minute
)

// damage matches git's errors for a corrupt repository.
var damage = regexp.MustCompile(`is corrupt|corrupt loose object|object file .* is empty|index file .* is too small|does not match index|` +
	`fatal: not a git repository|bad config line|line in .*packed-refs|bad object refs/|reference broken`)

// health tracks the errors that show that a clone must be cloned again.
type health struct {
	packing  atomic.Int32
	clearing sync.Mutex

	mu       sync.Mutex
	damaged  bool
	failures int
	tried    time.Time // when cloning again was last tried
	problem  error     // why that failed
}

// observe looks for signs of damage in what a command has printed, apart from the remote's messages.
func (h *health) observe(res exec.Result) {
	for line := range strings.Lines(string(res.Stderr)) {
		if !strings.HasPrefix(line, "remote:") && damage.MatchString(line) {
			h.mu.Lock()
			h.damaged = true
			h.mu.Unlock()
		}
	}
}

// fetched counts consecutive failed fetches and returns err. If the attempt to clone again has failed too, it adds that
// reason.
func (h *health) fetched(err error) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, exited := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil:
		h.failures = 0
		h.problem = nil
	case exited && !errors.Is(err, ErrUnreachable) && !errors.Is(err, ErrUnknownRevision) && !errors.Is(err, ErrStaleLock):
		h.failures++
	}
	if err != nil && h.problem != nil {
		return fmt.Errorf("%w; %s", err, h.problem.Error()) // %s, so that callers match only the fetch's error
	}
	return err
}

// due reports whether the clone should be made again now.
func (h *health) due(now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return (h.damaged || h.failures >= maxFailures) && now.Sub(h.tried) >= clonePause
}

// cloned records an attempt to make the clone again.
func (h *health) cloned(now time.Time, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.tried = now
	h.problem = err
	if err == nil {
		h.damaged = false
		h.failures = 0
	}
}
