package publish

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/story"
	"github.com/chant-bot/chant/engine/unread"
	"github.com/chant-bot/chant/forges"
)

// History is the plans that one note has shown. With approveOnReview, it decides which plan a review approves. A review
// counts only if neither the forge nor a webhook had reported it when the plan appeared in the note.
type History struct {
	// Digests has, for each head, the digest of the one plan that was shown, or severalDigests or unknownDigests.
	Digests map[string]string `json:"digests"`
	// Several has, by head, the digests behind severalDigests. Earlier releases did not store them.
	Several map[string][]string `json:"several,omitempty"`
	// Showing identifies the plan in the note. It is "" until the reviews that predate that plan are stored in Early.
	Showing string `json:"showing"`
	// Named are the unapproved merges that the note lists. If it lists another, earlier reviews no longer count.
	Named []string `json:"named,omitempty"`
	// Early are the reviews from before the plan was shown. Handled are those that were recorded or refused.
	Early   []string `json:"early"`
	Handled []string `json:"handled"`
	// Unlisted are the early reviews that only a webhook had announced.
	Unlisted unread.List `json:"unlisted,omitempty"`
	// Told are the accounts to which a reply has shown the plan in Showing. Their later reviews are for that plan.
	Told []int64 `json:"told,omitempty"`
}

const (
	severalDigests = "several"
	unknownDigests = "unknown"
)

// HistoryFact stores the History of a view's note.
func HistoryFact(number int, v pullview.View) hosting.Fact[History] {
	return hosting.PullFact[History]("history", number, v.Note.Marker)
}

// unplannedIn names the other environments of an open pull request that have no plan to approve. It leaves out those of
// CI jobs, because their views do not tell.
func unplannedIn(views []pullview.View, except place) (names []string) {
	for _, v := range views {
		if v.Done || v.Former || v.At.Env.InCI() || v.IsAt(except.Env.Name, except.Project) {
			continue
		}
		awaited := v.Note.Progress != "" && len(v.Statuses) > 0 && v.Statuses[0].State != note.Success
		if awaited || v.Note.Report.Status == report.PlanFailed {
			names = lists.Union(names, []string{pullview.NameOf(v.At.Env.Name, v.At.Project)})
		}
	}
	return names
}

// add records that the note is about to show the view, and reports whether h changed.
func (h *History) add(v pullview.View) (changed bool) {
	if h.Showing != "" && (h.Showing != v.ReviewKey() || h.omits(v)) {
		h.Showing = ""
		h.Told = nil
		changed = true
	}
	if named := story.Unapproved(v.Note.Report.Approval); !slices.Equal(named, h.Named) {
		h.Named = named
		changed = true
	}
	if v.Plan.Report.Status != report.Planned {
		return changed
	}
	head := v.Plan.Head
	now := v.Plan.Report.Digest.Hex()
	switch shown := h.Digests[head]; shown {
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
		h.Digests[head] = severalDigests
		h.Several = map[string][]string{head: {shown, now}}
	}
	return true
}

// omits reports whether the view has an unapproved merge that the note has not named.
func (h *History) omits(v pullview.View) bool {
	return len(lists.Without(story.Unapproved(v.Note.Report.Approval), h.Named)) > 0
}

// Doubt says why a review may be meant for changes other than the view's, or is "". The reviewer may have read
// any plan that the note has shown for the head, so each must cover the current one.
func (h *History) Doubt(v pullview.View) note.Kind {
	now := v.Plan.Report.Digest.Hex()
	switch shown := h.Digests[v.Plan.Head]; {
	case shown == now:
		return ""
	case shown != severalDigests:
		return note.ReviewNoHistory
	case !slices.Contains(h.Several[v.Plan.Head], now):
		return note.ReviewAmbiguous
	}
	for _, shown := range h.Several[v.Plan.Head] {
		i := slices.IndexFunc(v.Earlier, func(p hosting.Plan) bool { return p.Report.Digest.Hex() == shown })
		if shown != now && (i < 0 || !v.IsCoveredBy(v.Earlier[i])) {
			return note.ReviewAmbiguous
		}
	}
	return ""
}

// countsReview reports whether a review from now on approves the view's plan. A review cannot be signed.
func (h *History) countsReview(v pullview.View) bool {
	return v.ReviewKey() != "" && h.Doubt(v) == "" && v.Note.Ask.SignFlags == ""
}

// CountsAfterReply reports whether a user's review would approve the view's plan once a reply has shown it to them.
func (h *History) CountsAfterReply(v pullview.View) bool {
	return h.Showing == v.ReviewKey() && !h.omits(v) && v.Note.Ask.SignFlags == ""
}

// Refuses says why a review does not identify the view's plan, "" when it does.
func (h *History) Refuses(v pullview.View, review forges.Review) note.Kind {
	switch doubt := h.Doubt(v); {
	case review.Commit != "" && review.Commit != v.Plan.Head:
		return note.ReviewOtherCommit
	case review.At.IsZero():
		return note.ReviewUndated
	case doubt != "" && !slices.Contains(h.Told, review.Author.ID):
		return doubt
	case h.Showing != v.ReviewKey():
		return note.ReviewNoHistory
	case slices.Contains(h.Early, review.ID), h.omits(v):
		return note.ReviewTooEarly
	case slices.ContainsFunc(h.Unlisted, func(i unread.Item) bool { return i.Follows(hosting.ListedReview(review)) }):
		return note.ReviewTooEarly
	}
	return ""
}

// beforeNote adds a plan to the history before the note shows it, so that a crash cannot leave a shown plan out. The
// history ends with the merge. neverShown is called only if the note has no stored history.
func (w Writer) beforeNote(ctx context.Context, client *repository.Client, change engine.Change, v pullview.View, neverShown func() (bool, error)) (History, error) {
	number := change.Number
	h, err := HistoryFact(number, v).Load(ctx, w.Facts, client.Repo)
	first := h.Digests == nil
	// Keep a history for a combined note too. Otherwise nothing would tell whether it has shown an environment that is
	// planned later.
	byReview := v.Policy.Env.ReviewApproves() || w.HasCombinedNote(v.At) && v.At.Env.ReviewApproves()
	if err != nil || change.State == engine.Merged || first && !byReview {
		return h, err
	}
	if first {
		h.Digests = map[string]string{}
		noNote, err := neverShown()
		if err != nil {
			return h, err
		}
		if !noNote { // a note has no history: the database was lost, or the setting is new
			h.Digests[change.Head] = unknownDigests
		}
	}
	if !h.add(v) && !first {
		return h, nil
	}
	return h, HistoryFact(number, v).Save(ctx, w.Facts, client.Repo, h)
}

// shownView is a view with the history of its note.
type shownView struct {
	pullview.View

	history History
}

// afterNote records which reviews exist once a note shows new plans. The views have the same note.
func (w Writer) afterNote(ctx context.Context, client *repository.Client, change engine.Change, views []shownView) error {
	views = slices.DeleteFunc(slices.Clone(views), func(v shownView) bool { return v.history.Showing == v.ReviewKey() })
	if len(views) == 0 || change.State == engine.Merged {
		return nil
	}
	body, err := w.postedNote(ctx, client, change.Number, views[0].At)
	views = slices.DeleteFunc(views, func(v shownView) bool { return !shows(body, v.View) })
	if err != nil || len(views) == 0 {
		return err
	}
	given, err := w.ReviewsSoFar(ctx, client, change.Number)
	if err != nil {
		return err
	}
	for _, v := range views {
		h := v.history
		h.Showing = v.ReviewKey()
		h.addEarly(given)
		err = errors.Join(err, HistoryFact(change.Number, v.View).Save(ctx, w.Facts, client.Repo, h))
	}
	return err
}

// NoteShows reports whether the note on the forge shows a view's plan. It asks the forge, because the note may have been
// rejected or deleted.
func (w Writer) NoteShows(ctx context.Context, client *repository.Client, number int, v pullview.View) (bool, error) {
	body, err := w.postedNote(ctx, client, number, v.At)
	return shows(body, v), err
}

// postedNote returns the text of an environment's note on the forge, or "" if there is none.
func (w Writer) postedNote(ctx context.Context, client *repository.Client, number int, at place) (string, error) {
	current, err := client.Forge.FindNote(ctx, client.Repo, number, w.NoteMarker(at))
	if errors.Is(err, forges.ErrNotFound) {
		return "", nil
	}
	return current.Body, err
}

func shows(body string, v pullview.View) bool {
	shown := note.ParseShownIn(body, v.At.Env.Name, v.At.Project)
	return len(shown) > 0 && digest.Same(shown[len(shown)-1].Digest, v.Plan.Report.Digest)
}

// RetirePlans makes a closed pull request start afresh if it is reopened, because states change meanwhile.
// Nobody can review it while it is closed, so later reviews are for the new plan.
func (w Writer) RetirePlans(ctx context.Context, repo engine.Repo, number int, views []pullview.View) error {
	retired, err := hosting.ClosedFact(number).Load(ctx, w.Facts, repo)
	newest := retired
	for _, v := range views {
		if v.Plan.ID > retired {
			newest = max(newest, v.Plan.ID)
			err = errors.Join(err, w.forgetShown(ctx, repo, number, v))
		}
	}
	if err != nil || newest == retired {
		return err
	}
	return hosting.ClosedFact(number).Save(ctx, w.Facts, repo, newest)
}

// forgetShown removes the plans from the history of its note.
func (w Writer) forgetShown(ctx context.Context, repo engine.Repo, number int, v pullview.View) error {
	h, err := HistoryFact(number, v).Load(ctx, w.Facts, repo)
	if err != nil || h.Digests == nil {
		return err
	}
	clear(h.Digests)
	h.Several = nil
	h.Told = nil
	return HistoryFact(number, v).Save(ctx, w.Facts, repo, h)
}
