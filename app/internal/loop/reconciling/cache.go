package reconciling

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
)

// Cache saves a server's jobs from reading what an earlier one has just read. The zero value is ready to use.
type Cache struct {
	expected   handovers[string] // heads that webhooks name
	plannable  handovers[plannable]
	prefetched handovers[*prefetched]
}

// handoverAge is how long a job may use what the previous one has read.
const handoverAge = 2 * time.Second

// handovers pass one value per pull request to the next job. Each is taken once.
type handovers[T any] struct {
	mu    sync.Mutex
	pulls map[string]handover[T]
}

type handover[T any] struct {
	value T
	at    time.Time
}

func pullKey(repo engine.Repo, number int) string { return fmt.Sprintf("%s#%d", repo.Key(), number) }

func (h *handovers[T]) give(repo engine.Repo, number int, value T, at time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.pulls == nil {
		h.pulls = map[string]handover[T]{}
	}
	maps.DeleteFunc(h.pulls, func(_ string, old handover[T]) bool { return at.Sub(old.at) > handoverAge })
	h.pulls[pullKey(repo, number)] = handover[T]{value, at}
}

func (h *handovers[T]) take(repo engine.Repo, number int, now time.Time) (value T, found bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	given, found := h.pulls[pullKey(repo, number)]
	delete(h.pulls, pullKey(repo, number))
	return given.value, found && now.Sub(given.at) <= handoverAge
}

var commitPattern = regexp.MustCompile(`^[0-9a-f]{40}(?:[0-9a-f]{24})?$`)

// Expect names a pull request's likely head, so that it is fetched while the pull request is read.
func (r *Reconciler) Expect(repo engine.Repo, number int, head string) {
	if commitPattern.MatchString(head) {
		r.Cache.expected.give(repo, number, head, r.Now())
	}
}

func (r *Reconciler) fetchExpected(ctx context.Context, client *repository.Client, number int) (wait func()) {
	var fetch sync.WaitGroup
	if head, found := r.Cache.expected.take(client.Repo, number, r.Now()); found {
		fetch.Go(func() { _ = client.FetchHead(ctx, number, head) }) // on an error, the plan job fetches it again
	}
	return fetch.Wait
}

// pullRead is a pull request that was read at the same time as its base branch and the ledger.
type pullRead struct {
	at         time.Time // zero if the branch and the ledger were not read
	generation int64     // Store.Generation before the read
	change     engine.Change
}

// plannable is a pull request whose code was just found safe to run, so its plan job need not check again.
type plannable struct {
	pullRead

	head chan struct{} // closed when the fetch of the head has ended
}

// takePlan returns what the reconciliation that queued a plan has read. A plan that a user asks for reads again.
func (r *Reconciler) takePlan(ctx context.Context, client *repository.Client, request hosting.PlanRequest) (pullRead, bool) {
	given, found := r.Cache.plannable.take(client.Repo, request.Number, r.Now())
	if !found || request.Again || given.change.Head != request.Head || given.change.BaseBranch != request.BaseBranch {
		return pullRead{}, false
	}
	select {
	case <-given.head:
	case <-ctx.Done():
	}
	client.GoOn(request.BaseBranch, nil)
	return given.pullRead, true
}

// prefetched is what a plan job reads while Terraform finishes, so that the reconciliation which shows its plans need not.
type prefetched struct {
	pullRead

	done   chan struct{} // closed when it is read; nil if it was not started
	err    error
	branch string
	absent map[string]bool // by the marker of a note

	stored   chan struct{} // closed when storing the plans has ended
	storeErr error
}

func (r *Reconciler) prefetch(ctx context.Context, client *repository.Client, change engine.Change, places []place, into *prefetched) {
	into.branch = change.BaseBranch
	into.absent = map[string]bool{}
	into.done = make(chan struct{})
	into.stored = make(chan struct{})
	fresh := &repository.Client{Repo: client.Repo, Clone: client.Clone, Ledger: client.Ledger, Forge: client.Forge}
	go func() {
		defer close(into.done)
		into.err = concurrently(
			func() error { return r.refresh(ctx, fresh, change, &into.pullRead) },
			func() (err error) {
				for i := 0; i < len(places) && err == nil; i++ {
					marker := r.NoteMarker(places[i])
					if _, read := into.absent[marker]; read {
						continue
					}
					into.absent[marker], err = hosting.NoteAbsent(ctx, r.Poster, fresh, change.Number, marker)
				}
				return err
			},
		)
	}()
}

// refresh reads a pull request again, unless that was just done. It reads the count of changes first, so that an event
// during the read is noticed.
func (r *Reconciler) refresh(ctx context.Context, client *repository.Client, change engine.Change, into *pullRead) (err error) {
	if r.Now().Sub(into.at) < handoverAge/2 {
		return nil
	}
	into.at = r.Now()
	into.generation, err = r.Store.Generation(ctx, client.Repo, hosting.PullOf(change.Number))
	if err != nil {
		return err
	}
	return concurrently(
		func() (err error) {
			into.change, err = client.Forge.Change(ctx, client.Repo, change.Number)
			return err
		},
		func() error {
			if !client.Look(ctx, change.BaseBranch) {
				return errors.New("the branch and the ledger could not be read")
			}
			return nil
		},
	)
}

// Wait waits for the reads that the plan started. Call it before their context ends.
func (p *PlannedChange) Wait() {
	if p.prefetched.done != nil {
		<-p.prefetched.done
	}
}

// HandOver passes a plan job's reads to the next reconciliation. Call it before the plans are
// stored, because that may start first, and then call stored with the result.
func (r *Reconciler) HandOver(repo engine.Repo, number int, done *PlannedChange) (stored func(error)) {
	if done.prefetched.done == nil {
		return func(error) {}
	}
	r.Cache.prefetched.give(repo, number, done.prefetched, r.Now())
	return func(err error) {
		done.prefetched.storeErr = err
		close(done.prefetched.stored)
	}
}

// takePrefetched returns what a plan job has read, if storing its plans is the only change since. Any other change would be
// missed.
func (r *Reconciler) takePrefetched(ctx context.Context, client *repository.Client, number int, generation int64) (pullRead, bool) {
	given, found := r.Cache.prefetched.take(client.Repo, number, r.Now())
	if !found {
		return pullRead{}, false
	}
	for _, ended := range []chan struct{}{given.done, given.stored} {
		select {
		case <-ended:
		case <-ctx.Done():
			return pullRead{}, false
		}
	}
	expired := r.Now().Sub(given.at) > handoverAge
	failed := given.err != nil || given.storeErr != nil
	if expired || failed || generation != given.generation+1 || given.change.State != engine.Open {
		return pullRead{}, false
	}
	snap, err := client.Ledger.Fetched(ctx)
	if err == nil {
		client.Bare = given.absent
		client.GoOn(given.branch, snap)
	}
	return given.pullRead, err == nil
}
