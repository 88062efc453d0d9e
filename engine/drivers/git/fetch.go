package git

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// fetcher runs a clone's fetches, and skips those that would bring nothing.
type fetcher struct {
	cmd     *runner
	repo    *repository
	objects *objectStore
	refs    *refStore
	http    *httpRemote

	queue    *fetchQueue
	deferred deferredTags
}

// Fetch fetches refspecs, and prunes those that are patterns. By default it fetches all branches into
// refs/remotes/<remote>, and the ci tags. It may leave the tags to [Clone.UpdateTags]. A missing ref is
// ErrUnknownRevision.
//
// A clone runs one fetch at a time, and callers that wait for the same refspecs share the next one. It skips the
// fetch if the remote's refs have not changed since the last.
func (c *Clone) Fetch(ctx context.Context, refspecs ...string) error {
	if c.cmd.remote == "" {
		return errors.New("fetching: the repository has no remote")
	}
	if len(refspecs) == 0 {
		refspecs = []string{"+refs/heads/*:refs/remotes/" + c.cmd.remote + "/*", ciTagRefspec}
	}
	c.repair(ctx)
	refspecs = c.fetcher.deferTags(refspecs)
	asked, moved := c.fetcher.ask(ctx, refspecs)
	if !moved {
		return nil
	}
	return c.fetcher.queue.do(ctx, asked.key(refspecs), func(ctx context.Context) error {
		return c.fetcher.fetchMoved(ctx, refspecs, asked)
	})
}

// FetchCommit fetches a commit into ref, unless the clone already has it. It asks for the commit by ID, which
// avoids listing refs. If the remote refuses that, it fetches source, the remote ref that has the commit.
func (c *Clone) FetchCommit(ctx context.Context, commit, source, ref string) error {
	if c.cmd.remote == "" {
		return errors.New("fetching: the repository has no remote")
	}
	c.repair(ctx)
	return c.fetcher.queue.do(ctx, commit+" "+source, func(ctx context.Context) error {
		if _, err := c.Resolve(ctx, commit+"^{commit}"); err == nil {
			return nil
		}
		err := c.fetcher.fetch(ctx, []string{"+" + commit + ":" + ref})
		if errors.Is(err, ErrUnknownRevision) {
			err = c.fetcher.fetch(ctx, []string{"+" + source + ":" + ref})
		}
		return err
	})
}

func (f *fetcher) fetch(ctx context.Context, refspecs []string) error {
	return f.fetchRefs(ctx, refspecs, slices.ContainsFunc(refspecs, isPattern))
}

func (f *fetcher) fetchRefs(ctx context.Context, refspecs []string, prune bool) error {
	args := []string{"fetch", "--quiet", "--no-tags", "--no-write-fetch-head", "--no-auto-maintenance", "--no-recurse-submodules"}
	if prune {
		args = append(args, "--prune")
	}
	fetch := call{args: append(append(args, "--", f.cmd.remote), refspecs...), remote: true}
	defer f.packTags(ctx)
	if !prune && !slices.Contains(refspecs, ciTagRefspec) && f.fetchHidingTags(ctx, fetch) {
		return f.cmd.health.fetched(nil)
	}
	res, err := f.cmd.run(ctx, fetch)
	// A push from this clone also moves the tracking ref, possibly during the fetch.
	for tries := 1; tries < 3 && err == nil && hasAny(string(res.Stderr), " but expected ", "incorrect old value", "reference already exists"); tries++ {
		res, err = f.cmd.run(ctx, fetch)
	}
	if err == nil && res.ExitCode != 0 && f.cmd.cache && isBlockedRef(string(res.Stderr)) && f.prune(ctx) == nil {
		res, err = f.cmd.run(ctx, fetch)
	}
	if err == nil {
		err = failure("git fetch", res)
	}
	if f.cmd.cache && errors.Is(err, ErrUnknownRevision) {
		f.forgetMissing(ctx, string(res.Stderr))
	}
	if err = f.cmd.health.fetched(err); err != nil {
		return fmt.Errorf("fetching %s: %w", strings.Join(refspecs, " "), err)
	}
	return nil
}

// fetchQueue runs fetches one at a time and lets callers share those that have
// not started.
type fetchQueue struct {
	turn    chan struct{}
	mu      sync.Mutex
	waiting map[string]*fetchCall
}

// fetchCall is a queued or running fetch.
type fetchCall struct {
	callers int
	cancel  context.CancelFunc
	done    chan struct{}
	err     error
}

func newFetchQueue() *fetchQueue {
	return &fetchQueue{turn: make(chan struct{}, 1), waiting: map[string]*fetchCall{}}
}

// do joins the fetch of that key that has not started yet, or queues one. When
// every caller of a fetch has left, it is stopped.
func (q *fetchQueue) do(ctx context.Context, key string, fetch func(context.Context) error) error {
	q.mu.Lock()
	call := q.waiting[key]
	if call == nil {
		run, cancel := context.WithCancel(context.WithoutCancel(ctx))
		call = &fetchCall{cancel: cancel, done: make(chan struct{})}
		q.waiting[key] = call
		go q.run(run, key, call, fetch)
	}
	call.callers++
	q.mu.Unlock()

	select {
	case <-call.done:
		return call.err
	case <-ctx.Done():
		q.leave(key, call)
		return fmt.Errorf("waiting for a fetch: %w", context.Cause(ctx))
	}
}

func (q *fetchQueue) run(ctx context.Context, key string, call *fetchCall, fetch func(context.Context) error) {
	defer close(call.done)
	defer call.cancel()
	select {
	case q.turn <- struct{}{}:
	case <-ctx.Done():
		call.err = ctx.Err()
		return
	}
	defer func() { <-q.turn }()
	q.forget(key, call) // a later caller may need newer refs, so it must not join
	call.err = fetch(ctx)
}

func (q *fetchQueue) leave(key string, call *fetchCall) {
	q.mu.Lock()
	defer q.mu.Unlock()
	call.callers--
	if call.callers > 0 {
		return
	}
	if q.waiting[key] == call {
		delete(q.waiting, key)
	}
	call.cancel()
}

func (q *fetchQueue) forget(key string, call *fetchCall) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.waiting[key] == call {
		delete(q.waiting, key)
	}
}
