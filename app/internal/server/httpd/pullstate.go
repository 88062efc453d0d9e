package httpd

import (
	"context"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

func planURL(id int64) string { return fmt.Sprintf("/plans/%d", id) }

// addPullState adds the state that the note and the status show.
func (h *pullPages) addPullState(ctx context.Context, page *pages.Plan, repo engine.Repo, plan hosting.Plan) error {
	states, err := pullview.StatesFact(page.PR).Load(ctx, h.facts, repo)
	state, found := pullview.StateAt(states, plan.Env, plan.Project)
	if err != nil || !found {
		return err
	}
	words := wording(repo.Instance)
	page.State = pages.PullState{Verdict: words.text(state.Verdict), Status: words.text(state.Status), Replaced: state.PlanID != plan.ID}
	page.PRTitle, page.PRAuthor = state.Title, state.Author
	if state.PlanID == plan.ID && state.Gate.Approve != "" && !state.Closed {
		asked, err := gather.PullPlan(ctx, h.facts, repo, page.PR, plan)
		if err != nil {
			return err
		}
		state.Gate.Notices, _, _ = strings.Cut(state.Gate.Notices, "\n") // drop the summary: this page has the whole plan
		g := words.pullGate(page.PR, state.Gate)
		g.Named = namedIn(note.NewOffer(plan.Report.Line(), asked))
		page.Asks = []pages.Gate{g}
	}
	if state.PlanID != 0 {
		page.State.PlanURL = planURL(state.PlanID)
	}
	if state.RunID != 0 {
		page.State.RunURL = runURL(state.RunID)
	}
	return nil
}

// addSameReview adds the other plans that a review of the pull request would approve.
func (h *pullPages) addSameReview(ctx context.Context, page *pages.Plan, shown store.Plan, offers offered) error {
	repo := offers.repo.Repo
	plans, err := h.facts.Planned(ctx, repo, shown.Number, shown.Head, shown.BaseBranch)
	if err != nil {
		return err
	}
	for _, p := range plans {
		if p.ID == shown.ID || p.Document == nil || len(p.Document.Members) == 0 || !offers.byReview(p.Report.Line()) {
			continue
		}
		asked, err := gather.PullPlan(ctx, h.facts, repo, shown.Number, p)
		if err != nil {
			return err
		}
		other := &pages.Plan{Env: pullview.NameOf(p.Env, p.Project), Digest: p.Report.Digest.String(), Warnings: p.Report.Warnings}
		other.State.PlanURL = planURL(p.ID)
		other.Fill(p.Document, p.Report.Details)
		other.Named = namedIn(note.NewOffer(p.Report.Line(), asked))
		page.SameReview = append(page.SameReview, other)
	}
	return nil
}

// addEarlier adds what changed since each earlier plan of the pull request.
func (h *pullPages) addEarlier(ctx context.Context, page *pages.Plan, repo engine.Repo, plan hosting.Plan) error {
	others, err := h.facts.Earlier(ctx, repo, page.PR, plan.Env, plan.Project, plan.Report.Digest)
	for _, other := range others {
		if other.ID < plan.ID {
			page.Earlier = append(page.Earlier, pages.EarlierPlan{
				URL: planURL(other.ID), Digest: other.Report.Digest.String(), Head: other.Head,
				Differences: note.Differences(other.Document, plan.Document),
			})
		}
	}
	return err
}
