package reconciling

import (
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/alerts"
	"github.com/chant-bot/chant/app/internal/rules/standing"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// callPeople posts a comment if an apply needs a person for a new reason, because editing the note notifies
// nobody. The markers of these comments say what was told, so that every host agrees without a database.
func (r *Reconciler) callPeople(ctx context.Context, client *repository.Client, change engine.Change, v view) error {
	if v.ended == nil || v.done {
		return nil
	}
	reasons := CallsOf(v.ended)
	included := applying.RangeOf(v.ended)
	own := map[string]string{}
	for root, reason := range reasons {
		if slices.Contains(included.Pulls(root), change.Number) {
			own[root] = reason.String()
		}
	}
	prefix := alerts.StopPrefix(change.Number, v.at.Env.Name, v.at.Member)
	known, err := r.loadAlerts(ctx, client.Repo, change.Number)
	if _, fresh := known.Set.NextStop(prefix, own); err != nil || len(fresh) == 0 {
		return err
	}
	comments, err := client.Forge.RecentComments(ctx, client.Repo, change.Number)
	if err != nil {
		return err
	}
	if _, err := known.add(ctx, client, comments); err != nil {
		return err
	}
	if marker, fresh := known.Set.NextStop(prefix, own); len(fresh) > 0 {
		maps.DeleteFunc(reasons, func(root string, _ standing.Call) bool { return !slices.Contains(fresh, root) })
		posted, err := recording.NoteAmong(ctx, client, comments, v.at.Env.Name, v.at.Member)
		if _, waiting := reasons.Split(); err == nil && len(waiting) > 0 && len(v.note.Ask.Approvers) == 0 {
			v.note.Ask.Reviewers, err = reviewersWith(ctx, client, change.Number, forges.Approved)
		}
		if err == nil {
			err = r.Poster.Once(ctx, client, change.Number, marker, note.Stopped(v.note, reasons.Stops(), responsible(change), posted.URL))
		}
		if err != nil {
			return err
		}
		known.Set[marker] = true
	}
	return posting.Save(ctx, r.Poster.Posts, client.Repo, alertsTarget(change.Number), known)
}

// responsible is the author, or who merged the pull request of a bot.
func responsible(change engine.Change) string {
	if change.Author.Bot && change.MergedBy.Login != "" {
		return change.MergedBy.Login
	}
	return change.Author.Login
}
