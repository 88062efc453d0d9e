package reconciling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/standing"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// Unapplied is a merged pull request that waits in one environment and project. It is stored for operators.
type Unapplied struct {
	Env    string         `json:"env"`
	Member string         `json:"member,omitempty"`
	Reason waiting.Reason `json:"reason"`
	// Status is the commit status's description.
	Status   string    `json:"status"`
	Title    string    `json:"title,omitempty"`
	MergedAt time.Time `json:"mergedAt"`
}

// UnappliedTarget is the key that a pull request's waits are stored under.
func UnappliedTarget(number int) string { return fmt.Sprintf("unapplied:%d", number) }

// StallAnnouncer is a Queue that notifies the operator of a merge that waits for no known reason.
type StallAnnouncer interface {
	AnnounceStall(ctx context.Context, repo engine.Repo, number int, commit string, u Unapplied) error
}

func statusOf(s standing.Standing) status { return status{project.StageApply, s.Outcome, s.Summary} }

func waitStatus(w waiting.Wait) status { return statusOf(standing.Of(w)) }

func waitView(at place, w waiting.Wait) view { return view{}.withStanding(at, standing.Of(w)) }

func waitViews(places []place, w waiting.Wait) (views []view) {
	for _, at := range places {
		views = append(views, waitView(at, w))
	}
	return views
}

// saveWaits stores why a merged pull request waits, and tells people of the reasons that need them. Unless the
// views are complete, other places keep their waits.
func (r *Reconciler) saveWaits(ctx context.Context, client *repository.Client, change engine.Change, views []view, complete bool) error {
	before, err := posting.Load[[]Unapplied](ctx, r.Poster.Posts, client.Repo, UnappliedTarget(change.Number))
	if err != nil {
		return err
	}
	mergedAt := cmp.Or(change.MergedAt, r.Now()).UTC()
	if len(before) > 0 {
		mergedAt = before[0].MergedAt
	}
	var now []Unapplied
	for _, v := range views {
		recordedOnly := v.at.Env.DeclaredAt != "" && !v.at.Env.ApplyOnMerge && r.Job == nil
		if v.done || recordedOnly {
			continue
		}
		u := Unapplied{Env: v.at.Env.Name, Member: v.at.Member, Reason: v.standing.Reason, Status: v.standing.Summary, Title: change.Title, MergedAt: mergedAt}
		if !slices.ContainsFunc(before, func(old Unapplied) bool { return old.Env == u.Env && old.Member == u.Member && old.Reason == u.Reason }) {
			err = errors.Join(err, r.tellOfWait(ctx, client, change, v, u))
		}
		now = append(now, u)
	}
	for _, old := range before {
		if !complete && !slices.ContainsFunc(views, func(v view) bool { return v.isAt(old.Env, old.Member) }) {
			now = append(now, old)
		}
	}
	if err != nil || slices.Equal(now, before) {
		return err
	}
	return posting.Save(ctx, r.Poster.Posts, client.Repo, UnappliedTarget(change.Number), now)
}

// tellOfWait mentions the author once about checks, because editing the note notifies nobody. An unknown
// reason is the operator's to look at.
func (r *Reconciler) tellOfWait(ctx context.Context, client *repository.Client, change engine.Change, v view, u Unapplied) error {
	if u.Reason == waiting.ChecksFailed || u.Reason == waiting.ChecksMissing {
		marker := fmt.Sprintf("%schecks:%d:%s -->", repository.CommentMarker, change.Number, u.Reason)
		return r.alert(ctx, client, change.Number, marker, note.Mention(responsible(change))+": this change is not applied. "+v.standing.Details)
	}
	if u.Reason != waiting.Unknown {
		return nil
	}
	r.Fault(ctx, fmt.Errorf("#%d is merged and green, no apply in %s includes it, and none is due", change.Number, u.Env))
	if announcer, can := r.Queue.(StallAnnouncer); can {
		return announcer.AnnounceStall(ctx, client.Repo, change.Number, change.MergeCommit, u)
	}
	return nil
}
