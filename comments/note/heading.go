package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// head returns the top of a note: the heading, the counts and the notices.
func head(in Input) string {
	r := in.Report
	var b strings.Builder
	fmt.Fprintf(&b, "### %s\n%s", heading(in), heldLine(in)+blockersLine(in))
	if weight := weightLine(in, false); weight != "" {
		b.WriteString("\n" + weight)
	}
	b.WriteString(nextLine(in))
	if in.Blocked != "" {
		b.WriteString("\n" + in.Blocked)
	}
	for _, n := range notices(in) {
		b.WriteString("\n> " + n + "\n")
	}
	b.WriteString(resumedLine(r) + afterBlock(in) + errorBlocks(r))
	b.WriteString("\n" + stopsBlock(in))
	if r.Stage == report.Apply {
		b.WriteString(hotfixBlock(in))
	}
	if a, ok := waitingAt(r); ok {
		b.WriteString(a.block(in) + rootsBlock(in))
	}
	return b.String()
}

func resumedLine(r report.Report) string {
	if r.Resumed == nil || len(r.Resumed.Applied) == 0 {
		return ""
	}
	return "\nAn earlier attempt applied " + nameList(r.Resumed.Applied, 20) + "; only the rest ran.\n"
}

const nextStart = "\n**Next:** "

func nextLine(in Input) string {
	if step := strings.TrimSpace(nextStep(in) + in.notForUnplanned()); step != "" {
		return nextStart + step + "\n"
	}
	return ""
}

// notForUnplanned names, after a space, the environments in which the offered approval would not count, because they
// have no plan yet.
func (in Input) notForUnplanned() string {
	_, asks := AskedLine(in)
	optional := in.hasOptionalApproval() && in.Report.Approval.Status != report.Approved
	if len(in.Unplanned) == 0 || in.Progress != "" || !asks && !optional {
		return ""
	}
	return " An approval now does not count for " + nameList(in.Unplanned, 5) + ", where there is no plan to approve."
}

// nextStep returns the sentence that tells the reader what to do next. It is "" for a failed or blocked apply, whose
// message says that.
func nextStep(in Input) string {
	r, next := in.Report, ""
	switch _, asks := AskedLine(in); {
	case in.Progress != "":
	case r.Status == report.PlanFailed:
		next = planAgain(in)
	case asks && len(in.unknownAuthors()) > 0:
		next = "Identify the unknown author as shown below."
	case asks && len(in.deniedForGood()) > 0:
		next = "Change the plan, because nobody can waive its denial."
		if r.Stage == report.Apply {
			next = "Merge a fix or a revert, because nobody can waive the denial."
		}
	case asks && len(in.deniedOr(nil)) > 0:
		next = "Change the plan, or have the denial waived as shown below."
		if in.asksAgain() {
			next = "Change the plan, or have the denial waived and the plan approved as shown below."
		}
	case len(in.Objectors) > 0:
		next = "Resolve the changes that " + nameList(handles(in.Objectors), 5) + " requested."
	case in.undecided() != "":
		next = in.undecidedStep()
	case len(in.varying()) > 0:
		next = in.varyingStep()
	case asks && in.hasButtons():
		next = in.reviewStep()
	case asks && in.ByReview:
		next = "Press **Approve**."
	case asks:
		next = "Review, then approve as shown below."
	case r.Stage == report.Plan && r.Status == report.Planned && !in.NothingDue && !needsApproval(in):
		next = "Merge when ready. " + follows(in)
		if in.awaitsEarlierOwners() {
			next = "Have the owners named below approve the earlier merge. If you merge first, the apply waits for them."
		}
	}
	return next
}

// heading is the verdict and who must act next, in one line.
func heading(in Input) string {
	r := in.Report
	where := " for " + Inline(r.Env)
	if r.Project != "" {
		where += " in member " + Inline(r.Project)
	}
	return fmt.Sprintf("chant %s%s: %s", stageWord(r.Stage), where, verdict(in))
}

func stageWord(s report.Stage) string {
	if s == report.Apply {
		return "apply"
	}
	return "plan"
}

// Verdict is the state that the note's heading gives, as plain text.
func Verdict(in Input) string {
	if in.Progress != "" {
		return in.Progress
	}
	return strings.ReplaceAll(verdict(in.local()), "`", "")
}

func verdict(in Input) string {
	if in.Progress != "" {
		return Text(in.Progress)
	}
	r := in.Report
	if words := cancellation(r); words != "" {
		return shortenText(words, 200)
	}
	if words := in.blockedWords(); words != "" {
		return words
	}
	switch r.Status {
	case report.Planned:
		if len(in.Objectors) > 0 {
			return plannedVerdict(in) + "; changes requested by " + nameList(in.Objectors, 3)
		}
		return plannedVerdict(in)
	case report.PlanFailed:
		if n := count(r, report.MemberPlanFailed); n > 0 {
			return fmt.Sprintf("%d of %s did not plan", n, plural(len(r.Members), unit(r.ChangeSet)))
		}
		return "could not be planned"
	case report.Nothing:
		if len(r.Members) == 0 {
			return "nothing to " + stageWord(r.Stage)
		}
		return "nothing to apply"
	case report.Applied:
		return "applied" + under(in)
	case report.Failed:
		return fmt.Sprintf("%d of %s failed", count(r, report.MemberFailed)+count(r, report.MemberPlanFailed), plural(len(r.Members), unit(r.ChangeSet)))
	case report.Waiting:
		return waitsAt(in)
	case report.Refused:
		return refusedVerdict(in)
	}
	return "in progress"
}

func plannedVerdict(in Input) string {
	switch {
	case in.NothingDue:
		return "nothing to apply, no approval needed"
	case byMerge(in.Report):
		return "merging approves this plan"
	case in.Report.Approval.Status == report.Approved && missing(in) == 0:
		return "approved" + by(in)
	case in.undecided() != "":
		return in.undecided()
	case in.Report.Approval.Status == report.Changed:
		return "the plan changed after review, " + wanted(in)
	}
	return wanted(in)
}

func refusedVerdict(in Input) string {
	r := in.Report
	switch r.Refusal {
	case report.NotApproved:
		return wanted(in) + in.atGate(r.Op)
	case report.PlanChanged:
		return "the plan changed after review, " + wanted(in)
	case report.NotAReviewer:
		return "the approval does not count, " + wanted(in)
	case report.NoPullRequest:
		return "refused, no pull request merged this commit"
	case report.NotGreen:
		return "refused, the commit is not green"
	}
	return "refused"
}

// waitsAt returns the heading's words for what a started apply waits for, such as an approval at its first closed gate.
func waitsAt(in Input) string {
	if a, ok := waitingAt(in.Report); a.round.Roots {
		return wanted(in) + " for " + nameList(in.deniedOr(waitingRoots(in.Report)), 3)
	} else if ok {
		return a.name + " " + wanted(in) + in.atGate(a.line.Gate)
	}
	if lost := rootsWith(in.Report, record.Unreachable); len(lost) > 0 {
		return nameList(lost, 3) + " may still be applying on a lost machine"
	}
	if lost := rootsWith(in.Report, record.Interrupted); len(lost) > 0 {
		return "the apply of " + nameList(lost, 3) + " was interrupted"
	}
	if words := stoppedWords(in.Report); words != "" {
		return words
	}
	if busyWords(in.Report) != "" {
		return "queued behind another apply"
	}
	for _, w := range in.Report.Waves {
		if w.Wave > 1 && w.Status == report.WaveNotStarted {
			return fmt.Sprintf("wave %d has not started", w.Wave)
		}
		if w.Status != report.WaveApplied {
			break
		}
	}
	return wanted(in)
}

// wanted says how many approvals are missing, and from whom.
func wanted(in Input) string {
	if in.whyNobody() != "" {
		return "cannot be approved yet"
	}
	if owners := in.wantedOwners(); owners != "" {
		return owners
	}
	n := max(1, missing(in))
	if in.Report.Status == report.Waiting { // a later gate: earlier approvals do not count
		n = max(1, in.Ask.MinApprovals-len(in.Report.Approval.Partial))
	}
	s := "waits for " + plural(n, "approval")
	if len(in.Ask.Approvers) > 0 {
		s += " from " + nameList(handles(in.Ask.Approvers), 3)
	}
	return s
}

func missing(in Input) int {
	if in.Report.Approval.Status != report.Approved {
		return max(1, in.Ask.MinApprovals-len(in.Report.Approval.Partial))
	}
	return max(0, max(1, in.Ask.MinApprovals)-len(in.Report.Approval.ApprovedBy))
}

func by(in Input) string {
	if who := approvers(in.Report); len(who) > 0 {
		return " by " + nameList(people(who), 3)
	}
	return ""
}

// under returns the end of a heading that says whose approvals let an apply run, such as ", approved by alice".
func under(in Input) string {
	r := in.Report
	who := approvers(r)
	if in.Story.Merged {
		who = in.ownApprovers()
	}
	switch {
	case len(who) > 0:
		return ", approved by " + nameList(people(who), 3)
	case r.Green != nil:
		return " under the merges' approvals"
	}
	return ""
}

// approvers are who approved the plan, a round of its apply or a wave.
func approvers(r report.Report) []string {
	who := slices.Clone(r.Approval.ApprovedBy)
	for _, round := range r.Rounds {
		who = append(who, round.ApprovedBy...)
	}
	for _, w := range r.Waves {
		who = append(who, w.ApprovedBy...)
	}
	seen := map[string]bool{}
	return slices.DeleteFunc(who, func(principal string) bool {
		twice := seen[principal]
		seen[principal] = true
		return twice
	})
}

// placeLine says which commit was planned and when. It adds the plan's digest if no approve line has it, or if a later
// CI job may replace that line.
func placeLine(in Input) string {
	r := in.Report
	if r.Head == "" {
		return ""
	}
	var b strings.Builder
	switch {
	case in.repair:
		b.WriteString("Applied commit " + sha(r.Head))
	case in.Story.Merged:
		b.WriteString("Green commit " + sha(r.Head))
	case r.Stage == report.Apply && r.Green != nil:
		fmt.Fprintf(&b, "Green commit %s, with all changes since %s", sha(r.Head), sha(r.Base))
	default:
		fmt.Fprintf(&b, "Head %s", sha(r.Head))
		switch {
		case in.BaseTip != "" && in.BaseBranch != "":
			if b.WriteString(" against " + Inline(in.BaseBranch)); in.BaseMoved != "" {
				b.WriteString(" at " + sha(in.BaseTip))
			}
		case r.Base != "":
			fmt.Fprintf(&b, ", base %s", sha(r.Base))
		}
	}
	if !in.At.IsZero() {
		fmt.Fprintf(&b, ", %s %s UTC", pastStage(r), in.At.UTC().Format("2006-01-02 15:04"))
	}
	if _, _, _, asks := AskedFor(in); (!asks || in.byJob) && !r.Digest.IsZero() && len(r.Members) > 0 {
		b.WriteString(" · plan " + Inline(r.Digest.Short()))
	}
	if l := link("run page", in.RunURL); l != "" {
		b.WriteString(" · " + l)
	}
	if l := link("log", in.LogURL); l != "" {
		b.WriteString(" · " + l + textPlanLink(in))
	}
	return b.String() + "\n\n"
}

func pastStage(r report.Report) string {
	switch {
	case r.Stage != report.Apply:
	case r.Status == report.Applied:
		return "applied"
	case r.Status == report.Failed || r.Status == report.Waiting:
		return "run"
	}
	return "planned"
}

// notices returns the sentences above the plan that change how to read it, such as "This plan is outdated".
func notices(in Input) []string {
	r := in.Report
	out := slices.Concat(in.inheritedLosses(), in.varyingNotices(), stateNotices(r), in.releaseNotice(), uncoveredNotice(r))
	// Leave out a message that only says that an approval is missing or a setting is not enforced, because the rest of the
	// note says that too.
	if r.Message != "" && r.Refusal != report.NotApproved && r.Message != report.NotEnforcedMessage(in.Ask.Unenforced) {
		out = append(out, shortenText(r.Message, 1500))
	}
	if in.BaseMoved != "" && in.BaseMoved == in.BaseTip {
		out = append(out, "This plan is outdated: an apply or a rule changed what it is based on. The next plan will show whether an approval still counts.")
	} else if in.BaseMoved != "" {
		out = append(out, fmt.Sprintf("This plan is outdated: %s, now at %s, changed its inputs or state. The next plan will show whether an approval still counts.",
			Inline(in.BaseBranch), sha(in.BaseMoved)))
	}
	if len(in.TrustChanged) > 0 {
		out = append(out, "This pull request changes the approval rules: "+nameList(in.TrustChanged, 20)+". The rules of the base branch apply to it; the change takes effect after the merge.")
	}
	if g := r.Green; g != nil && r.Stage == report.Apply && !in.repair && !in.Story.Final && !in.showsOnlyGates() {
		if !in.combined { // a combined note has this in its table
			out = append(out, coverage(r))
		}
		if !in.Story.Merged {
			out = append(out, in.carries(g))
		}
	}
	out = append(out, in.includes()...)
	out = append(out, in.addressNotices()...)
	if _, later := waitingAt(r); later || needsApproval(in) {
		if why := in.whyNobody(); why != "" {
			out = append(out, why)
		}
	}
	out = append(out, in.centralNotices()...)
	for _, w := range in.Warnings[:min(len(in.Warnings), 10)] {
		out = append(out, "Warning: "+shortenText(w, 500))
	}
	return out
}

// coverage counts the members with changes by what let them apply: a pull request's approval, the commit's gate, or a
// later round or wave.
func coverage(r report.Report) string {
	if r.Status == report.PlanFailed && len(r.Green.Cover) == 0 {
		return "Nothing was compared with the approvals. If the code is at fault, merge a fix or a revert."
	}
	var later tally
	decided := map[string]bool{}
	for _, m := range r.Members {
		if l, asked := r.LaterOf(m); asked && l.Status != report.WaveWaiting {
			later.add(l.Name, m.Member)
			decided[m.Member] = true
		}
	}
	merges, gate, due, source := 0, 0, 0, "the merges' approvals"
	for _, c := range r.Green.Cover {
		due += one(c.Status != report.NothingDue)
		if c.Status == report.Covered && !decided[c.Member] {
			merges += one(c.By != nil || len(r.Approval.ApprovedBy) == 0)
			gate += one(c.By == nil && len(r.Approval.ApprovedBy) > 0)
			if c.By != nil && c.By.Op != "" {
				source = "earlier approvals"
			}
		}
	}
	s := fmt.Sprintf("%d of %s with changes covered by %s", merges, plural(due, unit(r.ChangeSet)), source)
	switch {
	case due == 0 && queuedMembers(r) > 0:
		s = "Approvals are checked once the queued changes are planned"
	case due == 0:
		s = "No change needs an approval"
	case gate > 0:
		s = fmt.Sprintf("%d of %s with changes approved at %s", gate, plural(due, unit(r.ChangeSet)), Inline(r.Op))
	}
	for _, name := range later.words {
		s += fmt.Sprintf(", %d approved at %s", len(later.names[name]), name)
	}
	return s + "."
}
