package jobs

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
)

// finished reports whether a branch has nothing to do until a ref moves: its tip is recorded, green and applied. A branch
// that cannot be read is unfinished, and its reconciliation reports why.
func (s *repoSweep) finished(ctx context.Context, branch string) bool {
	tip, err := s.site.TipOf(ctx, branch)
	if err != nil {
		return errors.Is(err, repository.ErrGone)
	}
	b, err := s.site.BoundAt(ctx, tip)
	if err != nil {
		return repository.ForUser(err) != nil // an invalid declaration needs a new commit, which moves a ref
	}
	judged := b.Green != nil && b.Green.Branch == branch
	if judged && s.refs[tags+green.GreenPrefix+tip] == "" {
		return false
	}
	for _, at := range b.Places(branch, s.Stage.DefaultEnv) {
		if judged && at.Env.ApplyOnMerge && !s.applied(ctx, at, tip) {
			return false
		}
		if at.Env.InCI() { // CI records the merges, but the server starts the CI job for a repair
			if due, err := repairing.Due(ctx, s.site, at.Project, at.Env.Name, s.Stage.Now()); err != nil || due != nil {
				return false
			}
			continue
		}
		if due, err := (recording.RecordInput{Client: s.site, Branch: branch, Tip: tip}).Unrecorded(ctx, b, at.Env); err != nil || len(due) > 0 {
			return false
		}
	}
	return true
}

func (s *repoSweep) applied(ctx context.Context, at repository.StatusPlace, commit string) bool {
	snap, err := s.site.Snapshot(ctx)
	if err != nil {
		return false
	}
	env, err := repository.ReadDeployed(snap, project.LedgerPrefix(at.Project), at.Env.Name)
	return err == nil && env.IsApplied(commit)
}
