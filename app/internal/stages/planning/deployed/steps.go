package deployed

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// StepRuns returns the commits that a step has applied or started. Applied is "" if none is known.
func (h *History) StepRuns(ctx context.Context, member string) (record.StepRuns, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.past == nil {
		past, commits, err := h.readStepHistory(ctx)
		if err != nil {
			return record.StepRuns{}, err
		}
		h.past = &past
		h.commits = commits
	}
	if h.TracksStates() {
		return h.past.stepRuns(member, h.commits), nil
	}
	runs := record.StepRuns{Applied: cmp.Or(h.past.At(member), h.HandBase)}
	if h.ByHand {
		runs.Started = lists.Without(h.past.steps[member].Started, []string{runs.Applied})
	}
	return runs, nil
}

func (h *History) readStepHistory(ctx context.Context) (past Progress, commits []string, err error) {
	if h.TracksStates() {
		past, err = h.Progress(ctx)
	}
	if err != nil && h.Onto != "" && h.fetched == nil { // a pull request's CI job may have no access to the ledger; the apply checks again
		return Progress{Roots: record.Roots{Commit: h.Onto}}, []string{h.Onto}, ctx.Err()
	} else if err != nil {
		return past, nil, err
	}
	snap, err := h.Client.Ledger.Offline(ctx)
	if err != nil {
		return past, nil, err
	}
	env, err := repository.ReadEnv(snap, project.LedgerPrefix(h.Project), h.Env)
	if err != nil || !h.TracksStates() {
		return Progress{Roots: env.Commits(), steps: env.States.Steps}, nil, err
	}
	if env.Attempt != nil && !env.Attempt.Settled { // add the running apply's commit, which Tried lacks
		past.tried = append(slices.Clone(past.tried), env.Attempt.Commit)
	}
	past.steps = env.StepRuns()
	commits, err = h.CommitsOf(ctx, past)
	return past, commits, err
}

// PassedSince returns the merges and pushes after a commit, which other members may have applied already. It returns
// none outside an apply. Call it after StepRuns.
func (h *History) PassedSince(ctx context.Context, commit string) ([]Landing, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if all, known := h.landings[commit]; known || commit == "" || h.States == nil || len(h.past.Ahead)+len(h.past.steps) == 0 {
		return all, nil
	}
	all, err := h.LandingsSince(ctx, commit)
	if err != nil {
		return nil, err
	}
	if h.landings == nil {
		h.landings = map[string][]Landing{}
	}
	h.landings[commit] = all
	return all, nil
}
