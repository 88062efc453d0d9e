package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

// Undecided reports that a later plan or the end of an apply will show whether an earlier approval still counts.
func Undecided(in Input) bool { return in.undecided() != "" }

// undecided says why it is too early to tell whether an earlier approval still counts, or "".
func (in Input) undecided() string {
	switch r := in.Report; {
	case r.Status != report.Planned || r.Approval.Status != report.Changed:
		return ""
	case len(in.Applying) > 0:
		return "waits for a running apply"
	case in.BaseMoved != "":
		return "outdated, waits for a new plan"
	}
	return ""
}

// undecidedStep is the next step while Undecided is true.
func (in Input) undecidedStep() string {
	if len(in.Applying) == 0 {
		return "Wait for the new plan."
	}
	return "Wait. An apply is changing " + nameList(in.Applying, 5) + ", and this plan may show it half done. When it ends, this note says whether the earlier approval still counts."
}

// whyNotApproved explains why an earlier approval does not count for the plan.
func whyNotApproved(in Input) string {
	r := in.Report
	a := r.Approval
	if a.Status != report.Changed || a.Approved == nil || in.undecided() != "" {
		return ""
	}
	var b strings.Builder
	if digest.Same(*a.Approved, r.Digest) {
		b.WriteString("This digest was approved before, but for other sources. That approval does not count.\n")
	} else {
		fmt.Fprintf(&b, "Another plan was approved before: %s. That approval does not count for this one.\n", shortDigest(a.Approved.Short()))
	}
	return b.String() + uncoveredList(a.Uncovered)
}

// notCounted says why the newest approval of a plan by someone does not count, unless the rest of the note says so.
func notCounted(r report.Report, line report.Line) string {
	obvious := []gate.Code{gate.CodeSuperseded, gate.CodeOtherDigest, gate.CodeOtherSources, gate.CodeTooFew, gate.CodeByMerge, gate.CodeNoOwner, gate.CodeDenied}
	for _, x := range r.Approval.Rejected {
		if digest.Same(x.Digest, line.Digest) && !slices.Contains(obvious, x.Code) {
			return " Not counted: " + shortenText(strings.TrimSuffix(x.Message, "."), 300) + "."
		}
	}
	return ""
}

// whyWaiting lists the members that no approval covers, before or after the merge.
func whyWaiting(r report.Report) string {
	if r.Green != nil && r.Status == report.Refused {
		return uncoveredList(slices.DeleteFunc(slices.Clone(r.Green.Cover), func(c report.Cover) bool { return c.Status != report.Uncovered }))
	}
	return uncoveredList(r.Approval.Uncovered)
}

func uncoveredList(rows []report.Cover) string {
	const shown = 3
	var b strings.Builder
	for _, c := range rows[:min(shown, len(rows))] {
		fmt.Fprintf(&b, "- %s is not covered: %s\n", Inline(c.Member), uncoveredReason(c))
	}
	if n := len(rows) - shown; n > 0 {
		fmt.Fprintf(&b, "- and %d more\n", n)
	}
	return b.String()
}

func uncoveredReason(c report.Cover) string {
	if l := link("diff", c.Diff); l != "" {
		return shortenText(c.Reason, 800) + " (" + l + ")"
	}
	return shortenText(c.Reason, 800)
}

// approvalLimits says how an approval of an earlier plan relates to the current one, which it covers.
func approvalLimits(r report.Report) string {
	switch a := r.Approval; {
	case a.NotStored:
		return "The plan seems to show a secret, to chant or to the forge, and is not stored. So the apply will ask for another approval. To avoid that, mark the value sensitive.\n"
	case len(a.Behind) > 0:
		return "The plan of " + nameList(a.Behind, 10) + " includes approved merges that are not applied yet. If they do not apply first, the apply will ask for another approval.\n"
	case a.Approved != nil && r.Stage == report.Plan:
		return "The approval is of plan " + shortDigest(a.Approved.Short()) + ", which covers this one.\n"
	}
	return ""
}
