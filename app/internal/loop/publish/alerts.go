package publish

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/alerts"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/unread"
	"github.com/chant-bot/chant/forges"
)

// knownAlerts has the alerts of a pull request: comments that notify users of a problem, and are edited when it ends. It is
// stored, so that a server lists the comments only when it has an alert to post or resolve.
type knownAlerts struct {
	Set alerts.Set `json:"set"`
	// Complete reports that the comments were listed once more after the pull request finished. That finds the alerts
	// that older versions or other hosts posted.
	Complete bool `json:"complete,omitempty"`
}

func alertsFact(number int) hosting.Fact[knownAlerts] {
	return hosting.PullFact[knownAlerts]("alerts", number)
}

func (w Writer) loadAlerts(ctx context.Context, repo engine.Repo, number int) (knownAlerts, error) {
	known, err := alertsFact(number).Load(ctx, w.Facts, repo)
	if known.Set == nil {
		known.Set = alerts.Set{}
	}
	return known, err
}

// add adds the alerts among some comments, and returns the open ones by marker.
func (known knownAlerts) add(ctx context.Context, client *repository.Client, comments []forges.Comment) (map[string]forges.Note, error) {
	comments = slices.DeleteFunc(slices.Clone(comments), func(c forges.Comment) bool { return c.Ref.Kind != engine.IssueComment || !alerts.IsAlert(c.Body) })
	trusted, err := recording.TrustedWith(ctx, client, comments, repository.CommentMarker)
	posted := map[string]forges.Note{}
	for _, c := range trusted {
		marker, open := alerts.Parse(c.Body)
		if open {
			posted[marker] = forges.Note{ID: c.Ref.ID, Body: c.Body}
		}
		known.Set[marker] = known.Set[marker] || open
	}
	return posted, err
}

// alert posts a comment about a problem, once. ResolveAlerts edits it when the problem has ended.
func (w Writer) alert(ctx context.Context, client *repository.Client, number int, marker, text string) error {
	known, err := w.loadAlerts(ctx, client.Repo, number)
	if err == nil && !known.Set[marker] {
		known.Set[marker] = true
		err = alertsFact(number).Save(ctx, w.Facts, client.Repo, known)
	}
	if err != nil {
		return err
	}
	return w.Poster.Once(ctx, client, number, marker, text)
}

// ResolveAlerts edits the alerts that have ended.
func (w Writer) ResolveAlerts(ctx context.Context, client *repository.Client, number int, pull alerts.Pull) error {
	known, err := w.loadAlerts(ctx, client.Repo, number)
	mayHaveOthers := w.Job != nil || pull.Finished && !known.Complete
	if err != nil || !mayHaveOthers && len(known.Set.Ended(pull)) == 0 {
		return err
	}
	comments, err := client.Forge.RecentComments(ctx, client.Repo, number)
	if err != nil {
		return err
	}
	posted, err := known.add(ctx, client, comments)
	if err != nil {
		return err
	}
	ended := known.Set.Ended(pull)
	for _, marker := range slices.Sorted(maps.Keys(ended)) {
		editErr := hosting.ResolveAlert(ctx, w.Poster, client, number, marker, posted[marker], ended[marker])
		known.Set[marker] = editErr != nil
		err = errors.Join(err, editErr)
	}
	known.Complete = pull.Finished
	return errors.Join(err, alertsFact(number).Save(ctx, w.Facts, client.Repo, known))
}

// ResolveShown resolves the alerts whose problems are no longer in a pull request's views, and reports whether to try again.
// The views must be complete.
func (w Writer) ResolveShown(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View) (again bool) {
	pull := alertFacts(client.Repo.Instance, change, views)
	items, err := w.Unread(ctx, client.Repo)
	for _, item := range items {
		if len(item.Stops) > 0 {
			pull.Current = append(pull.Current, UnreadMarker(item))
		}
	}
	if err == nil {
		err = w.ResolveAlerts(ctx, client, change.Number, pull)
	}
	return w.leaveToSweep(ctx, client.Repo, fmt.Sprintf("resolving comments on #%d", change.Number), err)
}

func alertFacts(forge engine.Instance, change engine.Change, views []pullview.View) alerts.Pull {
	merged := change.State == engine.Merged && len(views) > 0
	pull := alerts.Pull{Planned: change.State == engine.Open, Closed: change.State != engine.Open, PastChecks: merged, Finished: merged}
	for _, c := range approverMentions(forge, views) {
		pull.Current = append(pull.Current, c.marker)
	}
	for _, v := range views {
		if merged {
			pull.Places = append(pull.Places, AlertPlace(v, change.Number))
		}
		pull.Planned = pull.Planned && v.Note.Report.Status != report.PlanFailed
		pull.PastChecks = pull.PastChecks && v.Standing.IsPastChecks()
		pull.Finished = pull.Finished && v.Done
	}
	return pull
}

// AlertPlace returns the facts that decide which alerts of a merged pull request have ended in a view's environment and
// project.
func AlertPlace(v pullview.View, number int) alerts.Place {
	at := alerts.Place{Stops: alerts.StopPrefix(number, v.At.Env.Name, v.At.Project), Lease: project.LeaseKey(v.At.Env.Name, v.At.Project)}
	switch {
	case v.Standing.State == mergestatus.Superseded:
		at.Outcome = alerts.Superseded
	case v.Standing.UpToDate():
		at.Outcome = alerts.Applied
	case v.Done:
		at.Outcome = alerts.NotApplied
	case v.Ended != nil:
		reasons := hosting.CallsOf(v.Ended)
		for _, m := range v.Note.Report.Members {
			_, stopped := reasons[m.Member]
			_, inherited := v.Note.Story.Inherited[report.Part{Root: m.Member}] // another merge's change to the root
			if !stopped && !inherited && m.Status == report.MemberApplied {
				at.Applied = append(at.Applied, m.Member)
			}
		}
	}
	return at
}

// ResolveOwn resolves the comment with a marker, if chant has posted one. A failure is only logged.
func (w Writer) ResolveOwn(ctx context.Context, client *repository.Client, number int, marker string, why alerts.Ending) {
	if number == 0 { // comments on commits are not edited
		return
	}
	err := hosting.ResolveAlert(ctx, w.Poster, client, number, marker, forges.Note{}, why)
	hosting.Warn(ctx, w.Poster, fmt.Sprintf("resolving a comment on #%d", number), err)
}

// ResolveRetried resolves the comment that Once posted about a failed attempt. Without one, it makes no request.
func (w Writer) ResolveRetried(ctx context.Context, client *repository.Client, number int, marker string) error {
	posted, err := hosting.Posted(ctx, w.Poster, client.Repo, marker)
	if posted {
		w.ResolveOwn(ctx, client, number, marker, alerts.Handled)
	}
	return err
}

// PostNewest posts one of a series of comments, and marks the others as outdated. Their markers differ in the last word.
func (w Writer) PostNewest(ctx context.Context, client *repository.Client, number int, marker, text string) error {
	if err := w.Poster.Once(ctx, client, number, marker, text); err != nil {
		return err
	}
	series := marker[:strings.LastIndex(strings.TrimSuffix(marker, " -->"), " ")+1]
	comments, err := client.Forge.RecentComments(ctx, client.Repo, number)
	hosting.Warn(ctx, w.Poster, fmt.Sprintf("resolving comments on #%d", number), err)
	for _, c := range comments {
		if earlier, open := alerts.Parse(c.Body); open && earlier != marker && strings.HasPrefix(earlier, series) {
			w.ResolveOwn(ctx, client, number, earlier, alerts.Replaced)
		}
	}
	return nil
}

// leaveToSweep logs the error of a write that nothing depends on, and reports whether the next sweep
// should try again. Returning the error would fail the job, and in time the pull request's statuses.
func (w Writer) leaveToSweep(ctx context.Context, repo engine.Repo, what string, err error) (again bool) {
	hosting.Warn(ctx, w.Poster, what, err)
	again = err != nil && !hosting.IsRejection(err)
	if again {
		w.Queue.Revisit(repo)
	}
	return again
}

// UnreadMarker starts the comment about an unreadable item.
func UnreadMarker(item unread.Item) string {
	return fmt.Sprintf("%sunread:%d:%d-%d -->", repository.CommentMarker, item.Ref.Number, item.Ref.ID, item.Received.UnixMilli())
}
