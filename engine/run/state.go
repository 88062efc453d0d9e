// Package run is the state machine of one apply: which member may start, what a failure blocks, what a changed upstream
// output holds back, and what a crash leaves unknown. A State is plain data that survives a crash as JSON. The package
// runs nothing and reads no clock; its caller stores the state before a step starts and after it ends.
package run

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Status says how far one member of an apply has got.
type Status string

// The statuses. Pending and Running are open, the others final.
const (
	Pending   Status = "pending"
	Running   Status = "running"
	Applied   Status = "applied"
	NoChanges Status = "no-changes"
	Failed    Status = "failed"
	Held      Status = "held"    // an input moved, or it depends on a member that is held
	Blocked   Status = "blocked" // it depends on a member that failed
	Unknown   Status = "unknown" // it started and its end was not seen
)

// Final reports that a member in this status will not run any more.
func (s Status) Final() bool { return s != Pending && s != Running }

// ended reports whether a member in this status has succeeded, so that its dependents may start.
func (s Status) ended() bool { return s == Applied || s == NoChanges }

// bad reports whether a member in this status blocks its dependents.
func (s Status) bad() bool { return s == Failed || s == Unknown || s == Blocked }

// State is one apply. Change it only through its methods.
type State struct {
	Commit  string        `json:"commit"`
	Base    string        `json:"base"`
	Env     string        `json:"env"`
	Project string        `json:"member,omitempty"`
	Digest  digest.Digest `json:"digest"` // of the document whose plans are applied
	Via     string        `json:"via"`    // what allowed the apply: merges, gate or nothing

	Waves     [][]string          `json:"waves"`     // component names, dependency order
	DependsOn map[string][]string `json:"dependsOn"` // by component, its dependencies in this run
	Order     []string            `json:"order"`     // members: by wave, then component, then step
	// Members by change-set member.
	Members map[string]*MemberState `json:"members"`
	// Halted is why no more members may start, or "" if they may.
	Halted string `json:"halted,omitempty"`
	// Seq is the last sequence number given to a member's start or end. The numbers order the events; see [Passes.Events].
	Seq int `json:"seq"`
	// Independent reports that a member waits only for what it depends on, not for whole waves.
	Independent bool `json:"independent,omitempty"`
}

// MemberState is one member of an apply. The member is one step of its
// component.
type MemberState struct {
	Member    string `json:"member"`
	Component string `json:"component"`
	Phase     string `json:"phase"`
	Step      string `json:"step"` // the step kind, such as "terraform-apply"
	Wave      int    `json:"wave"` // 1-based
	// Order is the order setting of the member's [Unit].
	Order int `json:"order,omitempty"`
	// Position is empty in a state that an earlier release stored; such steps run in order.
	Position project.Position `json:"position,omitempty"`
	// Group names the group with which the member is planned and applied as one, or is "".
	Group  string `json:"group,omitempty"`
	Status Status `json:"status"`
	Error  string `json:"error,omitempty"` // for people
	// Moved reports that the step applied nothing, because its target changed since the plan.
	Moved bool `json:"moved,omitempty"`
	// BlockedBy is the component that originally caused the member to be blocked or held. It is "" if the member is held
	// because its own inputs changed.
	BlockedBy string      `json:"blockedBy,omitempty"`
	Reads     []InputRead `json:"reads,omitempty"` // on a held member: the reads that moved
	Started   int         `json:"started,omitempty"`
	Ended     int         `json:"ended,omitempty"`
	// Links is set in an Independent state.
	Links Links `json:"links,omitzero"`
	// Cancelled reports that the step failed because someone cancelled it or its run.
	Cancelled bool `json:"cancelled,omitempty"`
	// Resources has the result of each planned change, if the step ran and did not succeed.
	Resources []record.ResourceChange `json:"resources,omitempty"`
}

// Links is what ties a member to others.
type Links struct {
	// Upstream are the members that it depends on or reads, directly or not.
	Upstream []string `json:"upstream,omitempty"`
	// State is a hash of its state's location, or "".
	State string `json:"state,omitempty"`
	// Gated reports that a gate follows the member, which the apply checks when it ends.
	Gated bool `json:"gated,omitempty"`
}

// Unit is one member to apply.
type Unit struct {
	Member    string `json:"member"`
	Component string `json:"component"`
	Phase     string `json:"phase"`
	Step      string `json:"step"`
	// Group names the group of units that are planned and applied as one, or is "". Each of them is the only unit of its
	// component, and all are in one wave.
	Group string `json:"group,omitempty"`
	// Order makes the unit wait for every unit with a lower Order. Those must be in earlier waves.
	Order int `json:"order,omitempty"`
}

// Config is what an apply is made of.
type Config struct {
	Commit, Base, Env, Project string
	Digest                     digest.Digest
	Via                        string
	Waves                      [][]string
	// DependsOn may name components outside the run; those count as satisfied.
	DependsOn map[string][]string
	// Units in step order within each component. Every component of Waves has
	// one at least.
	Units []Unit
	// Positions are by member. Steps without one run in order.
	Positions map[string]project.Position
	// Links are by member. If they are not nil, the state is Independent.
	Links map[string]Links
}

// New returns the state of an apply in which nothing has started. It refuses a component that is in two waves or has no
// member, a member that is named twice or whose component is in no wave, and a dependency that is neither in an earlier
// wave nor in the same group.
func New(c Config) (State, error) {
	s := State{
		Commit: c.Commit, Base: c.Base, Env: c.Env, Project: c.Project, Digest: c.Digest, Via: c.Via,
		Waves: c.Waves, DependsOn: make(map[string][]string), Members: make(map[string]*MemberState), Independent: c.Links != nil,
	}
	wave := make(map[string]int)
	for i, components := range c.Waves {
		for _, component := range components {
			if wave[component] != 0 {
				return State{}, fmt.Errorf("component %q appears in the waves twice", component)
			}
			wave[component] = i + 1
		}
	}
	units := make(map[string][]Unit)
	for _, u := range c.Units {
		if wave[u.Component] == 0 {
			return State{}, fmt.Errorf("member %q belongs to %q, which is in no wave", u.Member, u.Component)
		}
		units[u.Component] = append(units[u.Component], u)
	}
	for i, components := range c.Waves {
		for _, component := range dependenciesFirst(components, c.DependsOn) {
			for _, dependency := range c.DependsOn[component] {
				switch at := wave[dependency]; {
				case at == 0:
					continue
				case at == i+1 && sameGroup(units[component], units[dependency]):
				case at > i:
					return State{}, fmt.Errorf("component %q depends on %q, which is not in an earlier wave", component, dependency)
				}
				s.DependsOn[component] = append(s.DependsOn[component], dependency)
			}
			if err := s.add(units[component], component, i+1); err != nil {
				return State{}, err
			}
		}
	}
	for name, m := range s.Members {
		m.Position, m.Links = c.Positions[name], c.Links[name]
	}
	return s, nil
}

func (s *State) add(units []Unit, component string, wave int) error {
	if len(units) == 0 {
		return fmt.Errorf("component %q has no member to apply", component)
	}
	for _, u := range units {
		if s.Members[u.Member] != nil {
			return fmt.Errorf("member %q is to be applied twice", u.Member)
		}
		s.Order = append(s.Order, u.Member)
		s.Members[u.Member] = &MemberState{
			Member: u.Member, Component: component, Phase: u.Phase, Step: u.Step, Wave: wave, Group: u.Group, Order: u.Order, Status: Pending,
		}
	}
	return nil
}

// before returns the members that m waits for: the earlier steps of its component that do not run in parallel with it, the
// members of the components that it depends on, and the members with a lower Order.
func (s *State) before(m *MemberState) []*MemberState {
	var out []*MemberState
	earlier := true
	for _, name := range s.Order {
		other := s.Members[name]
		if other == m {
			earlier = false
		}
		isEarlierStep := earlier && other.Component == m.Component && !m.Position.Concurrent(other.Position)
		if isEarlierStep || other.Order < m.Order || slices.Contains(s.DependsOn[m.Component], other.Component) {
			out = append(out, other)
		}
	}
	return out
}

// firstOpen is the first member that is not final, or nil.
func (s *State) firstOpen() *MemberState {
	for _, name := range s.Order {
		if m := s.Members[name]; !m.Status.Final() {
			return m // Order goes wave by wave
		}
	}
	return nil
}

// Next are the members that may start now, in order: those of the current wave whose dependencies all ended well. A
// wave is current once every member of the waves before it is final. In an Independent state, only the member's own
// upstreams must be final.
func (s *State) Next() []string {
	first := s.firstOpen()
	if s.Halted != "" || first == nil {
		return nil
	}
	var out []string
	for _, name := range s.Order {
		m := s.Members[name]
		if m.Status != Pending || m.Order > first.Order || m.Wave != first.Wave && !s.mayPass(m) {
			continue
		}
		if s.ready(m) {
			out = append(out, name)
		}
	}
	return out
}

// mayPass reports whether a member and its group may start before the earlier waves have ended.
func (s *State) mayPass(m *MemberState) bool {
	isOpen := func(name string) bool {
		upstream := s.Members[name]
		return upstream != nil && upstream.Wave < m.Wave && !upstream.Status.Final()
	}
	return s.Independent && !slices.ContainsFunc(s.group(m), func(m *MemberState) bool { return slices.ContainsFunc(m.Links.Upstream, isOpen) })
}

// Result is how an apply ended, in the words of its report.
type Result string

// The results.
const (
	ResultApplied Result = "applied"
	ResultFailed  Result = "failed"
	ResultWaiting Result = "waiting"
	ResultNothing Result = "nothing"
)

// Done is like [Passes.Done], for this pass alone.
func (s *State) Done() (result Result, done bool) { return Passes{s}.Done() }
