package deployed

import (
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Progress has the commits that an environment has applied, or has started to apply.
type Progress struct {
	record.Roots

	tried  []string
	States map[string]record.State
	steps  map[string]record.StepRuns
}

// Progress reads the ledger for a pull request. For an apply it uses the fields of h, so that the result is the same
// after a restart.
func (h *History) Progress(ctx context.Context) (Progress, error) {
	if h.States != nil {
		return Progress{record.Roots{Commit: h.Base, Ahead: h.Ahead}, h.Tried, h.States.Roots, h.States.Steps}, nil
	}
	snap, err := h.Client.Ledger.Snapshot(ctx)
	h.fetched = snap
	if err != nil {
		return Progress{}, err
	}
	env, err := repository.ReadEnv(snap, project.LedgerPrefix(h.Project), h.Env)
	if err != nil {
		return Progress{}, err
	}
	p := Progress{Roots: env.Commits(), States: env.States.Roots, steps: env.States.Steps}
	if attempt := env.Attempt; attempt != nil && !attempt.Settled {
		p.tried = slices.Concat(attempt.Started, []string{attempt.Commit})
	}
	p.Commit, _, err = h.since(ctx, snap, h.Env, p.Commit, h.Onto)
	return p, err
}

// CommitsOf returns the commits of p that are on the environment's branch, newest first.
func (h *History) CommitsOf(ctx context.Context, p Progress) ([]string, error) {
	named := slices.Concat(p.tried, slices.Collect(maps.Values(p.Ahead)))
	for _, s := range p.States {
		named = append(named, s.Started)
	}
	for _, runs := range p.steps {
		named = slices.Concat(named, runs.Started, []string{runs.Applied})
	}
	if named = lists.Without(named, []string{"", p.Commit}); len(named) == 0 {
		return []string{p.Commit}, nil
	}
	line, _, err := h.lineSince(ctx, p.Commit)
	return append(slices.DeleteFunc(repository.SHAs(line), func(sha string) bool { return !slices.Contains(named, sha) }), p.Commit), err
}

// MayHaveRun reports whether a root's state can come from the code of commits[i].
func (p Progress) MayHaveRun(root string, commits []string, i int) bool {
	if runs := p.steps[root]; runs.Applied != "" || len(runs.Started) > 0 {
		runs = p.stepRuns(root, commits)
		return runs.Applied == commits[i] || slices.Contains(runs.Started, commits[i])
	}
	at := slices.Index(commits, p.At(root))
	if at < 0 {
		at = len(commits) - 1
	}
	started := slices.Contains(p.tried, commits[i]) || p.States[root].Started == commits[i]
	startedLater := i < at && started
	return i == at || startedLater
}

// stepRuns returns which of the commits a step without a Terraform state has applied or started.
func (p Progress) stepRuns(member string, commits []string) record.StepRuns {
	runs := p.steps[member]
	started := slices.Concat(runs.Started, p.tried, []string{p.States[member].Started})
	return rootstate.Deployed(commits, []string{p.At(member), runs.Applied}, started)
}
