package note

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// The states of a commit status, as GitHub spells them.
const (
	Pending = "pending"
	Success = "success"
	Failure = "failure"
)

// Lengths a commit status may have, in code points.
const (
	MaxDescription = 140
	MaxContext     = 255
)

// Status returns the commit status of a report. The verdict is within the first 60 characters of the description, which
// has at most MaxDescription. A report that is neither done, refused nor waiting is pending.
func Status(r report.Report) (state, description string) {
	state, description = decide(r)
	return state, cut(description)
}

// BlockingStatus is Status for an environment with blockMerge: it is pending until the plan is approved. nothingDue is
// as in Input.
func BlockingStatus(r report.Report, nothingDue bool) (state, description string) {
	if r.Stage != report.Plan || r.Status != report.Planned || r.Approval.Status == report.Approved || nothingDue {
		return Status(r)
	}
	return Pending, cut("waits for approval of plan " + r.Digest.Short() + ": " + weight(r))
}

// StatusOf is the commit status of a note. It counts only the pull request's own changes. A denial without a
// waiver fails it. With blocking, it is pending until the plan is approved.
func StatusOf(in Input, blocking bool) (state, description string) {
	in = in.local()
	state, description = Status(in.Report)
	if blocking {
		state, description = BlockingStatus(in.Report, in.NothingDue)
	}
	if why := in.undecided(); why != "" {
		description = cut("planned: " + why + "; " + weight(in.Report))
	}
	return WithObstacles(in, state, description)
}

// WithObstacles returns a commit status with what blocks the plan besides a missing approval, such as a policy's denial,
// an owner or requested changes.
func WithObstacles(in Input, state, description string) (newState, newDescription string) {
	in = in.local()
	policies, owners := in.lacking()
	open := in.Report.Stage == report.Plan && in.Report.Status == report.Planned
	switch words := in.blockedWords(); {
	case open && needsApproval(in) && len(in.unknownAuthors()) > 0:
		return Failure, WithHint("cannot be approved: no account for "+strings.Join(in.unknownAuthors(), ", "), "link or map it, see the note")
	case words != "":
		return Pending, cut(unmarked(words))
	case !open && state != Pending:
	case len(policies) > 0:
		description = "denied by policy " + strings.Join(policies, ", ") + " in " + strings.Join(in.deniedOr(nil), ", ") + "; change the plan"
		if len(in.deniedForGood()) == 0 {
			description += ", or waive it"
		}
		if open {
			state = Failure
		}
	case len(in.varying()) > 0:
		description = WithHint("values differ in every plan of "+strings.Join(slices.Sorted(maps.Keys(in.varying())), ", "), "add `volatile`, see the note")
	case len(owners) > 0:
		description = WithHint(description, unmarked("needs owner "+nameList(people(owners), 2)))
	}
	if len(lists.Without(uncoveredWaits(in.Report), in.deniedForGood())) > 0 && state == Pending {
		description = WithHint(description, "also needs an approval")
	}
	if len(in.Objectors) > 0 && open {
		description = "changes requested by " + strings.Join(in.Objectors, ", ") + "; " + description
	}
	return state, cut(description)
}

// StoppedStatus is the status of a merge whose roots have stopped, where the report is not at hand.
func StoppedStatus(forge engine.Instance, stops map[string]record.Stop) (state, description string) {
	state = Pending
	var parts []string
	hint := ""
	for _, root := range slices.Sorted(maps.Keys(stops)) {
		parts = append(parts, root+" "+unmarked(Input{Forge: forge}.stopWords(stops[root])))
		if c := stops[root].Cause; c == record.Failed || c == record.PlanFailed || c == record.Cancelled {
			state = Failure
		} else if c == record.Unreachable {
			hint = "once it has ended, comment `chant apply`"
		} else if c == record.Interrupted && hint == "" {
			hint = "check what it has done, then comment `chant apply`"
		}
	}
	if hint != "" {
		return state, WithHint(strings.Join(parts, "; "), hint)
	}
	return state, cut(strings.Join(parts, "; "))
}

// PendingStatus is the status before there is a report: verb is "plan" or
// "apply", awaited the members still to come.
func PendingStatus(verb string, awaited []string) (state, description string) {
	if len(awaited) == 0 {
		return Pending, cut(verb + " is queued")
	}
	return Pending, cut(fmt.Sprintf("waits: %s still to %s: %s", plural(len(awaited), "root"), verb, strings.Join(awaited, ", ")))
}

func decide(r report.Report) (state, description string) {
	if words := cancellation(r); words != "" {
		return Failure, words + PartialCounts(r)
	}
	switch r.Status {
	case report.Planned:
		if r.Approval.Status == report.Changed {
			return Success, "planned: needs a new approval; " + weight(r)
		}
		return Success, "planned: " + weight(r)
	case report.Nothing:
		if r.Stage == report.Apply {
			return Success, "nothing to apply"
		}
		return Success, "nothing to plan: no root is affected"
	case report.Applied:
		if len(r.Members) == 0 {
			return Success, "nothing to apply"
		}
		return Success, "applied: " + weight(r)
	case report.PlanFailed:
		return Failure, failedNames(r, "did not plan", report.MemberPlanFailed)
	case report.Failed:
		return Failure, failedNames(r, "failed", report.MemberFailed, report.MemberPlanFailed)
	case report.Refused:
		return refusedStatus(r)
	case report.Waiting:
		return Pending, waitingStatus(r)
	}
	var awaited []string
	for _, m := range r.Members {
		if m.Status == report.MemberPlanned || m.Status == "" {
			awaited = append(awaited, m.Member)
		}
	}
	return PendingStatus(stageWord(r.Stage), awaited)
}

// weight counts a plan's members and changes, including the destructive ones.
func weight(r report.Report) string {
	t := changes.Count(r.ChangeSet)
	s := fmt.Sprintf("%s, %s to change, %d to destroy or replace", plural(len(r.Members), unit(r.ChangeSet)), plural(t.Create+t.Update+t.Replace, "resource"), t.Delete+t.Replace)
	if r.Status == report.Applied {
		s = fmt.Sprintf("%s, %s changed, %d destroyed or replaced", plural(len(r.Members), unit(r.ChangeSet)), plural(t.Create+t.Update+t.Replace, "resource"), t.Delete+t.Replace)
	}
	if n := waitingMembers(r); n > 0 {
		s += fmt.Sprintf(", %d %s", n, waits(n))
	}
	return s + planSuffix(r)
}

func planSuffix(r report.Report) string {
	if r.Digest.IsZero() {
		return ""
	}
	return ", plan " + r.Digest.Short()
}

func failedNames(r report.Report, how string, statuses ...report.MemberStatus) string {
	var names []string
	cancelled := 0
	for _, m := range r.Members {
		if m.Cause == record.Cancelled {
			cancelled++
		} else if slices.Contains(statuses, m.Status) {
			names = append(names, m.Member)
		}
	}
	if len(names) == 0 {
		return "failed: " + oneLineOf(r.Message)
	}
	s := fmt.Sprintf("failed: %d of %s %s: %s", len(names), plural(len(r.Members), unit(r.ChangeSet)), how, strings.Join(names, ", "))
	if n := count(r, report.MemberBlocked); n > 0 {
		s += fmt.Sprintf("; %d blocked", n)
	}
	if cancelled > 0 {
		s += fmt.Sprintf("; %d cancelled", cancelled)
	}
	return s + PartialCounts(r) + planSuffix(r)
}

func refusedStatus(r report.Report) (state, description string) {
	switch r.Refusal {
	case report.NotApproved:
		if r.Green == nil {
			return Pending, "waits for approval of plan " + r.Digest.Short() + " at " + r.Op
		}
		uncovered, due := 0, 0
		for _, c := range r.Green.Cover {
			uncovered += one(c.Status == report.Uncovered)
			due += one(c.Status != report.NothingDue)
		}
		return Pending, fmt.Sprintf("waits: %d of %s not covered, approval at %s%s", uncovered, plural(due, unit(r.ChangeSet)), r.Op, planSuffix(r))
	case report.PlanChanged:
		s := "refused: the plan changed after review"
		if r.Approval.Approved != nil {
			s += ", approved " + r.Approval.Approved.Short()
		}
		return Failure, s + ", now " + r.Digest.Short()
	case report.NotAReviewer:
		return Failure, "refused: the approval does not count" + planSuffix(r)
	case report.NoPullRequest:
		return Failure, "refused: no pull request merged this commit"
	case report.NotGreen:
		return Failure, "refused: the commit is not green"
	}
	return Failure, "refused: " + oneLineOf(r.Message)
}

func waitingStatus(r report.Report) string {
	if lost := rootsWith(r, record.Unreachable); len(lost) > 0 {
		return WithHint("waits: "+strings.Join(lost, ", ")+" may still be applying on a lost machine", "once it has ended, comment `"+releaseCommand(r)+"`")
	}
	if lost := rootsWith(r, record.Interrupted); len(lost) > 0 {
		return WithHint("waits: the apply of "+strings.Join(lost, ", ")+" was interrupted", "read the note, then comment `"+releaseCommand(r)+"`")
	}
	for _, w := range r.Waves {
		if w.Status == report.WaveWaiting {
			return fmt.Sprintf("waits: wave %d needs approval at %s, plan %s", w.Wave, w.Gate, w.Digest.Short())
		}
	}
	for _, round := range r.Rounds {
		if round.Status == report.WaveWaiting && round.Roots {
			return "waits for approval of plan " + round.Digest.Short() + ": " + strings.Join(waitingRoots(r), ", ")
		}
		if round.Status == report.WaveWaiting {
			return fmt.Sprintf("waits: %s held back, approval at %s, plan %s", plural(len(round.Members), unit(r.ChangeSet)), round.Gate, round.Digest.Short())
		}
	}
	if words := stoppedWords(r); words != "" {
		return "waits: " + words
	}
	if words := busyWords(r); words != "" {
		return "queued: " + words
	}
	if r.Message != "" {
		return "waits: " + oneLineOf(r.Message)
	}
	return "waits for approval at " + r.Gate + planSuffix(r)
}

// WithHint appends the next step to a description. If the result is too long, only the description is cut.
func WithHint(description, hint string) string {
	hint = "; " + hint
	s, room := []rune(oneLineOf(description)), MaxDescription-utf8.RuneCountInString(hint)
	if len(s) > room {
		s = append(s[:max(0, room-3)], []rune("...")...)
	}
	return cut(string(s) + hint)
}

func oneLineOf(s string) string { return strings.Join(strings.Fields(visible(redact.Text(s))), " ") }

// Description turns any text into the description of a status: one safe line of at most MaxDescription code points.
func Description(s string) string { return cut(s) }

// cut turns a description into one line of at most MaxDescription code points, and ends a shortened one with "...".
func cut(s string) string {
	s = oneLineOf(s)
	if utf8.RuneCountInString(s) <= MaxDescription {
		return s
	}
	return string([]rune(s)[:MaxDescription-3]) + "..."
}

// Context cuts a status context to MaxContext code points. A cut one ends in a
// hash of the whole, so that two long names stay apart and a name is always cut
// the same way.
func Context(s string) string {
	if utf8.RuneCountInString(s) <= MaxContext {
		return s
	}
	sum := sha256.Sum256([]byte(s))
	suffix := "-" + hex.EncodeToString(sum[:])[:12]
	return string([]rune(s)[:MaxContext-len(suffix)]) + suffix
}
