// Package commenting handles the comments on pull requests whose plans are made by CI jobs. It
// stores nothing outside the ledger and the forge, and runs no code of the repository.
package commenting

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/applying"
	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Input names one environment and project.
type Input struct {
	*stage.Stage

	Site                *repository.Site
	Branch, Env, Member string
	// Gate and RequireReview are the job's flags.
	Gate          string
	RequireReview bool
	// Other answers the commands other than approve and revoke.
	Other    recording.Answer
	Progress func(line string)
}

func (in Input) reader() recording.CommentReader {
	return recording.CommentReader{Stage: in.Stage, Site: in.Site, Member: in.Member, Progress: in.Progress, Answer: in.Other}
}

// Target returns the newest green commit. ok is false if there is none that could apply.
func (in Input) Target(ctx context.Context) (t applying.Target, ok bool, err error) {
	t, err = applying.GreenTarget(ctx, in.Stage, applying.ApplyInput{
		Site: in.Site, Branch: in.Branch, Env: in.Env, Member: in.Member, Gate: in.Gate, RequireReview: in.RequireReview,
	})
	if _, refused := errors.AsType[*failure.Refusal](err); refused {
		return t, false, nil
	}
	return t, err == nil && t.Refusal == "", err
}

// Green reads the comments about an unapplied green commit, and reports whether its apply is due.
func (in Input) Green(ctx context.Context) (mark record.Mark, due bool, err error) {
	t, ok, err := in.Target(ctx)
	if !ok || t.Done {
		return mark, false, err
	}
	if in.Site.Forge != nil {
		if err := applying.ReadComments(ctx, in.reader(), t); err != nil {
			return mark, false, err
		}
	}
	snap, err := in.Site.Snapshot(ctx)
	if err != nil {
		return mark, false, err
	}
	return applying.Due(snap, t, in.Member)
}

// Pull reads the comments on a pull request that is open, or merged and not yet green. Green
// reads them from then on.
func (in Input) Pull(ctx context.Context, change engine.Change) error {
	if change.BaseBranch != in.Branch || change.State != engine.Open && change.State != engine.Merged {
		return nil
	}
	if change.State == engine.Merged {
		if t, ok, err := in.Target(ctx); err != nil || ok && applying.Includes(t, change.MergeCommit) {
			return err
		}
	}
	p, err := in.pull(ctx, change)
	if err != nil {
		return err
	}
	r := in.reader()
	r.Env, r.Envs, r.Identity = p.policy.Env, p.policy.Envs, p.policy.Identity
	r.Rule = func(string, *changeset.Document) (*gate.ReviewRule, error) { return p.rule() }
	if err := r.ReadPull(ctx, change); err != nil || change.State != engine.Open {
		return err
	}
	return p.showApproval(ctx)
}

// pull is a pull request with the rules of its base branch.
type pull struct {
	Input

	change  engine.Change
	policy  gating.Policy
	context string // of the plan's status
	rule    func() (*gate.ReviewRule, error)
}

func (in Input) pull(ctx context.Context, change engine.Change) (pull, error) {
	p := pull{Input: in, change: change}
	tip, err := in.Site.TipOf(ctx, in.Branch)
	if err != nil {
		return p, err
	}
	d, err := in.Site.Declaration(ctx, tip)
	if err != nil {
		return p, err
	}
	envs := d.EnvsOf(in.Branch, in.DefaultEnv)
	i := slices.IndexFunc(envs, func(e project.Env) bool { return e.Name == in.Env })
	if i < 0 {
		return p, failure.Refusef("env %q is not declared for branch %s", in.Env, in.Branch)
	}
	env := envs[i]
	env.Gate, env.RequireReview = cmp.Or(in.Gate, env.Gate), env.RequireReview || in.RequireReview
	p.policy, p.context = gating.PolicyOf(d, env), project.Context(project.StagePlan, in.Member, in.Env, project.SharedBranch(envs))
	p.rule = sync.OnceValues(func() (*gate.ReviewRule, error) {
		if !p.policy.ReviewRules || change.State != engine.Open { // the merge record checks the rule
			return nil, nil
		}
		if err := in.Site.FetchHead(ctx, change.Number, change.Head); err != nil {
			return nil, err
		}
		return in.Site.ReviewRule(ctx, change, tip)
	})
	return p, nil
}
