package httpd

import (
	"cmp"
	"errors"
	"net/http"
	"slices"

	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/sql/store"
)

func (h *apiHandlers) apiRepositories(r *http.Request, q *api.Query) (api.Page[api.Repository], error) {
	repos, err := h.catalog.readableRepos(r)
	items := make([]api.Repository, len(repos))
	for i, repo := range repos {
		items[i] = api.Repository{RepositoryRef: apiRef(repo), URL: repo.HTMLURL, DefaultBranch: note.Plain(repo.DefaultBranch)}
	}
	return api.PageOf(q, items), err
}

func (h *apiHandlers) apiDrift(r *http.Request, q *api.Query) (api.Page[api.Drift], error) {
	repos, reposErr := h.catalog.readableRepos(r)
	newest, runsErr := h.catalog.allNewestRuns(r)
	checks, err := h.facts.AllDrift(r.Context(), newest)
	var items []api.Drift
	for _, repo := range repos {
		for _, d := range checks[repo.Key()] {
			if q.HasEnv(d.Env) {
				items = append(items, api.Drift{
					Place: apiPlace(repo, d.Env, d.Project), Commit: d.Commit, CheckedAt: d.CheckedAt.UTC(), CorrectedAt: d.CorrectedAt.UTC(),
					Drifted: apiNames(d.Roots), InSync: apiNames(d.InSync), Error: note.Plain(d.Error), RunID: d.RunID,
				})
			}
		}
	}
	return api.PageOf(q, items), errors.Join(reposErr, runsErr, err)
}

func (h *apiHandlers) apiGates(r *http.Request, q *api.Query) (api.Page[api.Gate], error) {
	repos, reposErr := h.catalog.readableRepos(r)
	newest, runsErr := h.catalog.allNewestRuns(r)
	_, ofPulls, pullsErr := h.waits.openPulls(r, repos)
	ofRuns, err := h.waits.waiting(r, repos, newest)
	byRepo := map[string][]waitingGate{}
	for _, g := range slices.Concat(ofPulls, ofRuns) {
		if q.HasEnv(g.at.Env) {
			byRepo[g.at.RepoKey] = append(byRepo[g.at.RepoKey], g)
		}
	}
	var items []api.Gate
	for _, repo := range repos {
		for _, g := range byRepo[repo.Key()] {
			items = append(items, h.apiGate(repo, g))
		}
	}
	return api.PageOf(q, items), errors.Join(reposErr, runsErr, pullsErr, err)
}

func (h *apiHandlers) apiGate(repo store.Repo, g waitingGate) api.Gate {
	out := api.Gate{
		Place: apiPlace(repo, g.at.Env, g.at.Project), Kind: g.kind, Op: note.Plain(g.Op), Name: note.Plain(g.Name), Title: note.Plain(g.Title),
		Digest: g.Digest, Shut: note.Plain(g.Shut), Pulls: apiPulls(g.Pulls), RunID: g.runID, Since: g.Since.UTC(), URL: h.options.URL(cmp.Or(g.RunURL, g.PlanURL)),
	}
	if g.Shut == "" {
		out.Approve = note.Plain(g.Approve)
	}
	if out.Approve != "" && g.SignFlags != "" {
		out.Approve += note.Plain(g.SignFlags) + " --approver <you>"
	}
	if w := g.Weight; w != nil {
		out.Changes = &api.Changes{Create: w.Create, Update: w.Update, Replace: w.Replace, Delete: w.Destroy}
	}
	return out
}
