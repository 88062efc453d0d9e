package reconciling

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/story"
	"github.com/chant-bot/chant/app/internal/rules/unread"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// history is what one note has shown, stored under approveOnReview. A review came after the plan
// if neither the forge's list nor a webhook had it yet once the plan was in the note.
type history struct {
	// Digests has, by head, the only digest shown, severalDigests or unknownDigests.
	Digests map[string]string `json:"digests"`
	// Several has, by head, the digests behind severalDigests. Earlier releases did not store them.
	Several map[string][]string `json:"several,omitempty"`
	// Showing identifies the plan in the note, "" until Early has been read for it.
	Showing string `json:"showing"`
	// Named are the commits that the note lists as unapproved. Early is read again when it lists another.
	Named []string `json:"named,omitempty"`
	// Early are the reviews that existed by then, Handled those with an outcome.
	Early   []string `json:"early"`
	Handled []string `json:"handled"`
	// Unlisted are the early reviews that only a webhook had announced.
	Unlisted unread.List `json:"unlisted,omitempty"`
}

const (
	severalDigests = "several"
	unknownDigests = "unknown"
)

func historyTarget(number int, v view) string {
	return fmt.Sprintf("history:%d:%s", number, v.note.Marker)
}

// approvable reports whether the view shows an open pull request's plan.
func (v view) approvable() bool {
	return v.note.Progress == "" && v.plan.Report.Status == report.Planned
}

// showing identifies what a review would approve now, "" for nothing.
func (v view) showing() string {
	if !v.approvable() || !v.policy.Env.ReviewApproves() {
		return ""
	}
	return posting.Hash(v.plan.Head, v.note.BaseBranch, v.plan.Report.Digest.Hex(), v.plan.Shown.Hash())
}

// unplannedIn returns the other environments that a review would approve, and that have no plan to approve yet.
func unplannedIn(views []view, except place) (envs []string) {
	for _, v := range views {
		unplanned := v.note.Progress != "" || v.note.Report.Status == report.PlanFailed
		if unplanned && !v.done && !v.declined && v.at.Env.ReviewApproves() && v.at.Env.Name != except.Env.Name {
			envs = lists.Union(envs, []string{v.at.Env.Name})
		}
	}
	return envs
}

// add records that the note is about to show the view, and reports whether h changed.
func (h *history) add(v view) (changed bool) {
	if h.Showing != "" && (h.Showing != v.showing() || h.omits(v)) {
		h.Showing = ""
		changed = true
	}
	if named := story.Unapproved(v.note.Report.Approval); !slices.Equal(named, h.Named) {
		h.Named = named
		changed = true
	}
	if v.plan.Report.Status != report.Planned {
		return changed
	}
	head := v.plan.Head
	switch now, shown := v.plan.Report.Digest.Hex(), h.Digests[head]; shown {
	case now, unknownDigests:
		return changed
	case "":
		h.Digests[head] = now
	case severalDigests:
		if len(h.Several[head]) == 0 || slices.Contains(h.Several[head], now) {
			return changed
		}
		h.Several[head] = append(h.Several[head], now)
	default:
		h.Digests[head], h.Several = severalDigests, map[string][]string{head: {shown, now}}
	}
	return true
}

// omits reports whether the view has an unapproved merge that the note has not named.
func (h *history) omits(v view) bool {
	return len(lists.Without(story.Unapproved(v.note.Report.Approval), h.Named)) > 0
}

// doubt says why a review may be meant for changes other than the view's, or is "". The reviewer may have read
// any plan that the note has shown for the head, so each must cover the current one.
func (h *history) doubt(v view) note.Kind {
	now := v.plan.Report.Digest.Hex()
	switch shown := h.Digests[v.plan.Head]; {
	case shown == now:
		return ""
	case shown != severalDigests:
		return note.ReviewNoHistory
	case !slices.Contains(h.Several[v.plan.Head], now):
		return note.ReviewAmbiguous
	}
	for _, shown := range h.Several[v.plan.Head] {
		i := slices.IndexFunc(v.earlier, func(p Plan) bool { return p.Report.Digest.Hex() == shown })
		if shown != now && (i < 0 || !v.isCoveredBy(v.earlier[i])) {
			return note.ReviewAmbiguous
		}
	}
	return ""
}

// isCoveredBy reports whether an earlier plan of the head showed all that the view's plan does.
func (v view) isCoveredBy(earlier Plan) bool {
	if earlier.Document == nil || v.plan.Document == nil {
		return false
	}
	now := story.Reviewed{Side: v.plan.Shown.Side(v.plan.Document), Nothing: planning.OriginOf(v.plan.Shown).Nothing, Includes: v.note.Report.Approval.Includes}
	now.Inherited = v.note.Story.Inherited
	now.Below = v.below
	return now.IsCoveredBy(earlier.Shown.Side(earlier.Document))
}

// refuses says why a review does not identify the view's plan, "" when it does.
func (h *history) refuses(v view, review forges.Review) note.Kind {
	switch doubt := h.doubt(v); {
	case review.Commit != "" && review.Commit != v.plan.Head:
		return note.ReviewOtherCommit
	case review.At.IsZero():
		return note.ReviewUndated
	case doubt != "":
		return doubt
	case h.Showing != v.showing():
		return note.ReviewNoHistory
	case slices.Contains(h.Early, review.ID), h.omits(v):
		return note.ReviewTooEarly
	case slices.ContainsFunc(h.Unlisted, func(i unread.Item) bool { return i.Follows(listedReview(review)) }):
		return note.ReviewTooEarly
	}
	return ""
}

// beforeNote updates the history before the note is written, so that a crash hides no plan. It ends with the merge.
func (r *Reconciler) beforeNote(ctx context.Context, client *repository.Client, change engine.Change, v view) (history, error) {
	number := change.Number
	h, err := posting.Load[history](ctx, r.Poster.Posts, client.Repo, historyTarget(number, v))
	first := h.Digests == nil
	if err != nil || change.State == engine.Merged || first && !v.policy.Env.ReviewApproves() {
		return h, err
	}
	if first {
		h.Digests = map[string]string{}
		noNote, err := posting.NoteAbsent(ctx, r.Poster, client, number, v.note.Marker)
		if err != nil {
			return h, err
		}
		if !noNote { // the database was lost, or the setting is new
			h.Digests[v.plan.Head] = unknownDigests
		}
	}
	if !h.add(v) && !first {
		return h, nil
	}
	return h, posting.Save(ctx, r.Poster.Posts, client.Repo, historyTarget(number, v), h)
}

// afterNote records which reviews exist once the note shows a new plan.
func (r *Reconciler) afterNote(ctx context.Context, client *repository.Client, change engine.Change, v view, h history) error {
	if h.Showing == v.showing() || change.State == engine.Merged {
		return nil
	}
	if shown, err := noteShows(ctx, client, change.Number, v); err != nil || !shown {
		return err
	}
	announced, announcedErr := r.Unread(ctx, client.Repo)
	reviews, err := repository.ApprovingReviews(ctx, client.Forge, client.Repo, change.Number)
	if err := errors.Join(announcedErr, err); err != nil {
		return err
	}
	for _, item := range announced.Where(func(i unread.Item) bool { return i.Kind == unread.Approval && i.Ref.Number == change.Number }) {
		h.Unlisted = h.Unlisted.With(item)
	}
	h.Showing = v.showing()
	for _, review := range reviews {
		if !slices.Contains(h.Early, review.ID) {
			h.Early = append(h.Early, review.ID)
		}
	}
	return posting.Save(ctx, r.Poster.Posts, client.Repo, historyTarget(change.Number, v), h)
}

// noteShows reads the note on the forge: it may have been rejected or deleted.
func noteShows(ctx context.Context, client *repository.Client, number int, v view) (bool, error) {
	current, err := client.Forge.FindNote(ctx, client.Repo, number, v.note.Marker)
	if errors.Is(err, forges.ErrNotFound) {
		return false, nil
	}
	shown := note.ParseShown(current.Body)
	return len(shown) > 0 && digest.Same(shown[len(shown)-1].Digest, v.plan.Report.Digest), err
}
