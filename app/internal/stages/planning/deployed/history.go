// Package deployed reads from the ledger and from git which commits an environment has applied, or has started to.
package deployed

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// History reads what an environment has deployed of one project. Set the exported fields before the first call.
type History struct {
	Client   *repository.Client
	Checkout *repository.Checkout // the commit that is planned
	Project  string
	Env      string
	// Base is the commit to assume as deployed if the ledger has none.
	Base string
	// Onto is the commit that a pull request merges into, or "".
	Onto string
	// States, Ahead and Tried are what an apply found on the ledger when it started. States is nil outside an apply.
	States *record.States
	Ahead  map[string]string
	Tried  []string
	// ByHand is set for a fan-out or a run that a user has started. HandBase is the base that the user gave.
	ByHand   bool
	HandBase string
	// RunDir receives the checkouts of CheckoutAt, and NewID names them.
	RunDir string
	NewID  func() string

	fetched *ledger.Snapshot // see Fetched

	mu        sync.Mutex // guards the caches below, because steps are planned concurrently
	past      *Progress
	commits   []string // see CommitsOf
	checkouts map[string]*repository.Checkout
	changed   map[[2]string][]string
	landings  map[string][]Landing
}

// Fetched returns the ledger that Progress has fetched for a pull request, or nil.
func (h *History) Fetched() *ledger.Snapshot { return h.fetched }

// SinceApplied returns the commit to compare the checkout with, and the files that differ. That is the applied commit
// if there is one, else the commit at which the environment started, else Base.
func (h *History) SinceApplied(ctx context.Context, snap *ledger.Snapshot, env, applied string) (commit string, files []string, err error) {
	return h.since(ctx, snap, env, applied, h.Base)
}

func (h *History) since(ctx context.Context, snap *ledger.Snapshot, env, applied, base string) (commit string, files []string, err error) {
	records, err := repository.ReadDeployed(snap, project.LedgerPrefix(h.Project), env)
	if err != nil {
		return "", nil, err
	}
	commit = cmp.Or(applied, records.Base(), base)
	// If the environment has applied a newer commit than the checkout, compare with their common ancestor.
	shared, err := h.Client.Clone.MergeBase(ctx, commit, h.Checkout.Commit)
	if errors.Is(err, git.ErrUnknownRevision) {
		shared = base
		err = nil
	}
	if err != nil {
		return "", nil, err
	}
	files, err = h.Client.Clone.ChangedFiles(ctx, shared, h.Checkout.Commit)
	return shared, files, err
}

// TracksStates reports whether this is the plan of a pull request or of an apply. Only those detect removed roots and
// moved states.
func (h *History) TracksStates() bool { return h.Onto != "" || h.States != nil }

// lineSince returns the commits of the environment's branch from the planned one back to commit, and the ledger that it
// used to choose between the parents of merges.
func (h *History) lineSince(ctx context.Context, commit string) ([]git.Commit, *ledger.Snapshot, error) {
	snap, err := h.Client.Ledger.Offline(ctx) // the caller has fetched the ledger already
	if err != nil {
		return nil, nil, err
	}
	line, err := repository.MainlineOf(h.Client, snap, h.Env, h.Project).Walk(ctx, cmp.Or(h.Onto, h.Checkout.Commit), git.Walk{Stop: commit})
	return line, snap, err
}

// CheckoutAt returns a cached checkout of a commit, or nil if the commit is missing or has no valid declaration.
func (h *History) CheckoutAt(ctx context.Context, commit string) (*repository.Checkout, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if commit == h.Checkout.Commit {
		return h.Checkout, nil
	}
	if checkout, known := h.checkouts[commit]; known {
		return checkout, nil
	}
	checkout, err := h.Client.Checkout(ctx, commit, filepath.Join(h.RunDir, "deployed-"+h.NewID()))
	_, invalid := errors.AsType[project.Problems](err)
	switch {
	case invalid, errors.Is(err, project.ErrNoDeclaration), errors.Is(err, git.ErrUnknownRevision):
		checkout = nil
	case err != nil:
		return nil, err
	}
	if h.checkouts == nil {
		h.checkouts = map[string]*repository.Checkout{}
	}
	h.checkouts[commit] = checkout
	return checkout, nil
}

// ChangedBetween returns the files that differ between two commits. It caches them, because many steps ask for the same
// pair.
func (h *History) ChangedBetween(ctx context.Context, from, to string) ([]string, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	key := [2]string{from, to}
	if files, known := h.changed[key]; known || from == to {
		return files, nil
	}
	files, err := h.Client.Clone.ChangedFiles(ctx, from, to)
	if err != nil {
		return nil, err
	}
	if h.changed == nil {
		h.changed = map[[2]string][]string{}
	}
	h.changed[key] = files
	return files, nil
}

// Landing is one update of a branch: a merge, or a directly pushed commit.
type Landing struct {
	Base, Commit string
	Files        []string
}

// LandingsSince returns the updates of the branch after a commit, oldest first.
func (h *History) LandingsSince(ctx context.Context, commit string) (all []Landing, err error) {
	line, snap, err := h.lineSince(ctx, commit)
	if err != nil {
		return nil, err
	}
	landings, err := history.In(snap, project.LedgerPrefix(h.Project), h.Env).Landings(line)
	if err != nil {
		return nil, err
	}
	for _, l := range slices.Backward(landings) {
		if l.From == "" { // the repository's first commit
			continue
		}
		files, err := h.Client.Clone.ChangedFiles(ctx, l.From, l.To)
		if err != nil {
			return nil, err
		}
		all = append(all, Landing{l.From, l.To, files})
	}
	return all, nil
}
