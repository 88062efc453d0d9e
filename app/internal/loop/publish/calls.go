package publish

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/rules/alerts"
	"github.com/chant-bot/chant/app/internal/rules/standing"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// CallPeople posts a comment if an apply needs a person for a new reason, because editing the note notifies
// nobody. The markers of these comments say what was told, so that every host agrees without a database.
func (w Writer) CallPeople(ctx context.Context, client *repository.Client, change engine.Change, v pullview.View) error {
	if v.Ended == nil || v.Done {
		return nil
	}
	reasons := hosting.CallsOf(v.Ended)
	included := applying.RangeOf(v.Ended)
	own := map[string]string{}
	for root, reason := range reasons {
		if slices.Contains(included.Pulls(root), change.Number) {
			own[root] = reason.String()
		}
	}
	prefix := alerts.StopPrefix(change.Number, v.At.Env.Name, v.At.Member)
	known, err := w.loadAlerts(ctx, client.Repo, change.Number)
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
		posted, err := recording.NoteAmong(ctx, client, comments, v.At.Env.Name, v.At.Member)
		if _, waiting := reasons.Split(); err == nil && len(waiting) > 0 && len(v.Note.Ask.Approvers) == 0 {
			v.Note.Ask.Reviewers, err = hosting.ReviewersWith(ctx, client, change.Number, forges.Approved)
		}
		if err == nil {
			err = w.Poster.Once(ctx, client, change.Number, marker, note.Stopped(v.Note, reasons.Stops(), responsible(change), posted.URL))
		}
		if err != nil {
			return err
		}
		known.Set[marker] = true
	}
	return posting.Save(ctx, w.Poster.Posts, client.Repo, alertsTarget(change.Number), known)
}

// responsible is the author, or who merged the pull request of a bot.
func responsible(change engine.Change) string {
	if change.Author.Bot && change.MergedBy.Login != "" {
		return change.MergedBy.Login
	}
	return change.Author.Login
}

// callApprover mentions an environment's only approver once for each plan of a pull request, because editing the note notifies nobody.
func (w Writer) callApprover(ctx context.Context, client *repository.Client, number int, in note.Input) error {
	marker, text := approverCall(client.Repo.Instance, in)
	if marker == "" || note.Undecided(in) {
		return nil
	}
	return w.alert(ctx, client, number, marker, text)
}

// approverCall returns the comment that mentions the missing owners or the only approver of a plan, or "".
func approverCall(forge engine.Instance, in note.Input) (marker, text string) {
	if in.Report.Stage != report.Plan || in.Progress != "" {
		return "", ""
	}
	line, _ := note.AskedLine(in)
	if call := note.CallOwners(in); call != "" {
		return fmt.Sprintf("%sowners:%s:%s:%.8s -->", repository.CommentMarker, line.Op, in.Report.Env, posting.Hash(call)), call
	}
	who, ok := onlyApprover(forge, in)
	if !ok || line.Digest.IsZero() {
		return "", ""
	}
	marker = fmt.Sprintf("%scall:%s:%s:%s:%s -->", repository.CommentMarker, line.Op, line.Gate, in.Report.Env, line.Digest.Hex())
	return marker, note.ActNow(in, who, in.RunURL)
}

// onlyApprover returns the login or org/team that alone can give the approval that a note asks for.
func onlyApprover(forge engine.Instance, in note.Input) (string, bool) {
	if _, asks := note.AskedLine(in); !asks || len(in.Ask.Approvers) != 1 {
		return "", false
	}
	if org, team, ok := forge.Team(in.Ask.Approvers[0]); ok {
		return org + "/" + team, true
	}
	if login, ours := forge.Login(in.Ask.Approvers[0]); ours {
		return login, true
	}
	return "", false
}
