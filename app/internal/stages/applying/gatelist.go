package applying

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/resume"
)

// AskedGate is a gate that an apply has asked, with its last answer.
type AskedGate struct {
	applygates.Gate
	// Later locates the pass of a round or a wave in Apply.Later, counting from 1.
	Later int `json:"later,omitempty"`
	// Part has the plan at the gate of a root or a component. It is a part of another pass, and never runs itself.
	Part *Pass `json:"part,omitempty"`
	// Sources and Signed are needed to print the `chant approve` command for a hotfix.
	Sources string `json:"sources,omitempty"`
	Signed  bool   `json:"signed,omitempty"`
	// Result is set at a closed gate of a release's component, for that component's result.
	Result *guards.GateAnswer `json:"result,omitempty"`
}

// GateList has the gates of an apply. Its methods never change a list in place, because copies of an apply share it.
type GateList []AskedGate

// Where returns the gates that match.
func (l GateList) Where(match func(AskedGate) bool) (found GateList) {
	for _, g := range l {
		if match(g) {
			found = append(found, g)
		}
	}
	return found
}

// Without returns the gates that do not match.
func (l GateList) Without(match func(AskedGate) bool) GateList {
	return l.Where(func(g AskedGate) bool { return !match(g) })
}

// OfKind returns the gates of one kind, in the order in which they were asked.
func (l GateList) OfKind(kind applygates.Kind) GateList {
	return l.Where(func(g AskedGate) bool { return g.Kind == kind })
}

// Main returns the gate of the whole plan, or the zero gate if it was not asked.
func (l GateList) Main() AskedGate {
	if main := l.OfKind(applygates.Main); len(main) > 0 {
		return main[0]
	}
	return AskedGate{}
}

// AnswerFor returns the answer of the gate at which a component of a release waits, or nil.
func (l GateList) AnswerFor(component string) *guards.GateAnswer {
	if waiting := l.Where(holdsComponent(component)); len(waiting) > 0 {
		return waiting[0].Result
	}
	return nil
}

func (l GateList) with(g AskedGate) GateList { return append(slices.Clip(l), g) }

// replacing adds a gate in place of the earlier answer of the same kind and name.
func (l GateList) replacing(g AskedGate) GateList {
	return l.Without(func(old AskedGate) bool { return old.Kind == g.Kind && old.Name == g.Name }).with(g)
}

// ofLater returns the gate of the nth later pass. found is false if earlier approvals cover that pass.
func (l GateList) ofLater(n int) (_ AskedGate, found bool) {
	i := slices.IndexFunc(l, func(g AskedGate) bool { return g.Later == n })
	if n == 0 || i < 0 {
		return AskedGate{}, false
	}
	return l[i], true
}

func isClosed(g AskedGate) bool { return g.State == applygates.Closed }

func isClosedRootGate(g AskedGate) bool { return g.Kind == applygates.Root && isClosed(g) }

// holdsComponent matches the closed gate of one component of a release.
func holdsComponent(component string) func(AskedGate) bool {
	return func(g AskedGate) bool { return g.Result != nil && g.Component == component }
}

// store adds a gate's answer to an apply. If the gate is open, its approval authorises the pass behind it.
func store(a *Apply, g answer) {
	if a.Release != nil && (g.Kind == applygates.Component || g.Kind == applygates.Owners) {
		storeInRelease(a, g)
		return
	}
	if warning := g.outcome.Warning; warning != "" {
		a.Warnings = lists.Union(a.Warnings, []string{warning})
	}
	asked := AskedGate{Gate: g.Gate}
	switch g.Kind {
	case applygates.Main:
		a.Opened = g.opened(a.Op)
		a.Gates = a.Gates.replacing(asked)
	case applygates.Root:
		asked.Part = &Pass{Set: g.Plan}
		if g.State == applygates.Open { // keep only the digest; Apply.Earlier has the approvers
			asked.Approval = applygates.Approval{Digest: g.Digest}
		}
		a.Gates = a.Gates.with(asked)
	case applygates.Hotfix:
		line := LineAt(a, g.GatedPlan)
		asked.Sources = line.Sources
		asked.Signed = line.Sign
		a.Gates = a.Gates.with(asked)
	case applygates.Component:
		asked.Part = &Pass{Set: g.Plan}
		asked.Reason = "" // the reason goes into Apply.Waits
		a.Gates = a.Gates.replacing(asked)
		if g.State == applygates.Closed {
			a.Waits = fmt.Sprintf("%s waits at its gate %s: %s", g.Component, g.step.Step().Gate.Name, g.Reason)
		}
	default: // a round or a wave
		g.Pass.Opened = g.opened(a.Op)
		g.Pass.ApprovedBy = g.Approval.By
		a.Later = append(a.Later, g.Pass)
		asked.Later = len(a.Later)
		a.Gates = a.Gates.with(asked)
		a.Waits = g.Reason
	}
}

// opened returns the approval of an open gate in the form of [Pass.Opened], or nil. op is the apply's own op.
func (g answer) opened(op string) []Opened {
	if g.State != applygates.Open {
		return nil
	}
	opened := Opened{Base: g.Base, Gate: g.Name, Digest: g.Approval.Digest, Sources: g.Approval.Sources}
	if g.Op != op {
		opened.Op = g.Op
	}
	return []Opened{opened}
}

// storeInRelease stores the answer at a component's gate step or owners. A component waits at one gate at most.
func storeInRelease(a *Apply, g answer) {
	if g.State == applygates.Closed {
		w := guards.AnswerOf(g.question, g.outcome)
		closed := applygates.Gate{
			Kind: releaseKind(w.Gate), Op: w.Op, Name: w.Gate, Component: g.Component, Digest: w.Digest, State: applygates.Closed, Code: w.Code, Reason: w.Reason,
		}
		a.Gates = a.Gates.Without(holdsComponent(g.Component)).with(AskedGate{Gate: closed, Part: &Pass{Set: g.Plan}, Result: &w})
		return
	}
	passed := g.Record()
	isKnown := func(old AskedGate) bool { return old.isOpenInRelease() && old.Record() == passed }
	if !slices.ContainsFunc(a.Gates, isKnown) { // add it once, although it is checked before each step
		open := applygates.FromRecord(releaseKind(passed.Gate), passed)
		open.Component = passed.Op
		a.Gates = a.Gates.with(AskedGate{Gate: open})
	}
	if g.Kind == applygates.Owners {
		return
	}
	a.Gates = a.Gates.Without(holdsComponent(g.Component))
	a.Approval.ApprovedBy = slices.Compact(slices.Sorted(slices.Values(slices.Concat(a.Approval.ApprovedBy, g.Approval.By))))
	r := a.Release
	inRecord := slices.ContainsFunc(r.Open, func(o resume.Gate) bool { return o.Op == g.Op && o.Gate == g.Name })
	if g.question.Plan != nil && !inRecord {
		r.Open = append(r.Open, resume.Gate{Op: g.Op, Gate: g.Name, Digest: g.Approval.Digest, ApprovedBy: g.Approval.By})
	}
}

func (g AskedGate) isOpenInRelease() bool {
	return g.State == applygates.Open && g.Part == nil && (g.Kind == applygates.Component || g.Kind == applygates.Owners)
}

// componentGates returns the gate steps that an apply has asked, by name. It leaves out those of a release.
func (l GateList) componentGates() GateList {
	steps := l.Where(func(g AskedGate) bool { return g.Kind == applygates.Component && g.Part != nil && g.Result == nil })
	slices.SortFunc(steps, func(x, y AskedGate) int { return strings.Compare(x.Name, y.Name) })
	return steps
}
