package settle

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/app/internal/steplog"
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// announceAfter is how long a plan runs before it is shown as running. Forges pace writes,
// so announcing a shorter one would only delay its result.
const announceAfter = 2 * time.Second

func planningTarget(number int) string { return fmt.Sprintf("planning:%d", number) }

func planningKey(change engine.Change) string { return change.Head + " " + change.BaseBranch }

// announcePlan shows the head as being planned, unless stop is called first.
func (s *Settler) announcePlan(ctx context.Context, repo engine.Repo, change engine.Change) (stop func()) {
	done := make(chan struct{})
	timer := time.AfterFunc(announceAfter, func() {
		defer close(done)
		err := errors.Join(
			savePost(ctx, s.Poster.Posts, repo, planningTarget(change.Number), planningKey(change)),
			s.Next.Raise(ctx, repo, PullOf(change.Number)),
		)
		if err != nil && ctx.Err() == nil {
			s.Fault(ctx, fmt.Errorf("announcing the plan of #%d: %w", change.Number, err))
		}
	})
	return func() {
		if !timer.Stop() {
			<-done
		}
	}
}

// unplannedViews derives the state of a head without a plan. why is the answer of notPlanned.
func (s *Settler) unplannedViews(ctx context.Context, repo engine.Repo, change engine.Change, places []usecase.StatusPlace, why string) ([]view, error) {
	running, err := loadPost[string](ctx, s.Poster.Posts, repo, planningTarget(change.Number))
	if err != nil {
		return nil, err
	}
	state, description := note.PendingStatus(project.StagePlan, nil)
	switch {
	case why != "":
		description = why
	case running == planningKey(change):
		description = "plan is running"
	}
	views := progressViews(places, project.StagePlan, state, description)
	for i := 0; why == "" && i < len(views); i++ {
		views[i].note.LogURL = s.logURL(steplog.OfPlan(repo, change.Number, change.Head))
	}
	return views, nil
}

// ApplyStarted has a running apply shown on its commit and pull requests. A failure is only
// logged: it must not stop the apply.
func (s *Settler) ApplyStarted(ctx context.Context, repo engine.Repo, a *usecase.Apply) {
	err := s.Next.Raise(ctx, repo, BranchOf(a.Branch))
	for _, m := range a.Merges {
		if m.PR != nil {
			err = errors.Join(err, s.Next.Raise(ctx, repo, PullOf(*m.PR)))
		}
	}
	if err != nil && ctx.Err() == nil {
		s.Fault(ctx, fmt.Errorf("announcing the apply of %s: %w", project.Short(a.Report.Head), err))
	}
}
