package publish

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/alerts"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// MentionOnStop posts a comment if an apply has stopped for a new reason, because editing the note notifies nobody. A hidden
// marker in each comment names its reasons, so a host without a database does not repeat one.
func (w Writer) MentionOnStop(ctx context.Context, client *repository.Client, change engine.Change, v pullview.View) error {
	if v.Ended == nil || v.Done {
		return nil
	}
	reasons := hosting.CallsOf(v.Ended)
	included := runview.ToldRange(v.Ended)
	own := map[string]string{}
	for root, reason := range reasons {
		if slices.Contains(included.Pulls(root), change.Number) {
			own[root] = reason.String()
		}
	}
	prefix := alerts.StopPrefix(change.Number, v.At.Env.Name, v.At.Project)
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
		maps.DeleteFunc(reasons, func(root string, _ mergestatus.Call) bool { return !slices.Contains(fresh, root) })
		posted, err := recording.OnlyWith(ctx, client, comments, w.NoteMarker(v.At))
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
	return alertsFact(change.Number).Save(ctx, w.Facts, client.Repo, known)
}

// responsible returns who to notify about a pull request: its author, or the user who merged it if the author is a bot.
func responsible(change engine.Change) string {
	if change.Author.Bot && change.MergedBy.Login != "" {
		return change.MergedBy.Login
	}
	return change.Author.Login
}

// mentionApprover mentions an environment's only approver once for each plan of a pull request, because editing the note notifies nobody.
func (w Writer) mentionApprover(ctx context.Context, client *repository.Client, number int, in note.Input) error {
	marker, text := approverMention(client.Repo.Instance, in)
	if marker == "" || note.Undecided(in) {
		return nil
	}
	return w.alert(ctx, client, number, marker, text)
}

// mention is a comment that asks someone for an approval.
type mention struct {
	marker string
	text   func(pageURL string) string
	// early reports that it is not to be posted yet, because a plan is still to come.
	early bool
}

// approverMentions returns the mentions that a pull request's plans call for. With a combined note, a sole approver gets one
// for all environments.
func approverMentions(forge engine.Instance, views []pullview.View) (mentions []mention) {
	byApprover := map[string][]pullview.View{}
	planning := false
	for _, v := range views {
		marker, text := approverMention(forge, v.Note)
		who, only := soleApprover(forge, v.Note.Ask)
		planning = planning || awaitsPlan(v)
		switch {
		case v.At.Env.Combined.Note && only && v.Note.Report.Stage == report.Plan && v.Note.Progress == "" && note.CallOwners(v.Note) == "":
			byApprover[who] = append(byApprover[who], v)
		case marker != "":
			mentions = append(mentions, mention{marker, func(string) string { return text }, note.Undecided(v.Note)})
		}
	}
	for _, who := range slices.Sorted(maps.Keys(byApprover)) {
		if c, asks := combinedMention(who, byApprover[who]); asks {
			c.early = c.early || planning
			mentions = append(mentions, c)
		}
	}
	return mentions
}

// awaitsPlan reports whether the plan of a view's environment is queued or running.
func awaitsPlan(v pullview.View) bool {
	unplanned := v.Note.Progress != "" && v.Plan.ID == 0
	pending := len(v.Statuses) > 0 && v.Statuses[0].State == note.Pending
	return unplanned && pending && !v.Done && !v.Declined
}

// combinedMention returns one mention for the plans of several environments. Approving some of them does not change its
// marker, so it is not posted again.
func combinedMention(who string, views []pullview.View) (c mention, asks bool) {
	plans := []string{who}
	var asking []note.Place
	for _, v := range views {
		plans = append(plans, v.Note.Report.Digest.Hex())
		if line, asks := note.AskedLine(v.Note); asks && !line.Digest.IsZero() {
			asking = append(asking, note.Place{Input: v.Note, Row: note.RowOf(v.Note, "")})
			c.early = c.early || note.Undecided(v.Note)
		}
	}
	c.marker = fmt.Sprintf("%scall:%s:%.16s -->", repository.CommentMarker, views[0].Note.Report.Op, hosting.PostHash(plans...))
	c.text = func(pageURL string) string {
		return note.CallApprover(note.Pull{Places: asking, PageURL: pageURL}, who)
	}
	return c, len(asking) > 0
}

// approverMention returns the comment that mentions the missing owners or the only approver of a plan, or "".
func approverMention(forge engine.Instance, in note.Input) (marker, text string) {
	if in.Report.Stage != report.Plan || in.Progress != "" {
		return "", ""
	}
	line, _ := note.AskedLine(in)
	if call := note.CallOwners(in); call != "" {
		return fmt.Sprintf("%sowners:%s:%s:%.8s -->", repository.CommentMarker, line.Op, in.Report.Env, hosting.PostHash(call)), call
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
	if _, asks := note.AskedLine(in); !asks {
		return "", false
	}
	return soleApprover(forge, in.Ask)
}

func soleApprover(forge engine.Instance, ask note.Ask) (string, bool) {
	if len(ask.Approvers) != 1 || slices.Contains(ask.Absent, forge.ShortName(ask.Approvers[0])) {
		return "", false
	}
	if org, team, ok := forge.Team(ask.Approvers[0]); ok {
		return org + "/" + team, true
	}
	if login, ours := forge.Login(ask.Approvers[0]); ours {
		return login, true
	}
	return "", false
}
