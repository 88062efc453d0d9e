package applying

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// stopMembers decides which roots may not start, and has the strategy act on that.
func stopMembers(a *Apply, now time.Time) {
	a.decided = a.facts().Decide(a.verdicts, now)
	if !a.endedEarly {
		a.strategy().stop(a, a.decided)
	}
}

// holdStopped takes the stopped roots out of the run.
func holdStopped(a *Apply) error {
	for _, name := range a.State.Order {
		if a.Stops[name].Cause != "" && a.State.Members[name].Status == run.Pending {
			if err := a.State.HoldBack(name, nil); err != nil {
				return err
			}
		}
	}
	failStopped(a)
	return nil
}

// failStopped marks as failed the stopped roots that failed earlier or were cancelled, which blocks their dependents.
func failStopped(a *Apply) {
	facts := a.facts()
	for _, name := range a.State.Order {
		stop := a.Stops[name]
		switch {
		case stop.Cause == record.PlanFailed:
			a.Passes().FailHeld(name, a.Set.Members[name].Error)
		case stop.Cause == record.Cancelled && (stop.By != "" || facts.HoldOn(name).Merge != ""):
			by := cmp.Or(stop.By, facts.HoldOn(name).By)
			a.Passes().FailHeld(name, "its change was cancelled by "+by+"; it applies when you ask for an apply, or approve a new plan")
		case stop.Cause == record.Failed || stop.Cause == record.Cancelled:
			hold := facts.HoldOn(name)
			a.Passes().FailHeld(name, strings.TrimSpace(fmt.Sprintf("its apply at %s %s; it is tried again when you ask for an apply, or when its inputs change\n\n%s",
				project.Short(stop.Started), cmp.Or(hold.Reason, "failed"), a.Errors[name])))
		}
	}
}
