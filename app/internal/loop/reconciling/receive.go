package reconciling

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/forges"
)

// CommandQueue queues the reading of comments, once for each.
type CommandQueue interface {
	QueueCommand(ctx context.Context, repo engine.Repo, ref engine.CommentRef) error
	// QueueUnread queues the unread comments of a pull request.
	QueueUnread(ctx context.Context, repo engine.Repo, number int) error
}

// Raiser queues reconciliations.
type Raiser interface {
	Raise(ctx context.Context, repo engine.Repo, s hosting.Subject) error
	// RaiseBranches queues the reconciliation of the default branch and of every tracked branch.
	RaiseBranches(ctx context.Context, repo engine.Repo, defaultBranch string) error
}

// Expecter receives the head that a webhook names.
type Expecter interface {
	Expect(repo engine.Repo, number int, head string)
}

// ReviewWatcher learns that the reviews of a pull request have changed.
type ReviewWatcher interface {
	Reviewed(ctx context.Context, repo engine.Repo, number int) error
}

// Receiver turns webhooks into reconciliations and comments to read. It decides nothing, so a lost, repeated or late webhook
// changes only when those happen.
type Receiver struct {
	Subjects Raiser
	Commands CommandQueue
	Heads    Expecter
	Reviews  ReviewWatcher
}

// Receive queues the work for an event, and describes it for the deliveries page.
func (r *Receiver) Receive(ctx context.Context, forge forges.Forge, event engine.Event) (outcome string, err error) {
	switch e := event.(type) {
	case engine.ChangeUpdated:
		r.Heads.Expect(e.Repo, e.Number, e.Head)
		return "reconciles the pull request", r.Subjects.Raise(ctx, e.Repo, hosting.PullOf(e.Number))
	case engine.ReviewChanged:
		return r.reviewed(ctx, e)
	case engine.ChangeClosed:
		return "reconciles the pull request and its base branch", r.closed(ctx, forge, e)
	case engine.CommandPosted:
		return r.posted(ctx, e)
	case engine.BranchPushed:
		if e.Branch == ledger.Branch {
			return "reconciles the branches that may wait for an approval", r.branches(ctx, forge, e.Repo)
		}
		return "reconciles the branch", r.Subjects.Raise(ctx, e.Repo, hosting.BranchOf(e.Branch))
	case engine.ChecksChanged:
		if e.Pipeline {
			if err := r.pipelineChanged(ctx, forge, e.Repo, e.Commit, e.Number); err != nil {
				return "", err
			}
		}
		return "reconciles the branches that may contain the commit", r.branches(ctx, forge, e.Repo)
	case engine.TagChanged:
		return "reconciles the branches that may contain the tag", r.branches(ctx, forge, e.Repo)
	case engine.QueueRequested:
		return "sets the merge queue's statuses", r.Subjects.Raise(ctx, e.Repo, hosting.QueueOf(e.Head))
	case engine.RepoChanged:
		return "the repository's name is updated", nil
	case engine.InstallationChanged:
		return "reloads the installation's repositories", nil
	case engine.Ignored:
		return e.Reason, nil
	}
	return "", errors.New("an event of an unknown type")
}

// posted queues the reading of a comment. A review also has its pull request reconciled, because who may approve can
// depend on it.
func (r *Receiver) posted(ctx context.Context, e engine.CommandPosted) (string, error) {
	if err := r.Commands.QueueCommand(ctx, e.Repo, e.Comment); err != nil {
		return "", err
	}
	if e.Comment.Kind != engine.Review {
		return "reads the comment", nil
	}
	return "reads the review and reconciles the pull request", r.raiseReviewed(ctx, e.Repo, e.Comment.Number)
}

// reviewed has a pull request reconciled after a review. It also queues a search for new comments if the webhook does not
// name those of the review.
func (r *Receiver) reviewed(ctx context.Context, e engine.ReviewChanged) (string, error) {
	outcome := "reconciles the pull request"
	if e.Unnamed {
		outcome = "reads new comments and reconciles the pull request"
		if err := r.Commands.QueueUnread(ctx, e.Repo, e.Number); err != nil {
			return "", err
		}
	}
	return outcome, r.raiseReviewed(ctx, e.Repo, e.Number)
}

func (r *Receiver) raiseReviewed(ctx context.Context, repo engine.Repo, number int) error {
	if err := r.Reviews.Reviewed(ctx, repo, number); err != nil {
		return err
	}
	return r.Subjects.Raise(ctx, repo, hosting.PullOf(number))
}

// closed has a closed pull request reconciled, and its base branch if it was merged. It asks the forge for that branch,
// because the webhook may be outdated.
func (r *Receiver) closed(ctx context.Context, forge forges.Forge, e engine.ChangeClosed) error {
	if err := r.Subjects.Raise(ctx, e.Repo, hosting.PullOf(e.Number)); err != nil {
		return err
	}
	change, err := forge.Change(ctx, e.Repo, e.Number)
	if errors.Is(err, forges.ErrNotFound) {
		return nil
	}
	if err != nil || change.State != engine.Merged {
		return err
	}
	return r.Subjects.Raise(ctx, e.Repo, hosting.BranchOf(change.BaseBranch))
}

func (r *Receiver) branches(ctx context.Context, forge forges.Forge, repo engine.Repo) error {
	_, info, err := forge.Repository(ctx, repo)
	if errors.Is(err, forges.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return r.Subjects.RaiseBranches(ctx, repo, info.DefaultBranch)
}

// pipelineChanged reconciles the open pull requests that may have a new head pipeline.
func (r *Receiver) pipelineChanged(ctx context.Context, forge forges.Forge, repo engine.Repo, commit string, number int) error {
	if number > 0 {
		return r.Subjects.Raise(ctx, repo, hosting.PullOf(number))
	}
	changes, err := forge.ChangesOfCommit(ctx, repo, commit)
	if errors.Is(err, forges.ErrNotFound) {
		return nil
	}
	for _, change := range changes {
		if err == nil && change.State == engine.Open && change.Head == commit {
			err = r.Subjects.Raise(ctx, repo, hosting.PullOf(change.Number))
		}
	}
	return err
}
