package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
)

// This file has the sentences for a report's message, which say what was refused, why, and what to do next. They include
// untrusted text, such as reasons and names, so whoever renders them must escape it.

// SignFlags ends an approve line for a gate that requires signatures. sources may be empty.
func SignFlags(sources string) string {
	if sources == "" {
		return " --sign"
	}
	return " --sign --sources " + sources
}

// PlanChangedReason is the message of [Line.PlanChanged] without the approve line, for a caller that adds its own.
func PlanChangedReason(approved, now digest.Digest) string {
	return fmt.Sprintf("The plan changed after review, so nothing was applied. approved: %s; planned now: %s.", shownDigest(approved), now)
}

// shownDigest formats a digest for a message, or says that the approval names no plan if it is zero.
func shownDigest(d digest.Digest) string {
	if d.IsZero() {
		return "(none: the approval names no plan)"
	}
	return d.String()
}

// NotEnforcedMessage returns the message for a gate with settings that this version cannot enforce.
func NotEnforcedMessage(unenforced []string) string {
	return fmt.Sprintf("Nothing was applied, since this version does not enforce: %s. Remove the setting, or use a version that enforces it.",
		strings.Join(unenforced, "; "))
}

// NotCoveredReason is the message of [Line.NotCovered] without the approve line, for a caller that adds its own.
func NotCoveredReason(c cover.Report) string {
	uncovered := c.Uncovered()
	reasons := make([]string, len(uncovered))
	for i, v := range uncovered {
		reasons[i] = v.Member + ": " + v.Reason
	}
	due := len(c.Members) // the members with changes, as the commit status counts them
	for _, v := range c.Members {
		if v.Status == cover.NothingToDo {
			due--
		}
	}
	return fmt.Sprintf("%d of %d members with changes are not covered by the approvals of the merges, so nothing was applied. %s.",
		len(uncovered), due, strings.Join(reasons, "; "))
}

// NotAReviewerMessage returns the message for a plan that was approved only by people who do not count. It gives each
// distinct reason once.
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

// WithoutOutsider says how to get past a green commit's gate if everyone who may approve is an author.
const WithoutOutsider = "If no one else can approve, open a pull request that changes the same roots, even by a comment, " +
	"and have it approved by someone who wrote neither it nor an unapproved merge. " +
	"Otherwise revert all of these merges, and propose them again."

// NotGreenMessage returns the message for a commit without a valid ci/green tag. why gives the details, such as that the
// tag was revoked.
func NotGreenMessage(commit, why string) string {
	return fmt.Sprintf("%s is not green, so nothing was applied: %s.", commit, why)
}

// PlanFailedMessage returns the message that names the members that failed to plan.
func PlanFailedMessage(members []Member) string {
	var names []string
	for _, m := range members {
		if m.Status == MemberPlanFailed {
			names = append(names, m.Member)
		}
	}
	return fmt.Sprintf("%s failed to plan, so nothing was applied.", strings.Join(names, ", "))
}
