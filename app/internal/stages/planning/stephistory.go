package planning

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// stepHistory caches what the steps without a state have deployed. A project of roots never reads it.
type stepHistory struct {
	mu        sync.Mutex
	past      *progress
	commits   []string // see commitsOf
	checkouts map[string]*repository.Checkout
	changed   map[[2]string][]string
	landings  map[string][]landing
	// byHand is set for a fan-out or a run, and base is then the caller's.
	byHand bool
	base   string
}

// DeployByHand makes a session compare each step with all that it has started, on any branch.
func DeployByHand(s *Session) { s.in.scope.history.byHand = true }

// deployedBy returns the commits of a step. Applied is "" if none is known.
func (in PlanInput) deployedBy(ctx context.Context, member string) (record.StepRuns, error) {
	h := &in.scope.history
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.past == nil {
		past, commits, err := in.readStepHistory(ctx)
		if err != nil {
			return record.StepRuns{}, err
		}
		h.past = &past
		h.commits = commits
	}
	if in.tracksStates() {
		return h.past.deployed(member, h.commits), nil
	}
	runs := record.StepRuns{Applied: cmp.Or(h.past.At(member), h.base)}
	if h.byHand {
		runs.Started = lists.Without(h.past.steps[member].Started, []string{runs.Applied})
	}
	return runs, nil
}

func (in PlanInput) readStepHistory(ctx context.Context) (past progress, commits []string, err error) {
	if in.tracksStates() {
		past, err = in.progress(ctx)
	}
	if err != nil && in.Onto != "" && in.scope.ledger == nil { // a pull request's job may have no access; the apply checks again
		return progress{Roots: record.Roots{Commit: in.Onto}}, []string{in.Onto}, ctx.Err()
	} else if err != nil {
		return past, nil, err
	}
	snap, err := in.Site.Ledger.Offline(ctx)
	if err != nil {
		return past, nil, err
	}
	env, err := repository.ReadEnv(snap, project.LedgerPrefix(in.Project.Member), in.Env.Name)
	if err != nil || !in.tracksStates() {
		return progress{Roots: env.Commits(), steps: env.States.Steps}, nil, err
	}
	if env.Attempt != nil && !env.Attempt.Settled { // an apply's Tried leaves out its own commit
		past.tried = append(slices.Clone(past.tried), env.Attempt.Commit)
	}
	past.steps = env.StepRuns()
	commits, err = in.commitsOf(ctx, past)
	return past, commits, err
}

// passedSince returns the landings of an apply after a commit, if other members may have applied them already.
// Call it after deployedBy.
func (in PlanInput) passedSince(ctx context.Context, commit string) ([]landing, error) {
	h := &in.scope.history
	h.mu.Lock()
	defer h.mu.Unlock()
	if all, known := h.landings[commit]; known || commit == "" || in.States == nil || len(h.past.Ahead)+len(h.past.steps) == 0 {
		return all, nil
	}
	all, err := in.landingsSince(ctx, commit)
	if err != nil {
		return nil, err
	}
	if h.landings == nil {
		h.landings = map[string][]landing{}
	}
	h.landings[commit] = all
	return all, nil
}

// checkoutAt returns nil for a commit that is missing or has no valid declaration.
func (s *Session) checkoutAt(ctx context.Context, commit string) (*repository.Checkout, error) {
	h := &s.in.scope.history
	h.mu.Lock()
	defer h.mu.Unlock()
	if commit == s.in.Checkout.Commit {
		return s.in.Checkout, nil
	}
	if checkout, known := h.checkouts[commit]; known {
		return checkout, nil
	}
	checkout, err := s.in.Site.Checkout(ctx, commit, filepath.Join(s.in.RunDir, "deployed-"+s.NewID()))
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

// changedBetween is ChangedFiles, once for all steps.
func (in PlanInput) changedBetween(ctx context.Context, from, to string) ([]string, error) {
	h := &in.scope.history
	h.mu.Lock()
	defer h.mu.Unlock()
	key := [2]string{from, to}
	if files, known := h.changed[key]; known || from == to {
		return files, nil
	}
	files, err := in.Site.Clone.ChangedFiles(ctx, from, to)
	if err != nil {
		return nil, err
	}
	if h.changed == nil {
		h.changed = map[[2]string][]string{}
	}
	h.changed[key] = files
	return files, nil
}
