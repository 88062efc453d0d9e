package note

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/report"
)

// approvalMarks returns the hidden lines around the approval in a CI job's note. They contain the plan's digest, so
// text inside the plan cannot forge them.
func (in Input) approvalMarks() (open, end string) {
	if !in.byJob {
		return "", ""
	}
	state := strconv.Itoa(len(in.Report.Approval.Partial))
	if needs := in.needsList(wording{}); needs != "" {
		state += fmt.Sprintf("-%.4x", sha256.Sum256([]byte(needs)))
	}
	if !needsApproval(in) {
		state = string(report.Approved)
	}
	if len(in.Objectors) > 0 {
		state += fmt.Sprintf("-%.4x", sha256.Sum256([]byte(strings.Join(in.Objectors, " "))))
	}
	if in.ApplyOnMerge {
		state += onMerge
	}
	return in.approvalPrefix() + state + " -->\n", in.approvalPrefix() + "end -->\n"
}

// onMerge is a suffix in a note's hidden line that passes a plan job's --apply-on-merge to the jobs that update the note.
// onMergeBefore is its form in older notes.
const (
	onMerge       = " on-merge"
	onMergeBefore = "\nThis applies after the merge"
)

func (in Input) approvalPrefix() string { return "<!-- chant-approval " + in.Report.Digest.Hex() + " " }

// Restate updates the approval in a plan's note from in.Report, for callers that do not have the plan. in needs only
// the approval and what the approve line names. Any other note is returned unchanged.
func Restate(body string, in Input) string {
	in = in.local()
	in.byJob = true
	text := strings.ReplaceAll(body, "\r\n", "\n") // as an edit in a browser leaves it
	before, block, marked := strings.Cut(text, "\n"+in.approvalPrefix())
	in.ApplyOnMerge = in.ApplyOnMerge || strings.Contains(block, onMerge+" -->\n") || strings.Contains(block, onMergeBefore)
	in.earlierOwners = strings.Contains(before, ownGate+"\n")
	open, end := in.approvalMarks()
	_, after, ended := strings.Cut(text+"\n", "\n"+end)
	hidden, rest, titled := strings.Cut(before, "\n### ")
	switch {
	case !marked:
		return restateUnmarked(body, in)
	case !titled || !ended || strings.Contains(text, "\n"+open):
		return body
	}
	approval := approvedLine(in.Report)
	if needsApproval(in) {
		approval = in.toApprove(exactly, in.mainOffer())
	}
	_, rest, _ = strings.Cut(rest, "\n")
	if above, old, found := strings.Cut(rest, nextStart); found {
		_, below, _ := strings.Cut(old, "\n")
		rest = above + nextLine(in) + below
	}
	return hidden + "\n### " + heading(in) + "\n" + rest + "\n" + open + approval + end + strings.TrimSuffix(after, "\n")
}
