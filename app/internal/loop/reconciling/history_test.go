package reconciling

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

func plannedView(t *testing.T, head, hex, source string) view {
	t.Helper()
	d, err := digest.Parse("jcs1-sha256:" + strings.Repeat(hex, 64))
	if err != nil {
		t.Fatal(err)
	}
	v := view{plan: Plan{Head: head, Report: report.Report{Status: report.Planned, Digest: d}}}
	v.plan.Shown.Sources, v.policy.Env.ApproveOnReview = map[string]string{"app": source}, true
	return v
}

func TestReviewApprovesOnlyThePlanShownBeforeIt(t *testing.T) {
	t.Parallel()
	plan, replanned := plannedView(t, "one", "a", "x"), plannedView(t, "one", "b", "x")
	pushed, otherSource := plannedView(t, "two", "b", "y"), plannedView(t, "one", "a", "y")
	for name, tt := range map[string]struct {
		before, after []view // shown before and after the review
		commit        string
		undated       bool
		want          note.Kind
	}{
		"one plan":                    {before: []view{plan}, commit: "one"},
		"no commit, as on GitLab":     {before: []view{plan}},
		"the same plan again":         {before: []view{plan}, after: []view{plan}},
		"one plan of each head":       {before: []view{plan, pushed}, commit: "two"},
		"before the plan":             {after: []view{plan}, want: note.ReviewTooEarly},
		"before a push":               {before: []view{plan}, after: []view{pushed}, want: note.ReviewTooEarly},
		"before the source changed":   {before: []view{plan}, after: []view{otherSource}, want: note.ReviewTooEarly},
		"while no plan was shown":     {before: []view{plan, {}}, after: []view{plan}, want: note.ReviewTooEarly},
		"of an older head":            {before: []view{plan, pushed}, commit: "one", want: note.ReviewOtherCommit},
		"two plans":                   {before: []view{plan, replanned}, want: note.ReviewAmbiguous},
		"two plans, then the first":   {before: []view{plan, replanned, plan}, want: note.ReviewAmbiguous},
		"two plans around other head": {before: []view{plan, pushed, replanned}, want: note.ReviewAmbiguous},
		"no time":                     {before: []view{plan}, undated: true, want: note.ReviewUndated},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			forge := &reviewedForge{}
			s := &Reconciler{Poster: &posting.Poster{Posts: looptest.Posts{}}}
			review := forges.Review{ID: "7", ReviewVerdict: forges.ReviewVerdict{Commit: tt.commit}}
			if !tt.undated {
				review.At = time.Unix(1, 0)
			}
			forge.show(t, s, tt.before)
			forge.reviews = []forges.Review{review}
			forge.show(t, s, tt.after)
			h, err := posting.Load[history](t.Context(), s.Poster.Posts, engine.Repo{}, historyTarget(0, plan))
			if got := h.refuses(*forge.shown, review); err != nil || got != tt.want {
				t.Errorf("got %q, %v; want %q", got, err, tt.want)
			}
		})
	}
}

type reviewedForge struct {
	forges.Forge

	shown   *view
	reviews []forges.Review
}

func (f *reviewedForge) FindNote(context.Context, engine.Repo, int, string) (forges.Note, error) {
	if f.shown == nil {
		return forges.Note{}, forges.ErrNotFound
	}
	r := f.shown.plan.Report
	r.Status = report.Planned
	return forges.Note{Body: note.Render(note.Input{Report: r, Shown: []note.ShownPlan{{Digest: r.Digest, Head: "aa", Base: "bb", After: note.Unordered}}}, note.Limit(engine.GitHub))}, nil
}

func (f *reviewedForge) ApprovingReviews(context.Context, engine.Repo, int) ([]forges.Review, error) {
	return f.reviews, nil
}

func (f *reviewedForge) show(t *testing.T, s *Reconciler, views []view) {
	t.Helper()
	client := &repository.Client{Forge: f}
	for _, v := range views {
		h, err := s.beforeNote(t.Context(), client, engine.Change{}, v)
		f.shown = &v
		if err := errors.Join(err, s.afterNote(t.Context(), client, engine.Change{}, v, h)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestOnlyPlainValidReviewsByPeopleAreTaken(t *testing.T) {
	t.Parallel()
	var all []forges.Review
	add := func(id string, user int64, state forges.ReviewState, body string) {
		author := engine.Actor{ID: user, Bot: id == "bot"}
		all = append(all, forges.Review{ID: id, Body: body, ReviewVerdict: forges.ReviewVerdict{Author: author, State: state}})
	}
	add("ours", 1, forges.Approved, "")
	add("plain", 2, forges.Approved, "LGTM")
	add("comment", 2, forges.Commented, "")
	add("bot", 3, forges.Approved, "")
	add("command", 4, forges.Approved, "chant approve --plan jcs1-sha256:"+strings.Repeat("a", 64))
	add("reversed", 5, forges.Approved, "")
	add("against", 5, forges.ChangesRequested, "")
	got, err := plainReviews(t.Context(), &repository.Client{Forge: &reviewedForge{reviews: forges.StillApproving(all)}}, 1)
	if err != nil || len(got) != 1 || got[0].ID != "plain" {
		t.Errorf("got %+v, %v", got, err)
	}
}

func (*reviewedForge) Self(context.Context) (engine.Actor, error) {
	return engine.Actor{ID: 1, Login: "chant"}, nil
}

func TestAReviewCountsOnlyAfterAnUnapprovedMergeIsNamed(t *testing.T) {
	t.Parallel()
	var plain view
	plain.policy.Env.ApproveOnReview = true
	plain.plan.Report.Status = report.Planned
	plain.plan.Report.Digest, _ = digest.Of("plan", digest.StringOf("app"))
	unapplied, passed := plain, plain
	unapplied.note.Report.Approval.Includes = []report.Merge{{Commit: "c1"}}
	passed.note.Report.Approval.Unreviewed = []report.Unreviewed{{Commit: "c1"}}
	for name, c := range map[string]struct {
		shown, now view
		counts     bool
	}{
		"not named":           {plain, passed, false},
		"named before it ran": {unapplied, passed, true},
		"approved since":      {unapplied, plain, true},
	} {
		h := history{Digests: map[string]string{}}
		h.add(c.shown)
		h.Showing = c.shown.showing()
		refusal := h.refuses(c.now, forges.Review{ID: "1", At: time.Unix(1, 0)})
		h.add(c.now)
		if (refusal == "") != c.counts || (h.Showing != "") != c.counts {
			t.Errorf("%s: the refusal is %q, and the history %+v", name, refusal, h)
		}
	}
}

func TestAReviewApprovesNoPlanOfAnEnvironmentInCI(t *testing.T) {
	t.Parallel()
	v := plannedView(t, "one", "a", "x")
	v.policy.Env.Execution = "ci"
	if v.showing() != "" {
		t.Error("a review would approve the plan")
	}
}
