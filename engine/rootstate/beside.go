package rootstate

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// Applies can overlap if roots apply separately. Before a newer apply plans, each running one records what it has
// finished, and reserves the roots that it may still change. From then on it starts and records only those roots. The
// newer apply skips them and the roots that are linked to them.

// Reserved returns the roots that a running apply may still change. stops are those that it did not start.
func Reserved(passes run.Passes, stops Stops) (roots []string) {
	if len(passes) == 0 {
		return nil
	}
	main := passes[0]
	components := map[string]bool{} // of the reserved roots
	isOpen := func(name string) bool {
		m := main.Members[name]
		if m == nil || stops[name].Cause != "" {
			return false
		}
		return components[m.Component] || mayChange(main, m, passes.Member(name).Status)
	}
	lowest := math.MaxInt // the lowest order of a reserved root
	for grown := true; grown; {
		grown = false
		for _, name := range lists.Without(main.Order, roots) {
			m := main.Members[name]
			// Also reserve a root that may be planned again: one that reads a root which can still change, or has a higher
			// order setting than such a root.
			mayReplan := stops[name].Cause == "" && (m.Order > lowest || slices.ContainsFunc(m.Links.Upstream, isOpen))
			if isOpen(name) || mayReplan {
				lowest = min(lowest, m.Order)
				roots = append(roots, name)
				components[m.Component] = true
				grown = true
			}
		}
	}
	slices.Sort(roots)
	return roots
}

// mayChange reports whether a run can still change a member's state or result. A step whose outcome is unknown may still be running.
func mayChange(main *run.State, m *run.MemberState, status run.Status) bool {
	if status == run.Failed || status == run.Blocked {
		return false
	}
	appliesLater := func(name string) bool {
		upstream := main.Members[name]
		if upstream == nil {
			return false
		}
		sameGroup := m.Group != "" && upstream.Group == m.Group
		return upstream.Wave >= m.Wave && upstream.Component != m.Component && !sameGroup
	}
	done := status == run.Applied || status == run.NoChanges
	return !done || m.Links.Gated || slices.ContainsFunc(m.Links.Upstream, appliesLater)
}

// Continues reports whether an apply is finishing its reserved roots while newer applies may run.
func (e Env) Continues(token string) bool {
	if e.Attempt == nil {
		return false
	}
	_, found := e.Attempt.Beside[token]
	return found
}

// ReservedBy returns the roots that an apply has reserved.
func (e Env) ReservedBy(token string) []string {
	return cmp.Or(e.Attempt, &record.Attempt{}).Beside[token].Members
}

// CanHandOver reports whether the ledger shows that an apply has started and has not ended.
func (e Env) CanHandOver(token string) bool {
	if e.Continues(token) {
		return len(e.ReservedBy(token)) > 0
	}
	return e.Owns(token) && !e.Attempt.Settled && !e.IsApplied(e.Attempt.Commit)
}

// Own returns a function that reports whether an apply may write a root's records. Of overlapping applies, only one
// may.
func (e Env) Own(a Apply, token string) func(root string) bool {
	if reserved := e.ReservedBy(token); e.Continues(token) {
		return func(root string) bool { return slices.Contains(reserved, root) }
	}
	return func(root string) bool { return !a.Busy[root].Busy() }
}

// markSettled notes in the attempt record that an apply has recorded the outcome of each root, except those that it
// reserves. It is for environments whose roots apply separately.
func (e *Env) markSettled(a Apply, end End) {
	continues := e.Continues(end.Token)
	if !continues {
		e.Attempt.Settled = true
		e.Attempt.Started = nil
	}
	if continues || len(end.Reserved) > 0 {
		beside := map[string]record.Reservation{}
		maps.Copy(beside, e.Attempt.Beside)
		beside[end.Token] = record.Reservation{Commit: a.Commit, Members: end.Reserved}
		e.Attempt.Beside = beside
	}
}

func (e Env) reservations(tokens []string) map[string]record.Reservation {
	kept := maps.Clone(cmp.Or(e.Attempt, &record.Attempt{}).Beside)
	maps.DeleteFunc(kept, func(token string, _ record.Reservation) bool { return !slices.Contains(tokens, token) })
	if len(kept) == 0 {
		return nil
	}
	return kept
}

func (e Env) checkReserved(s Step) Check {
	if lost := lists.Without(s.Roots, e.ReservedBy(s.Token)); len(lost) > 0 {
		return Checked("superseded: a newer apply has taken over " + lost[0])
	}
	return Checked("")
}

// Estate describes the roots of a commit that is about to apply while other applies are running.
type Estate struct {
	Roots []Identity
	// Selected are those that the apply would plan. Upstream has what each of them depends on or reads.
	Selected []string
	Upstream map[string][]string
	// Orders has the order setting of each selected root.
	Orders map[string]int
}

// Busy returns the selected roots that an apply has to leave alone while others are running, which are given by
// token. If the commit has renamed, disabled or moved a reserved root, any root could have its resources, so all wait.
func (e Env) Busy(running map[string]*run.State, at Estate) Stops {
	busy := Stops{}
	identities := map[string]Identity{}
	for _, id := range at.Roots {
		identities[id.Name] = id
	}
	var reserved []*run.MemberState
	for token, state := range running {
		for _, root := range e.ReservedBy(token) {
			reserved = append(reserved, state.Members[root])
			busy[root] = record.Stop{Cause: record.Applying, Started: state.Commit}
		}
	}
	// The earliest wave comes first, so that a stop names the root that holds up the rest.
	slices.SortFunc(reserved, func(x, y *run.MemberState) int { return cmp.Or(x.Wave-y.Wave, cmp.Compare(x.Member, y.Member)) })
	var queue []string
	for _, m := range reserved {
		root := m.Member
		then := m.Links // at the commit of the running apply
		queue = append(queue, root)
		moved := !slices.Contains(at.Selected, root) || identities[root].State != then.State
		for _, other := range at.Selected {
			sameState := then.State != "" && identities[other].State == then.State
			isRead := slices.Contains(then.Upstream, other) || slices.Contains(at.Upstream[root], other)
			if !busy[other].Busy() && (moved || sameState || isRead) {
				busy[other] = record.Stop{Cause: record.Queued, By: root}
				queue = append(queue, other)
			}
		}
	}
	return queueDependents(busy, queue, at, identities)
}

// queueDependents adds to busy the selected roots that depend on a root in queue, have a higher order setting, or share
// its component.
func queueDependents(busy Stops, queue []string, at Estate, identities map[string]Identity) Stops {
	for ; len(queue) > 0; queue = queue[1:] {
		root := queue[0]
		for _, other := range at.Selected {
			if busy[other].Busy() {
				continue
			}
			appliesLater := at.Orders[other] > at.Orders[root] || slices.Contains(at.Upstream[other], root)
			sameComponent := identities[other].Component == identities[root].Component
			if appliesLater || sameComponent {
				busy[other] = record.Stop{Cause: record.Queued, By: cmp.Or(busy[root].By, root)}
				queue = append(queue, other)
			}
		}
	}
	return busy
}

// Unblocked reports whether a root that waited for another apply has changes and can start now. reserved are the
// roots that running applies still hold.
func (r Range) Unblocked(stops Stops, reserved []string) bool {
	for root, stop := range stops {
		if !stop.Busy() || slices.Contains(reserved, cmp.Or(stop.By, root)) {
			continue
		}
		if stop.Cause == record.Queued || slices.ContainsFunc(r.Carried(root), func(merge string) bool { return older(r.Commits, stop.Started, merge) }) {
			return true
		}
	}
	return false
}
