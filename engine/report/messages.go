package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
)

// The sentences a report's message holds. Each says what was refused, why, and the
// one thing to do next. They carry text of others (reasons, names) as it is:
// whoever renders them makes it inert.

// SignFlags ends an approve line for a gate that requires signatures. sources may be empty.
func SignFlags(sources string) string {
	if sources == "" {
		return " --sign"
	}
	return " --sign --sources " + sources
}

// PlanChangedReason is the same without the line that approves, for who gives another.
func PlanChangedReason(approved, now digest.Digest) string {
	return fmt.Sprintf("The plan changed after review, so nothing was applied. approved: %s; planned now: %s.", shownDigest(approved), now)
}

// shownDigest names a digest, also the one an approval without a plan has.
func shownDigest(d digest.Digest) string {
	if d.IsZero() {
		return "(none: the approval names no plan)"
	}
	return d.String()
}

// NotEnforcedMessage: the gate asks for something this version cannot check.
func NotEnforcedMessage(unenforced []string) string {
	return fmt.Sprintf("Nothing was applied, since this version does not enforce: %s. Remove the setting, or use a version that enforces it.",
		strings.Join(unenforced, "; "))
}

// NotCoveredReason is the same without the line that approves, for who gives another.
func NotCoveredReason(c cover.Report) string {
	uncovered := c.Uncovered()
	reasons := make([]string, len(uncovered))
	for i, v := range uncovered {
		reasons[i] = v.Member + ": " + v.Reason
	}
	due := len(c.Members) // as the status counts them
	for _, v := range c.Members {
		if v.Status == cover.NothingToDo {
			due--
		}
	}
	return fmt.Sprintf("%d of %d members with changes are not covered by the approvals of the merges, so nothing was applied. %s.",
		len(uncovered), due, strings.Join(reasons, "; "))
}

// NotAReviewerMessage: the plan was approved, by people who do not count. One reason
// may hold for several approvals, and is said once.
func NotAReviewerMessage(refusals []gate.Refusal) string {
	var reasons []string
	for _, r := range refusals {
		if !slices.Contains(reasons, r.Reason) {
			reasons = append(reasons, r.Reason)
		}
	}
	return "The plan is approved, but no approval counts, so nothing was applied: " + strings.Join(reasons, "; ") + ". " + NeedsEligibleApprover
}

// NeedsEligibleApprover is the next step where an approval does not count.
const NeedsEligibleApprover = "An eligible approver must approve the same plan."

// WithoutOutsider is the way out of a green commit's gate if everyone who may approve is an author.
const WithoutOutsider = "If no one else can approve, open a pull request that changes the same roots, even by a comment, " +
	"and have it approved by someone who wrote neither it nor an unapproved merge. " +
	"Otherwise revert all of these merges, and propose them again."

// NotGreenMessage: the commit has no counting ci/green tag; why says more, such as
// that it was revoked.
func NotGreenMessage(commit, why string) string {
	return fmt.Sprintf("%s is not green, so nothing was applied: %s.", commit, why)
}

// PlanFailedMessage: members that failed to plan, so nothing was applied.
func PlanFailedMessage(members []Member) string {
	var names []string
	for _, m := range members {
		if m.Status == MemberPlanFailed {
			names = append(names, m.Member)
		}
	}
	return fmt.Sprintf("%s failed to plan, so nothing was applied.", strings.Join(names, ", "))
}
