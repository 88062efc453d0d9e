// Package rootstate holds the records of an environment's roots. It decides which roots may start,
// whether an apply is due, and why a root waits. It does no I/O: callers read the facts and store
// the results.
//
// A root here is any member of a change set, so it can also be a command or another kind of step.
//
// An environment applies either as a whole, where one stopped root stops all, or by root, where each root advances
// to a commit on its own. A root carries a merge that may change it and that it has not applied. A merge is idle for
// a root if it changed the root's code but gave an empty plan, so that the code has not run yet. A stop says why a
// root did not finish, and a hold keeps it from starting again.
//
// Start with Trace, which finds the merges that a root waits for, and Decide, which stops the planned roots
// that may not start. MayStart checks one step just before it runs. After records how an apply
// ended, and Due says whether another apply is needed.
package rootstate

import (
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
)

// Env is what the ledger records about the roots of one environment.
type Env struct {
	Name string
	// Applied is the last apply that every root finished. Until there is one, First may have its base.
	Applied *record.Apply
	First   *record.FirstRoots
	// Attempt is the apply that is running, or that ran last. It is nil before the first.
	Attempt *record.Attempt
	Holds   record.Holds
	States  record.States
}

// Root is the record of one root.
type Root struct {
	// Deployed is the newest commit at which the root was up to date, or "".
	Deployed string
	// Stop says why the last apply did not finish the root. It is zero if it did.
	Stop record.Stop
	// Freeze is nil unless the root is frozen.
	Freeze *record.Hold
	State  record.State
}

// Root returns the record of a root.
func (e Env) Root(name string) Root {
	return Root{Deployed: e.Commits().At(name), Stop: e.Holds.Stopped[name], Freeze: e.Holds.Freeze(name), State: e.States.Roots[name]}
}

// LastRun returns the newest commit whose approved code has run for the root, even if it did not finish.
func (r Root) LastRun() string {
	if r.Stop.Started != "" && (r.Stop.Cause == record.Failed || r.Stop.Cause == record.Cancelled) {
		return r.Stop.Started
	}
	return r.Deployed
}

// Commits returns the deployed commit of every root.
func (e Env) Commits() record.Roots {
	switch {
	case e.Applied != nil:
		return record.Roots{Commit: e.Applied.Commit, Ahead: e.Applied.Ahead}
	case e.First != nil:
		return record.Roots{Ahead: e.First.Ahead}
	}
	return record.Roots{}
}

// Base returns the commit that the next apply is compared with, or "" if none is recorded.
func (e Env) Base() string {
	switch {
	case e.Applied != nil:
		return e.Applied.Commit
	case e.First != nil:
		return e.First.Commit
	}
	return ""
}

// Deployments returns every commit whose code some root may have.
func (e Env) Deployments() []string {
	commits := slices.Concat([]string{e.Base(), e.Attempted()}, slices.Collect(maps.Values(e.Commits().Ahead)))
	for _, s := range e.States.Roots {
		commits = append(commits, s.Started)
	}
	if r := e.States.Rewrite; r != nil {
		commits = append(commits, r.Commit)
	}
	return lists.Without(slices.Compact(slices.Sorted(slices.Values(commits))), []string{""})
}

// HasDeployed reports whether any root has been up to date at some commit.
func (e Env) HasDeployed() bool { return e.Applied != nil || len(e.Commits().Ahead) > 0 }

// IsApplied reports whether a commit is the last one that every root finished.
func (e Env) IsApplied(commit string) bool { return e.Applied != nil && e.Applied.Commit == commit }

// Fence returns why an apply of a commit must not continue, or nil. line is the branch, newest first.
// token is "" until the apply has claimed the attempt.
func (e Env) Fence(commit string, line []string, token string) error {
	if err := e.fenceRewrite(commit, line); err != nil {
		return err
	}
	return record.Fence(commit, line, e.Attempt, e.Applied, token)
}

// Tried returns the other commits whose applies started and did not record how each root ended.
func (e Env) Tried(commit string, line []string) []string {
	return record.Unfinished(commit, line, e.Attempt, e.Applied)
}

// Unfinished returns the last attempt if its outcome has not been recorded, or nil.
func (e Env) Unfinished(line []string) *record.Attempt {
	if e.Attempt == nil || e.Attempt.Settled {
		return nil
	}
	if e.Applied != nil && !older(line, e.Applied.Commit, e.Attempt.Commit) {
		return nil
	}
	return e.Attempt
}

// Claim records that an apply starts, after which no older commit may apply. It returns [record.ErrTaken] if
// another apply has started since the caller read the ledger.
//
// The argument follows is the token of the last attempt at that read, line has the branch's commits, and beside has
// the tokens of the applies that are still running. Only those applies keep their roots reserved.
func (e *Env) Claim(path Path, attempt record.Attempt, follows string, line []string, beside ...string) error {
	if e.Attempt != nil && e.Attempt.Token != follows {
		return fmt.Errorf("%w, at %s", record.ErrTaken, e.Attempt.StartedAt)
	}
	if err := e.Fence(attempt.Commit, line, ""); err != nil {
		return err
	}
	attempt.Started = e.Tried(attempt.Commit, line)
	attempt.Settled = path == Correction && e.Attempt != nil && e.Attempt.Settled
	attempt.Beside = e.reservations(beside)
	e.Attempt = &attempt
	if r := e.States.Rewrite; r != nil && path == GreenApply {
		r.Approved = true
	}
	return nil
}

// Attempted returns the commit of the last attempt, or "".
func (e Env) Attempted() string {
	if e.Attempt == nil {
		return ""
	}
	return e.Attempt.Commit
}

// Owns reports whether a token is that of the last attempt, and its apply has not yet let a newer apply start.
func (e Env) Owns(token string) bool {
	return e.Attempt != nil && e.Attempt.Token == token && !e.Continues(token)
}

// older reports whether a and b are both on a line, and a is the older one.
func older(line []string, a, b string) bool {
	at := slices.Index(line, b)
	return at >= 0 && slices.Index(line, a) > at
}
