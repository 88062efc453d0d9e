package httpd

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/go-chi/chi/v5"

	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

func (h *pullPages) plan(r *http.Request) (pages.Page, error) {
	row, kept, repo, err := h.catalog.askedPlan(r)
	if err != nil {
		return nil, err
	}
	page := pages.Plan{
		Frame: h.out.frame(r, fmt.Sprintf("Plan of #%d", row.Number), "runs"), Repo: repo.FullName(), RepoURL: repo.HTMLURL, Env: row.Env,
		PR: row.Number, PRURL: pullURL(repo, row.Number), Head: row.Head, Base: row.BaseTip,
		Digest: kept.Report.Digest.String(), Groups: pages.GroupsOf(kept.Report), Fallbacks: pages.FallbacksOf(kept.Report),
	}
	subject := steplog.OfPlan(repo.Repo, row.Number, row.Head)
	readsLogs := viewerOf(r).readsLogs(row.RepoKey)
	if kept.Document == nil {
		page.Notice = planProblem(kept.Report)
		if !readsLogs {
			return pages.Logs{Frame: page.Frame, OutputHidden: true}, nil
		}
		return h.stepLogs.logPage(r, subject, page.Frame)
	}
	if readsLogs {
		page.LogURL = subject.Path()
	}
	page.Query, page.Expanded, page.Warnings = query(r), r.URL.Query().Has("expand"), kept.Report.Warnings
	page.Fill(kept.Document, kept.Report.Details)
	err = errors.Join(h.addPullState(r.Context(), &page, repo.Repo, kept), h.addEarlier(r.Context(), &page, repo.Repo, kept))
	// A filtered page does not display all that the button would approve.
	if len(page.Asks) > 0 && viewerOf(r).address(repo, &page.Asks[0]) && page.Query == "" && page.Asks[0].Digest == page.Digest {
		offers := h.offerer.offers(r, &page.Frame, repo, planURL(row.ID), commands.Press{Number: row.Number})
		offers.gate(&page.Asks[0], page.PRURL)
		if page.Asks[0].Review.URL != "" {
			err = errors.Join(err, h.addSameReview(r.Context(), &page, row, offers))
		}
	}
	followPress(r, &page.Frame, len(page.Asks) > 0)
	return page, err
}

// askedPass returns the plan whose number is in the request's path: 0 is an apply's first plan, and later ones plan
// some roots again. a may be nil.
func askedPass(r *http.Request, a *applying.Apply) (int, *applying.Pass, error) {
	if a == nil {
		return 0, nil, store.ErrNotFound
	}
	passes := append([]*applying.Pass{&a.Pass}, a.Further()...)
	n, err := strconv.Atoi(chi.URLParam(r, "pass"))
	if err != nil || n < 0 || n >= len(passes) || passes[n].Set == nil {
		return 0, nil, store.ErrNotFound
	}
	return n, passes[n], nil
}

// passPlan returns the page of one of a run's plans. 0 is the first, and later ones plan some roots again.
func (h *runPages) passPlan(r *http.Request) (pages.Page, error) {
	row, kept, repo, err := h.catalog.runToShow(r)
	if err != nil {
		return nil, err
	}
	n, p, err := askedPass(r, kept.Apply)
	if err != nil {
		return nil, err
	}
	page := pages.Plan{
		Frame: h.out.frame(r, runTitle(storage.Summary(kept), row.Commit)+": plan", "runs"), Repo: repo.FullName(), RepoURL: repo.HTMLURL, Env: row.Env,
		Head:   row.Commit,
		Digest: p.State.Digest.String(), RunURL: fmt.Sprintf("/runs/%d", row.ID),
	}
	switch {
	case n == 0:
		page.Digest = kept.Apply.Report.Digest.String()
		page.Groups, page.Fallbacks = pages.GroupsOf(kept.Apply.Report), pages.FallbacksOf(kept.Apply.Report)
	case p.Round > 0:
		page.Title += fmt.Sprintf(", round %d", p.Round)
	case p.Wave > 0:
		page.Title += fmt.Sprintf(", wave %d", p.Wave)
	}
	page.Query, page.Expanded, page.Warnings = query(r), r.URL.Query().Has("expand"), p.Set.Warnings
	page.Fill(p.Set.Document, p.Set.Details())
	newest, err := h.facts.Runs.Newest(r.Context(), row.RunTarget)
	if err != nil || newest.ID != row.ID || kept.Status == hosting.RunRunning || page.Query != "" {
		return page, err
	}
	shown := shownRun{row: row, repo: repo, a: kept.Apply, rep: kept.Apply.Report}
	shown.pulls, err = h.catalog.runPulls(r, row, kept, repo)
	if err != nil {
		return nil, err
	}
	page.Asks = slices.DeleteFunc(shown.waits(), func(g pages.Gate) bool { return g.PlanURL != shown.plan(n) })
	for i := range page.Asks {
		g := &page.Asks[i]
		page.Digest, g.PlanURL = g.Digest, ""
		h.offerer.offers(r, &page.Frame, repo, runURL(row.ID), commands.Press{Run: kept}).gate(g, "")
	}
	return page, nil
}

func planProblem(r report.Report) string {
	if r.Message != "" {
		return r.Message
	}
	return "Nothing was planned."
}
