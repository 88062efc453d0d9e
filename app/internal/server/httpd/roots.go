package httpd

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/sql/store"
)

// repoRoots is a repository's roots, with what the database adds to them.
type repoRoots struct {
	inventory.Repo

	stored store.Repo
	runs   map[inventory.Place]storage.ListedRun
	drift  []storage.Drift
	// standings has the status of each environment's roots, in their order.
	standings map[inventory.Place][]rootStanding
	// err is why nothing could be read. Problems then has a line without its text.
	err error
}

func placeQuery(repoKey, env, projectName string) string {
	q := url.Values{"repo": {repoKey}, "env": {env}}
	if projectName != "" {
		q.Set("member", projectName)
	}
	return q.Encode()
}

func rootQuery(place, name string) string { return place + "&name=" + url.QueryEscape(name) }

func repoOfQuery(r *http.Request) (string, error) { return r.URL.Query().Get("repo"), nil }

// rootReader reads roots and their history from a repository's clone and ledger.
type rootReader struct {
	catalog   *catalog
	facts     *storage.Facts
	inventory *inventory.Reader
	log       *slog.Logger
}

// readRoots reads the viewer's repositories, or the one repository and environment that the URL names.
func (rr *rootReader) readRoots(r *http.Request) ([]repoRoots, error) {
	q := r.URL.Query()
	repos, reposErr := rr.catalog.readableRepos(r)
	newest, err := rr.catalog.newestRuns(r)
	if err := errors.Join(reposErr, err); err != nil {
		return nil, err
	}
	repos = slices.DeleteFunc(repos, func(repo store.Repo) bool { return q.Has("repo") && q.Get("repo") != repo.Key() })
	return rr.readRootsOf(r.Context(), repos, newest, func(at inventory.Place) bool {
		return !q.Has("env") || at.Env == q.Get("env") && at.Project == q.Get("member")
	})
}

// readRootsOf reads the wanted environments of some repositories, and returns those in the same order.
func (rr *rootReader) readRootsOf(ctx context.Context, repos []store.Repo, newest []storage.ListedRun, wanted func(inventory.Place) bool) ([]repoRoots, error) {
	drift, driftErr := rr.facts.AllDrift(ctx, newest)
	subjects, subjectsErr := rr.facts.Subjects.ToSettle(ctx)
	merges, err := rr.storedStandings(ctx, subjects)
	if err := errors.Join(driftErr, subjectsErr, err); err != nil || rr.inventory == nil {
		return nil, err
	}
	branches := inventory.Branches(subjects)
	all := make([]repoRoots, len(repos))
	var reading errgroup.Group
	reading.SetLimit(4)
	for i, repo := range repos {
		reading.Go(func() error {
			all[i] = rr.rootsOf(ctx, repo, branches[repo.Key()], newest)
			all[i].drift = drift[repo.Key()]
			all[i].Envs = slices.DeleteFunc(all[i].Envs, func(e inventory.Env) bool { return !wanted(e.Place) })
			return errors.Join(ctx.Err(), rr.deriveRoots(ctx, &all[i], merges[repo.Key()]))
		})
	}
	return all, reading.Wait()
}

const repoUnread = "Cannot read the repository. The server log has the reason."

// rootsOf reads the roots of one repository. It reports an error as a problem, so that the other repositories are still
// listed.
func (rr *rootReader) rootsOf(ctx context.Context, repo store.Repo, branches []string, newest []storage.ListedRun) repoRoots {
	key, runs := repo.Key(), map[inventory.Place]rootstate.Run{}
	out := repoRoots{stored: repo, runs: map[inventory.Place]storage.ListedRun{}}
	for _, run := range newest {
		if at := (inventory.Place{Env: run.Env, Project: run.Project}); run.RepoKey == key {
			out.runs[at], runs[at] = run, rootstate.Run{Commit: run.Commit, Status: run.RunSummary.Status, Verdict: run.Verdict}
		}
	}
	read, err := parallel.Catch(func() (inventory.Repo, error) { return rr.inventory.Read(ctx, key, branches, runs) })
	out.Repo = read
	if err != nil && ctx.Err() == nil && !errors.Is(err, store.ErrNotFound) { // ErrNotFound means no longer served
		rr.log.Error("reading roots", "repository", repo.FullName(), "error", err)
		out.err = err
		out.Problems = append(out.Problems, repoUnread)
	}
	return out
}

func (repo repoRoots) view(env inventory.Env, links pullLinks) pages.RootGroup {
	at := placeQuery(repo.stored.Key(), env.Env, env.Project)
	g := pages.RootGroup{
		Repo: repo.stored.FullName(), Env: env.Env, Project: env.Project, InCI: env.Settings.InCI(),
		ListURL: "/roots?" + at, GraphURL: "/graph?" + at,
	}
	if run, found := repo.runs[env.Place]; found && !g.InCI {
		g.RunURL = runURL(run.ID)
	}
	var drift map[string]string
	for _, d := range repo.drift {
		if d.Env == env.Env && d.Project == env.Project {
			g.Drift, drift = driftOf(d), driftByRoot(d)
		}
	}
	merge := func(m inventory.Merge) pages.Merge {
		shown := pages.Merge{Commit: m.Commit, Unsure: m.Unsure}
		if m.Pull != 0 {
			shown.Pulls = links.to(repo.stored, m.Pull)
		}
		return shown
	}
	for i, root := range env.Roots {
		now := repo.standings[env.Place][i]
		row := pages.RootRow{
			Name: root.Name, Dir: root.Dir, URL: "/root?" + rootQuery(at, root.Name), Needs: root.Needs, Depth: root.Depth,
			Status: string(now.State), Reason: wording(repo.stored.Instance).text(now.Reason), Applied: merge(root.Applied), Drift: drift[root.Name],
		}
		for _, m := range root.Pending {
			row.Pending = append(row.Pending, merge(m))
		}
		if now.Running && now.run != 0 {
			row.RunURL = runURL(now.run)
		} else if slices.Contains([]rootstate.State{rootstate.Failed, mergestatus.RootCancelled, rootstate.Waiting, rootstate.Applying}, now.State) {
			row.RunURL = g.RunURL
		}
		if row.Drift == "drifted" {
			row.CorrectionURL = g.Drift.RunURL
		}
		g.Roots = append(g.Roots, row)
	}
	return g
}

func (h *rootPages) roots(r *http.Request) (pages.Page, error) {
	repos, err := h.reader.readRoots(r)
	if err != nil {
		return nil, err
	}
	page, links := pages.Roots{Frame: h.out.frame(r, "Roots", "roots"), Scope: scopeOf(r)}, pullLinks{}
	page.Graph = r.URL.Path == "/graph"
	if page.Graph {
		page.Title, page.Section = "Dependencies", "graph"
	}
	for _, repo := range repos {
		for _, problem := range repo.Problems {
			page.Problems = append(page.Problems, repo.stored.FullName()+": "+problem)
		}
		for _, env := range repo.Envs {
			page.Groups = append(page.Groups, repo.view(env, links))
		}
	}
	// Deciding which buttons work costs requests to the forge, so a list of several environments only links to them.
	if len(repos) == 1 && len(page.Groups) == 1 {
		repo, g := repos[0].stored, &page.Groups[0]
		g.Freeze = h.offerer.offers(r, &page.Frame, repo, "/roots", inEnv(g.Env)).freezeEnv(g.Env, "?"+placeQuery(repo.Key(), g.Env, g.Project))
	}
	err = links.fill(r.Context(), h.facts)
	words := filterOf(r)
	for i, g := range page.Groups {
		page.Groups[i].Roots = slices.DeleteFunc(g.Roots, func(row pages.RootRow) bool {
			pulls := slices.Clip(row.Applied.Pulls)
			for _, m := range row.Pending {
				pulls = append(pulls, m.Pulls...)
			}
			return !words.besides(row.Status, note.Plain(row.Reason), row.Drift).matches(pulls, g.Repo, g.Env, g.Project, row.Name, row.Dir)
		})
	}
	page.Groups = slices.DeleteFunc(page.Groups, func(g pages.RootGroup) bool { return len(g.Roots) == 0 })
	return page, err
}

// scopeOf returns the parameters that a filter form must repeat.
func scopeOf(r *http.Request) map[string]string {
	scope := map[string]string{}
	for _, name := range []string{"repo", "env", "member", "name"} {
		if value := r.URL.Query().Get(name); value != "" {
			scope[name] = value
		}
	}
	return scope
}
