package httpd

import (
	"context"
	"net/http"
	"strconv"

	"github.com/go-chi/chi/v5"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

// shownRepair is a repair, a request to replace resources, correct drift or release a lock, as pages show it. Its apply
// is nil unless it waits.
type shownRepair struct {
	shownRun

	request record.Repair
}

func (gr *gateReader) showRepair(repo store.Repo, at store.RunTarget, stored reconciling.StoredRepair, links pullLinks) shownRepair {
	request := stored.Request
	shown := shownRun{row: store.Run{RunTarget: at, Updated: request.At}, repo: repo, pulls: links.to(repo, request.PR)}
	if request.Open() && request.Expired(gr.facts.Now()) {
		request.Status = record.RepairExpired
	} else if stored.Apply != nil {
		shown.a = stored.Apply
		shown.rep = stored.Apply.Report
	}
	return shownRepair{shownRun: shown, request: request}
}

func (s shownRepair) pageURL() string {
	return reconciling.RepairPath(s.row.RepoKey, s.row.Project, s.request)
}

func (s shownRepair) title() string {
	return "Request for " + s.request.Env + " to " + s.request.Describe(func(text string) string { return text })
}

func placeOfRepair(r *http.Request) store.RunTarget {
	repoKey, env, projectName := reconciling.ParseRepairPlace(chi.URLParam(r, "place"))
	return store.RunTarget{RepoKey: repoKey, Env: env, Project: projectName}
}

func repoOfRepair(r *http.Request) (string, error) { return placeOfRepair(r).RepoKey, nil }

func (gr *gateReader) askedRepair(r *http.Request) (shownRepair, error) {
	at := placeOfRepair(r)
	repo, err := gr.repos.Get(r.Context(), at.RepoKey)
	if err != nil {
		return shownRepair{}, err
	}
	all, err := gr.facts.Repairs(r.Context(), at)
	if err != nil {
		return shownRepair{}, err
	}
	for _, stored := range all[at] {
		if strconv.Itoa(stored.Request.Number) == chi.URLParam(r, "id") {
			links := pullLinks{}
			shown := gr.showRepair(repo, at, stored, links)
			return shown, links.fill(r.Context(), gr.facts)
		}
	}
	return shownRepair{}, store.ErrNotFound
}

// repair serves the page of a repair. It refreshes only after a button press, because a new plan would replace the one
// that is being read.
func (h *runPages) repair(r *http.Request) (pages.Page, error) {
	shown, err := h.waits.askedRepair(r)
	if err != nil {
		return nil, err
	}
	page := pages.Repair{
		Frame: h.out.frame(r, shown.title(), "gates"), Repo: shown.repo.FullName(), Status: string(shown.request.Status),
		By: wording(shown.repo.Instance).name(shown.request.By), Pulls: shown.pulls,
	}
	if shown.a != nil {
		about := commands.Press{Run: hosting.Run{Apply: shown.a}, Approve: report.Line{Op: shown.rep.Op}}
		offers := h.offerer.offers(r, &page.Frame, shown.repo, shown.pageURL(), about)
		run := pages.Run{Asks: shown.waits()}
		shown.addPlans(&run, offers)
		page.Asks = run.Asks
	}
	followPress(r, &page.Frame, len(page.Asks) > 0)
	return page, nil
}

// repairPlan returns the page with one of a repair's plans in full, with a filter.
func (h *runPages) repairPlan(r *http.Request) (pages.Page, error) {
	shown, err := h.waits.askedRepair(r)
	if err != nil {
		return nil, err
	}
	_, p, err := askedPass(r, shown.a)
	if err != nil {
		return nil, err
	}
	page := pages.Plan{
		Frame: h.out.frame(r, shown.title()+": plan", "gates"), Repo: shown.repo.FullName(), RepoURL: shown.repo.HTMLURL, Env: shown.request.Env,
		Head: shown.rep.Head, Digest: p.Set.Document.Digest.String(), RunURL: shown.pageURL(),
		Query: query(r), Expanded: r.URL.Query().Has("expand"), Warnings: p.Set.Warnings,
	}
	page.Fill(p.Set.Document, p.Set.Details())
	return page, nil
}

func (h *buttons) pressOnRepair(w http.ResponseWriter, r *http.Request) {
	shown, err := h.waits.askedRepair(r)
	if err != nil {
		h.out.fail(w, r, err)
		return
	}
	h.press(w, r, shown.repo, commands.Press{Run: hosting.Run{Apply: shown.a}, URL: shown.pageURL()})
}

// waitingRepairs returns the gates of the repairs in the environments of some runs.
func (gr *gateReader) waitingRepairs(ctx context.Context, repos map[string]store.Repo, newest []storage.ListedRun) (gates []waitingGate, _ error) {
	targets := make([]store.RunTarget, len(newest))
	for i, run := range newest {
		targets[i] = run.RunTarget
	}
	all, err := gr.facts.Repairs(ctx, targets...)
	if err != nil {
		return nil, err
	}
	links := pullLinks{}
	for _, at := range targets {
		for _, stored := range all[at] {
			if shown := gr.showRepair(repos[at.RepoKey], at, stored, links); shown.a != nil {
				shown.url = shown.pageURL()
				shown.hasButtons = gr.hasSignIn(shown.repo)
				gates = append(gates, shown.waitingAs(api.RepairGate)...)
			}
		}
	}
	return gates, links.fill(ctx, gr.facts)
}
