package cijob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// pulls runs the new commands of the open pull requests, and plans their new heads. Listing them is the only API request of
// an idle poll.
func (p *Poller) pulls(ctx context.Context, tip string, rerun bool) (errs []error) {
	if p.Client.Forge == nil || ctx.Err() != nil {
		return nil
	}
	open, err := p.Client.Forge.OpenChanges(ctx, p.Client.Repo)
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
			s.Plan = progress{}
		}
		if err := errors.Join(p.readComments(ctx, change, s), p.plan(ctx, change, s, tip)); err != nil {
			errs = append(errs, fmt.Errorf("#%d: %w", change.Number, err))
		}
	}
	return errs
}

// mayHaveMissed reports whether a comment can have been written without changing the update time.
// Forges store it in seconds, and GitLab changes it at most once a minute.
func (s *pullState) mayHaveMissed(updated, now time.Time) bool {
	quiet := updated.Add(2 * time.Minute)
	sameSecond := s.ReadAt.Before(updated.Add(time.Second))
	lastReadDue := s.ReadAt.Before(quiet) && !now.Before(quiet)
	return sameSecond || lastReadDue
}

func (p *Poller) readComments(ctx context.Context, change engine.Change, s *pullState) error {
	snap, err := p.Client.Snapshot(ctx)
	if err != nil {
		return err
	}
	lines, err := guards.GateLines(snap, project.LedgerPrefix(p.Project), project.OpPull(change.Number, p.Project))
	held, heldErr := gather.HoldsKey(snap, p.Project, p.Env)
	seen := fmt.Sprint(change.Updated.UnixNano(), len(lines)) + held
	now := p.Now()
	if err := errors.Join(err, heldErr); err != nil || s.Seen == seen && !s.mayHaveMissed(change.Updated, now) {
		return err
	}
	job := p.Job
	if !p.NoPlan {
		job.Plan = func(change engine.Change) { s.Requested, s.Plan = change.Head, progress{} }
	}
	if err := For(p.Stage, job).JobPull(ctx, p.Client, change); err != nil {
		return err
	}
	s.Seen = seen
	s.ReadAt = now
	return nil
}

func (p *Poller) plan(ctx context.Context, change engine.Change, s *pullState, tip string) error {
	key := fmt.Sprint(change.Head, " ", change.Draft)
	if p.NoPlan || !s.Plan.due(key, p.Now()) {
		return nil
	}
	err := p.run(ctx, &s.Plan, key, func() error {
		job := p.Job
		job.Requested = s.Requested
		if may, err := For(p.Stage, job).JobMayPlan(ctx, p.Client, change, tip); err != nil || !may {
			return err
		}
		if err := p.Client.FetchHead(ctx, change.Number, change.Head); err != nil {
			return err
		}
		return p.Stages.Plan(ctx, change, tip)
	})
	if errors.Is(err, ErrReported) {
		return nil // a broken pull request is its author's concern
	}
	return err
}
