package httpd

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/sql/store"
)

// unapplied lists the merged pull requests that wait in some repositories, oldest first.
func (h *overviewPages) unapplied(ctx context.Context, repos []store.Repo) (rows []pages.Unapplied, _ error) {
	all, err := storage.Unapplied(ctx, h.facts.DB)
	for _, u := range all {
		i := slices.IndexFunc(repos, func(repo store.Repo) bool { return repo.Key() == u.RepoKey })
		if i < 0 {
			continue
		}
		rows = append(rows, pages.Unapplied{
			Repo: repos[i].FullName(), Number: u.Number, Title: u.Title, URL: hosting.PullPath(u.RepoKey, u.Number), Env: u.Env, Project: u.Project,
			MergedAt: u.MergedAt, Reason: string(u.Reason), Status: wording(repos[i].Instance).text(u.Status), NeedsOperator: u.Reason.NeedsOperator(),
		})
	}
	return rows, err
}
