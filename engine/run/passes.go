package run

import (
	"cmp"
	"slices"
)

// Passes are the passes of one apply, in order: the main one, which has every member, and one for each set of members that
// was planned again with newer outputs. A member's status is the one in the last pass that has it.
type Passes []*State

// Member returns a member's state in the last pass that has it, or nil if the apply lacks that member.
func (p Passes) Member(name string) *MemberState {
	for _, s := range slices.Backward(p) {
		if m := s.Members[name]; m != nil {
			return m
		}
	}
	return nil
}

// order returns the names of all members, in the order of the main pass.
func (p Passes) order() []string {
	if len(p) == 0 {
		return nil
	}
	return p[0].Order
}

// Members returns the current state of every member, in order.
func (p Passes) Members() []*MemberState {
	out := make([]*MemberState, 0, len(p.order()))
	for _, name := range p.order() {
		out = append(out, p.Member(name))
	}
	return out
}

// Held returns the members that the next pass must plan again, in order.
func (p Passes) Held() []string {
	var out []string
	for _, m := range p.Members() {
		if m.Status == Held {
			out = append(out, m.Member)
		}
	}
	return out
}

// Halted returns why no more members may start, or "" if they may.
func (p Passes) Halted() string {
	for _, s := range p {
		if s.Halted != "" {
			return s.Halted
		}
	}
	return ""
}

// Complete reports that every member ended applied or without changes, so that
// the commit may be recorded as applied.
func (p Passes) Complete() bool {
	return len(p) > 0 && !slices.ContainsFunc(p.Members(), func(m *MemberState) bool { return !m.Status.ended() })
}

// Done reports whether nothing runs and nothing more will start, and how the apply ended. The result is failed if a member
// failed or has an unknown outcome, or else waiting if one is held or was not started because of a halt. Otherwise it is
// applied, or nothing if nothing changed.
func (p Passes) Done() (result Result, done bool) {
	result = ResultNothing
	halted := p.Halted() != ""
	for _, m := range p.Members() {
		switch {
		case m.Status == Running, m.Status == Pending && !halted:
			return "", false
		case m.Status.bad():
			result = ResultFailed
		case result == ResultFailed:
		case m.Status == Held || m.Status == Pending:
			result = ResultWaiting
		case m.Status == Applied && result == ResultNothing:
			result = ResultApplied
		}
	}
	return result, true
}

// FailHeld ends a held member that could not be planned again, and blocks what
// depends on it.
func (p Passes) FailHeld(member, message string) {
	if m := p.Member(member); m != nil && m.Status == Held {
		m.Status, m.Error, m.BlockedBy, m.Reads = Failed, message, "", nil
	}
	p.Spread()
}

// Adopt ends a member whose outcome is known from elsewhere, and reports whether it had not ended yet.
func (p Passes) Adopt(member string, o Outcome) bool {
	for _, s := range slices.Backward(p) {
		m := s.Members[member]
		if m == nil {
			continue
		}
		if m.Status.Final() && m.Status != Held {
			return false
		}
		m.Status, m.BlockedBy, m.Reads = Running, "", nil
		if m.Started == 0 {
			m.Started = s.tick()
		}
		return s.Settle(member, o) == nil
	}
	return false
}

// Spread blocks each held member whose dependency has failed in a later pass. The main pass lists dependencies first, so
// one loop over it reaches every member.
func (p Passes) Spread() {
	for _, name := range p.order() {
		m := p.Member(name)
		if m.Status != Held {
			continue
		}
		for _, b := range p[0].before(p[0].Members[name]) {
			if b = p.Member(b.Member); b.Status.bad() {
				m.Status, m.BlockedBy, m.Reads = Blocked, root(b), nil
				break
			}
		}
	}
}

// Dependents returns the named members and every member that waits for one of them, directly or not, in order.
func (p Passes) Dependents(members []string) []string {
	var out []string
	found := map[string]bool{}
	follows := func(b *MemberState) bool { return found[b.Member] }
	for _, name := range p.order() {
		if slices.Contains(members, name) || slices.ContainsFunc(p[0].before(p[0].Members[name]), follows) {
			found[name] = true
			out = append(out, name)
		}
	}
	return out
}

// Events returns the progress events so far, in order. They are derived from the passes alone, so a restarted run reports
// the same ones again. over says that no further pass follows, which the passes cannot tell.
func (p Passes) Events(over bool) []Event {
	var events []Event
	for i, s := range p {
		if i == 0 {
			events = append(events, Event{Type: "run-start", Waves: s.Waves})
		}
		events = append(events, s.events()...)
	}
	if result, done := p.Done(); done && over && len(p) > 0 {
		status := map[Result]EventStatus{ResultFailed: EventFailed, ResultWaiting: Gated}[result]
		events = append(events, Event{Type: "run-done", Status: cmp.Or(status, OK)})
	}
	return events
}

// Cancel fails every member that has not started, with message as its error. A member that depends on one of those is
// blocked instead.
func (p Passes) Cancel(message string) {
	for _, m := range p.Members() {
		if m.Status == Pending {
			m.Status = Held
		}
	}
	for _, name := range p.Held() {
		p.FailHeld(name, message)
	}
}
