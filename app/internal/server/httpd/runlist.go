package httpd

import (
	"cmp"
	"errors"
	"math"
	"net/http"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/sql/store"
)

// runLines lists the applies that match the filter, newest first. older is where the next page starts.
func (c *catalog) runLines(r *http.Request, limit int) (lines []pages.RunLine, older int64, err error) {
	repos, reposErr := c.reposByKey(r.Context())
	runs, err := c.newestRuns(r)
	if err := errors.Join(reposErr, err); err != nil {
		return nil, 0, err
	}
	newest := map[store.RunTarget]int64{}
	for _, run := range runs {
		newest[run.RunTarget] = run.ID
		if run.Overtaken != nil { // a newer run exists, but is not in the database
			newest[run.RunTarget] = math.MaxInt64
		}
	}
	type row struct {
		run  storage.ListedRun
		line pages.RunLine
	}
	words := filterOf(r)
	showsIdle := showsIdleRuns(r)
	rows, older, err := readable(r, limit, func(before int64, n int) ([]row, error) {
		runs, err := c.facts.ListRuns(r.Context(), before, n)
		rows, links := make([]row, len(runs)), pullLinks{}
		for i, run := range runs {
			run.Verdict = wording(repos[run.RepoKey].Instance).text(run.Verdict)
			rows[i] = row{run, lineOf(run, newest[run.RunTarget], links.to(repos[run.RepoKey], run.Numbers()...))}
		}
		return rows, errors.Join(err, links.fill(r.Context(), c.facts))
	}, func(row row) (int64, string, bool) {
		hidden := !showsIdle && isIdle(row.run, newest[row.run.RunTarget])
		return row.run.ID, row.run.RepoKey, !hidden && words.matchesRun(row.line)
	})
	var shown []storage.ListedRun
	for _, row := range rows {
		shown = append(shown, row.run)
	}
	changes, changesErr := c.facts.Changes(r.Context(), unfinished(shown))
	for _, row := range rows {
		row.line.Verdict = withChanges(row.line.Verdict, row.run.RunSummary.Status, changes[row.run.ID], wording(repos[row.run.RepoKey].Instance))
		lines = append(lines, row.line)
	}
	return lines, older, errors.Join(err, changesErr)
}

func lineOf(run storage.ListedRun, newest int64, pulls []*pages.PullLink) pages.RunLine {
	line := pages.RunLine{
		URL: runURL(run.ID), Repo: cmp.Or(run.RepoName, run.RepoKey), Env: run.Env, Project: run.Project, Stage: "apply", Status: statusOf(run.RunSummary),
		Title: runTitle(run.RunSummary, run.Commit),
		What:  project.Short(run.Commit), Verdict: run.Verdict, At: run.Created, Merge: &pages.Merge{Commit: run.Commit, Pulls: pulls},
	}
	if line.Status == "waiting" && newest > run.ID {
		line.Status = "superseded"
	}
	return line
}

func (f filter) matchesRun(l pages.RunLine) bool {
	merge := cmp.Or(l.Merge, &pages.Merge{Commit: l.What})
	return f.matches(merge.Pulls, merge.Commit, l.Title, l.Repo, l.Env, l.Project, l.Status, l.Verdict)
}
