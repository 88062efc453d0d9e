package httpd

import (
	"net/http"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/sql/store"
)

func (h *apiHandlers) apiPull(r *http.Request, q *api.Query) (api.PullDetail, error) {
	number, err := pathID(r)
	if err != nil {
		return api.PullDetail{}, api.BadParameter("id", "want a positive number")
	}
	repos, err := h.catalog.readableRepos(r)
	switch {
	case err != nil:
		return api.PullDetail{}, err
	case q.Repository == "":
		return api.PullDetail{}, api.BadParameter("repository", "missing; give OWNER/NAME or the id of a repository")
	case len(repos) == 0:
		return api.PullDetail{}, store.ErrNotFound
	case len(repos) > 1:
		return api.PullDetail{}, api.BadParameter("repository", "several forges have this name; give its id, or the parameter forge")
	}
	p, err := h.catalog.readPull(r.Context(), repos[0], int(number))
	if err != nil {
		return api.PullDetail{}, err
	}
	return h.apiPullOf(p), nil
}

func (h *apiHandlers) apiPullOf(p storedPull) api.PullDetail {
	first := p.states[0]
	plain := func(markdown string) string { return note.Plain(note.PlainState(markdown)) }
	out := api.PullDetail{
		Pull:       api.Pull{Number: p.number, Title: note.Plain(first.Title), Author: note.Plain(first.Author), URL: pullURL(p.repo, p.number)},
		Repository: apiRef(p.repo), State: string(p.status()), Head: first.Head, Branch: note.Plain(first.BaseBranch), MergedBy: note.Plain(p.page.MergedBy),
		Summary: plain(p.page.Heading), Next: note.Plain(p.page.Step), PageURL: h.options.URL(hosting.PullPath(p.repo.Key(), p.number)), Timeline: []api.Event{},
	}
	for _, state := range p.states {
		row := state.Row
		env := api.PullEnv{
			Env: note.Plain(state.Env), Project: note.Plain(state.Project), Phase: string(row.Phase), State: plain(row.State),
			ApprovedBy: apiNames(strings.Fields(row.ApprovedBy)), RunID: state.RunID, URL: row.URL,
		}
		if c := row.Changes; c.Complete {
			env.Changes = &api.PullChanges{Changes: api.Changes{Create: c.Add, Update: c.Change, Replace: c.Replace, Delete: c.Destroy}, Import: c.Import, Forget: c.Forget}
		}
		out.Envs = append(out.Envs, env)
	}
	for _, e := range p.page.Events {
		out.Timeline = append(out.Timeline, api.Event{At: e.At, Env: note.Plain(e.Env), Project: note.Plain(e.Project), Text: plain(e.Text)})
	}
	return out
}
