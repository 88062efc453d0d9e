package planning

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/planning/selecting"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// PlanSet is the result of planning a selection: its change set, and the saved plans to apply.
type PlanSet struct {
	// Selection has the waves to run. Each group is in one wave.
	Selection graph.Selection `json:"selection"`
	// FanOut identifies the selected components and their waves, ignoring groups. The gate of a fan-out approves it.
	FanOut   digest.Digest       `json:"fanOut"`
	Document *changeset.Document `json:"document"`
	// Sources is the hash of what each member was planned from.
	Sources map[string]string         `json:"sources"`
	Members map[string]*PlannedMember `json:"members"` // by change-set member
	// SourcesV1 is Sources in version 1 of the hash.
	SourcesV1 map[string]string `json:"sourcesV1,omitempty"`
	// Units and DependsOn are what an apply runs, in order.
	Units     []run.Unit          `json:"units"`
	DependsOn map[string][]string `json:"dependsOn"`
	// Upstream are the members outside the selection that it depends on.
	Upstream []string `json:"-"`
	// Reads are the outputs that its members read from other components.
	Reads []rootstate.OutputRead `json:"-"`
	// Positions say, by member, which steps may run at the same time.
	Positions map[string]project.Position `json:"positions,omitempty"`
	// Groups and Fallbacks list the groups, and why other components are in none.
	Groups    []*GroupPlan      `json:"groups,omitempty"`
	Fallbacks []report.Fallback `json:"fallbacks,omitempty"`
	// Warnings are about the change as a whole; those of one plan are in its member.
	Warnings []string `json:"warnings,omitempty"`
	// StateChanges repeats the Warnings about states that are destroyed, left behind or unexpectedly empty.
	StateChanges []string `json:"stateChanges,omitempty"`
	// Trees is the directory of the checkouts in a run that an earlier release stored. It is kept, but not used.
	Trees string `json:"trees,omitempty"`

	started time.Time // when another worker began the earliest part of this plan
	origin  *guards.Origin
	adopted []report.RootState
	uses    map[string][]string // see guards.Origin
	renamed map[string]string   // see guards.Origin
	rules   string              // see guards.Origin
	dir     string              // where the plans are saved; empty in a stored set, which uses the run directory
}

// PlannedMember is one member of a PlanSet, JSON-serialisable so that an apply
// survives a restart.
type PlannedMember struct {
	Component string `json:"component"`
	Step      int    `json:"step"` // index of the step in the component
	// Group names the group that it is planned and applied with, if any.
	Group string `json:"group,omitempty"`
	// Planned is the zero value if the member failed to plan or waits for an input.
	Planned engine.Planned `json:"planned"`
	// Reads has hashes of the upstream outputs that the plan used. Within lists the reads inside its
	// group.
	Reads   []run.InputRead `json:"reads"`
	Within  []run.InputRead `json:"within,omitempty"`
	Unknown []project.Read  `json:"unknown"` // the outputs that it reads and that have no value yet
	// Previewed says that the change set shows a plan made with stand-in values for Unknown.
	Previewed bool `json:"previewed,omitempty"`
	// RemovedAt is set for a removed root, to the commit whose code destroys it.
	RemovedAt string `json:"removedAt,omitempty"`
	// Inherited says that the member's state comes from a deleted environment. Only an apply detects such a move.
	Inherited bool `json:"inherited,omitempty"`
	// AheadBefore is the commit that it applied in the deleted environment, if that is newer than the last complete apply there.
	AheadBefore string `json:"aheadBefore,omitempty"`
	// Replanned says that the change set shows a plan made with the apply credentials.
	Replanned bool `json:"replanned,omitempty"`
	// Done marks a member already applied at this commit with the same reads. It is not applied again.
	Done  bool   `json:"done,omitempty"`
	Error string `json:"error"`

	// Received has the values of the outputs that it read from other states, without secrets. It is not stored.
	Received map[string]digest.Value `json:"-"`
	// Cause is the error behind Error. It is not stored.
	Cause error `json:"-"`
}

// Side converts the set to the form in which package cover compares an approved plan with a new one.
func (p *PlanSet) Side() cover.Side {
	side := cover.Side{Doc: p.Document, Sources: p.Sources, SourcesV1: p.SourcesV1, Code: map[string]terraform.RunsCode{}}
	side.Evidence = map[string]*terraform.Evidence{}
	changed := map[string][]string{}
	inputs := map[string]map[string]string{}
	for name, m := range p.Members {
		inputs[name] = hashesOf(m.Reads)
		side.Code[name] = m.Planned.Code
		if m.Planned.Evidence != nil {
			side.Evidence[name] = m.Planned.Evidence
		}
		if len(m.Planned.ChangedInputs) > 0 {
			changed[name] = m.Planned.ChangedInputs
		}
		if u := m.Planned.Unhidden; u != nil {
			side = side.WithUnhidden(u.Part, u.Evidence.Masked(guards.LooksSecret, redact.Replace))
		}
	}
	return side.WithChangedInputs(changed).WithInputs(inputs)
}

// Nothing reports which members have nothing to apply.
func (p *PlanSet) Nothing() map[string]bool {
	out := map[string]bool{}
	for name, m := range p.Members {
		out[name] = cover.Nothing(p.Document, name, m.Planned.NoChanges || m.Done)
	}
	return out
}

// NotRun reports which members an apply would not run at all. Unlike in Nothing, an unchanged member is false if its
// group has changes, because the group's apply runs the code of all members.
func (p *PlanSet) NotRun() map[string]bool {
	nothing := p.Nothing()
	for _, g := range p.Groups {
		if slices.ContainsFunc(g.Members, func(name string) bool { return p.Members[name] != nil && !nothing[name] }) {
			for _, name := range g.Members {
				delete(nothing, name)
			}
		}
	}
	return nothing
}

// Shown returns the source hashes and evidence that an approval of this plan stores beside the change set.
func (p *PlanSet) Shown() guards.Shown {
	shown := guards.ShownOf(p.Side())
	shown.Origin = p.origin
	return shown
}

// NothingDue reports whether every member is planned and has nothing to apply.
func (p *PlanSet) NothingDue() bool {
	for _, nothing := range p.Nothing() {
		if !nothing {
			return false
		}
	}
	return true
}

// LockIDs returns the locks that prevented planning.
func (p *PlanSet) LockIDs() []string {
	var ids []string
	for _, m := range p.Members {
		if o, is := errors.AsType[guards.LockedError](m.Cause); is {
			ids = lists.Union(ids, []string{o.ID})
		}
	}
	slices.Sort(ids)
	return ids
}

// LockMessage explains how to release each lock.
func (p *PlanSet) LockMessage() string {
	var messages []string
	for _, u := range p.Units {
		if m := p.Members[u.Member]; m != nil {
			if _, is := errors.AsType[guards.LockedError](m.Cause); is {
				messages = lists.Union(messages, []string{m.Error})
			}
		}
	}
	return strings.Join(messages, "\n")
}

// Holes returns the members with unknown inputs, previewed or not.
func (p *PlanSet) Holes() []string {
	var out []string
	for name, m := range p.Members {
		if len(m.Unknown) > 0 {
			out = append(out, name)
		}
	}
	return out
}

// DigestOf returns the digest of some members' plans. An approval at the gate of a round or a wave is for that digest.
func (p *PlanSet) DigestOf(members []string) (digest.Digest, error) {
	return changeset.WaveDigest(slices.DeleteFunc(slices.Clone(p.Document.Members), func(m changeset.Member) bool {
		return !slices.Contains(members, m.Member)
	}))
}

// Only returns the set of some members, with a change set of its own.
func (p *PlanSet) Only(names []string) (*PlanSet, error) {
	if len(names) == len(p.Members) {
		return p, nil
	}
	doc, err := p.Document.Only(names...)
	if err != nil {
		return nil, err
	}
	set := &PlanSet{Document: doc, Sources: map[string]string{}, SourcesV1: map[string]string{}, Members: map[string]*PlannedMember{}, DependsOn: map[string][]string{}, Groups: p.Groups, Positions: p.Positions}
	components := map[string]bool{}
	for _, u := range p.Units {
		if slices.Contains(names, u.Member) {
			set.Units = append(set.Units, u)
			set.Sources[u.Member] = p.Sources[u.Member]
			set.Members[u.Member] = p.Members[u.Member]
			set.SourcesV1[u.Member] = p.SourcesV1[u.Member]
			set.DependsOn[u.Component] = p.DependsOn[u.Component]
			components[u.Component] = true
		}
	}
	set.Selection.Waves = selecting.FilterWaves(p.Selection.Waves, func(name string) bool { return components[name] })
	return set, nil
}

// Has reports whether the set has a member of the component.
func (p *PlanSet) Has(component string) bool {
	return slices.ContainsFunc(p.Units, func(u run.Unit) bool { return u.Component == component })
}

// PlanMissing reports whether a member's saved plan has been deleted.
func (p *PlanSet) PlanMissing(member string) bool {
	planned := p.Members[member].Planned
	if planned.File == "" {
		return false // no plan was saved
	}
	_, err := os.Stat(planned.File)
	return errors.Is(err, fs.ErrNotExist)
}

// HolesOf returns the members of a change set that wait for an input, and the number of all its members.
func HolesOf(doc *changeset.Document) (holes []string, members int) {
	if doc == nil {
		return nil, 0
	}
	for _, m := range doc.Members {
		if m.ReadsUnknown() {
			holes = append(holes, m.Member)
		}
	}
	return holes, len(doc.Members)
}
