package note

import "regexp"

var (
	planHeading = regexp.MustCompile("(?m)^### chant plan for `[^`\n]*`(?: in member `[^`\n]*`)?: (?:waits for|approved|the plan changed).*$")
	// voidApproval matches what whyNotApproved and approvalLimits say about an earlier approval.
	voidApproval = regexp.MustCompile(`\A((?:An approval of this plan .*\n)?)(?:(?:This digest was approved|Another plan was approved|The approval is of plan|- ).*\n)*`)
)

const approvedBlock = "Approved by .* To revoke, comment .*\n"

// restateUnmarked is Restate for a note without hidden lines around its approval, as a server writes. Left unchanged,
// the note and its status would still say "approved" after a revocation.
func restateUnmarked(body string, in Input) string {
	r := in.Report
	// The note's own line may have a hash and the flags of a signed gate.
	line := regexp.QuoteMeta(ApproveLine(r.Op, r.Gate, r.Digest))
	from, to := "To approve "+exactly+", .*\n\n`+\n"+line+"(?: .*)?\n`+\n\n.*\n", approvedLine(r)
	switch {
	case len(r.Approval.Partial) > 0:
		from, to = "(?:"+from+"|"+approvedBlock+")", in.toApprove(exactly, in.mainOffer())
	case needsApproval(in):
		from, to = approvedBlock, in.toApprove(exactly, in.mainOffer())
	}
	title, block := planHeading.FindStringIndex(body), regexp.MustCompile("(?m)^"+from).FindStringIndex(body)
	if title == nil || block == nil || block[0] < title[1] {
		return body
	}
	return body[:title[0]] + "### " + heading(in) + body[title[1]:block[0]] + to + voidApproval.ReplaceAllString(body[block[1]:], "$1")
}
