package storage

// This file converts the run summaries and audit entries of earlier releases as they are read. A database migration
// cannot do that, because what they lack is derived from the whole run.

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

// convertSummaries replaces each summary that is missing or outdated with one that is derived from its run.
func (f *Facts) convertSummaries(ctx context.Context, runs []ListedRun) error {
	outdated := map[int64]*RunSummary{}
	for i, run := range runs {
		if saysCancelled(run.Verdict) {
			runs[i].Cancelled = true
		}
		lacksPulls := !strings.Contains(run.Summary, `"pulls":`)
		// A release without summaries may have saved the run after its summary was written.
		contradictsRun := (run.RunSummary.Status == running) != (run.Run.Status == string(hosting.RunRunning))
		if lacksPulls || contradictsRun {
			outdated[run.ID] = &runs[i].RunSummary
		}
	}
	return f.EachRun(ctx, slices.Collect(maps.Keys(outdated)), func(run hosting.Run) { *outdated[run.ID] = Summary(run) })
}

// saysCancelled recognizes a cancel in a verdict, which is the only place where earlier releases noted it.
func saysCancelled(verdict string) bool {
	return strings.HasPrefix(strings.TrimPrefix(verdict, "drift correction: "), "cancelled by ")
}

// Details of audit entries, as earlier releases stored them.
var (
	// A command had the address of its comment, without the number of the pull request.
	oldCommandDetail = regexp.MustCompile(`^https?://\S+/(?:pulls?|issues|merge_requests)/(\d+)(?:[/#]\S*)?$`)
	// An apply ended with the ID of its run, without what it changed.
	oldApplyDetail = regexp.MustCompile(`, run (\d+)$`)
)

// convertAudit adds what the details of old entries lack.
func (f *Facts) convertAudit(ctx context.Context, entries []store.AuditEntry) error {
	runIDs := map[int]int64{} // by index in entries
	for i, e := range entries {
		entries[i].Detail = oldCommandDetail.ReplaceAllString(e.Detail, "#$1; $0")
		if match := oldApplyDetail.FindStringSubmatch(e.Detail); match != nil && e.Action == "apply" {
			runIDs[i], _ = strconv.ParseInt(match[1], 10, 64) // an invalid ID finds no run
		}
	}
	changes := map[int64]string{}
	err := f.EachRun(ctx, slices.Collect(maps.Values(runIDs)), func(run hosting.Run) { changes[run.ID] = applying.Changed(run.Apply).String() })
	for i, id := range runIDs {
		switch result := report.Status(entries[i].Result); {
		case changes[id] != "":
			entries[i].Detail += ": " + changes[id]
		case result == report.Nothing || result == report.Refused:
			entries[i].Detail += ": " + changelog.Nothing
		default: // runs expire sooner than audit entries
			entries[i].Detail += ": the run has expired, and may have changed something; see chant audit"
		}
	}
	return err
}
