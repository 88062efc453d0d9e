package applying

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// stopMembers decides which members may not start. If the apply is a whole, a stop ends it.
func (a *Apply) stopMembers(now time.Time) {
	switch a.decided = a.facts().Decide(a.verdicts(), now); {
	case a.finished():
	case a.byRoot():
		a.Stops = a.decided
	case len(a.decided) > 0:
		a.Stops, a.State, a.Report.Status = a.decided.Waits(), run.State{}, report.Waiting
		a.Report.Message = a.notStarted() + " " + a.reportStops()
	}
}

// notStarted is the message of a whole that a stop has ended.
func (a *Apply) notStarted() string {
	for _, stop := range a.Stops {
		if stop.Cause.Lost() { // that step may have applied anything
			return "The apply has not resumed."
		}
	}
	return "Nothing was applied."
}

// holdStopped takes the stopped members out of the run. A failed one blocks its dependents.
func (a *Apply) holdStopped() error {
	for _, name := range a.State.Order {
		if a.Stops[name].Cause != "" && a.State.Members[name].Status == run.Pending {
			if err := a.State.HoldBack(name, nil); err != nil {
				return err
			}
		}
	}
	facts := a.facts()
	for _, name := range a.State.Order {
		switch a.Stops[name].Cause {
		case record.PlanFailed:
			a.Passes().FailHeld(name, a.Set.Members[name].Error)
		case record.Failed, record.Cancelled:
			hold := facts.HoldOn(name)
			a.Passes().FailHeld(name, strings.TrimSpace(fmt.Sprintf("its apply at %s %s; it is tried again when you ask for an apply, or when its inputs change\n\n%s",
				project.Short(a.Stops[name].Started), cmp.Or(hold.Reason, "failed"), a.Errors[name])))
		default:
		}
	}
	return nil
}

// reportStops adds the causes to the report's members, and returns those that no approval ends.
func (a *Apply) reportStops() string {
	var sentences []string
	for i, m := range a.Report.Members {
		stop := a.Stops[m.Member]
		if stop.Cause == "" {
			continue
		}
		row := &a.Report.Members[i]
		if row.Cause, row.Reason = stop.Cause, stop.String(); row.Status == report.MemberPlanned {
			row.Status = report.MemberHeld
		}
		if freeze := a.Holds.Freeze(m.Member); stop.Cause == record.Frozen && freeze != nil {
			row.Reason += fmt.Sprintf(" (%q), until `chant unfreeze %s %s`", freeze.Reason, a.Report.Env, m.Member)
		}
		if stop.Cause == record.Unreachable {
			row.Reason += fmt.Sprintf("; once that step has ended, comment `chant apply %s %s` or run this again", a.Report.Env, m.Member)
		}
		if stop.Cause == record.Interrupted {
			row.Reason += fmt.Sprintf("; check what it has done, then comment `chant apply %s %s` or run this again", a.Report.Env, m.Member)
		}
		if slices.Contains([]record.Cause{record.Frozen, record.After, record.Dependency}, stop.Cause) || stop.Cause.Lost() || stop.Busy() {
			sentences = append(sentences, m.Member+" "+row.Reason+"."+mayExistSentence(m.MayExist))
		}
	}
	return strings.Join(sentences, " ")
}
