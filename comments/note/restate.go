package note

import (
	"regexp"
)

var (
	planHeading = regexp.MustCompile("(?m)^### chant plan for `[^`\n]*`(?: in member `[^`\n]*`)?: (?:waits for|approved|the plan changed).*$")
	// voidApproval matches what whyNotApproved and approvalLimits say about an earlier approval.
	voidApproval = regexp.MustCompile(`\A((?:An approval of this plan .*\n)?)(?:(?:This digest was approved|Another plan was approved|The approval is of plan|- ).*\n)*`)
)

const approvedBlock = "Approved by .* To revoke, comment .*\n"

// Restate returns a plan's note with the approval in in.Report, for callers that do not have
// the plan. in needs only the gate, the digest and the approval. Any other note is unchanged.
func Restate(body string, in Input) string {
	in = in.local()
	r := in.Report
	line := ApproveLine(r.Op, r.Gate, r.Digest)
	from, to := regexp.QuoteMeta(askToApprove(exactly, line))+".*\n", approvedLine(r)
	switch {
	case in.Ask.SignFlags != "" && needsApproval(in): // the line has the plan's sources
		return body
	case in.Ask.SignFlags != "":
		from = "To approve " + exactly + ", sign it .*\n\n`+\n" + regexp.QuoteMeta(line) + " .*\n`+\n\n.*\n"
	case len(r.Approval.Partial) > 0:
		from, to = "(?:"+from+"|"+approvedBlock+")", in.toApprove(exactly, line)
	case needsApproval(in):
		from, to = approvedBlock, in.toApprove(exactly, line)
	}
	title, block := planHeading.FindStringIndex(body), regexp.MustCompile("(?m)^"+from).FindStringIndex(body)
	if title == nil || block == nil || block[0] < title[1] {
		return body
	}
	return body[:title[0]] + "### " + heading(in) + body[title[1]:block[0]] + to + voidApproval.ReplaceAllString(body[block[1]:], "$1")
}
