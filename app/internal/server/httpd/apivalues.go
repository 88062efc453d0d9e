package httpd

import (
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/sql/store"
)

// No template redacts the API's output, so all text from a repository, a forge or a tool goes through note.Plain here.

func apiRef(repo store.Repo) api.RepositoryRef {
	return api.RepositoryRef{ID: repo.Key(), Forge: repo.Instance.Host, Name: note.Plain(repo.FullName())}
}

func apiPlace(repo store.Repo, env, projectName string) api.Place {
	return api.Place{Repository: apiRef(repo), Env: note.Plain(env), Project: note.Plain(projectName)}
}

// apiNames returns names with secrets masked. It never returns nil, so that an empty list is not null in JSON.
func apiNames(names []string) []string {
	out := make([]string, len(names))
	for i, name := range names {
		out[i] = note.Plain(name)
	}
	return out
}

func apiPulls(links []*pages.PullLink) []api.Pull {
	out := make([]api.Pull, len(links))
	for i, link := range links {
		out[i] = api.Pull{Number: link.Number, Title: note.Plain(link.Title), Author: note.Plain(link.Author), URL: link.URL}
	}
	return out
}

func apiMerge(m pages.Merge) api.Merge {
	out := api.Merge{Commit: m.Commit, Unsure: m.Unsure}
	if len(m.Pulls) > 0 {
		out.Pull = apiPulls(m.Pulls)[0]
	}
	return out
}
