package httpd

import (
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

var errRootsUnread = errors.New("cannot read the roots")

// apiRoots lists roots. It has to fetch each repository, so it reads only as many as fill the page.
func (h *apiHandlers) apiRoots(r *http.Request, q *api.Query) (api.Roots, error) {
	const atOnce = 4
	repos, reposErr := h.catalog.readableRepos(r)
	newest, err := h.catalog.allNewestRuns(r)
	if err := errors.Join(reposErr, err); err != nil {
		return api.Roots{}, err
	}
	repos = slices.DeleteFunc(repos, func(repo store.Repo) bool { return q.Passed(apiRef(repo)) })
	slices.SortFunc(repos, func(a, b store.Repo) int { return apiRef(a).Compare(apiRef(b)) })
	page := api.Roots{Page: api.PageOf[api.Root](q, nil), Problems: []api.Problem{}}
	for some := range slices.Chunk(repos, atOnce) {
		read, err := h.reader.readRootsOf(r.Context(), some, newest, func(at inventory.Place) bool { return q.HasEnv(at.Env) })
		if err != nil {
			return page, err
		}
		for _, repo := range read {
			if err := h.addRoots(r, q, &page, repo); err != nil || page.NextCursor != "" {
				return page, err
			}
		}
	}
	return page, nil
}

// addRoots adds a repository's roots to a page, and fails if nothing of it could be read. A deleted repository is only
// listed as a problem, or the list would always fail.
func (h *apiHandlers) addRoots(r *http.Request, q *api.Query, page *api.Roots, repo repoRoots) error {
	ref := apiRef(repo.stored)
	if repo.err != nil && !errors.Is(repo.err, forges.ErrNotFound) {
		return fmt.Errorf("%w of %s; the server log has the reason", errRootsUnread, ref.Name)
	}
	for _, problem := range repo.Problems {
		page.Problems = append(page.Problems, api.Problem{Repository: ref, Message: note.Plain(problem)})
	}
	links := pullLinks{}
	groups := make([]pages.RootGroup, len(repo.Envs))
	for i, env := range repo.Envs {
		groups[i] = repo.view(env, links)
	}
	if err := links.fill(r.Context(), h.facts); err != nil {
		return err
	}
	for _, g := range groups {
		for _, row := range g.Roots {
			page.Items = append(page.Items, h.apiRoot(apiPlace(repo.stored, g.Env, g.Project), row))
		}
	}
	page.Page = api.PageOf(q, page.Items)
	return nil
}

func (h *apiHandlers) apiRoot(at api.Place, row pages.RootRow) api.Root {
	root := api.Root{
		Place: at, Name: note.Plain(row.Name), Dir: note.Plain(row.Dir), Needs: apiNames(row.Needs), Status: row.Status, Reason: note.Plain(row.Reason),
		Applied: apiMerge(row.Applied), Pending: make([]api.Merge, len(row.Pending)), Drift: row.Drift, URL: h.options.URL(row.URL), RunURL: h.options.URL(row.RunURL),
	}
	for i, m := range row.Pending {
		root.Pending[i] = apiMerge(m)
	}
	return root
}
