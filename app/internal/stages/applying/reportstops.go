package applying

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// reportStops adds to the report why each root is stopped. It returns sentences for the causes that an approval cannot
// remove.
func reportStops(a *Apply) string {
	var sentences []string
	for i, m := range a.Report.Members {
		stop := a.Stops[m.Member]
		if stop.Cause == "" {
			continue
		}
		row := &a.Report.Members[i]
		row.Cause = stop.Cause
		row.Reason = stop.String()
		if row.Status == report.MemberPlanned {
			row.Status = report.MemberHeld
		}
		if freeze := a.Holds.Freeze(m.Member); stop.Cause == record.Frozen && freeze != nil {
			row.Reason += fmt.Sprintf(" (%q), until `chant unfreeze %s %s`", freeze.Reason, a.Policy.Env.Name, m.Member)
		}
		if stop.Cause == record.Unreachable {
			row.Reason += fmt.Sprintf("; once that step has ended, comment `chant apply %s %s` or run this again", a.Policy.Env.Name, m.Member)
		}
		if stop.Cause == record.Interrupted {
			row.Reason += fmt.Sprintf("; check what it has done, then comment `chant apply %s %s` or run this again", a.Policy.Env.Name, m.Member)
		}
		if slices.Contains([]record.Cause{record.Frozen, record.After, record.Reverted, record.Dependency}, stop.Cause) || stop.Cause.Lost() || stop.Busy() {
			sentences = append(sentences, m.Member+" "+row.Reason+"."+mayExistSentence(m.MayExist))
		}
	}
	return strings.Join(sentences, " ")
}

// reportCancelledSteps marks the failed steps that a cancel interrupted, so that they are not shown as errors.
func reportCancelledSteps(a *Apply, recorded map[string]record.Stop) {
	for i, m := range a.Report.Members {
		state := a.Passes().Member(m.Member)
		if state == nil || state.Status != run.Failed {
			continue
		}
		stop := recorded[m.Member]
		if state.Cancelled && stop.Cause != record.Cancelled { // the ledger lacks the cancel, or a later request cleared it
			stop = record.Stop{Cause: record.Cancelled}
		}
		if stop.Cause == record.Cancelled {
			a.Report.Members[i].Cause = stop.Cause
			a.Report.Members[i].Reason = stop.String()
		}
	}
}

// notStartedMessage returns the message of an apply that started no root, because one of them is stopped.
func notStartedMessage(a *Apply) string {
	for _, stop := range a.Stops {
		if stop.Cause.Lost() { // an interrupted step may have changed something
			return "The apply has not resumed."
		}
	}
	return NothingApplied
}

// NothingApplied is the message of an apply that could start no root.
const NothingApplied = "Nothing was applied."

// inheritErrors copies the errors of failed roots from earlier runs. The ledger does not have them, because it stores
// no log output.
func inheritErrors(a *Apply, in ApplyInput) {
	a.Errors = map[string]string{}
	for _, earlier := range slices.Concat([]*Apply{cmp.Or(in.Earlier, &Apply{})}, in.overlap.Ended, in.overlap.Running) {
		for _, m := range earlier.Report.Members {
			if stop := a.Stops[m.Member]; stop.Cause == record.Failed || stop.Busy() {
				a.Errors[m.Member] = cmp.Or(errorOf(earlier, m), a.Errors[m.Member])
			}
		}
	}
}

func errorOf(a *Apply, m report.Member) string {
	if a.Stops[m.Member].Cause != "" {
		return a.Errors[m.Member]
	}
	return cmp.Or(m.Error, cmp.Or(a.Passes().Member(m.Member), &run.MemberState{}).Error) // a running apply has not filled in its report
}

// reportMayExist lists the resources that an interrupted step was to create. They may exist without being in the
// state.
func reportMayExist(a *Apply, snap *ledger.Snapshot) error {
	facts := a.facts()
	for i, m := range a.Report.Members {
		for _, step := range facts.Unended(m.Member) {
			created, err := plannedCreates(a, snap, step)
			if err != nil {
				return err
			}
			a.Report.Members[i].MayExist = lists.Union(a.Report.Members[i].MayExist, created)
		}
	}
	return nil
}

// warnOfUnended warns of each interrupted step whose root applies again anyway. A root that stays stopped gets the
// advice from the earlier run instead.
func warnOfUnended(a *Apply, in ApplyInput) {
	facts := a.facts()
	for i, m := range a.Report.Members {
		if a.Stops[m.Member].Cause.Lost() {
			inheritAdvice(a, in.Earlier, m.Member)
			continue
		}
		a.Report.Members[i].MayExist = nil
		p := facts.Plans[m.Member]
		notStarted := in.Resume != nil && !slices.Contains(in.Resume.Failed, m.Component) // a step that had started would be in Failed
		if len(facts.Unended(m.Member)) == 0 || p.Empty || notStarted {
			continue
		}
		warning := m.Member + ": an earlier apply was interrupted, and its outcome is unknown."
		if p.Once {
			warning += mayExistSentence(m.MayExist)
		}
		a.Report.Warnings = lists.Union(a.Report.Warnings, []string{warning})
	}
}

// inheritAdvice copies the advice from the error of an interrupted step, such as how to release the lock that it left.
func inheritAdvice(a *Apply, earlier *Apply, member string) {
	if earlier == nil {
		return
	}
	i := slices.IndexFunc(earlier.Report.Members, func(m report.Member) bool { return m.Member == member })
	if i < 0 {
		return
	}
	if a.Errors == nil {
		a.Errors = map[string]string{}
	}
	a.Errors[member] = errorOf(earlier, earlier.Report.Members[i])
	_, advice := report.SplitAdvice(a.Errors[member])
	for _, line := range advice {
		a.Report.Warnings = lists.Union(a.Report.Warnings, []string{member + ": " + line})
	}
}

// mayExistSentence returns a sentence that lists the resources which may exist outside a state, or "" for none. It starts
// with a space.
func mayExistSentence(addresses []string) string {
	const shown = 20
	if len(addresses) == 0 {
		return ""
	}
	if rest := len(addresses) - shown; rest > 0 {
		addresses = append(slices.Clone(addresses[:shown]), fmt.Sprintf("and %d more", rest))
	}
	return " These may exist outside its state: " + strings.Join(addresses, ", ") + "."
}
