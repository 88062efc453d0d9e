package settle

import (
	"context"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/runctl"
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// CancelFilter selects the plans of a pull request or, without a Number, applies.
type CancelFilter struct {
	Number      int
	Branch, Env string    // of applies; empty matches all
	Before      time.Time // only jobs queued earlier; zero matches all
	Member      *string   // the project of applies; nil matches all
}

// Canceller is a Next that can cancel queued and running jobs.
type Canceller interface {
	// Cancel requests the cancellation and describes each job, such as "plan of #7".
	Cancel(ctx context.Context, repo engine.Repo, which CancelFilter, by string) ([]string, error)
	// CancelSuperseded cancels the plans that an open or closed pull request no longer needs.
	CancelSuperseded(ctx context.Context, repo engine.Repo, change engine.Change) error
}

// cancelSuperseded leaves the plan of a merged pull request running: its record can use it.
func (s *Settler) cancelSuperseded(ctx context.Context, repo engine.Repo, change engine.Change) error {
	if jobs, can := s.Next.(Canceller); can && change.State != engine.Merged {
		return jobs.CancelSuperseded(ctx, repo, change)
	}
	return nil
}

const ruleNothingToCancel = "nothing to cancel"

// clockSkew is how far the forge's clock may be behind the server's.
const clockSkew = time.Minute

// cancel cancels the plan of an unmerged pull request, or else the applies that `chant apply` would retry.
func (c *Commander) cancel(ctx context.Context, site *usecase.Site, comment forges.Comment) (answer, error) {
	branch := site.DefaultBranch
	which := CancelFilter{Branch: branch}
	if number := comment.Ref.Number; number != 0 {
		change, err := site.Forge.Change(ctx, site.Repo, number)
		if err != nil {
			return answer{}, err
		}
		if branch, which.Branch = change.BaseBranch, change.BaseBranch; change.State != engine.Merged {
			which = CancelFilter{Number: number}
		}
	}
	which.Before = comment.CreatedAt.Add(clockSkew) // a comment that is read late must not cancel later work
	return c.onlyOnServer(ctx, site, branch, note.CancelInCI, func() (answer, error) { return c.cancelJobs(ctx, site, comment, which) })
}

func (c *Commander) cancelJobs(ctx context.Context, site *usecase.Site, comment forges.Comment, which CancelFilter) (answer, error) {
	nothing := answer{rule: ruleNothingToCancel, reply: "Nothing to cancel: no plan or apply was queued or running.\n"}
	jobs, can := c.Next.(Canceller)
	if !can {
		return nothing, nil
	}
	names, err := jobs.Cancel(ctx, site.Repo, which, site.Repo.Instance.Principal(comment.Author.Login))
	if err != nil || len(names) == 0 {
		return nothing, err
	}
	return answer{rule: "cancel on command", reply: "Cancelling: " + note.Inline(strings.Join(names, ", ")) + ". The status shows the result.\n"}, nil
}

// cancellation is the status description of a cancelled run, else empty.
func (k KeptRun) cancellation() string {
	if first, _, _ := strings.Cut(k.Apply.Report.Message, "\n"); strings.HasPrefix(first, runctl.ErrCancelled.Error()+" by ") {
		return "failed: " + strings.TrimSuffix(first, ".")
	}
	return ""
}
