package httpd

import (
	"context"
	"errors"
	"net/http"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/sql/store"
)

// apiRuns lists runs. It pages without readable, whose cursor could reveal the ID of a run that the viewer may not
// see.
func (h *apiHandlers) apiRuns(r *http.Request, q *api.Query) (api.Page[api.Run], error) {
	repos, reposErr := h.catalog.reposByKey(r.Context())
	latest, err := h.catalog.allNewestRuns(r)
	if err := errors.Join(reposErr, err); err != nil || len(latest) == 0 {
		return api.PageOf[api.Run](q, nil), err
	}
	newest := map[store.RunTarget]int64{}
	for _, run := range latest {
		newest[run.RunTarget] = run.ID
	}
	var runs []storage.ListedRun
	err = h.catalog.scanRuns(r.Context(), q.BeforeRun(), func(run storage.ListedRun) bool {
		if viewerOf(r).reads(run.RepoKey) && q.HasEnv(run.Env) && (q.Status == "" || q.Status == lineOf(run, newest[run.RunTarget], nil).Status) {
			runs = append(runs, run)
		}
		return len(runs) <= q.Limit
	})
	items, itemsErr := h.apiRunsOf(r.Context(), runs, repos, newest)
	return api.PageOf(q, items), errors.Join(err, itemsErr)
}

func (h *apiHandlers) apiRunsOf(ctx context.Context, runs []storage.ListedRun, repos map[string]store.Repo, newest map[store.RunTarget]int64) ([]api.Run, error) {
	links := pullLinks{}
	lines := make([]pages.RunLine, len(runs))
	for i, run := range runs {
		lines[i] = lineOf(run, newest[run.RunTarget], links.to(repos[run.RepoKey], run.Numbers()...))
	}
	changes, err := h.catalog.facts.Changes(ctx, runs)
	err = errors.Join(err, links.fill(ctx, h.facts))
	items := make([]api.Run, len(runs))
	for i, run := range runs {
		repo := repos[run.RepoKey]
		words := wording(repo.Instance)
		items[i] = api.Run{
			ID: run.ID, Place: apiPlace(repo, run.Env, run.Project), Branch: note.Plain(run.Branch), Commit: run.Commit, Status: lines[i].Status,
			Verdict: note.Plain(withChanges(words.text(run.Verdict), run.RunSummary.Status, changes[run.ID], words)), Correction: run.Correction, Roots: apiNames(run.RootNames()),
			Pulls: apiPulls(lines[i].Merge.Pulls), StartedAt: run.Created.UTC(), URL: h.options.URL(lines[i].URL), Changed: apiChanged(changes[run.ID], words),
		}
		if run.Run.Status != string(hosting.RunRunning) {
			items[i].EndedAt = run.Updated.UTC()
		}
	}
	return items, err
}

func (h *apiHandlers) apiRun(r *http.Request, _ *api.Query) (api.RunDetail, error) {
	row, kept, repo, err := h.catalog.runToShow(r)
	if err != nil {
		return api.RunDetail{}, err
	}
	if !viewerOf(r).reads(row.RepoKey) { // an operator's query selected another forge
		return api.RunDetail{}, errNoAccess
	}
	newest, err := h.facts.Runs.Newest(r.Context(), row.RunTarget)
	if err != nil {
		return api.RunDetail{}, err
	}
	listed := storage.Listed(row, kept)
	runs, err := h.apiRunsOf(r.Context(), []storage.ListedRun{listed}, map[string]store.Repo{row.RepoKey: repo}, map[store.RunTarget]int64{row.RunTarget: newest.ID})
	rep := reportOf(kept)
	markRunning(rep, kept.Apply.Passes())
	page := pages.Run{Members: pages.MembersOf(runview.WithPendingCounts(kept.Apply, rep), runview.ApproversByRoot(kept.Apply))}
	markCancelled(&page, rep)
	wording(repo.Instance).run(&page)
	detail := api.RunDetail{Run: runs[0], Message: note.Plain(wording(repo.Instance).text(rep.Message)), Results: make([]api.Result, len(page.Members))}
	for i, m := range page.Members {
		detail.Results[i] = api.Result{Root: note.Plain(m.Name), Status: m.Status, Remark: note.Plain(m.Remark), Error: note.Plain(m.Error)}
		if !m.Unknown {
			detail.Results[i].Changes = &api.Changes{Create: m.Create, Update: m.Update, Replace: m.Replace, Delete: m.Delete}
		}
	}
	return detail, err
}
