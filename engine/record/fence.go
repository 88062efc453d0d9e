package record

import (
	"errors"
	"fmt"
	"slices"
)

// The errors of Fence.
var (
	// ErrOlder means that the apply of a newer commit has started or finished.
	ErrOlder = errors.New("a newer commit was already applied or is being applied")
	// ErrOffLine means that the commit, or the one applied before it, is not in the branch's first-parent history, so
	// the two cannot be ordered.
	ErrOffLine = errors.New("the commits are not on one first-parent line")
	// ErrTaken means that another run has replaced the [Attempt] of this one.
	ErrTaken = errors.New("another run took over this environment")
)

// Fence returns why an apply of commit must not start its next step, or nil. It keeps an old or replaced run from
// undoing a newer one. firstParent is the branch's history, newest first, back to at least the commits that the records
// name.
//
// token is that of the run's [Attempt], or "" before the run has written it. With "", only the commits are compared:
// this run holds the environment's lease, so no other attempt can still be running.
func Fence(commit string, firstParent []string, attempt *Attempt, applied *Apply, token string) error {
	here := slices.Index(firstParent, commit)
	if here < 0 {
		return fmt.Errorf("%w: %s is not on the branch", ErrOffLine, commit)
	}
	if attempt != nil {
		if err := notNewer(here, firstParent, attempt.Commit, "the last apply started"); err != nil {
			return err
		}
	}
	if applied != nil {
		if err := notNewer(here, firstParent, applied.Commit, "the last apply finished"); err != nil {
			return err
		}
	}
	switch {
	case token == "":
		return nil
	case attempt == nil:
		return fmt.Errorf("%w: the attempt of this run is missing from the ledger", ErrTaken)
	case attempt.Token != token || attempt.Commit != commit:
		return fmt.Errorf("%w: its attempt, at %s, started %s", ErrTaken, attempt.Commit, attempt.StartedAt)
	}
	return nil
}

// notNewer returns an error if the other commit is newer than the one at index here, or is not on the branch.
func notNewer(here int, firstParent []string, other, what string) error {
	switch there := slices.Index(firstParent, other); {
	case there < 0:
		return fmt.Errorf("%w: %s at %s, which is not on the branch", ErrOffLine, what, other)
	case there < here:
		return fmt.Errorf("%w: %s at %s", ErrOlder, what, other)
	}
	return nil
}

// Unfinished returns the other commits whose applies have started since the last one that finished, oldest first.
// Their changes may be deployed, even if a later commit reverted them. firstParent is as for Fence.
func Unfinished(commit string, firstParent []string, attempt *Attempt, applied *Apply) []string {
	if attempt == nil || attempt.Settled {
		return nil
	}
	finished := len(firstParent)
	if applied != nil {
		finished = slices.Index(firstParent, applied.Commit)
	}
	var out []string
	for _, started := range append(slices.Clone(attempt.Started), attempt.Commit) {
		at := slices.Index(firstParent, started)
		if started != commit && at >= 0 && at < finished && !slices.Contains(out, started) {
			out = append(out, started)
		}
	}
	return out
}
