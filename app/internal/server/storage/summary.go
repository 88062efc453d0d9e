package storage

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

// RunSummary is what a list shows of an apply. It is stored apart from the run's state, which is large because it has
// every plan.
type RunSummary struct {
	Branch string `json:"branch"`
	// Status is that of the report, or "running", or "waiting" if only an approval is missing.
	Status  string `json:"status"`
	Verdict string `json:"verdict"`
	// Waits reports that it waits at a gate that a user can approve.
	Waits bool `json:"waits"`
	// Pulls are the pull requests that change its environment, as in "#13 #12". A string keeps the struct comparable.
	Pulls      string `json:"pulls"`
	Correction bool   `json:"correction,omitempty"`

	// The following fields may be empty in the summaries of earlier releases.

	// Roots has a line for each root with something to apply.
	Roots string `json:"roots,omitempty"`
	// Applied has a line for each root that it applied.
	Applied string `json:"applied,omitempty"`
	// Reason says why it ran, unless a merge or a drift check is the only reason.
	Reason string `json:"reason,omitempty"`
	// StartedAt is the timestamp of its changes on the ledger.
	StartedAt string `json:"startedAt,omitempty"`
	Cancelled bool   `json:"cancelled,omitempty"`
}

// RootNames returns the names in Roots.
func (s RunSummary) RootNames() []string {
	return strings.FieldsFunc(s.Roots, func(r rune) bool { return r == '\n' })
}

// ChangedRoots returns the members of a report, without those that had nothing to apply.
func ChangedRoots(r report.Report) (names []string) {
	idle := map[string]bool{}
	for _, c := range cmp.Or(r.Green, &report.Green{}).Cover {
		idle[c.Member] = c.Status == report.NothingDue
	}
	for _, round := range r.Rounds { // a root that is planned again may have changes
		for _, m := range round.Members {
			delete(idle, m.Member)
		}
	}
	for _, m := range r.Members {
		if !idle[m.Member] {
			names = append(names, m.Member)
		}
	}
	return names
}

func appliedRoots(r report.Report) (names []string) {
	for _, m := range r.Members {
		if m.Status == report.MemberApplied {
			names = append(names, m.Member)
		}
	}
	return names
}

func reasonOf(a *applying.Apply) string {
	switch {
	case a.Retry:
		return "retried"
	case len(applying.PassedGates(a)) > 0:
		return "after an approval"
	}
	return ""
}

// Numbers returns the numbers in Pulls.
func (s RunSummary) Numbers() (numbers []int) {
	for word := range strings.FieldsSeq(s.Pulls) {
		if n, err := strconv.Atoi(word[1:]); err == nil {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

const running = "running"

// Summary summarizes a stored apply.
func Summary(k hosting.Run) RunSummary {
	rep := k.Apply.Report
	s := RunSummary{Branch: k.Apply.Branch, Status: string(rep.Status), Verdict: k.Verdict(), Correction: k.Apply.Correction != nil}
	s.Roots = strings.Join(ChangedRoots(rep), "\n")
	s.Applied = strings.Join(appliedRoots(rep), "\n")
	s.Reason = reasonOf(k.Apply)
	s.StartedAt = k.Apply.StartedAt
	s.Cancelled = note.Cancelled(rep) || saysCancelled(s.Verdict)
	pulls := slices.Concat(runview.Pulls(k.Apply))
	slices.Sort(pulls)
	for _, n := range slices.Backward(pulls) {
		if slices.ContainsFunc(rep.Green.Merges, func(m report.Merge) bool { return m.PR != nil && *m.PR == n && !runview.Untouched(k.Apply, m.Commit) }) {
			s.Pulls = strings.TrimSpace(s.Pulls + " #" + strconv.Itoa(n))
		}
	}
	switch {
	case k.Status == hosting.RunRunning:
		s.Status = running
		s.Waits = len(applying.ClosedGates(k.Apply)) > 0
		return s
	case rep.Refusal == report.NotApproved:
		s.Status = "waiting"
	}
	s.Waits = rep.Status == report.Refused ||
		slices.ContainsFunc(rep.Rounds, func(r report.Round) bool { return r.Status == report.WaveWaiting }) ||
		slices.ContainsFunc(rep.Waves, func(w report.Wave) bool { return w.Status == report.WaveWaiting })
	return s
}

// storedSummary is a RunSummary with the run's changes, which as a field would keep RunSummary from being comparable.
type storedSummary struct {
	RunSummary
	changelog.Stored
}

func storedSummaryOf(run hosting.Run) storedSummary {
	s := storedSummary{RunSummary: Summary(run)}
	if run.Status == hosting.RunRunning { // skip the costly rest: a running apply is saved after every step
		return s
	}
	s.Changed = applying.Changed(run.Apply)
	for i := range s.Changed {
		s.Changed[i].Resources = nil
	}
	return s
}

// ListedRun is a run as lists show it.
type ListedRun struct {
	store.ListedRun
	RunSummary

	// Changed is nil if the summary does not say, as while the run is in progress. Facts.Changes always knows.
	Changed changelog.Roots
	// Overtaken is set, only by NewestRuns, if a newer run exists that the database lacks. This run then waits for
	// nothing.
	Overtaken *hosting.Overtaken
}

// Listed returns a run that was read whole, as lists show it.
func Listed(row store.Run, run hosting.Run) ListedRun {
	return ListedRun{ListedRun: store.ListedRun{Run: row}, RunSummary: Summary(run)}
}

// Changes returns what some runs changed, by ID. It reads a whole run only if its summary does not say.
func (f *Facts) Changes(ctx context.Context, runs []ListedRun) (map[int64]changelog.Roots, error) {
	all := map[int64]changelog.Roots{}
	var missing []int64
	for _, run := range runs {
		all[run.ID] = run.Changed
		if run.Changed == nil {
			missing = append(missing, run.ID)
		}
	}
	return all, f.EachRun(ctx, missing, func(run hosting.Run) { all[run.ID] = applying.Changed(run.Apply) })
}

// ListRuns pages through applies, newest first. before is the ID to continue from, or 0.
func (f *Facts) ListRuns(ctx context.Context, before int64, limit int) ([]ListedRun, error) {
	rows, err := f.Runs.List(ctx, before, limit)
	return f.withSummaries(ctx, rows, err)
}

// NewestRuns returns the newest apply of each repository, environment and workspace project.
func (f *Facts) NewestRuns(ctx context.Context, limit int) ([]ListedRun, error) {
	rows, err := f.Runs.NewestOfEach(ctx, limit)
	runs, err := f.withSummaries(ctx, rows, err)
	if err != nil {
		return nil, err
	}
	return runs, f.markOvertaken(ctx, runs)
}

func (f *Facts) markOvertaken(ctx context.Context, runs []ListedRun) error {
	keys := make([]RepoFact[hosting.Overtaken], len(runs))
	for i, run := range runs {
		keys[i] = FactOf(run.RepoKey, hosting.OvertakenFact(run.Env, run.Project))
	}
	stored, err := LoadFacts(ctx, f.DB, keys)
	if err != nil {
		return err
	}
	for i, key := range keys {
		if overtaken := stored[key]; overtaken.Run == runs[i].ID {
			runs[i].Overtaken = &overtaken
			runs[i].Waits = false
		}
	}
	return nil
}

// RecentRuns returns the newest applies of one repository, environment and workspace project.
func (f *Facts) RecentRuns(ctx context.Context, t store.RunTarget) ([]ListedRun, error) {
	rows, err := f.Runs.Recent(ctx, t)
	return f.withSummaries(ctx, rows, err)
}

func (f *Facts) withSummaries(ctx context.Context, rows []store.ListedRun, err error) ([]ListedRun, error) {
	if err != nil {
		return nil, err
	}
	out := make([]ListedRun, len(rows))
	for i, row := range rows {
		var s storedSummary
		if err := json.Unmarshal([]byte(cmp.Or(row.Summary, "{}")), &s); err != nil {
			return nil, fmt.Errorf("summary of run %d: %w", row.ID, err)
		}
		out[i] = ListedRun{ListedRun: row, RunSummary: s.RunSummary, Changed: s.Changed}
	}
	return out, f.convertSummaries(ctx, out)
}
