package applying

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/lists"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// stopMembers finds why members of an apply by root may not start.
func (a *Apply) stopMembers(snap *ledger.Snapshot, t Target, covered cover.Report, now time.Time) (err error) {
	if a.Stops, err = a.waitsOutside(snap, t, now); err != nil {
		return err
	}
	for _, v := range covered.Members {
		name, hold := v.Member, a.holdOn(v.Member)
		switch {
		case a.Set.Members[name].Error != "":
			a.Stops[name] = record.Stop{Cause: record.PlanFailed}
		case v.Status == cover.Uncovered && (hold.Cause == record.Failed || hold.Cause == record.Cancelled):
			a.Stops[name] = record.Stop{Cause: hold.Cause, Started: a.startedAt(name)}
		case a.Stops[name].Cause != "":
		case a.needsApproval(v):
			a.Stops[name] = record.Stop{Cause: record.NotApproved}
		case v.Status == cover.Covered && a.State.Members[name].Wave < a.OnlyWave:
			a.Stops[name] = record.Stop{Cause: record.NotStarted} // its wave has its own run
		}
	}
	stopped := slices.Sorted(maps.Keys(a.Stops))
	for _, name := range a.State.Order {
		if first := lists.Among(stopped, slices.Concat(a.Upstream[name], a.Set.WithGroups([]string{name}))); len(first) > 0 && a.Stops[name].Cause == "" {
			a.Stops[name] = record.Stop{Cause: record.Dependency, By: first[0]}
		}
	}
	return nil
}

// waitsOutside returns the members with changes that are frozen, or wait for an earlier environment.
func (a *Apply) waitsOutside(snap *ledger.Snapshot, t Target, now time.Time) (map[string]record.Stop, error) {
	holds, err := repository.ReadHolds(snap, a.Prefix, a.Policy.Env.Name)
	if err != nil {
		return nil, err
	}
	stops, nothing := map[string]record.Stop{}, a.Set.NotRun()
	for name := range a.Set.Members {
		if nothing[name] {
			continue
		}
		var stop record.Stop
		if freeze := holds.Freeze(name); freeze != nil {
			stop = record.Stop{Cause: record.Frozen, By: freeze.By}
		} else if a.Release == nil {
			stop, err = afterStop(snap, t, a.carried(name), now)
		}
		if err != nil {
			return nil, err
		}
		if stop.Cause != "" {
			stops[name] = stop
		}
	}
	return stops, nil
}

// waitAsWhole ends an authorised apply before it starts, if a member is frozen or has to wait.
func (a *Apply) waitAsWhole(ctx context.Context, in ApplyInput, t Target, now time.Time) error {
	if a.finished() || a.byRoot() {
		return nil
	}
	snap, err := in.Site.Snapshot(ctx)
	if err != nil {
		return err
	}
	if a.Stops, err = a.waitsOutside(snap, t, now); err != nil || len(a.Stops) == 0 {
		return err
	}
	a.State, a.Report.Status = run.State{}, report.Waiting
	a.Report.Message = "Nothing was applied. " + a.reportStops()
	return nil
}

// frozenMember returns why a member that has not started may no longer do so, or "".
func (ex *execution) frozenMember(snap *ledger.Snapshot) (string, error) {
	holds, err := repository.ReadHolds(snap, ex.apply.Prefix, ex.apply.Policy.Env.Name)
	if err != nil || len(holds.Holds) == 0 {
		return "", err
	}
	nothing := ex.pass.Set.NotRun()
	for _, name := range ex.pass.State.Order {
		if freeze := holds.Freeze(name); freeze != nil && !nothing[name] && !ex.pass.State.Members[name].Status.Final() {
			return name + " was frozen by " + freeze.By, nil
		}
	}
	return "", nil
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
		if stop.Cause == record.Frozen || stop.Cause == record.After || stop.Cause == record.Dependency {
			sentences = append(sentences, m.Member+" "+row.Reason+".")
		}
	}
	return strings.Join(sentences, " ")
}

// finalStops returns why each member is not up to date, now that the apply has ended.
func (a *Apply) finalStops(cancelled bool) map[string]record.Stop {
	stops := map[string]record.Stop{}
	if a.Set == nil { // nothing was planned, so nothing is known to have changed
		return a.Holds.Stopped
	}
	nothing, passes := a.Set.Nothing(), a.Passes()
	for name := range a.Set.Members {
		stop := a.Stops[name]
		if stop.Cause == "" && passes != nil {
			stop = a.stopInRun(passes.Member(name), cancelled)
		} else if stop.Cause == "" && !nothing[name] {
			stop = a.stopBeforeRun(name)
		}
		if stop.Cause != "" {
			stop.Started, stop.Upstream = cmp.Or(stop.Started, a.startedAt(name)), a.Upstream[name]
			stops[name] = stop
		}
	}
	return stops
}

// stopBeforeRun explains a member with changes in an apply that did not start.
func (a *Apply) stopBeforeRun(name string) record.Stop {
	switch c := memberCover(a.Report.Green, name); {
	case a.Set.Members[name].Error != "":
		return record.Stop{Cause: record.PlanFailed}
	case c != nil && c.Code == cover.CodeHeld:
		return record.Stop{Cause: a.holdOn(name).Cause}
	case c != nil && c.Status == report.Uncovered && a.Report.Status == report.Refused:
		return record.Stop{Cause: record.NotApproved}
	}
	return record.Stop{Cause: record.NotStarted}
}

// stopInRun explains a member that was allowed to start. It is zero if the member finished.
func (a *Apply) stopInRun(m *run.MemberState, cancelled bool) (stop record.Stop) {
	asked := slices.IndexFunc(slices.Concat(a.Later, a.ComponentGates), func(p *Pass) bool { return p.waits() && p.Set.Members[m.Member] != nil })
	if slices.ContainsFunc(a.Passes(), func(s *run.State) bool { return s.Members[m.Member] != nil && s.Members[m.Member].Started > 0 }) {
		stop.Started = a.Report.Head
	}
	switch done := m.Status == run.Applied || m.Status == run.NoChanges; {
	case done && asked < len(a.Later): // otherwise it ends at a closed gate
		return record.Stop{}
	case cancelled && !done:
		stop.Cause = record.Cancelled
	case m.Status == run.Failed:
		stop.Cause = record.Failed
	case asked >= 0 && asked < len(a.Later) && len(a.Later[asked].Moved[m.Member]) > 0:
		stop.Cause = record.ReadChanged
	case asked >= 0:
		stop.Cause = record.NotApproved
	case m.BlockedBy != "":
		stop.Cause, stop.By = record.Dependency, m.BlockedBy
	default:
		stop.Cause = record.NotStarted
	}
	return stop
}
