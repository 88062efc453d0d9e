package planning

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// tracksStates reports whether the plan follows roots that are removed or get another state.
func (in PlanInput) tracksStates() bool { return in.Onto != "" || in.States != nil }

// progress has the commits whose code an environment has run.
type progress struct {
	record.Roots

	tried  []string
	states map[string]record.State
	steps  map[string]record.StepRuns
}

// progress is given for an apply, so that it is the same after a restart.
func (in PlanInput) progress(ctx context.Context) (progress, error) {
	if in.States != nil {
		return progress{record.Roots{Commit: in.Base, Ahead: in.Ahead}, in.Tried, in.States.Roots, in.States.Steps}, nil
	}
	snap, err := in.Site.Ledger.Snapshot(ctx)
	in.scope.ledger = snap
	if err != nil {
		return progress{}, err
	}
	env, err := repository.ReadEnv(snap, project.LedgerPrefix(in.Project.Member), in.Env.Name)
	if err != nil {
		return progress{}, err
	}
	p := progress{Roots: env.Commits(), states: env.States.Roots, steps: env.States.Steps}
	if attempt := env.Attempt; attempt != nil && !attempt.Settled {
		p.tried = slices.Concat(attempt.Started, []string{attempt.Commit})
	}
	in.Base = in.Onto
	p.Commit, _, err = in.sinceApplied(ctx, snap, in.Env.Name, p.Commit)
	return p, err
}

// commitsOf returns the commits of p that the checkout follows, newest first.
func (in PlanInput) commitsOf(ctx context.Context, p progress) ([]string, error) {
	named := slices.Concat(p.tried, slices.Collect(maps.Values(p.Ahead)))
	for _, s := range p.states {
		named = append(named, s.Started)
	}
	for _, runs := range p.steps {
		named = slices.Concat(named, runs.Started, []string{runs.Applied})
	}
	if named = lists.Without(named, []string{"", p.Commit}); len(named) == 0 {
		return []string{p.Commit}, nil
	}
	line, _, err := in.lineSince(ctx, p.Commit)
	return append(slices.DeleteFunc(repository.SHAs(line), func(sha string) bool { return !slices.Contains(named, sha) }), p.Commit), err
}

// lineSince returns the mainline that the checkout follows, down to a commit, and the ledger that it was read with.
func (in PlanInput) lineSince(ctx context.Context, commit string) ([]git.Commit, *ledger.Snapshot, error) {
	snap, err := in.Site.Ledger.Offline(ctx) // it was fetched to find the commit
	if err != nil {
		return nil, nil, err
	}
	line, err := repository.MainlineOf(in.Site, snap, in.Env.Name, in.Project.Member).Walk(ctx, cmp.Or(in.Onto, in.Checkout.Commit), git.Walk{Stop: commit})
	return line, snap, err
}

// mayHaveRun reports whether a root's state can come from the code of commits[i].
func (p progress) mayHaveRun(root string, commits []string, i int) bool {
	if runs := p.steps[root]; runs.Applied != "" || len(runs.Started) > 0 {
		runs = p.deployed(root, commits)
		return runs.Applied == commits[i] || slices.Contains(runs.Started, commits[i])
	}
	at := slices.Index(commits, p.At(root))
	if at < 0 {
		at = len(commits) - 1
	}
	return i == at || i < at && (slices.Contains(p.tried, commits[i]) || p.states[root].Started == commits[i])
}

// deployed returns those of commits whose files a step without a state may have deployed.
func (p progress) deployed(member string, commits []string) record.StepRuns {
	runs := p.steps[member]
	started := slices.Concat(runs.Started, p.tried, []string{p.states[member].Started})
	return rootstate.Deployed(commits, []string{p.At(member), runs.Applied}, started)
}

// scanIf returns the project at an earlier commit, without its files. It returns nil if that is invalid,
// or if no file that matters has changed since.
func (in PlanInput) scanIf(ctx context.Context, commit string, matters func(file string) bool) (*scanned, error) {
	files, err := in.Site.Clone.ChangedFiles(ctx, commit, in.Checkout.Commit)
	if err != nil || !slices.ContainsFunc(files, matters) {
		return nil, err
	}
	return in.scanAt(ctx, commit)
}

func (in PlanInput) scanAt(ctx context.Context, commit string) (_ *scanned, err error) {
	if in.scope.earlier[commit] == nil {
		err = in.withCommit(ctx, commit, func(s *scanned) error {
			in.scope.earlier[commit] = s
			return nil
		})
	}
	return in.scope.earlier[commit], err
}

// sessionAt returns the session that this environment had at an earlier commit.
func (s *Session) sessionAt(ctx context.Context, before *scanned) (old *Session, err error) {
	in, commit := s.in, before.checkout.Commit
	if old = in.scope.sessions[commit]; old != nil {
		return old, nil
	}
	then := PlanInput{Site: in.Site, Env: in.Env, Envs: in.Envs, Base: commit, Head: commit, RunDir: in.RunDir, Progress: in.Progress}
	if d := before.checkout.Workspace.Declaration; d.HasEnvs() {
		then.Envs, then.Env.Components = d.Envs(in.Env.Name), []string{}
		if env, declared := before.env(in.Env.Name); declared {
			then.Env = env
		}
	}
	if old, err = SessionAt(ctx, s.Stage, commit, in.Project.Member, "earlier-"+s.NewID(), then); err == nil {
		old.in.KeepTrees, in.scope.sessions[commit] = in.KeepTrees, old
	}
	return old, err
}
