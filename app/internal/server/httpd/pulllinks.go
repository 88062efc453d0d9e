package httpd

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"path"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/sql/store"
)

// pullLinks collects the pull requests of a page, so that one query finds all titles and authors.
type pullLinks map[storage.PullKey]*pages.PullLink

func (l pullLinks) to(repo store.Repo, numbers ...int) (links []*pages.PullLink) {
	for _, n := range numbers {
		key := storage.PullKey{RepoKey: repo.Key(), Number: n}
		if l[key] == nil {
			l[key] = &pages.PullLink{Number: n, URL: pullURL(repo, n)}
		}
		links = append(links, l[key])
	}
	return links
}

// fill loads the title and author of every link that has been handed out.
func (l pullLinks) fill(ctx context.Context, f *storage.Facts) error {
	all, err := f.PullStates(ctx, slices.Collect(maps.Keys(l)))
	for key, states := range all {
		link := l[key]
		link.PageURL = hosting.PullPath(key.RepoKey, key.Number)
		for _, s := range states {
			link.Title = cmp.Or(link.Title, s.Title)
			link.Author = cmp.Or(link.Author, s.Author)
			if s.Superseded {
				link.Superseded = append(link.Superseded, path.Join(s.Project, s.Env))
			}
		}
	}
	return err
}

// gatePulls returns the pull requests on which each run can be approved. For a drift correction,
// that is the last one merged.
func (c *catalog) gatePulls(ctx context.Context, repos map[string]store.Repo, runs ...storage.ListedRun) (_ map[int64][]*pages.PullLink, err error) {
	var last map[store.RunTarget]int
	if slices.ContainsFunc(runs, func(run storage.ListedRun) bool { return run.Correction }) {
		if last, err = c.facts.LastPulls(ctx); err != nil {
			return nil, err
		}
	}
	links, byRun := pullLinks{}, map[int64][]*pages.PullLink{}
	for _, run := range runs {
		numbers := run.Numbers()
		if n := last[run.RunTarget]; run.Correction && n != 0 {
			numbers = []int{n}
		}
		byRun[run.ID] = links.to(repos[run.RepoKey], numbers...)
	}
	return byRun, links.fill(ctx, c.facts)
}

// runPulls is gatePulls for one run.
func (c *catalog) runPulls(r *http.Request, row store.Run, run hosting.Run, repo store.Repo) ([]*pages.PullLink, error) {
	listed := storage.Listed(row, run)
	pulls, err := c.gatePulls(r.Context(), map[string]store.Repo{row.RepoKey: repo}, listed)
	return pulls[row.ID], err
}
