package httpd

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/auditing"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/sql/store"
)

// rootPages serves the list of roots, their graph, and the page of each.
type rootPages struct {
	catalog   *catalog
	offerer   *offerer
	out       *renderer
	reader    *rootReader
	facts     *storage.Facts
	inventory *inventory.Reader
}

func (h *rootPages) root(r *http.Request) (pages.Page, error) {
	q := r.URL.Query()
	if !q.Has("repo") || !q.Has("env") {
		return nil, store.ErrNotFound
	}
	repos, err := h.reader.readRoots(r)
	if err != nil {
		return nil, err
	}
	for _, repo := range repos {
		for _, env := range repo.Envs {
			if i := slices.IndexFunc(env.Roots, func(root inventory.Root) bool { return root.Name == q.Get("name") }); i >= 0 {
				return h.rootPage(r, repo, env, i)
			}
		}
		if len(repo.Problems) > 0 {
			return pages.Message{Frame: h.out.frame(r, "Cannot read this root", "roots"), Text: strings.Join(repo.Problems, "\n")}, nil
		}
	}
	if len(repos) == 0 || repos[0].Client == nil || q.Get("name") == "" {
		return nil, store.ErrNotFound
	}
	return h.removedRoot(r, repos[0], inventory.Place{Env: q.Get("env"), Project: q.Get("member")}, q.Get("name"))
}

// removedRoot shows the history of a root that nothing declares. Without one, it is not found.
func (h *rootPages) removedRoot(r *http.Request, repo repoRoots, at inventory.Place, name string) (pages.Page, error) {
	ctx, links := r.Context(), pullLinks{}
	ledger, err := h.inventory.Ledger(ctx, repo.stored.Key())
	if err != nil {
		return nil, err
	}
	repo.Client = ledger.Client
	known, err := h.reader.readRoot(r, repo, inventory.Env{Place: at, Declaration: ledger.Declaration}, inventory.Root{Name: name}, nil)
	if err != nil {
		return nil, err
	}
	if known.Total == 0 {
		return nil, store.ErrNotFound
	}
	page := pages.Root{Frame: h.out.frame(r, name+" in "+at.Env, "roots"), Removed: true, Scope: scopeOf(r), Problems: known.Warnings}
	page.Group = pages.RootGroup{Repo: repo.stored.FullName(), Env: at.Env, Project: at.Project}
	page.Row = pages.RootRow{Name: name, URL: "/root?" + rootQuery(placeQuery(repo.stored.Key(), at.Env, at.Project), name)}
	links.toChanges(repo.stored, known)
	runs, runsErr := h.facts.RecentRuns(ctx, store.RunTarget{RepoKey: repo.stored.Key(), Env: at.Env, Project: at.Project})
	if err := errors.Join(runsErr, links.fill(ctx, h.facts)); err != nil {
		return nil, err
	}
	addHistory(r, &page, known, repo.stored, runs, links)
	return page, nil
}

func (h *rootPages) rootPage(r *http.Request, repo repoRoots, env inventory.Env, index int) (pages.Page, error) {
	ctx, links, name := r.Context(), pullLinks{}, env.Roots[index].Name
	group, words := repo.view(env, links), wording(repo.stored.Instance)
	page := pages.Root{Frame: h.out.frame(r, name+" in "+env.Env, "roots"), Group: group, Row: group.Roots[index], Scope: scopeOf(r)}
	at := "?" + rootQuery(placeQuery(repo.stored.Key(), env.Env, env.Project), name)
	page.Freeze = h.offerer.offers(r, &page.Frame, repo.stored, "/roots", inEnv(env.Env)).freeze(name, page.Row.Status == string(rootstate.Frozen), at)
	if check := button(r, repo.stored.Key(), "/roots", actionDrift, "Check for drift"); check.URL != "" && !group.InCI {
		check.URL += at
		page.CheckDrift = check
	}
	if r.URL.Query().Get("requested") == actionDrift { // refresh slowly, because the page fetches the repository
		page.Refresh = lookAgain
		page.Every = lookAgain
	}
	runs, err := h.facts.RecentRuns(ctx, store.RunTarget{RepoKey: repo.stored.Key(), Env: env.Env, Project: env.Project})
	if err != nil {
		return nil, err
	}
	var newest int64
	if len(runs) > 0 {
		newest = runs[0].ID
	}
	listed := slices.DeleteFunc(slices.Clone(runs), func(run storage.ListedRun) bool {
		return !asksForAllRuns(r) && slices.Contains(run.RootNames(), name) && isIdle(run, newest)
	})
	if len(listed) < len(runs) {
		page.AllRunsURL = page.Row.URL + "&" + allRuns + "=1"
	}
	page.Runs, err = h.catalog.runsOfRoot(ctx, repo.stored, name, listed, newest, links)
	if err != nil {
		return nil, err
	}
	if page.Row.RunURL != "" {
		run, err := h.facts.Run(ctx, repo.runs[env.Place].ID)
		if err != nil {
			return nil, err
		}
		for _, m := range run.Apply.Report.Members {
			if m.Member == name {
				page.Error = words.output(m.Error)
			}
		}
	}
	page.Problems = slices.Clone(repo.Problems)
	page.Contents = usesOf(env.Roots[index], env, group)
	err = h.addChanges(r, &page, repo, env, env.Roots[index], runs, links)
	return page, err
}

// addChanges adds a root's resources and history, and fills links.
func (h *rootPages) addChanges(r *http.Request, page *pages.Root, repo repoRoots, env inventory.Env, root inventory.Root, runs []storage.ListedRun, links pullLinks) error {
	ctx := r.Context()
	known, readErr := h.reader.readRoot(r, repo, env, root, runs)
	if readErr != nil { // without the history, a plan would list destroyed resources
		page.Problems = append(page.Problems, "Cannot read the history: "+h.inventory.Stage.Words(ctx, readErr))
		page.Contents.Incomplete = true
		return links.fill(ctx, h.facts)
	}
	page.Problems = append(page.Problems, known.Warnings...)
	links.toChanges(repo.stored, known)
	plans, err := h.storedPlans(ctx, repo.stored, env.Place, root, known.Names, runs)
	if err := errors.Join(err, links.fill(ctx, h.facts)); err != nil {
		return err
	}
	known.Facts.Plans = append(known.Facts.Plans, plans...)
	all, complete := listResources(known.Facts)
	page.Contents.Incomplete = !complete
	addResources(r, page, all, repo.stored, links)
	addHistory(r, page, known, repo.stored, runs, links)
	return nil
}

// readRoot returns what the ledger says about a root, for the request's filter.
func (rr *rootReader) readRoot(r *http.Request, repo repoRoots, env inventory.Env, root inventory.Root, runs []storage.ListedRun) (auditing.Root, error) {
	index, err := rr.openIndex(r.Context(), repo.stored, rr.shelfOf(repo.stored), repo.Client, env.Declaration)
	if err != nil {
		return auditing.Root{}, err
	}
	q := auditing.RootQuery{Filter: auditing.Filter{Env: env.Env, Project: env.Project, Root: root.Name, Address: query(r)}, Applied: root.Applied.Commit}
	for _, run := range runsWithPlans(root, runs) {
		q.Commits = append(q.Commits, run.Commit)
	}
	return index.Root(r.Context(), q)
}

// toChanges adds the pull requests of a root's history and resources.
func (l pullLinks) toChanges(repo store.Repo, known auditing.Root) {
	for _, c := range known.Newest {
		l.to(repo, c.Pulls...)
	}
	for _, c := range known.Facts.Changes {
		l.to(repo, c.Pulls...)
	}
}

// addHistory adds the page of changes that the request asks for. links must already have their pull requests loaded.
func addHistory(r *http.Request, page *pages.Root, known auditing.Root, repo store.Repo, runs []storage.ListedRun, links pullLinks) {
	words, asked := wording(repo.Instance), filterOf(r)
	history := known.Changes
	if len(history) == 0 { // no resource has exactly that address, so search for the words
		history = slices.DeleteFunc(known.Newest, func(c auditing.Change) bool {
			return !asked.matches(links.to(repo, c.Pulls...), append(words.names(c.Approvers), c.Address, c.From)...)
		})
	}
	page.Total = len(history)
	if len(asked) == 0 {
		page.Total = known.Total
	}
	for _, c := range history[:min(len(history), auditing.NewestChanges)] {
		page.History = append(page.History, pages.AppliedChange{
			At: timeOf(c.Timestamp), Address: c.Address, Action: c.Action, Attributes: c.Attributes, Approvers: words.approvers(c.Approvers), Remark: words.text(c.Remark),
			Merge: pages.Merge{Commit: c.Commit, Pulls: links.to(repo, c.Pulls...)}, RunURL: runOfChange(c, runs),
		})
	}
}

// runsOfRoot lists the newest runs of an environment that had something to apply in a root.
func (c *catalog) runsOfRoot(ctx context.Context, repo store.Repo, root string, runs []storage.ListedRun, newest int64, links pullLinks) (lines []pages.RunLine, _ error) {
	const most = 10
	shown := slices.DeleteFunc(slices.Clone(runs), func(run storage.ListedRun) bool { return !slices.Contains(run.RootNames(), root) })
	shown = shown[:min(most, len(shown))]
	changes, err := c.facts.Changes(ctx, unfinished(shown))
	words := wording(repo.Instance)
	for _, run := range shown {
		run.Verdict = withChanges(words.text(run.Verdict), run.RunSummary.Status, changes[run.ID], words)
		line := lineOf(run, newest, links.to(repo, run.Numbers()...))
		if line.Status != string(report.Applied) && slices.Contains(strings.Split(run.Applied, "\n"), root) {
			line.Status = string(report.Applied)
			line.Verdict = "other roots of this run did not finish"
		}
		lines = append(lines, line)
	}
	return lines, err
}

// runOfChange returns the page of the run that made a change, or "". A commit can have several runs.
func runOfChange(c auditing.Change, runs []storage.ListedRun) string {
	for _, run := range runs {
		if run.Commit == c.Commit && run.StartedAt == c.Timestamp {
			return runURL(run.ID)
		}
	}
	return ""
}
