package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// ApproveLine is report.Line.Comment without the hash of the sources.
func ApproveLine(op, gate string, d digest.Digest) string {
	return report.Line{Op: op, Gate: gate, Digest: d}.Comment()
}

// AskedFor returns the op, the gate and the digest of the approve line that AskedLine returns.
func AskedFor(in Input) (op, gate string, d digest.Digest, ok bool) {
	line, ok := AskedLine(in)
	return line.Op, line.Gate, line.Digest, ok
}

// AskedLine returns the approve line for what the note asks for: the plan, or the round or wave that waits. ok is false
// if nothing waits or no approval would count.
func AskedLine(in Input) (line report.Line, ok bool) {
	if in.Progress != "" || in.whyNobody() != "" {
		return line, false
	}
	a, ok := in.waiting()
	return a.line, ok
}

// waiting returns the first thing that needs an approval: the whole plan, or else a wave or a round.
func (in Input) waiting() (asked, bool) {
	if needsApproval(in) {
		return asked{name: exactly, line: in.Report.Line()}, true
	}
	return waitingAt(in.Report)
}

// needsApproval reports whether the report's own digest is to be approved.
func needsApproval(in Input) bool {
	if in.Progress != "" {
		return false
	}
	r := in.Report
	switch r.Status {
	case report.Planned:
		return !in.NothingDue && missing(in) > 0
	case report.Refused:
		return r.Refusal == report.NotApproved || r.Refusal == report.PlanChanged || r.Refusal == report.NotAReviewer
	}
	return false
}

// approveBlock shows the approve line, who may approve and who has, and what happens next.
func approveBlock(in Input) string {
	r := in.Report
	var b strings.Builder
	switch {
	case needsApproval(in) && !r.Digest.IsZero():
		holes := ""
		if in.whyNobody() == "" {
			holes = CoversNothing(holesOf(r))
		}
		open, end := in.approvalMarks()
		if b.WriteString(open + in.toApprove(exactly, in.mainOffer())); open == "" {
			b.WriteString(holes)
			holes = ""
		}
		if r.Approval.Status == report.Approved && len(r.Approval.ApprovedBy) > 0 {
			fmt.Fprintf(&b, "Approved by %s; %s missing.\n", nameList(people(r.Approval.ApprovedBy), 10), plural(missing(in), "approval"))
		}
		b.WriteString(whyNotApproved(in) + end + holes) // holes is outside the part that later jobs replace
	case in.combined && r.Approval.Status == report.Approved && r.Status == report.Planned: // its row names the approvers
		r.Approval.Approved = nil
		b.WriteString(approvalLimits(r))
	case r.Approval.Status == report.Approved && len(r.Approval.ApprovedBy) > 0 && r.Status == report.Planned:
		open, end := in.approvalMarks()
		b.WriteString(open + approvedLine(r) + approvalLimits(r) + end)
	default:
		b.WriteString(in.optionalApproval())
	}
	if b.Len() > 0 {
		b.WriteString("\n")
	}
	return b.String()
}

// optionalApproval returns a folded block with the approve line of a pull request's empty plan, or "".
func (in Input) optionalApproval() string {
	if !in.hasOptionalApproval() || in.listsLine() {
		return ""
	}
	byReview := in.ByReview
	in.ByReview = false // or toApprove would fold the command a second time
	return strings.TrimSuffix(optionalFold(byReview, in.centralRequirements(), in.toApprove(exactly, in.mainOffer())+"\n"), "\n")
}

func (in Input) hasOptionalApproval() bool {
	r := in.Report
	return in.NothingDue && in.Progress == "" && r.Stage == report.Plan && r.Status == report.Planned && !r.Digest.IsZero() && len(r.Members) > 0 && in.whyNobody() == ""
}

func optionalFold(byReview bool, central []string, lines string) string {
	why := "If this change merges without an approval, other pull requests for the same roots must be approved again."
	if byReview {
		why += " Press **Approve** to prevent that."
	}
	return "<details><summary>Optional: approve the code</summary>\n\n" + strings.Join(append([]string{why}, central...), " ") + "\n\n" + lines + "</details>\n\n"
}

func approvedLine(r report.Report) string {
	if byMerge(r) {
		return "This environment needs no approver: merging approves this plan.\n"
	}
	revoke := "chant revoke" // name no gate in an apply: it may rely on a pull request's
	if r.Stage != report.Apply {
		revoke += " " + r.Op + " " + r.Gate
	}
	return fmt.Sprintf("Approved by %s. To revoke, comment %s.\n", nameList(people(r.Approval.ApprovedBy), 10), Inline(strings.TrimSpace(revoke)))
}

// exactly is the note's phrase for what an approval of the whole plan accepts.
const exactly = "exactly this plan"

// toApprove returns an approve line, who may use it and what happens next. If nobody can approve, it returns the commands
// of waiveRules, if any. The caller shows the offer's plan above it.
func (in Input) toApprove(what string, o Offer) string {
	line := o.line
	if in.Progress != "" {
		return ""
	}
	if in.whyNobody() != "" {
		return in.waiveRules(o)
	}
	if in.deniesAll(o) {
		return strings.TrimLeft(in.needsList(o.wording()), "\n")
	}
	then := in.afterApproval(o)
	if so := in.Report.Approval.Partial; len(so) > 0 {
		then = " So far: " + nameList(people(so), 10) + "." + then
	}
	if in.Report.Green != nil && len(in.Ask.Excluded) > 1 {
		then += " " + report.WithoutOutsider
	}
	if a := in.Report.Approval; a.Code == gate.CodeAuthor && len(a.Unreviewed) > 0 {
		then += " For the unreviewed code alone, an author of this change may post the approve line."
	}
	then += in.ownMerges() + notCounted(in.Report, line)
	if in.listsLine() {
		return strings.TrimLeft(in.alsoApproved(line)+strings.TrimSpace(then)+"\n"+in.needsList(o.wording()), "\n")
	}
	who := in.whoMay(line)
	if in.Ask.SignFlags != "" {
		command := in.signed(o).Command()
		return in.alsoApproved(line) + "To approve " + what + ", sign it in a clone of the repository:\n\n" + Fence("", command) + "\n" + who + then + "\n" + in.needsList(wording{short: command, full: command})
	}
	comment := "To approve " + what + ", " + in.howToPost() + ":\n\n" + toCopy(o) + "\n"
	warning := in.alsoApproved(line)
	rules := who + then + "\n" + in.needsList(o.wording())
	switch {
	case in.hasButtons():
		return warning + in.reviewLink(line.Gate) + " " + what + ". " + rules + "\n" + in.foldedComment(comment)
	case in.ByReview:
		return warning + rules + "\n" + in.foldedComment(comment)
	}
	return warning + comment + rules
}

// howToPost says where an approve line counts. Under the review rule, a comment alone would be refused.
func (in Input) howToPost() string {
	switch {
	case !in.Ask.Review || in.Report.Stage != report.Plan:
		return "comment"
	case in.ByReview: // a review without the line would approve every environment
		return "submit an approving review with this text"
	}
	return "first give an approving review, then comment"
}

// whoMay says whose approval counts for an approve line.
func (in Input) whoMay(line report.Line) string {
	switch {
	case in.hasQuorumAt(line.Gate) && in.listsLine():
		return "It needs only what is listed above."
	case in.hasQuorumAt(line.Gate):
		return "It needs only what is listed below."
	}
	return in.needs(in.Ask, in.unmet())
}

// afterApproval says what follows the approval of an offer, after a space, or returns "".
func (in Input) afterApproval(o Offer) string {
	var held []string
	for _, m := range o.plan.Members {
		if cause := in.Held.Holds.Stopped[m.Member].Cause; cause == record.Frozen || cause == record.After || cause == record.Reverted {
			held = append(held, m.Member)
		}
	}
	switch {
	case in.Then == "":
		return ""
	case len(varyingIn(o.plan)) > 0:
		return " An approval does not help while a value differs in every plan."
	case len(held) > 0:
		return " An approval does not end the other wait of " + nameList(held, 5) + "."
	}
	return " " + Text(in.Then)
}

// signed returns the offer with the flags that `chant approve` needs to sign the approval in a terminal.
func (in Input) signed(o Offer) Offer {
	if r := in.Report; r.Stage == report.Plan && in.BaseTip != "" {
		o.line.Head = r.Head
		o.line.Base = in.BaseTip
	}
	o.line.Env = in.Report.Env
	o.line.Sign = true
	o.line.Approver = in.placeholder()
	if _, hash, given := strings.Cut(in.Ask.SignFlags, " --sources "); given {
		o.line.Sources = hash
	}
	return o
}

// placeholder returns "<you>" in the form of an account on the note's forge.
func (in Input) placeholder() string {
	if in.Forge.Host == "" {
		return "<you>"
	}
	return in.Forge.Principal("<you>")
}

const deadlock = "No one can approve: `approvers` was changed without an approval, and too few people are on both the old and the new list. " +
	"Revert that change, or have an administrator waive it in a pull request with any edit to the declaration."

// waiveRules returns the commands with which an administrator waives a change to the approvers that has left nobody to
// approve, if the plan has that change.
func (in Input) waiveRules(o Offer) (lines string) {
	for _, n := range in.unmet() {
		if in.Ask.Deadlock && n.Finding != "" && !n.Denied {
			lines += "To waive the change to rule " + Inline(n.Rule) + ", an administrator comments:\n\n" + waiver(o.wording(), n.Finding).block() + "\n"
		}
	}
	return lines
}

// whyNobody says why no approval can open the gate, and what to do; "" if someone can approve.
func (in Input) whyNobody() string {
	a := in.Ask
	if len(a.Unenforced) > 0 {
		return "Nothing can be approved here, because this version does not enforce: " + nameList(a.Unenforced, 20) + ". Use a version that does, or remove it from the declaration on the base branch."
	}
	if a.Deadlock {
		return deadlock
	}
	if in.blockedByAddress() {
		return in.whyUnknown()
	}
	const addOne = "Add an approver to the declaration on the base branch (an administrator can waive the approval of that)"
	only := "No one can approve this: only " + nameList(handles(a.Approvers), 10) + " may approve"
	if a.MinApprovals > 1 {
		only += fmt.Sprintf(", %d of them must", a.MinApprovals)
	}
	switch {
	case !a.tooFew(nil):
	case a.unreachableRule() != nil:
		rule := a.unreachableRule()
		return only + " under the server's rule " + Inline(rule.Name) + ". Ask " + Text(rule.Contact) + " to set `warnOnly` on it until a pull request that adds approvers is approved and merged."
	case in.repair:
		return only + ", and nobody can approve their own request. Ask a colleague to post the same command. They need write permission, and must not be an approver."
	case in.Report.Green != nil:
		return only + ", and authors cannot. " + addOne + ". " + report.WithoutOutsider
	default:
		return only + ", and authors cannot. " + addOne + "."
	}
	for _, m := range in.Report.Approval.Includes {
		if a.tooFew(m.Authors) {
			return only + ", and the authors of this pull request and of " + in.mergeName(m) + " cannot. " + addOne +
				", have one of those authors open this change instead, or get " + in.mergeName(m) + " applied or reverted first."
		}
	}
	return ""
}

// tooFew reports whether the listed approvers cannot make a quorum once the authors and the people in others are excluded.
func (a Ask) tooFew(others []string) bool {
	left := slices.DeleteFunc(slices.Clone(a.Approvers), func(who string) bool { return slices.Contains(a.Excluded, who) || slices.Contains(others, who) })
	hasTeam := slices.ContainsFunc(left, func(who string) bool { return strings.Contains(who, "/") }) // assume that a team is enough
	return len(a.Approvers) > 0 && !hasTeam && len(left) < max(1, a.MinApprovals)
}

// quorum says whose approvals a gate needs. It does not invite anyone while only an owner can open the gate.
func (a Ask) quorum(unmet []gate.Need) string {
	count := max(1, a.MinApprovals)
	var owners []string
	byOwners := 0
	for _, n := range unmet {
		if !n.Denied && len(n.Owners) > 0 {
			owners = append(owners, handles(n.Owners)...)
			byOwners = max(byOwners, n.Count)
		}
	}
	named := nameList(slices.Compact(slices.Sorted(slices.Values(owners))), 10)
	switch {
	case len(a.Approvers) > 0:
		return fmt.Sprintf("%d of %s", count, nameList(handles(a.Approvers), 10))
	case a.SignFlags != "":
		return fmt.Sprintf("%d from the listed signers", count)
	case byOwners >= count:
		return "the approval of its owners (" + named + ")"
	case byOwners > 0:
		return fmt.Sprintf("the approval of its owners (%s), and %d in all from people with write permission", named, count)
	}
	return fmt.Sprintf("%d from anyone with write permission", count)
}

// needs says who may approve and who may not.
func (in Input) needs(a Ask, unmet []gate.Need) string {
	var b strings.Builder
	b.WriteString("Needs " + a.quorum(unmet))
	if a.Review && in.Report.Stage == report.Apply { // a merged pull request cannot be reviewed
		b.WriteString(", who approved the pull request before its merge")
	} else if a.Review {
		b.WriteString(", with an approving review")
	}
	if authors := withoutUnknownPusher(a.Excluded); len(authors) > 0 {
		b.WriteString(", not " + nameList(handles(authors), 10) + " (wrote the change)")
	}
	if slices.Contains(a.Excluded, cover.UnknownPusher) {
		b.WriteString(", and one more, because the forge does not say who pushed this change")
	}
	return b.String() + "."
}

func withoutUnknownPusher(authors []string) []string {
	return slices.DeleteFunc(slices.Clone(authors), func(author string) bool { return author == cover.UnknownPusher })
}

// holesOf returns the members that read an output without a value, and the number of all members.
func holesOf(r report.Report) (holes []string, members int) {
	for _, m := range r.Members {
		if m.IsHole() {
			holes = append(holes, m.Member)
		}
	}
	return holes, len(r.Members)
}

// CoversNothing returns a sentence that names the members that an approval does not cover because they wait for an
// output, or "".
func CoversNothing(holes []string, members int) string {
	if len(holes) == 0 {
		return ""
	}
	alone := ""
	if len(holes) == members {
		alone = ", so nothing can apply under it"
	}
	return "An approval of this plan does not cover " + nameList(holes, 10) + alone +
		": whatever reads a pending output is planned once the value is known, and then needs its own approval.\n"
}

func follows(in Input) string {
	if in.ApplyOnMerge && in.NoChecks {
		return "It then applies, unless its plan has new changes by then."
	}
	if in.ApplyOnMerge {
		return "It applies once CI passes, unless its plan has new changes by then."
	}
	return "It applies with a release."
}

func unclaimed(r report.Report) string {
	var b strings.Builder
	if n := r.Selection.Unclaimed; len(n) > 0 && len(r.Warnings) == 0 { // old reports lack the warning about this
		b.WriteString("Not planned, because no component includes these changes: " + nameList(n, 10) + ".\n\n")
	}
	if n := r.Selection.Indeterminate; len(n) > 0 {
		b.WriteString("Not planned, because the diff does not show whether they changed: " + nameList(n, 10) + ".\n\n")
	}
	return b.String()
}

func footer(in Input) string {
	if !in.NotIsolated {
		return ""
	}
	return "\n**Not isolated**: this server runs plans without a sandbox; pull request code has the same access as the server.\n"
}
