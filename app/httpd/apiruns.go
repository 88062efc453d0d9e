package httpd

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/chant-bot/chant/app/facts"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/web"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/sql/store"
)

// scanRuns calls more with each run before an ID, newest first, until it returns false.
func (s *Server) scanRuns(ctx context.Context, before int64, more func(facts.ListedRun) bool) error {
	const batch = 500
	for {
		runs, err := s.Facts.ListRuns(ctx, before, batch)
		if err != nil {
			return err
		}
		for _, run := range runs {
			if !more(run) {
				return nil
			}
			before = run.ID
		}
		if len(runs) < batch {
			return nil
		}
	}
}

// allNewestRuns is newestRuns without its limit.
func (s *Server) allNewestRuns(r *http.Request) ([]facts.ListedRun, error) {
	runs, err := s.Facts.NewestRuns(r.Context(), mostTargets)
	if len(runs) == mostTargets {
		seen := map[store.RunTarget]bool{}
		for _, run := range runs {
			seen[run.RunTarget] = true
		}
		err = s.scanRuns(r.Context(), runs[len(runs)-1].ID, func(run facts.ListedRun) bool {
			if !seen[run.RunTarget] {
				seen[run.RunTarget] = true
				runs = append(runs, run)
			}
			return true
		})
	}
	return slices.DeleteFunc(runs, func(run facts.ListedRun) bool { return !viewerOf(r).reads(run.RepoKey) }), err
}

// apiRuns does not use readable, whose position can be the ID of a run that the viewer cannot read.
func (s *Server) apiRuns(r *http.Request, q *api.Query) (api.Page[api.Run], error) {
	repos, reposErr := s.reposByKey(r.Context())
	latest, err := s.allNewestRuns(r)
	if err := errors.Join(reposErr, err); err != nil || len(latest) == 0 {
		return api.PageOf[api.Run](q, nil), err
	}
	newest := map[store.RunTarget]int64{}
	for _, run := range latest {
		newest[run.RunTarget] = run.ID
	}
	var runs []facts.ListedRun
	err = s.scanRuns(r.Context(), q.BeforeRun(), func(run facts.ListedRun) bool {
		if viewerOf(r).reads(run.RepoKey) && q.HasEnv(run.Env) && (q.Status == "" || q.Status == lineOf(run, newest[run.RunTarget], nil).Status) {
			runs = append(runs, run)
		}
		return len(runs) <= q.Limit
	})
	items, itemsErr := s.apiRunsOf(r.Context(), runs, repos, newest)
	return api.PageOf(q, items), errors.Join(err, itemsErr)
}

func (s *Server) apiRunsOf(ctx context.Context, runs []facts.ListedRun, repos map[string]store.Repo, newest map[store.RunTarget]int64) ([]api.Run, error) {
	links := pullLinks{}
	lines := make([]web.RunLine, len(runs))
	for i, run := range runs {
		lines[i] = lineOf(run, newest[run.RunTarget], links.to(repos[run.RepoKey], run.Numbers()...))
	}
	changes, err := s.changesOf(ctx, runs)
	err = errors.Join(err, links.fill(ctx, s.Facts))
	items := make([]api.Run, len(runs))
	for i, run := range runs {
		repo := repos[run.RepoKey]
		words := wording(repo.Instance)
		items[i] = api.Run{
			ID: run.ID, Place: apiPlace(repo, run.Env, run.Member), Branch: note.Plain(run.Branch), Commit: run.Commit, Status: lines[i].Status,
			Verdict: note.Plain(withChanges(words.text(run.Verdict), run.RunSummary.Status, changes[run.ID], words)), Correction: run.Correction, Roots: apiNames(run.RootNames()),
			Pulls: apiPulls(lines[i].Merge.Pulls), StartedAt: run.Created.UTC(), URL: s.API.URL(lines[i].URL), Changed: apiChanged(changes[run.ID], words),
		}
		if run.Run.Status != string(hosting.RunRunning) {
			items[i].EndedAt = run.Updated.UTC()
		}
	}
	return items, err
}

func (s *Server) apiRun(r *http.Request, _ *api.Query) (api.RunDetail, error) {
	row, kept, repo, err := s.runToShow(r)
	if err != nil {
		return api.RunDetail{}, err
	}
	if !viewerOf(r).reads(row.RepoKey) { // an operator named another forge
		return api.RunDetail{}, errNoAccess
	}
	newest, err := s.Facts.Runs.Newest(r.Context(), row.RunTarget)
	if err != nil {
		return api.RunDetail{}, err
	}
	listed := facts.ListedRun{ListedRun: store.ListedRun{Run: row}, RunSummary: facts.Summary(kept)}
	runs, err := s.apiRunsOf(r.Context(), []facts.ListedRun{listed}, map[string]store.Repo{row.RepoKey: repo}, map[store.RunTarget]int64{row.RunTarget: newest.ID})
	rep := reportOf(kept)
	markRunning(rep, kept.Apply.Passes())
	page := web.Run{Members: web.MembersOf(rep, applying.ApproversByRoot(kept.Apply))}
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
