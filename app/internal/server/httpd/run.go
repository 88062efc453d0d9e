package httpd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/sql/store"
)

// runPages serves the pages of runs, repairs and reported runs.
type runPages struct {
	catalog  *catalog
	offerer  *offerer
	out      *renderer
	stepLogs *logPages
	waits    *gateReader
	facts    *storage.Facts
}

func (h *runPages) run(r *http.Request) (pages.Page, error) {
	row, kept, repo, err := h.catalog.runToShow(r)
	if err != nil {
		return nil, err
	}
	a := kept.Apply
	rep := reportOf(kept)
	summary := storage.Summary(kept)
	markRunning(rep, a.Passes())
	page := pages.Run{
		Frame: h.out.frame(r, runTitle(summary, row.Commit), "runs"), Repo: repo.FullName(), RepoURL: repo.HTMLURL,
		Env: row.Env, Project: row.Project, Stage: "apply", Status: statusOf(summary), Verdict: kept.Verdict(),
		Head: rep.Head, Base: rep.Base, Digest: rep.Digest.String(), Started: row.Created, Message: kept.Message(),
		Weight: pages.WeightOf(rep.ChangeSet), Named: pages.NamedOf(rep), Members: pages.MembersOf(runview.WithPendingCounts(a, rep), runview.ApproversByRoot(a)),
		WaveRows: pages.WaveRowsOf(rep), Groups: pages.GroupsOf(rep), Fallbacks: pages.FallbacksOf(rep),
		Approvals: pages.ApprovalsOf(rep, func(pr int) string { return pullURL(repo, pr) }),
	}
	shown := shownRun{row: row, repo: repo, a: a, rep: rep}
	shown.pulls, err = h.catalog.runPulls(r, row, kept, repo)
	if err != nil {
		return nil, err
	}
	page.OtherSteps, page.RootsURL = pages.HasOtherSteps(rep.ChangeSet), "/roots?"+placeQuery(row.RepoKey, row.Env, row.Project)
	if a.Set != nil {
		page.Waves, page.PlanURL = pages.WavesOf(rep, a.Set.DependsOn), shown.plan(0)
	}
	page.Held = heldReads(a)
	if kept.Status == hosting.RunRunning {
		page.Refresh, page.Every = followOutput, followOutput
	} else {
		page.Ended = row.Updated
	}
	page.Approvals = slices.DeleteFunc(page.Approvals, func(m pages.Approval) bool { return runview.Untouched(a, m.Commit) })
	if err := h.runGates(r, &page, shown, kept); err != nil {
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
	if err := h.addProgress(r, &page, shown); err != nil {
		return nil, err
	}
	last, err := h.runLog(r, &page, row.ID)
	if kept.Status == hosting.RunRunning {
		page.Follow = fmt.Sprintf("/runs/%d/events?after=%d", row.ID, last)
	}
	markCancelled(&page, rep)
	wording(repo.Instance).run(&page)
	page.Verdict = withChanges(page.Verdict, summary.Status, applying.Changed(a), wording(repo.Instance))
	return page, err
}

// addProgress adds the status of each resource and the output.
func (h *runPages) addProgress(r *http.Request, page *pages.Run, shown shownRun) (err error) {
	row := shown.row
	subject := steplog.OfApply(shown.repo.Repo, row.Env, row.Project, row.Commit)
	page.OutputHidden = !viewerOf(r).readsLogs(row.RepoKey)
	page.Output, err = h.stepLogs.output(r, subject, &page.Frame)
	if err != nil {
		return err
	}
	log, err := h.readApplyLog(r.Context(), subject.Key, row, shown.a.Passes())
	if err != nil {
		return err
	}
	// "0 of 2 applied" would be read as the result of the later run.
	if resources := log.resources(shown.a); page.LaterURL == "" || resources.Done > 0 {
		page.Resources = resources
	}
	return nil
}

// markRunning marks the members that are running now, for which a report has no status.
func markRunning(rep report.Report, passes run.Passes) {
	for i, row := range rep.Members {
		if m := passes.Member(row.Member); m != nil && m.Status == run.Running {
			rep.Members[i].Status = report.MemberStatus(run.Running)
		}
	}
}

// lookAgain is the number of seconds between refreshes of a page that waits for a user.
const lookAgain = 15

// heldReads returns the outputs that have changed since their readers were planned, except those that a round shows.
func heldReads(a *applying.Apply) []pages.Read {
	asked, passes := map[string]bool{}, a.Passes()
	for _, round := range a.Report.Rounds {
		for _, m := range round.Members {
			asked[m.Member] = true
		}
	}
	var out []pages.Read
	for _, name := range a.State.Order {
		if asked[name] {
			continue
		}
		for _, read := range passes.Member(name).Reads {
			out = append(out, pages.Read{Member: name, From: read.From + "." + read.Output, Planned: read.Planned, Now: read.Now})
		}
	}
	return out
}

// runGates shows the gates the run waits at, or the approvals it applied under. Once a later run exists, this run's
// gates can no longer be approved.
func (h *runPages) runGates(r *http.Request, page *pages.Run, shown shownRun, kept hosting.Run) error {
	rep := shown.rep
	newest, err := h.facts.Runs.Newest(r.Context(), shown.row.RunTarget)
	if err != nil {
		return err
	}
	decided := newest.ID != shown.row.ID
	switch {
	case decided && page.Message != rep.Message: // the apply continues in a later run
		page.Message, page.LaterURL = strings.TrimSpace(rep.Message+"\n\nThere is a later run of this environment."), runURL(newest.ID)
	case page.Message != rep.Message:
		page.Refresh, page.Every = lookAgain, lookAgain
	}
	// A waiting gate is shown at the top of the page, so the list below has only the changed outputs of its round.
	page.Rounds = slices.DeleteFunc(shown.rounds(decided), func(r pages.Round) bool { return r.Waits && r.Number == 0 })
	if shown.a.State.Via == record.ViaGate {
		g := shown.gate()
		g.Status, g.ApprovedBy, g.Missing, g.Approve, g.Needs = "approved", rep.Approval.ApprovedBy, 0, "", nil
		page.Gates = append(page.Gates, g)
	}
	waits := rep.Green != nil && rep.Green.Approve != ""
	if decided && (waits || rep.Status == report.Waiting) {
		if err := h.addSequel(r, page, shown.row, newest.ID); err != nil {
			return err
		}
	}
	if !decided {
		h.addActions(r, page, shown, kept)
	} else if page.LaterURL != "" && askedGate(r) != "" {
		page.LaterURL = note.GateURL(page.LaterURL, askedGate(r))
	}
	return nil
}

// addSequel says what has become of a run that stopped to wait. After an approval, another run applies the same commit.
func (h *runPages) addSequel(r *http.Request, page *pages.Run, row store.Run, newest int64) error {
	runs, err := h.facts.RecentRuns(r.Context(), row.RunTarget)
	own := slices.IndexFunc(runs, func(other storage.ListedRun) bool { return other.ID == row.ID })
	last := slices.IndexFunc(runs, func(other storage.ListedRun) bool {
		return other.Commit == row.Commit && own >= 0 && other.Correction == runs[own].Correction
	})
	if last < 0 || last == own {
		page.Status = "superseded"
		page.Message = "A later run superseded this one."
		page.LaterURL = runURL(newest)
		return err
	}
	page.Status = "continued"
	page.Verdict = "in a later run: " + runs[last].Verdict
	page.Message = "This page shows where the apply stopped to wait."
	page.LaterURL = runURL(runs[last].ID)
	if runs[last].Run.Status == string(hosting.RunRunning) {
		page.Refresh = lookAgain
		page.Every = lookAgain
	}
	return err
}

// addActions adds the waiting gates and the buttons of an environment's newest run.
func (h *runPages) addActions(r *http.Request, page *pages.Run, shown shownRun, kept hosting.Run) {
	page.Asks = shown.waits()
	if len(page.Asks) > 0 {
		page.Refresh, page.Every = lookAgain, lookAgain
	}
	about := inEnv(shown.row.Env)
	about.Run = kept
	offers := h.offerer.offers(r, &page.Frame, shown.repo, runURL(kept.ID), about)
	shown.addPlans(page, offers)
	h.addHotfixes(r, page, shown, kept)
	focus(r, page, kept.ID)
	page.Freeze = offers.freezeEnv(shown.row.Env, "")
	// Drop or shorten the message, where the page's verdict and gate already say why the run was refused.
	if rep := shown.rep; rep.Green != nil && rep.Green.Approve != "" && rep.Refusal == report.NotApproved {
		page.Message = ""
	} else if len(page.Asks) > 0 && rep.Refusal == report.PlanChanged {
		page.Message = cmp.Or(shown.a.Gates.Main().Reason, page.Message)
	}
	for _, g := range applying.ClosedGates(shown.a) {
		page.Message = strings.TrimSpace(strings.Replace(page.Message, "At this gate, "+gate.WhyMissing(g.Missing).Message+".", "", 1))
	}
	addRunButton(r, page, shown.row.RepoKey, kept)
}

// runLog shows the run's newest events as lines, and returns the number of the
// last.
func (h *runPages) runLog(r *http.Request, page *pages.Run, id int64) (last int64, err error) {
	_, last, err = h.facts.Runs.Status(r.Context(), id)
	if err != nil {
		return 0, err
	}
	before := max(0, last-batch)
	events, err := h.facts.Runs.Events(r.Context(), id, before, batch)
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
			page.Log = append(page.Log, pages.LogLine{At: stored.At, Member: e.Member, Text: text})
		}
		last = stored.Seq
	}
	return last, nil
}

// eventText describes an event, or returns "" for one that is not worth showing.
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

// reportOf returns all that a run has done so far.
func reportOf(run hosting.Run) report.Report {
	if run.Status == hosting.RunRunning {
		return run.Apply.SoFar()
	}
	return runview.Total(run.Apply)
}
