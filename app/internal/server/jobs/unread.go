package jobs

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// unreadWorker does for one pull request what the sweep does for all.
type unreadWorker struct {
	river.WorkerDefaults[UnreadArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (*unreadWorker) Timeout(*river.Job[UnreadArgs]) time.Duration { return shortJobTimeout }

// Work queues every comment on the pull request that has no outcome.
func (w *unreadWorker) Work(ctx context.Context, job *river.Job[UnreadArgs]) error {
	client, err := w.Sites.Open(ctx, job.Args.RepoKey)
	if err != nil {
		return retryLater(err)
	}
	return retryLater(w.comments.unreadOnPull(ctx, client, job.Args.Number, job.Args.Delivery))
}

// QueueUnread implements reconciling.CommandQueue.
func (g *deliveryBatch) QueueUnread(_ context.Context, repo engine.Repo, number int) error {
	g.insert(UnreadArgs{RepoKey: repo.Key(), Number: number, Delivery: g.guid})
	return nil
}

func listComments(ctx context.Context, client *repository.Client, number int) ([]forges.Comment, error) {
	if cheap, ok := client.Forge.(forges.CommentLister); ok {
		return cheap.ListComments(ctx, client.Repo, number)
	}
	return client.Forge.RecentComments(ctx, client.Repo, number)
}

func (r *commentReader) unreadOnPull(ctx context.Context, client *repository.Client, number int, delivery string) error {
	comments, err := listComments(ctx, client, number)
	if errors.Is(err, forges.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(r.unread(ctx, client, comments, delivery), reconciling.RestoreNotes(ctx, r.loop, client, number, comments))
}

// unreadOnCommits reads the comments on the commits of the newest runs, where gates are approved too.
func (r *commentReader) unreadOnCommits(ctx context.Context, client *repository.Client) error {
	list := client.Forge.CommitComments
	if cheap, ok := client.Forge.(forges.CommentLister); ok {
		list = cheap.ListCommitComments
	}
	commits, err := r.facts.NewestCommits(ctx, client.Repo)
	if err != nil {
		return err
	}
	for _, sha := range commits {
		comments, err := list(ctx, client.Repo, sha)
		if err != nil {
			return err
		}
		if err := r.unread(ctx, client, comments, ""); err != nil {
			return err
		}
	}
	return nil
}

// mayBeCommand rules out our own notes and comments that do not mention us. Handling one costs requests.
func mayBeCommand(c forges.Comment, self engine.Actor) bool {
	if c.Author.ID == self.ID && strings.HasPrefix(c.Body, "<!-- chant-") {
		return false
	}
	body := strings.ToLower(c.Body)
	mention := "@" + strings.ToLower(strings.TrimSuffix(self.Login, "[bot]"))
	return strings.Contains(body, "chant") || strings.Contains(body, mention)
}

// unread queues the comments whose commands have not run. delivery is the ID of the webhook that caused the search, or ""
// for a sweep.
func (r *commentReader) unread(ctx context.Context, client *repository.Client, comments []forges.Comment, delivery string) error {
	comments, err := r.undecided(ctx, client, comments)
	if err != nil {
		return err
	}
	for _, c := range comments {
		if err := r.queue.QueueCommand(ctx, client.Repo, c.Ref, delivery); err != nil {
			return err
		}
	}
	return nil
}

// undecided returns the comments that may be commands and have not run. It skips those from before the server began to serve
// the repository.
func (r *commentReader) undecided(ctx context.Context, client *repository.Client, comments []forges.Comment) (left []forges.Comment, _ error) {
	since, sinceErr := r.facts.ServedSince(ctx, client.Repo)
	horizon, err := r.outcomes.Horizon(ctx)
	if err := errors.Join(sinceErr, err); err != nil {
		return nil, err
	}
	self, err := client.Forge.Self(ctx)
	if err != nil {
		return nil, err
	}
	for _, c := range comments {
		if c.CreatedAt.Before(since) || c.CreatedAt.Before(horizon) || !mayBeCommand(c, self) {
			continue
		}
		decided, err := r.hasOutcome(ctx, client.Repo.Key(), c.Ref)
		if err != nil {
			return nil, err
		}
		if !decided {
			left = append(left, c)
		}
	}
	return left, nil
}
