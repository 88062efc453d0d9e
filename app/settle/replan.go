package settle

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
)

// Replanner is a Next that can plan a head again after all other plans.
type Replanner interface {
	// QueueReplan does nothing once the plan with the given ID has been replaced.
	QueueReplan(ctx context.Context, repo engine.Repo, change engine.Change, plan int64) error
}

// outdated reports whether the base branch changed the inputs of a plan, or an apply its state.
func (s *Settler) outdated(ctx context.Context, snap *ledger.Snapshot, q recording.PullQuestion, plan KeptPlan, tip string) (bool, error) {
	if len(plan.Shown.Sources) == 0 {
		return false, nil
	}
	if applied, err := recording.AppliedSince(snap, q, plan.PlannedAt, s.Now()); err != nil || applied || tip == plan.BaseTip {
		return applied, err
	}
	// The comparison needs a checkout, so its result is remembered.
	target, checked := fmt.Sprintf("current:%d:%s:%s", q.Number, plan.Env, plan.Member), fmt.Sprint(plan.ID, " ", tip)
	if last, _, err := s.Poster.Posts.Post(ctx, q.Site.Repo, target); err != nil || last.Hash == checked {
		return false, err
	}
	if moved, err := s.SourcesMoved(ctx, q, plan.Head, tip); err != nil || moved {
		return moved, err
	}
	return false, s.Poster.Posts.SavePost(ctx, q.Site.Repo, target, Post{Hash: checked})
}

// replan queues a new plan if one is outdated. It waits until the base branch is recorded,
// because the records say whether the approval still counts.
func (s *Settler) replan(ctx context.Context, site *usecase.Site, change engine.Change, newest KeptPlan, views []view) error {
	next, can := s.Next.(Replanner)
	// A plan on an older base is of a project that no longer exists, so nothing replaces it.
	at := slices.IndexFunc(views, func(v view) bool { return v.note.BaseMoved != "" && v.plan.BaseTip == newest.BaseTip })
	if !can || at < 0 {
		return nil
	}
	b, tip, err := site.BoundNow(ctx, change.BaseBranch)
	if err != nil {
		return err
	}
	due, err := usecase.RecordInput{Site: site, Branch: change.BaseBranch, Tip: tip}.Unrecorded(ctx, b, views[at].policy.Env)
	if err != nil || len(due) > 0 {
		return err
	}
	return next.QueueReplan(ctx, site.Repo, change, views[at].plan.ID)
}

// raiseOpenPulls settles the pull requests into a branch once for each new tip and each apply.
func (s *Settler) raiseOpenPulls(ctx context.Context, site *usecase.Site, branch, tip string, places []usecase.StatusPlace) error {
	snap, err := site.Snapshot(ctx)
	if err != nil {
		return err
	}
	commits := []string{tip}
	for _, at := range places {
		applied, err := recording.LastApplied(snap, at.Member, at.Env.Name)
		if err != nil {
			return err
		}
		if applied != nil {
			commits = append(commits, applied.Commit)
		}
	}
	target, state := "open-pulls:"+branch, strings.Join(commits, " ")
	if last, _, err := s.Poster.Posts.Post(ctx, site.Repo, target); err != nil || last.Hash == state {
		return err
	}
	open, err := site.Forge.OpenChanges(ctx, site.Repo)
	if err != nil {
		return err
	}
	for _, change := range open {
		known, err := s.Facts.Generation(ctx, site.Repo, PullOf(change.Number))
		if err == nil && known > 0 && change.BaseBranch == branch {
			err = s.Next.Raise(ctx, site.Repo, PullOf(change.Number))
		}
		if err != nil {
			return err
		}
	}
	return s.Poster.Posts.SavePost(ctx, site.Repo, target, Post{Hash: state})
}

// satisfiedBy reports whether the stored plans make planning unnecessary.
func (w PlanWish) satisfiedBy(stored []KeptPlan) bool {
	return len(stored) > 0 && !w.Again && !slices.ContainsFunc(stored, func(p KeptPlan) bool { return w.Replaces != 0 && p.ID == w.Replaces })
}

// relink has a merge recorded again that was taken for a direct push.
func (s *Settler) relink(ctx context.Context, site *usecase.Site, change engine.Change, tip string, views []view) error {
	if !slices.ContainsFunc(views, func(v view) bool { return v.unlinked }) {
		return nil
	}
	return s.Next.QueueRecord(ctx, site.Repo, change.BaseBranch, tip)
}
