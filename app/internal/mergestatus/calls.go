package mergestatus

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Calls says, by root, why an apply needs a person's attention. The key "" stands for the whole apply. Mentions and
// notifications are sent for new entries. An entry has no commit or digest, so a stuck root notifies only once.
type Calls map[string]Call

// Call is one reason why a root needs attention: a failure, or a gate at which it waits for an approval.
type Call struct {
	Cause record.Cause
	Gate  string
}

// storedFailures are the texts under which failures are stored. A wait for an approval is stored as its gate's name.
var storedFailures = map[record.Cause]string{record.Failed: "(failed)", record.PlanFailed: "(plan failed)", record.Unreachable: "(unreachable)", record.Interrupted: "(interrupted)"}

// String returns the stored form.
func (c Call) String() string { return cmp.Or(storedFailures[c.Cause], c.Gate) }

// MarshalText implements encoding.TextMarshaler.
func (c Call) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (c *Call) UnmarshalText(text []byte) error {
	*c = Call{Cause: record.NotApproved, Gate: string(text)}
	for cause, stored := range storedFailures {
		if stored == c.Gate {
			*c = Call{Cause: cause}
		}
	}
	return nil
}

// Calls returns, by root, why a run that has ended needs a person's attention. A run that was cancelled, or that restarts
// by itself, needs none.
func (r Run) Calls() Calls {
	if r.Restarts || r.Cancelled != "" {
		return Calls{}
	}
	calls := r.atGates()
	noRootFailed := true
	for _, m := range r.Report.Members {
		if m.Status == report.MemberFailed || m.Status == report.MemberPlanFailed {
			noRootFailed = false
		}
		switch {
		case m.Cause.Lost():
			calls[m.Member] = Call{Cause: m.Cause}
		case m.Status == report.MemberPlanFailed || m.Cause == record.PlanFailed:
			calls[m.Member] = Call{Cause: record.PlanFailed}
		case m.Status == report.MemberFailed && m.Cause != record.Cancelled:
			calls[m.Member] = Call{Cause: record.Failed}
		}
	}
	switch {
	case noRootFailed && r.Report.Status == report.Failed:
		calls[""] = Call{Cause: record.Failed}
	case noRootFailed && r.Report.Status == report.PlanFailed:
		calls[""] = Call{Cause: record.PlanFailed}
	}
	return calls
}

// atGates returns the roots that need an approval at a closed gate.
func (r Run) atGates() Calls {
	calls := Calls{}
	for _, g := range r.Gates {
		roots := g.Roots
		if uncovered := r.uncovered(); g.Main && len(uncovered) > 0 {
			roots = lists.Among(roots, uncovered)
		}
		if r.Report.Refusal == report.PlanChanged { // notify again: the approver may think that they are done
			g.Name += " again"
		}
		for _, root := range roots {
			calls[root] = Call{Cause: record.NotApproved, Gate: g.Name}
		}
	}
	return calls
}

// RetriesByApproval reports whether every failed root has a new plan that waits at a gate. Then an approval retries
// them, and `chant apply` would not.
func (r Run) RetriesByApproval() bool {
	calls := r.Calls()
	asked := r.atGates()
	failed, _ := calls.Split()
	retriesOtherwise := func(root string) bool { return calls[root].Cause != record.Failed || asked[root] == Call{} }
	return len(failed) > 0 && !slices.ContainsFunc(failed, retriesOtherwise)
}

// Split returns the roots that failed and those that wait for an approval, sorted.
func (calls Calls) Split() (failed, waiting []string) {
	for _, root := range slices.Sorted(maps.Keys(calls)) {
		if calls[root].Cause == record.NotApproved {
			waiting = append(waiting, root)
		} else {
			failed = append(failed, root)
		}
	}
	return failed, waiting
}

// Since returns the calls that earlier does not have.
func (calls Calls) Since(earlier Calls) Calls {
	fresh := maps.Clone(calls)
	maps.DeleteFunc(fresh, func(root string, c Call) bool { return earlier[root] == c })
	return fresh
}

// Stops groups the roots by what has to be done about them.
func (calls Calls) Stops() (stops []note.Stop) {
	failed, waiting := calls.Split()
	for _, cause := range []record.Cause{record.Failed, record.PlanFailed, record.Unreachable, record.Interrupted} {
		roots := slices.DeleteFunc(slices.Clone(failed), func(root string) bool { return calls[root].Cause != cause })
		if len(roots) == 0 {
			continue
		}
		stops = append(stops, note.Stop{
			Roots: lists.Without(roots, []string{""}), Failed: true, InPlan: cause == record.PlanFailed, Lost: cause == record.Unreachable, Interrupted: cause == record.Interrupted,
		})
	}
	if len(waiting) > 0 {
		stops = append(stops, note.Stop{Roots: waiting})
	}
	return stops
}
