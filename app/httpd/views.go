package httpd

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/facts"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/rules/changed"
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/web"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// pageSize is how many rows a list shows.
const pageSize = 50

func (s *Server) home(r *http.Request) (web.Page, error) {
	// Read before the stored repositories, or one that resolves in between would be in neither list.
	listed := s.Listed()
	repos, err := s.readableRepos(r)
	if err != nil {
		return nil, err
	}
	lines, _, err := s.runLines(r, 10)
	if err != nil {
		return nil, err
	}
	newest, err := s.newestRuns(r)
	if err != nil {
		return nil, err
	}
	applied, err := s.Facts.Runs.LastApplied(r.Context())
	if err != nil {
		return nil, err
	}
	drift, err := s.Facts.AllDrift(r.Context(), newest)
	if err != nil {
		return nil, err
	}
	changes, err := s.changesOf(r.Context(), unfinished(newest))
	if err != nil {
		return nil, err
	}
	page := web.Home{Frame: s.frame(r, "Overview", "home"), Runs: lines}
	var problems map[string]string
	page.Repos, problems = problemsOf(listed, viewerOf(r))
	page.Reading = slices.ContainsFunc(listed, func(l Listed) bool { return l.Key == "" && !l.Asked })
	for _, repo := range repos {
		row := web.Repo{Name: repo.FullName(), URL: repositoryURL(repo), Problem: problems[repo.Key()]}
		for _, run := range newest {
			if run.RepoKey == repo.Key() {
				row.Envs = append(row.Envs, envOf(run, applied[run.RunTarget], changes[run.ID]))
			}
		}
		row.Envs = addDrift(row.Envs, drift[repo.Key()])
		for i, env := range row.Envs {
			row.Envs[i].RootsURL = "/roots?" + placeQuery(repo.Key(), env.Name, env.Member)
		}
		slices.SortFunc(row.Envs, func(a, b web.Env) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Member, b.Member)) })
		page.Repos = append(page.Repos, row)
	}
	if page.Pulls, _, err = s.openPulls(r, repos); err != nil {
		return nil, err
	}
	page.Frozen, err = s.frozen(r.Context(), repos)
	if err != nil {
		return nil, err
	}
	if page.Unapplied, err = s.unapplied(r.Context(), repos); err != nil {
		return nil, err
	}
	s.addUndeclared(r, &page)
	page.Unmatched = s.unmatched(r)
	page.RefusedReload = s.refusedReload(r)
	gates, err := s.waiting(r, repos, newest)
	page.Gates = s.shownGates(r, gates)
	return page, err
}

// readableRepos lists the served repositories that the viewer may read.
func (s *Server) readableRepos(r *http.Request) ([]store.Repo, error) {
	repos, err := s.Repos.List(r.Context())
	repos = slices.DeleteFunc(repos, func(repo store.Repo) bool { return !viewerOf(r).reads(repo.Key()) })
	if err != nil || s.Served == nil {
		return repos, err
	}
	return s.Served(r.Context(), repos)
}

// problemsOf returns the configured repositories that the forge never resolved, and the problems of
// the others by key. Only operators see the former, and the forge's own error.
func problemsOf(listed []Listed, v *viewer) (unresolved []web.Repo, byKey map[string]string) {
	byKey = map[string]string{}
	for _, l := range listed {
		switch {
		case v.operator && l.Key == "":
			unresolved = append(unresolved, web.Repo{Name: l.Name, Problem: l.problem()})
		case v.operator:
			byKey[l.Key] = l.problem()
		case errors.Is(l.Err, matching.ErrArchived):
			byKey[l.Key] = archivedProblem
		case l.Err != nil:
			byKey[l.Key] = "The last check of this repository failed. The server log has the reason."
		}
	}
	return unresolved, byKey
}

const archivedProblem = "The repository is archived, so chant runs nothing for it."

// problem is what keeps a repository from being served, "" for nothing known.
func (l Listed) problem() string {
	switch {
	case errors.Is(l.Err, forges.ErrNotFound):
		return "The repository does not exist, or chant has no access to it."
	case errors.Is(l.Err, matching.ErrArchived):
		return strings.TrimSpace(archivedProblem + " Unarchive it, or remove its name from the server's settings. " + l.Conflict)
	case l.Err != nil:
		return "The forge request failed: " + l.Err.Error()
	case l.Key == "" && !l.Asked:
		return "Not checked yet."
	}
	return l.Conflict
}

// mostTargets is how many repositories, envs and projects the first page shows.
const mostTargets = 1000

// newestRuns are the newest runs, one a target.
func (s *Server) newestRuns(r *http.Request) ([]facts.ListedRun, error) {
	runs, err := s.Facts.NewestRuns(r.Context(), mostTargets)
	return slices.DeleteFunc(runs, func(run facts.ListedRun) bool { return !viewerOf(r).reads(run.RepoKey) }), err
}

func runURL(id int64) string { return fmt.Sprintf("/runs/%d", id) }

// envOf is an environment by its newest run and the last one that applied.
func envOf(n facts.ListedRun, applied store.Run, roots changed.Roots) web.Env {
	e := web.Env{Name: n.Env, Member: n.Member, Branch: n.Branch, Green: n.Commit, Status: statusOf(n.RunSummary), RunURL: runURL(n.ID)}
	if n.Overtaken != nil {
		e.Status = "superseded"
		e.Applied = n.Overtaken.Commit
		e.AppliedAt = timeOf(n.Overtaken.Timestamp)
		return e
	}
	if e.Status == string(report.Applied) {
		applied = n.Run // it may have been stored without a summary
	}
	e.Status = statusWith(e.Status, roots)
	e.Applied, e.AppliedAt = applied.Commit, applied.Updated
	if applied.ID != 0 {
		e.AppliedURL = runURL(applied.ID)
	}
	return e
}

// waiting are the gates that the newest runs and repairs wait at. Those runs alone are read whole.
func (s *Server) waiting(r *http.Request, served []store.Repo, newest []facts.ListedRun) ([]waitingGate, error) {
	repos := map[string]store.Repo{}
	for _, repo := range served {
		repos[repo.Key()] = repo
	}
	newest = slices.DeleteFunc(slices.Clone(newest), func(n facts.ListedRun) bool { return repos[n.RepoKey].ID == 0 })
	runs := slices.DeleteFunc(slices.Clone(newest), func(n facts.ListedRun) bool { return !n.Waits })
	pulls, err := s.gatePulls(r.Context(), repos, runs...)
	if err != nil {
		return nil, err
	}
	ids, gates := make([]int64, len(runs)), make([][]waitingGate, len(runs))
	for i, n := range runs {
		ids[i] = n.ID
	}
	lapses, err := s.lapsesOf(r.Context(), runs)
	if err != nil {
		return nil, err
	}
	err = s.Facts.EachRun(r.Context(), ids, func(run hosting.Run) {
		i := slices.Index(ids, run.ID)
		run = lapses[run.ID].In(run)
		shown := shownRun{row: runs[i].Run, repo: repos[runs[i].RepoKey], a: run.Apply, rep: reportOf(run), url: runURL(run.ID), pulls: pulls[run.ID]}
		shown.hasButtons = s.hasSignIn(shown.repo)
		gates[i] = shown.waitingAs(api.RunGate)
	})
	repairs, repairsErr := s.waitingRepairs(r.Context(), repos, newest)
	return append(slices.Concat(gates...), repairs...), errors.Join(err, repairsErr)
}

// reportOf returns all that a run has done so far.
func reportOf(run hosting.Run) report.Report {
	if run.Status == hosting.RunRunning {
		return run.Apply.SoFar()
	}
	return run.Apply.Total()
}

func (s *Server) gates(r *http.Request) (web.Page, error) {
	newest, err := s.newestRuns(r)
	if err != nil {
		return nil, err
	}
	repos, err := s.readableRepos(r)
	if err != nil {
		return nil, err
	}
	_, ofPulls, err := s.openPulls(r, repos)
	if err != nil {
		return nil, err
	}
	ofRuns, err := s.waiting(r, repos, newest)
	page := web.Gates{Frame: s.frame(r, "Waiting gates", "gates"), Gates: s.shownGates(r, ofRuns), PullGates: s.shownGates(r, ofPulls)}
	words := filterOf(r)
	other := func(g web.Gate) bool { return !words.matches(g.Pulls, g.Title, g.Repo, g.Env, g.Op, g.Name, g.Digest) }
	page.Gates, page.PullGates = slices.DeleteFunc(page.Gates, other), slices.DeleteFunc(page.PullGates, other)
	return page, err
}

func (s *Server) runs(r *http.Request) (web.Page, error) {
	lines, older, err := s.runLines(r, pageSize)
	if err != nil {
		return nil, err
	}
	page := web.Runs{Frame: s.frame(r, "Runs", "runs"), Runs: lines, All: asksForAllRuns(r)}
	page.Older = olderURL(r, older)
	if before(r) == 0 {
		page.Reported, err = s.reportedLines(r)
	}
	return page, err
}

// pullURL is empty for a repository whose page is not known.
func pullURL(repo store.Repo, number int) string {
	if repo.HTMLURL == "" {
		return ""
	}
	return repo.HTMLURL + repo.Instance.PullPath(number)
}

// askedRun is the run that a request is about, as it is listed and as it is kept, and
// its repository.
func (s *Server) askedRun(r *http.Request) (row store.Run, kept hosting.Run, repo store.Repo, err error) {
	id, err := pathID(r)
	if err != nil {
		return row, kept, repo, err
	}
	if row, err = s.Facts.Runs.Get(r.Context(), id); err != nil {
		return row, kept, repo, err
	}
	if err = checkLink(r, row.Commit); err != nil {
		return row, kept, repo, err
	}
	if kept, err = s.Facts.Run(r.Context(), id); err != nil {
		return row, kept, repo, err
	}
	repo, err = s.Repos.Get(r.Context(), row.RepoKey)
	return row, kept, repo, err
}

func (s *Server) run(r *http.Request) (web.Page, error) {
	row, kept, repo, err := s.runToShow(r)
	if err != nil {
		return nil, err
	}
	a := kept.Apply
	rep := reportOf(kept)
	summary := facts.Summary(kept)
	markRunning(rep, a.Passes())
	page := web.Run{
		Frame: s.frame(r, runTitle(summary, row.Commit), "runs"), Repo: repo.FullName(), RepoURL: repo.HTMLURL,
		Env: row.Env, Member: row.Member, Stage: "apply", Status: statusOf(summary), Verdict: kept.Verdict(),
		Head: rep.Head, Base: rep.Base, Digest: rep.Digest.String(), Started: row.Created, Message: kept.Message(),
		Weight: web.WeightOf(rep.ChangeSet), Named: web.NamedOf(rep), Members: web.MembersOf(rep, applying.ApproversByRoot(a)),
		WaveRows: web.WaveRowsOf(rep), Groups: web.GroupsOf(rep), Fallbacks: web.FallbacksOf(rep),
		Approvals: web.ApprovalsOf(rep, func(pr int) string { return pullURL(repo, pr) }),
	}
	shown := shownRun{row: row, repo: repo, a: a, rep: rep}
	if shown.pulls, err = s.runPulls(r, row, kept, repo); err != nil {
		return nil, err
	}
	page.OtherSteps, page.RootsURL = web.HasOtherSteps(rep.ChangeSet), "/roots?"+placeQuery(row.RepoKey, row.Env, row.Member)
	if a.Set != nil {
		page.Waves, page.PlanURL = web.WavesOf(rep, a.Set.DependsOn), shown.plan(0)
	}
	page.Held = heldReads(a)
	if kept.Status == hosting.RunRunning {
		page.Refresh, page.Every = followOutput, followOutput
	} else {
		page.Ended = row.Updated
	}
	page.Approvals = slices.DeleteFunc(page.Approvals, func(m web.Approval) bool { return applying.Untouched(a, m.Commit) })
	if err := s.runGates(r, &page, shown, kept); err != nil {
		return nil, err
	}
	followPress(r, &page.Frame, len(page.Asks)+len(page.Hotfixes) > 0)
	if a.Correction != nil {
		if len(page.Asks) == 0 {
			page.Drifted = shown.changesAt(shown.gate())
		}
	} else {
		page.Pulls = shown.pulls
	}
	if err := s.addProgress(r, &page, shown); err != nil {
		return nil, err
	}
	last, err := s.runLog(r, &page, row.ID)
	if kept.Status == hosting.RunRunning {
		page.Follow = fmt.Sprintf("/runs/%d/events?after=%d", row.ID, last)
	}
	markCancelled(&page, rep)
	wording(repo.Instance).run(&page)
	page.Verdict = withChanges(page.Verdict, summary.Status, applying.Changed(a), wording(repo.Instance))
	return page, err
}

// addProgress adds the status of each resource and the output.
func (s *Server) addProgress(r *http.Request, page *web.Run, shown shownRun) (err error) {
	row := shown.row
	subject := steplog.OfApply(shown.repo.Repo, row.Env, row.Member, row.Commit)
	page.OutputHidden = !viewerOf(r).readsLogs(row.RepoKey)
	if page.Output, err = s.output(r, subject, &page.Frame); err != nil {
		return err
	}
	log, err := s.readApplyLog(r.Context(), subject.Key, row, shown.a.Passes())
	if err != nil {
		return err
	}
	page.Resources = log.resources(shown.a)
	return nil
}

// markRunning says in a report's rows which members run now, which a report has no
// word for.
func markRunning(rep report.Report, passes run.Passes) {
	for i, row := range rep.Members {
		if m := passes.Member(row.Member); m != nil && m.Status == run.Running {
			rep.Members[i].Status = report.MemberStatus(run.Running)
		}
	}
}

// lookAgain is after how many seconds the page of a run that waits for a person looks
// whether it went on.
const lookAgain = 15

// heldReads are what held members read that no round says.
func heldReads(a *applying.Apply) []web.Read {
	asked, passes := map[string]bool{}, a.Passes()
	for _, round := range a.Report.Rounds {
		for _, m := range round.Members {
			asked[m.Member] = true
		}
	}
	var out []web.Read
	for _, name := range a.State.Order {
		if asked[name] {
			continue
		}
		for _, read := range passes.Member(name).Reads {
			out = append(out, web.Read{Member: name, From: read.From + "." + read.Output, Planned: read.Planned, Now: read.Now})
		}
	}
	return out
}

// runGates shows the gates the run waits at, or the approvals it applied under. A
// gate that a later run decided is no longer one to approve.
func (s *Server) runGates(r *http.Request, page *web.Run, shown shownRun, kept hosting.Run) error {
	rep := shown.rep
	newest, err := s.Facts.Runs.Newest(r.Context(), shown.row.RunTarget)
	if err != nil {
		return err
	}
	decided := newest.ID != shown.row.ID
	switch {
	case decided && page.Message != rep.Message: // it goes on in another one
		page.Message, page.LaterURL = strings.TrimSpace(rep.Message+"\n\nThere is a later run of this environment."), runURL(newest.ID)
	case page.Message != rep.Message:
		page.Refresh, page.Every = lookAgain, lookAgain
	}
	// A waiting gate is at the top of the page, so only its reads are left to show below.
	page.Rounds = slices.DeleteFunc(shown.rounds(decided), func(r web.Round) bool { return r.Waits && r.Number == 0 })
	if shown.a.State.Via == record.ViaGate {
		g := shown.gate()
		g.Status, g.ApprovedBy, g.Missing, g.Approve, g.Needs = "approved", rep.Approval.ApprovedBy, 0, "", nil
		page.Gates = append(page.Gates, g)
	}
	waits := rep.Green != nil && rep.Green.Approve != ""
	if decided && (waits || rep.Status == report.Waiting) {
		page.Status, page.Message, page.LaterURL = "superseded", "A later run superseded this one.", runURL(newest.ID)
	}
	if !decided {
		s.addActions(r, page, shown, kept)
	} else if page.LaterURL != "" && askedGate(r) != "" {
		page.LaterURL = note.GateURL(page.LaterURL, askedGate(r))
	}
	return nil
}

// addActions adds the waiting gates and the buttons of an environment's newest run.
func (s *Server) addActions(r *http.Request, page *web.Run, shown shownRun, kept hosting.Run) {
	if page.Asks = shown.waits(); len(page.Asks) > 0 {
		page.Refresh, page.Every = lookAgain, lookAgain
	}
	about := inEnv(shown.row.Env)
	about.Run = kept
	offers := s.offers(r, &page.Frame, shown.repo, runURL(kept.ID), about)
	shown.addPlans(page, offers)
	s.addHotfixes(r, page, shown, kept)
	focus(r, page, kept.ID)
	page.Freeze = offers.freezeEnv(shown.row.Env, "")
	// The verdict and the gate say the rest.
	if rep := shown.rep; rep.Green != nil && rep.Green.Approve != "" && rep.Refusal == report.NotApproved {
		page.Message = ""
	} else if len(page.Asks) > 0 && rep.Refusal == report.PlanChanged {
		page.Message = cmp.Or(shown.a.Closed, page.Message)
	}
	for _, g := range applying.ClosedGates(shown.a) {
		page.Message = strings.TrimSpace(strings.Replace(page.Message, "At this gate, "+gate.WhyMissing(g.Missing).Message+".", "", 1))
	}
	addRunButton(r, page, shown.row.RepoKey, kept)
}

// runLog shows the run's newest events as lines, and returns the number of the
// last.
func (s *Server) runLog(r *http.Request, page *web.Run, id int64) (last int64, err error) {
	_, last, err = s.Facts.Runs.Status(r.Context(), id)
	if err != nil {
		return 0, err
	}
	before := max(0, last-batch)
	events, err := s.Facts.Runs.Events(r.Context(), id, before, batch)
	if err != nil {
		return 0, err
	}
	page.LogLeftOut = int(before)
	for _, stored := range events {
		var e run.Event
		if err := json.Unmarshal(stored.Event, &e); err != nil {
			return 0, fmt.Errorf("event %d of run %d: %w", stored.Seq, id, err)
		}
		if text := eventText(e); text != "" {
			page.Log = append(page.Log, web.LogLine{At: stored.At, Member: e.Member, Text: text})
		}
		last = stored.Seq
	}
	return last, nil
}

// eventText is an event in words, "" for one that says nothing a person would
// miss.
func eventText(e run.Event) string {
	switch e.Type {
	case "wave-start":
		return fmt.Sprintf("wave %d starts", e.Wave)
	case "wave-done":
		return fmt.Sprintf("wave %d: %s", e.Wave, e.Status)
	case "component-done":
		if e.BlockedBy != "" {
			return fmt.Sprintf("%s: blocked by %s, not run", e.Component, e.BlockedBy)
		}
		return ""
	case "step":
		text := fmt.Sprintf("%s %s", e.Step, e.Status)
		if e.Error != "" {
			text += ": " + e.Error
		}
		return text
	case "run-done":
		return "run: " + string(e.Status)
	}
	return ""
}
