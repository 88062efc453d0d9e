package polling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/commenting"
	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// pulls lists the open pull requests, which is the only API call of an idle poll.
func (p *Poller) pulls(ctx context.Context, tip string, rerun bool) (errs []error) {
	if p.Site.Forge == nil || ctx.Err() != nil {
		return nil
	}
	open, err := p.Site.Forge.OpenChanges(ctx, p.Site.Repo)
	if err != nil {
		return []error{err}
	}
	base, err := p.Site.Bound(ctx, tip) // the fix for an invalid declaration gets a plan
	if err != nil {
		return []error{err}
	}
	open = slices.DeleteFunc(open, func(c engine.Change) bool { return c.BaseBranch != p.Branch })
	known := p.state.Pulls
	p.state.Pulls = map[int]*pullState{}
	for _, change := range open {
		p.state.Pulls[change.Number] = cmp.Or(known[change.Number], &pullState{})
	}
	for _, change := range open {
		s := p.state.Pulls[change.Number]
		if rerun && s.Plan.Failed {
			s.Plan = job{}
		}
		if err := errors.Join(p.readComments(ctx, change, s, base), p.plan(ctx, change, s, base, tip)); err != nil {
			errs = append(errs, fmt.Errorf("#%d: %w", change.Number, err))
		}
	}
	return errs
}

// mayHaveMissed reports whether a comment can have been written without changing the update time.
// Forges store it in seconds, and GitLab changes it at most once a minute.
func (s *pullState) mayHaveMissed(updated, now time.Time) bool {
	quiet := updated.Add(2 * time.Minute)
	return s.ReadAt.Before(updated.Add(time.Second)) || s.ReadAt.Before(quiet) && !now.Before(quiet)
}

func (p *Poller) readComments(ctx context.Context, change engine.Change, s *pullState, base repository.Bound) error {
	snap, err := p.Site.Snapshot(ctx)
	if err != nil {
		return err
	}
	lines, err := gating.GateLines(snap, project.LedgerPrefix(p.Member), project.OpPull(change.Number, p.Member))
	seen, now := fmt.Sprint(change.Updated.UnixNano(), len(lines)), p.Now()
	if err != nil || s.Seen == seen && !s.mayHaveMissed(change.Updated, now) {
		return err
	}
	in := p.Input
	in.Other = func(change engine.Change, cmd command.Command) (string, func() error) {
		switch how, why := repository.PlanTrigger(change, base.Declaration); {
		case cmd.Verb != command.Plan || p.NoPlan:
			return commenting.Unsupported(change, cmd)
		case how == repository.PlanNever:
			return note.Text(why) + ".\n", nil
		case cmd.Head != change.Head && (change.Fork || cmd.Head != ""):
			return "Not planned. Review the current head, " + note.Inline(change.Head) + ", and name it in the command.\n", nil
		}
		return "Planning " + note.Inline(project.Short(change.Head)) + ".\n", func() error {
			s.Requested, s.Plan = change.Head, job{}
			return nil
		}
	}
	if err := in.Pull(ctx, change); err != nil {
		return err
	}
	s.Seen, s.ReadAt = seen, now
	return nil
}

func (p *Poller) plan(ctx context.Context, change engine.Change, s *pullState, base repository.Bound, tip string) error {
	key := fmt.Sprint(change.Head, " ", change.Draft)
	if p.NoPlan || !s.Plan.due(key, p.Now()) {
		return nil
	}
	err := p.run(ctx, &s.Plan, key, func() error {
		how, why, err := repository.ReadPlanTrigger(ctx, p.Site, change, base.Declaration)
		if err != nil {
			return err
		}
		if how == repository.PlanNever || how == repository.PlanOnRequest && s.Requested != change.Head {
			p.Progress(fmt.Sprintf("#%d %s", change.Number, why))
			name := project.Context(project.StagePlan, p.Member, p.Env, project.SharedBranch(base.EnvsOf(p.Branch, p.Env)))
			return p.Site.Forge.SetStatus(ctx, p.Site.Repo, change.Head, forges.Status{Context: name, State: forges.StatusPending, Description: why})
		}
		if err := p.Site.FetchHead(ctx, change.Number, change.Head); err != nil {
			return err
		}
		return p.Stages.Plan(ctx, change, tip)
	})
	if errors.Is(err, ErrReported) {
		return nil // a broken pull request is its author's concern
	}
	return err
}
