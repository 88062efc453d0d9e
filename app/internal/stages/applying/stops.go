package applying

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// stopMembers decides which members may not start. If the apply is a whole, a stop ends it.
func (a *attempt) stopMembers(now time.Time) {
	a.decided = a.facts().Decide(a.covered, now)
	switch {
	case a.ended():
	case a.byRoot():
		a.Stops = a.decided
	case len(a.decided) > 0:
		a.Stops = a.decided.Waits()
		a.State = run.State{}
		a.endAs(report.Waiting, a.notStarted()+" "+a.reportStops())
	}
}

// holdStopped takes the stopped members out of the run. A failed one blocks its dependents.
func (a *attempt) holdStopped() error {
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
