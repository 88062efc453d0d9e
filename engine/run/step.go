package run

import (
	"fmt"
	"slices"
)

// Outcome is how a step ended.
type Outcome struct {
	NoChanges bool // nothing was to apply; Error is empty
	Moved     bool // the target changed since the plan and nothing was applied
	Unknown   bool // the end was not seen
	// NotReached reports that the group's apply ended before it began this member. The member is planned again, without
	// those that failed.
	NotReached bool
	Error      string // for people; empty when it ended well
}

// Start marks a member and the rest of its group as running. Store the state after this call and before the step starts,
// so that a crash in between is noticed. It refuses a member that Next does not return, so no step starts twice.
func (s *State) Start(member string) error {
	if !slices.Contains(s.Next(), member) {
		return fmt.Errorf("member %q may not start: %s", member, s.why(member))
	}
	for _, m := range s.group(s.Members[member]) {
		m.Status, m.Started = Running, s.tick()
	}
	return nil
}

func (s *State) why(member string) string {
	m := s.Members[member]
	switch {
	case m == nil:
		return "it is not part of this apply"
	case s.Halted != "":
		return s.Halted
	case m.Status != Pending:
		return "it is " + string(m.Status)
	}
	return "a dependency or an earlier wave has not finished"
}

// Settle records how a running member ended, and blocks what depends on it when
// it did not end well.
func (s *State) Settle(member string, o Outcome) error {
	m := s.Members[member]
	if m == nil || m.Status != Running {
		return fmt.Errorf("member %q is not running", member)
	}
	m.Error, m.Moved, m.Ended = o.Error, o.Moved, s.tick()
	switch {
	case o.Unknown:
		m.Status = Unknown
	case o.NotReached:
		m.Status = Held
	case o.Error != "" || o.Moved:
		m.Status = Failed
	case o.NoChanges:
		m.Status = NoChanges
	default:
		m.Status = Applied
	}
	if m.Status.bad() || m.Status == Held {
		s.spread()
	}
	return nil
}

// Hold keeps back a member whose upstream outputs changed since its plan, together with its dependents. Only a member that
// may start now can be held.
func (s *State) Hold(member string, moved []InputRead) error {
	if !slices.Contains(s.Next(), member) {
		return fmt.Errorf("member %q cannot be held: %s", member, s.why(member))
	}
	m := s.Members[member]
	m.Status, m.Reads, m.Ended = Held, moved, s.tick()
	s.spread()
	return nil
}

// HoldBack keeps back a member and its dependents before this pass starts anything, so that a later pass plans them again.
// reads are the upstream outputs that changed, if that is the reason.
func (s *State) HoldBack(member string, reads []InputRead) error {
	m := s.Members[member]
	if m == nil || m.Status != Pending && m.Status != Held {
		return fmt.Errorf("member %q cannot be held back: %s", member, s.why(member))
	}
	m.Status, m.Reads = Held, reads
	s.spread()
	return nil
}

// Halt prevents any more members from starting, as when the approval is revoked, the lease cannot be renewed, or another
// run has taken over. Running members may finish.
func (s *State) Halt(reason string) {
	if s.Halted == "" {
		s.Halted = reason
	}
}

// NotStarted undoes Start for a member and its group, so that they may start again. Call it only if the step is known not
// to have begun, as when the process that was about to begin it died.
func (s *State) NotStarted(member string) error {
	m := s.Members[member]
	if m == nil || m.Status != Running {
		return fmt.Errorf("member %q is not running", member)
	}
	for _, mate := range s.group(m) {
		if mate.Status == Running {
			mate.Status, mate.Started = Pending, 0
		}
	}
	return nil
}

// Recover marks the members that are still running as unknown, so that they are planned again and not repeated from their
// saved plan. Call it once after a crash, after settling every member whose outcome a supervisor saw.
func (s *State) Recover() {
	for _, name := range s.Order {
		m := s.Members[name]
		if m.Status != Running {
			continue
		}
		m.Status, m.Ended = Unknown, s.tick()
		m.Error = "it started, but its outcome is unknown; it must be planned again"
	}
	s.spread()
}

// spread extends each block and hold to the member's dependents, and holds the rest of its group. A block wins over a
// hold, because a member with a failed dependency cannot be planned in a round. It repeats until nothing changes, because
// holding a group can affect members that come earlier in the order.
func (s *State) spread() {
	for again := true; again; {
		again = false
		for _, name := range s.Order {
			again = s.spreadTo(s.Members[name]) || again
		}
	}
}

func (s *State) spreadTo(m *MemberState) (moved bool) {
	if m.Status != Pending && m.Status != Held {
		return false
	}
	before := s.before(m)
	if i := slices.IndexFunc(before, func(b *MemberState) bool { return b.Status.bad() }); i >= 0 {
		m.Status, m.BlockedBy, m.Reads = Blocked, root(before[i]), nil
		m.end(s)
		return true
	}
	cause := s.broken(m)
	if i := slices.IndexFunc(before, func(b *MemberState) bool { return b.Status == Held }); i >= 0 {
		cause = before[i]
	}
	if m.Status == Held || cause == nil {
		return false
	}
	m.Status, m.BlockedBy = Held, root(cause)
	if cause.Ended > 0 { // a member held before the pass began has no end
		m.end(s)
	}
	return true
}

func (m *MemberState) end(s *State) {
	if m.Ended == 0 {
		m.Ended = s.tick()
	}
}

// root returns the component that originally caused m's block or hold, which may be m's own.
func root(m *MemberState) string {
	if m.BlockedBy != "" {
		return m.BlockedBy
	}
	return m.Component
}

func (s *State) tick() int {
	s.Seq++
	return s.Seq
}
