package note

import (
	"fmt"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// weightLine counts the changes that are to be approved: those of the round or wave that waits, or else of the whole
// plan. It is "" if there are none.
func weightLine(in Input, withDigest bool) string {
	plan, known := in.Report, len(in.Report.Members) > 0
	if a, ok := waitingAt(in.Report); ok {
		if plan, known = in.askedAt(a.line.Gate, a.line.Digest); !known && withDigest {
			return "plan " + Inline(a.line.Digest.Short()) + "\n"
		}
	}
	if !known {
		return ""
	}
	if !withDigest {
		plan.Digest = digest.Digest{}
	}
	return countsLine(plan) + "\n"
}

// countsLine counts a plan's changes on one line. It always names destroys and replacements, even if there are none.
func countsLine(r report.Report) string {
	waiting, failed, queued := waitingMembers(r), failedPlans(r), queuedMembers(r)
	parts := resourceCounts(r, waiting+failed+queued)
	switch {
	case failed > 0 && waiting+failed+queued >= len(r.Members):
		parts = nil
	case waiting+queued > 0 && waiting+queued == len(r.Members):
		parts = []string{"nothing planned yet"}
	}
	if failed > 0 {
		parts = append(parts, "**changes unknown in "+plural(failed, unit(r.ChangeSet))+" that did not plan**")
	}
	parts = append(parts, detailCounts(r)...)
	if waiting > 0 {
		parts = append(parts, plural(waiting, unit(r.ChangeSet))+" "+waits(waiting))
	}
	if queued > 0 {
		parts = append(parts, plural(queued, unit(r.ChangeSet))+" queued")
	}
	if code := codeSummary(r); code != "" {
		parts = append(parts, "runs code: "+code)
	}
	if !r.Digest.IsZero() {
		parts = append(parts, "plan "+Inline(r.Digest.Short()))
	}
	return strings.Join(parts, " · ")
}

// isQueued reports whether a member is not planned yet, because of another apply.
func isQueued(m report.Member) bool { return record.Stop{Cause: m.Cause}.Busy() }

func queuedMembers(r report.Report) (n int) {
	for _, m := range r.Members {
		n += one(isQueued(m))
	}
	return n
}

func failedPlans(r report.Report) int {
	n := 0
	if r.ChangeSet != nil {
		for _, m := range r.ChangeSet.Members {
			n += one(m.Status == changeset.Failed)
		}
	}
	return max(n, count(r, report.MemberPlanFailed))
}

// resourceCounts counts resource changes. unknown is the number of members without a plan.
func resourceCounts(r report.Report, unknown int) []string {
	t := changes.Count(r.ChangeSet)
	tense := []string{"to destroy", "to replace", "to forget", "to create", "to update", "to import"}
	if r.Status == report.Applied {
		tense = []string{"destroyed", "replaced", "forgotten", "created", "updated", "imported"}
	}
	heavy := "nothing " + tense[0] + " or " + strings.TrimPrefix(tense[1], "to ")
	if unknown > 0 {
		heavy = "nothing known to destroy or replace"
	}
	if t.Delete+t.Replace > 0 {
		heavy = fmt.Sprintf("**%d %s, %d %s**", t.Delete, tense[0], t.Replace, tense[1])
	}
	parts := []string{heavy}
	if t.Forget > 0 {
		parts = append(parts, fmt.Sprintf("**%d %s**", t.Forget, tense[2]))
	}
	switch {
	case t != changes.Totals{}:
		parts = append(parts, fmt.Sprintf("%d %s, %d %s in %s", t.Create, tense[3], t.Update, tense[4], changed(r)))
	case failedPlans(r) == 0 && !changesBesideResources(r):
		parts = append(parts, "no change in "+plural(len(r.Members)-unknown, unit(r.ChangeSet)))
	}
	if t.Import > 0 {
		parts = append(parts, fmt.Sprintf("%d %s", t.Import, tense[5]))
	}
	return parts
}

// changed says how many of the members have changes.
func changed(r report.Report) string {
	if r.ChangeSet == nil {
		return plural(len(r.Members), unit(r.ChangeSet))
	}
	with := map[string]bool{}
	for _, e := range r.ChangeSet.Entries {
		if changes.Changing(e) {
			with[e.Member] = true
		}
	}
	if len(with) >= len(r.Members) {
		return plural(len(r.Members), unit(r.ChangeSet))
	}
	return fmt.Sprintf("%d of %s", len(with), plural(len(r.Members), unit(r.ChangeSet)))
}

// waits returns the phrase that says how many members wait for an upstream output.
func waits(members int) string {
	if members == 1 {
		return "waits for a value"
	}
	return "wait for a value"
}
