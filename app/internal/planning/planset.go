package planning

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/lists"
	"github.com/chant-bot/chant/app/internal/statelock"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// PlanSet is what planning a selection came to: a document, and what an apply
// needs to carry exactly these plans out.
type PlanSet struct {
	// Selection has the waves that are run: each group stands in one.
	Selection graph.Selection `json:"selection"`
	// FanOut is the component-fan-out digest of what was selected, whatever was
	// planned together.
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
	// Positions say, by member, which steps may run at the same time.
	Positions map[string]project.Position `json:"positions,omitempty"`
	// Groups are planned, and applied, as one; Fallbacks say why others are not.
	Groups    []*GroupPlan      `json:"groups,omitempty"`
	Fallbacks []report.Fallback `json:"fallbacks,omitempty"`
	// Warnings are about the change as a whole; those of one plan are in its member.
	Warnings []string `json:"warnings,omitempty"`
	// Trees is the directory the plans ran in, "" where it was not kept.
	Trees string `json:"trees"`

	origin *gating.Origin
	dir    string // has the saved plans; in a stored set, that is the run directory
}

// PlannedMember is one member of a PlanSet, JSON-serialisable so that an apply
// survives a restart.
type PlannedMember struct {
	Component string `json:"component"`
	Step      int    `json:"step"` // index of the step in the component
	// Group is the group it is planned in, "" for none: then Planned is applied with it.
	Group string `json:"group,omitempty"`
	// Planned is the zero value when the member failed to plan or is a hole.
	Planned engine.Planned `json:"planned"`
	// Reads are the upstream outputs the plan was made with, as hashes: what is
	// kept holds no output's value. Within are those that its group passes on.
	Reads   []run.InputRead `json:"reads"`
	Within  []run.InputRead `json:"within,omitempty"`
	Unknown []project.Read  `json:"unknown"` // reads without a value: the member is a hole
	// Done: an apply of this commit applied it before, with the same reads, so that
	// outputs that no plan leaves as they are do not apply it again.
	Done  bool   `json:"done,omitempty"`
	Error string `json:"error"`

	// Cause is the error behind Error. It is not stored.
	Cause error `json:"-"`
}

// Side is the set as coverage compares it.
func (p *PlanSet) Side() cover.Side {
	side := cover.Side{Doc: p.Document, Sources: p.Sources, SourcesV1: p.SourcesV1, Code: map[string]terraform.RunsCode{}}
	for name, m := range p.Members {
		side.Code[name] = m.Planned.Code
	}
	return side
}

// Nothing tells which members have nothing to apply.
func (p *PlanSet) Nothing() map[string]bool {
	out := map[string]bool{}
	for name, m := range p.Members {
		out[name] = cover.Nothing(p.Document, name, m.Planned.NoChanges || m.Done)
	}
	return out
}

// Shown is what a reviewer of this plan is shown beside the document.
func (p *PlanSet) Shown() gating.Shown {
	side := p.Side()
	return gating.Shown{Sources: side.Sources, SourcesV1: side.SourcesV1, Code: side.Code, Origin: p.origin}
}

// NothingDue reports that every member is planned and has nothing to apply.
func (p *PlanSet) NothingDue() bool {
	for _, nothing := range p.Nothing() {
		if !nothing {
			return false
		}
	}
	return true
}

// LockIDs are the marks of groups that kept members from being planned.
func (p *PlanSet) LockIDs() []string {
	var marks []string
	for _, m := range p.Members {
		if o, is := errors.AsType[statelock.LockedError](m.Cause); is {
			marks = lists.Union(marks, []string{o.ID})
		}
	}
	slices.Sort(marks)
	return marks
}

// LockMessage says what has to be done about them, once for all members of each.
func (p *PlanSet) LockMessage() string {
	var said []string
	for _, u := range p.Units {
		if m := p.Members[u.Member]; m != nil {
			if _, is := errors.AsType[statelock.LockedError](m.Cause); is {
				said = lists.Union(said, []string{m.Error})
			}
		}
	}
	return strings.Join(said, "\n")
}

// Holes are the members that read what has no value yet.
func (p *PlanSet) Holes() []string {
	var out []string
	for name, m := range p.Members {
		if len(m.Unknown) > 0 {
			out = append(out, name)
		}
	}
	return out
}

// DigestOf is the digest of the set of some members, which is what the gate of a
// round or a wave binds.
func (p *PlanSet) DigestOf(members []string) (digest.Digest, error) {
	return changeset.WaveDigest(slices.DeleteFunc(slices.Clone(p.Document.Members), func(m changeset.Member) bool {
		return !slices.Contains(members, m.Member)
	}))
}

// filterWaves are the waves with some of their components alone. A wave keeps its number,
// so one may be empty.
func filterWaves(waves [][]string, wanted func(component string) bool) [][]string {
	out := make([][]string, len(waves))
	for i, wave := range waves {
		out[i] = slices.DeleteFunc(slices.Clone(wave), func(name string) bool { return !wanted(name) })
	}
	return out
}

// Only is the set of the named members alone, with a document of its own.
func (p *PlanSet) Only(names []string) (*PlanSet, error) {
	if len(names) == len(p.Members) {
		return p, nil
	}
	doc, err := p.Document.Only(names...)
	if err != nil {
		return nil, err
	}
	set := &PlanSet{Document: doc, Sources: map[string]string{}, SourcesV1: map[string]string{}, Members: map[string]*PlannedMember{}, DependsOn: map[string][]string{}, Trees: p.Trees, Groups: p.Groups, Positions: p.Positions}
	components := map[string]bool{}
	for _, u := range p.Units {
		if slices.Contains(names, u.Member) {
			set.Units = append(set.Units, u)
			set.Sources[u.Member], set.Members[u.Member] = p.Sources[u.Member], p.Members[u.Member]
			set.SourcesV1[u.Member] = p.SourcesV1[u.Member]
			set.DependsOn[u.Component], components[u.Component] = p.DependsOn[u.Component], true
		}
	}
	set.Selection.Waves = filterWaves(p.Selection.Waves, func(name string) bool { return components[name] })
	return set, nil
}

// Has tells that a member of the component is in the set.
func (p *PlanSet) Has(component string) bool {
	return slices.ContainsFunc(p.Units, func(u run.Unit) bool { return u.Component == component })
}

// PlanMissing reports whether a member's saved plan has been deleted.
func (p *PlanSet) PlanMissing(member string) bool {
	planned := p.Members[member].Planned
	if planned.File == "" {
		return false // a hole: nothing was saved
	}
	_, err := os.Stat(planned.File)
	return errors.Is(err, fs.ErrNotExist)
}

// HolesOf are the members of a document that read what has no value yet, of so many.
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
