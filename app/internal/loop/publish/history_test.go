package publish

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/unread"
	"github.com/chant-bot/chant/forges"
)

func plannedView(t *testing.T, head, hex, source string) pullview.View {
	t.Helper()
	d, err := digest.Parse("jcs1-sha256:" + strings.Repeat(hex, 64))
	if err != nil {
		t.Fatal(err)
	}
	v := pullview.View{Plan: hosting.Plan{Head: head, Report: report.Report{Status: report.Planned, Digest: d}}}
	v.Plan.Shown.Sources, v.Policy.Env.ApproveOnReview = map[string]string{"app": source}, true
	return v
}

func TestReviewApprovesOnlyThePlanShownBeforeIt(t *testing.T) {
	t.Parallel()
	plan, replanned := plannedView(t, "one", "a", "x"), plannedView(t, "one", "b", "x")
	pushed, otherSource := plannedView(t, "two", "b", "y"), plannedView(t, "one", "a", "y")
	for name, tt := range map[string]struct {
		before, after []pullview.View // shown before and after the review
		commit        string
		undated       bool
		want          note.Kind
	}{
		"one plan":                    {before: []pullview.View{plan}, commit: "one"},
		"no commit, as on GitLab":     {before: []pullview.View{plan}},
		"the same plan again":         {before: []pullview.View{plan}, after: []pullview.View{plan}},
		"one plan of each head":       {before: []pullview.View{plan, pushed}, commit: "two"},
		"before the plan":             {after: []pullview.View{plan}, want: note.ReviewTooEarly},
		"before a push":               {before: []pullview.View{plan}, after: []pullview.View{pushed}, want: note.ReviewTooEarly},
		"before the source changed":   {before: []pullview.View{plan}, after: []pullview.View{otherSource}, want: note.ReviewTooEarly},
		"while no plan was shown":     {before: []pullview.View{plan, {}}, after: []pullview.View{plan}, want: note.ReviewTooEarly},
		"of an older head":            {before: []pullview.View{plan, pushed}, commit: "one", want: note.ReviewOtherCommit},
		"two plans":                   {before: []pullview.View{plan, replanned}, want: note.ReviewAmbiguous},
		"two plans, then the first":   {before: []pullview.View{plan, replanned, plan}, want: note.ReviewAmbiguous},
		"two plans around other head": {before: []pullview.View{plan, pushed, replanned}, want: note.ReviewAmbiguous},
		"no time":                     {before: []pullview.View{plan}, undated: true, want: note.ReviewUndated},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			forge := &reviewedForge{}
			s := Writer{Host: &hosting.Host{Facts: looptest.Facts{}, Poster: &hosting.Poster{Posts: looptest.Posts{}}}}
			review := forges.Review{ID: "7", ReviewVerdict: forges.ReviewVerdict{Commit: tt.commit}}
			if !tt.undated {
				review.At = time.Unix(1, 0)
			}
			forge.show(t, s, tt.before)
			forge.reviews = []forges.Review{review}
			forge.show(t, s, tt.after)
			h, err := HistoryFact(0, plan).Load(t.Context(), s.Facts, engine.Repo{})
			if got := h.Refuses(*forge.shown, review); err != nil || got != tt.want {
				t.Errorf("got %q, %v; want %q", got, err, tt.want)
			}
		})
	}
}

type reviewedForge struct {
	forges.Forge

	shown   *pullview.View
	reviews []forges.Review
}

func (f *reviewedForge) FindNote(context.Context, engine.Repo, int, string) (forges.Note, error) {
	if f.shown == nil {
		return forges.Note{}, forges.ErrNotFound
	}
	r := f.shown.Plan.Report
	r.Status = report.Planned
	return forges.Note{Body: note.Render(note.Input{Report: r, Shown: []note.ShownPlan{{Digest: r.Digest, Head: "aa", Base: "bb", After: note.Unordered}}}, note.Limit(engine.GitHub))}, nil
}

func (f *reviewedForge) ApprovingReviews(context.Context, engine.Repo, int) ([]forges.Review, error) {
	return f.reviews, nil
}

func (f *reviewedForge) show(t *testing.T, s Writer, views []pullview.View) {
	t.Helper()
	client := &repository.Client{Forge: f}
	for _, v := range views {
		h, err := s.beforeNote(t.Context(), client, engine.Change{}, v, func() (bool, error) { return s.hadNoNote(t.Context(), client, 0, v) })
		f.shown = &v
		if err := errors.Join(err, s.afterNote(t.Context(), client, engine.Change{}, []shownView{{v, h}})); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAReviewCountsOnlyAfterAnUnapprovedMergeIsNamed(t *testing.T) {
	t.Parallel()
	var plain pullview.View
	plain.Policy.Env.ApproveOnReview = true
	plain.Plan.Report.Status = report.Planned
	plain.Plan.Report.Digest, _ = digest.Of("plan", digest.StringOf("app"))
	unapplied, passed := plain, plain
	unapplied.Note.Report.Approval.Includes = []report.Merge{{Commit: "c1"}}
	passed.Note.Report.Approval.Unreviewed = []report.Unreviewed{{Commit: "c1"}}
	for name, c := range map[string]struct {
		shown, now pullview.View
		counts     bool
	}{
		"not named":           {plain, passed, false},
		"named before it ran": {unapplied, passed, true},
		"approved since":      {unapplied, plain, true},
	} {
		h := History{Digests: map[string]string{}}
		h.add(c.shown)
		h.Showing = c.shown.ReviewKey()
		refusal := h.Refuses(c.now, forges.Review{ID: "1", At: time.Unix(1, 0)})
		h.add(c.now)
		if (refusal == "") != c.counts || (h.Showing != "") != c.counts {
			t.Errorf("%s: the refusal is %q, and the history %+v", name, refusal, h)
		}
	}
}

func TestAReviewApprovesNoPlanOfAnEnvironmentInCI(t *testing.T) {
	t.Parallel()
	v := plannedView(t, "one", "a", "x")
	v.Policy.Env.Execution = "ci"
	if v.ReviewKey() != "" {
		t.Error("a review would approve the plan")
	}
}

func TestAReviewThatOnlyAWebhookHadAnnouncedIsEarly(t *testing.T) {
	t.Parallel()
	r := Writer{Host: &hosting.Host{Facts: looptest.Facts{}, Poster: &hosting.Poster{Posts: looptest.Posts{}}}}
	announced := unread.List{{Kind: unread.Approval, Ref: engine.CommentRef{Kind: engine.Review, ID: 5}}}
	if err := hosting.UnreadFact().Save(t.Context(), r.Facts, engine.Repo{}, announced); err != nil {
		t.Fatal(err)
	}
	v := plannedView(t, "one", "a", "x")
	new(reviewedForge).show(t, r, []pullview.View{v})
	h, err := HistoryFact(0, v).Load(t.Context(), r.Facts, engine.Repo{})
	for id, want := range map[string]note.Kind{"5": note.ReviewTooEarly, "6": ""} {
		if got := h.Refuses(v, forges.Review{ID: id, At: time.Unix(1, 0)}); err != nil || got != want {
			t.Errorf("review %s: %q, %v", id, got, err)
		}
	}
}
