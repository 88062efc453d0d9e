package reconciling

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/alerts"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// Reasons says by root why an apply needs a person. The key "" is the apply as a whole. A reason names
// no commit or digest, so it stays the same while a root is stuck.
type Reasons map[string]Reason

// Reason is a failure, or the gate at which a root is not approved.
type Reason struct {
	Cause record.Cause
	Gate  string
}

// storedFailures are the stored forms of the failures. That of any other reason is its gate.
var storedFailures = map[record.Cause]string{record.Failed: "(failed)", record.PlanFailed: "(plan failed)", record.Unreachable: "(unreachable)", record.Interrupted: "(interrupted)"}

func (r Reason) stored() string { return cmp.Or(storedFailures[r.Cause], r.Gate) }

// MarshalText implements encoding.TextMarshaler.
func (r Reason) MarshalText() ([]byte, error) { return []byte(r.stored()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (r *Reason) UnmarshalText(text []byte) error {
	*r = Reason{Cause: record.NotApproved, Gate: string(text)}
	for cause, stored := range storedFailures {
		if stored == r.Gate {
			*r = Reason{Cause: cause}
		}
	}
	return nil
}

// ReasonsOf returns the reasons of an apply that has ended. One that was cancelled or starts again has none.
func ReasonsOf(a *applying.Apply) Reasons {
	reasons, rep := Reasons{}, a.Report
	if a.Fresh || a.Cancelled != "" {
		return reasons
	}
	for _, g := range applying.ClosedGates(a) {
		gate := g.Name
		roots := slices.Collect(maps.Keys(g.Plan.Members))
		if g.Kind == gates.Root {
			gate = a.Policy.Env.Gate
		}
		if gate == a.Policy.Env.Gate && len(uncovered(rep)) > 0 {
			roots = lists.Among(roots, uncovered(rep))
		}
		if rep.Refusal == report.PlanChanged { // its approver may think that the job is done
			gate += " again"
		}
		for _, root := range roots {
			reasons[root] = Reason{Cause: record.NotApproved, Gate: gate}
		}
	}
	for _, m := range rep.Members {
		switch {
		case m.Cause.Lost():
			reasons[m.Member] = Reason{Cause: m.Cause}
		case m.Status == report.MemberPlanFailed || m.Cause == record.PlanFailed:
			reasons[m.Member] = Reason{Cause: record.PlanFailed}
		case m.Status == report.MemberFailed && m.Cause != record.Cancelled:
			reasons[m.Member] = Reason{Cause: record.Failed}
		}
	}
	whole := !slices.ContainsFunc(rep.Members, func(m report.Member) bool {
		return m.Status == report.MemberFailed || m.Status == report.MemberPlanFailed
	})
	if whole && rep.Status == report.Failed {
		reasons[""] = Reason{Cause: record.Failed}
	} else if whole && rep.Status == report.PlanFailed {
		reasons[""] = Reason{Cause: record.PlanFailed}
	}
	return reasons
}

func uncovered(rep report.Report) (roots []string) {
	if rep.Green != nil {
		for _, c := range rep.Green.Cover {
			if c.Status == report.Uncovered {
				roots = append(roots, c.Member)
			}
		}
	}
	return roots
}

// Split returns the roots that failed and those that wait for an approval, sorted.
func (rs Reasons) Split() (failed, waiting []string) {
	for _, root := range slices.Sorted(maps.Keys(rs)) {
		if cause := rs[root].Cause; rootstate.StateOf(cause) == rootstate.Failed || cause.Lost() {
			failed = append(failed, root)
		} else {
			waiting = append(waiting, root)
		}
	}
	return failed, waiting
}

// Since returns the reasons that earlier does not have.
func (rs Reasons) Since(earlier Reasons) Reasons {
	fresh := maps.Clone(rs)
	maps.DeleteFunc(fresh, func(root string, reason Reason) bool { return earlier[root] == reason })
	return fresh
}

// callPeople posts a comment if an apply needs a person for a new reason, because editing the note notifies
// nobody. The markers of these comments say what was told, so that every host agrees without a database.
func (r *Reconciler) callPeople(ctx context.Context, client *repository.Client, change engine.Change, v view) error {
	if v.ended == nil || v.done {
		return nil
	}
	reasons, included := ReasonsOf(v.ended), applying.RangeOf(v.ended)
	own := map[string]string{}
	for root, reason := range reasons {
		if slices.Contains(included.Pulls(root), change.Number) {
			own[root] = reason.stored()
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
		maps.DeleteFunc(reasons, func(root string, _ Reason) bool { return !slices.Contains(fresh, root) })
		posted, err := recording.NoteAmong(ctx, client, comments, v.at.Env.Name, v.at.Member)
		if _, waiting := reasons.Split(); err == nil && len(waiting) > 0 && len(v.note.Ask.Approvers) == 0 {
			v.note.Ask.Reviewers, err = reviewersWith(ctx, client, change.Number, forges.Approved)
		}
		if err == nil {
			err = r.Poster.Once(ctx, client, change.Number, marker, note.Stopped(v.note, reasons.stops(), responsible(change), posted.URL))
		}
		if err != nil {
			return err
		}
		known.Set[marker] = true
	}
	return posting.Save(ctx, r.Poster.Posts, client.Repo, alertsTarget(change.Number), known)
}

// stops groups roots by what has to be done about them.
func (rs Reasons) stops() (stops []note.Stop) {
	failed, waiting := rs.Split()
	for _, cause := range []record.Cause{record.Failed, record.PlanFailed, record.Unreachable, record.Interrupted} {
		if roots := slices.DeleteFunc(slices.Clone(failed), func(root string) bool { return rs[root].Cause != cause }); len(roots) > 0 {
			stops = append(stops, note.Stop{Roots: lists.Without(roots, []string{""}), Failed: true, InPlan: cause == record.PlanFailed, Lost: cause == record.Unreachable, Interrupted: cause == record.Interrupted})
		}
	}
	if len(waiting) > 0 {
		stops = append(stops, note.Stop{Roots: waiting})
	}
	return stops
}

// responsible is the author, or who merged the pull request of a bot.
func responsible(change engine.Change) string {
	if change.Author.Bot && change.MergedBy.Login != "" {
		return change.MergedBy.Login
	}
	return change.Author.Login
}
