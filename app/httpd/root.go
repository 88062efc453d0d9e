package httpd

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/facts"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/stages/auditing"
	"github.com/chant-bot/chant/app/web"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

// maxHistory is how many changes a root's page lists at once.
const maxHistory = 200

func (s *Server) root(r *http.Request) (web.Page, error) {
	q := r.URL.Query()
	if !q.Has("repo") || !q.Has("env") {
		return nil, store.ErrNotFound
	}
	repos, err := s.readRoots(r)
	if err != nil {
		return nil, err
	}
	for _, repo := range repos {
		for _, env := range repo.Envs {
			if i := slices.IndexFunc(env.Roots, func(root inventory.Root) bool { return root.Name == q.Get("name") }); i >= 0 {
				return s.rootPage(r, repo, env, i)
			}
		}
		if len(repo.Problems) > 0 {
			return web.Message{Frame: s.frame(r, "Cannot read this root", "roots"), Text: strings.Join(repo.Problems, "\n")}, nil
		}
	}
	return nil, store.ErrNotFound
}

func (s *Server) rootPage(r *http.Request, repo repoRoots, env inventory.Env, index int) (web.Page, error) {
	ctx, links, name := r.Context(), pullLinks{}, env.Roots[index].Name
	group, words := repo.view(env, links), wording(repo.stored.Instance)
	page := web.Root{Frame: s.frame(r, name+" in "+env.Env, "roots"), Group: group, Row: group.Roots[index], Scope: scopeOf(r)}
	at := "?" + rootQuery(placeQuery(repo.stored.Key(), env.Env, env.Member), name)
	page.Freeze = s.offers(r, &page.Frame, repo.stored, "/roots", inEnv(env.Env)).freeze(name, page.Row.Status == string(rootstate.Frozen), at)
	if check := button(r, repo.stored.Key(), "/roots", actionDrift, "Check for drift"); check.URL != "" && !group.InCI {
		check.URL += at
		page.CheckDrift = check
	}
	if r.URL.Query().Get("requested") == actionDrift { // not as often as a log, because the page fetches the repository
		page.Refresh = lookAgain
		page.Every = lookAgain
	}
	runs, err := s.Facts.RecentRuns(ctx, store.RunTarget{RepoKey: repo.stored.Key(), Env: env.Env, Member: env.Member})
	if err != nil {
		return nil, err
	}
	var newest int64
	if len(runs) > 0 {
		newest = runs[0].ID
	}
	listed := slices.DeleteFunc(slices.Clone(runs), func(run facts.ListedRun) bool {
		return !asksForAllRuns(r) && slices.Contains(run.RootNames(), name) && isIdle(run, newest)
	})
	if len(listed) < len(runs) {
		page.AllRunsURL = page.Row.URL + "&" + allRuns + "=1"
	}
	page.Runs, err = s.runsOfRoot(ctx, repo.stored, name, listed, newest, links)
	if err != nil {
		return nil, err
	}
	if page.Row.RunURL != "" {
		run, err := s.Facts.Run(ctx, repo.runs[env.Place].ID)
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
	err = s.addChanges(r, &page, repo, env, env.Roots[index], runs, links)
	return page, err
}

// addChanges adds a root's resources and history, and fills links.
func (s *Server) addChanges(r *http.Request, page *web.Root, repo repoRoots, env inventory.Env, root inventory.Root, runs []facts.ListedRun, links pullLinks) error {
	ctx := r.Context()
	known, readErr := auditing.ReadRoot(ctx, repo.Site, env.Declaration, auditing.Filter{Env: env.Env, Member: env.Member, Root: root.Name, Address: query(r)}, root.Applied.Commit)
	if readErr != nil { // a plan alone would show resources that were destroyed since
		page.Problems = append(page.Problems, "Cannot read the history: "+s.Roots.Stage.Words(ctx, readErr))
		page.Contents.Incomplete = true
		return links.fill(ctx, s.Facts)
	}
	page.Problems = append(page.Problems, known.Warnings...)
	for _, c := range known.All {
		links.to(repo.stored, c.Pulls...)
	}
	plans, err := s.storedPlans(ctx, repo.stored, env.Place, root, known.Names, runs)
	if err := errors.Join(err, links.fill(ctx, s.Facts)); err != nil {
		return err
	}
	known.Facts.Plans = append(known.Facts.Plans, plans...)
	all, complete := listResources(known.Facts)
	page.Contents.Incomplete = !complete
	addResources(r, page, all, repo.stored, links)

	words := wording(repo.stored.Instance)
	history := known.Changes
	if asked := filterOf(r); len(history) == 0 { // the filter is not a full address
		history = slices.DeleteFunc(known.All, func(c auditing.Change) bool {
			return !asked.matches(links.to(repo.stored, c.Pulls...), append(words.names(c.Approvers), c.Address, c.From)...)
		})
	}
	page.Total = len(history)
	for _, c := range history[:min(page.Total, maxHistory)] {
		page.History = append(page.History, web.AppliedChange{
			At: timeOf(c.Timestamp), Address: c.Address, Action: c.Action, Attributes: c.Attributes, Approvers: words.approvers(c.Approvers), Remark: words.text(c.Remark),
			Merge: web.Merge{Commit: c.Commit, Pulls: links.to(repo.stored, c.Pulls...)}, RunURL: runOfChange(c, runs),
		})
	}
	return nil
}

// runsOfRoot lists the newest runs of an environment that had something to apply in a root.
func (s *Server) runsOfRoot(ctx context.Context, repo store.Repo, root string, runs []facts.ListedRun, newest int64, links pullLinks) (lines []web.RunLine, _ error) {
	const most = 10
	shown := slices.DeleteFunc(slices.Clone(runs), func(run facts.ListedRun) bool { return !slices.Contains(run.RootNames(), root) })
	shown = shown[:min(most, len(shown))]
	changes, err := s.changesOf(ctx, unfinished(shown))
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
func runOfChange(c auditing.Change, runs []facts.ListedRun) string {
	for _, run := range runs {
		if run.Commit == c.Commit && run.StartedAt == c.Timestamp {
			return runURL(run.ID)
		}
	}
	return ""
}
