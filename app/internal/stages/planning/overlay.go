package planning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/app/internal/stages/planning/upstream"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/plans/terraform/standin"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// IsOverlaid reports whether a member was planned with the future outputs of upstreams that have yet to apply. It has
// no saved plan; an apply plans it again after those upstreams.
func IsOverlaid(m *PlannedMember) bool { return len(overlaidInputs(m)) > 0 }

// Overlaid returns the members of a set for which IsOverlaid is true.
func Overlaid(set *PlanSet) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(set.Members)), func(name string) bool { return !IsOverlaid(set.Members[name]) })
}

func overlaidInputs(m *PlannedMember) []string {
	if m.Planned.Evidence == nil {
		return nil
	}
	return slices.Sorted(maps.Keys(m.Planned.Evidence.Overlay))
}

func hashesOf(reads []run.InputRead) map[string]string {
	hashes := make(map[string]string, len(reads))
	for _, r := range reads {
		hashes[upstream.InputName(r.From, r.Output)] = r.Hash
	}
	return hashes
}

// outputChanges is what the plans of a selection do to outputs.
type outputChanges struct {
	members map[string][]*member // by component
	moves   map[string][]string  // by component
	// moved are the reads whose present value is missing or will change.
	moved map[report.UnknownInput]bool
}

func (c outputChanges) readsOf(m *member) []project.Read {
	return slices.DeleteFunc(m.OutputReads(), func(r project.Read) bool {
		return !c.moved[report.UnknownInput{From: r.Component, Output: r.Output}]
	})
}

// changing returns the outputs of a member's plan that a read depends on.
func (c outputChanges) changing(from *member, read project.Read) (names []string) {
	if len(c.moves[read.Component]) == 0 {
		return nil
	}
	wanted, _, _ := strings.Cut(read.Output, ".")
	for _, move := range from.planned.Planned.Moves {
		if name, _, _ := strings.Cut(move, "."); name == wanted || wanted == project.AllOutputs {
			names = append(names, name)
		}
	}
	return names
}

// whyUnknown returns why the new value of an output cannot be passed to its reader, or "". matched reports whether the
// read is known to refer to a root's state.
func (c outputChanges) whyUnknown(read project.Read, future futureOutputs, matched func(root string) bool) string {
	changes := false
	for _, from := range c.members[read.Component] {
		if len(from.planned.Unknown) > 0 {
			return "`" + from.name + "` cannot be planned yet"
		}
		for _, name := range c.changing(from, read) {
			changes = true
			if _, usable := future[from.ID()][name]; !usable {
				return upstream.InputName(read.Component, name) + whyHidden(from, name)
			}
			if !matched(from.name) {
				return "chant cannot tell which state " + read.State + " reads"
			}
		}
	}
	if !changes {
		return upstream.InputName(read.Component, read.Output) + " has no value"
	}
	return ""
}

const knownAfterApply = " is known only after apply"

// whyHidden returns the end of a sentence that says why the new value of an output cannot be used.
func whyHidden(from *member, output string) string {
	for _, o := range from.planned.Planned.Details.Outputs {
		switch {
		case o.Name != output:
		case o.Sensitive:
			return " is sensitive"
		case o.Unknown:
			return knownAfterApply
		}
	}
	return " contains a secret, or has no known type"
}

// overlayAll plans the readers of remote states again, with the outputs that their upstreams will have, where those are
// known or can have stand-ins. It returns the members that got such a plan.
func (p *planner) overlayAll(ctx context.Context, members []*member, c outputChanges) []*member {
	readers := slices.DeleteFunc(slices.Clone(members), func(m *member) bool { return !p.readsChangedState(m, c) })
	if len(readers) == 0 {
		return nil
	}
	parallel.Each(p.Parallel(), readers, func(m *member) { p.overlay(ctx, m, c) })
	return slices.DeleteFunc(readers, func(m *member) bool { return !IsOverlaid(m.planned) })
}

// readsChangedState reports whether a root has changing inputs, and gets all of them from remote states or Terragrunt
// dependencies. Outputs that are passed as variables are handled by groups.
func (p *planner) readsChangedState(m *member, c outputChanges) bool {
	if len(c.moved) == 0 || !m.canPlanAgain() {
		return false
	}
	if _, busy := p.in.busy[m.name]; busy || p.in.Uncovered[m.name] != nil || p.Scope.RemovalOf(m.Ref) != nil {
		return false
	}
	reads := c.readsOf(m)
	return len(reads) > 0 && !slices.ContainsFunc(reads, func(r project.Read) bool { return r.State == "" })
}

func (p *planner) whyWaits(m *member, c outputChanges, future futureOutputs) (why string) {
	s := p.Scope
	for _, read := range c.readsOf(m) {
		why = cmp.Or(why, c.whyUnknown(read, future, func(root string) bool {
			byRemoteState := slices.ContainsFunc(s.StateMatches[m.name], func(match scoping.StateMatch) bool { return match.Address == read.State && match.Root == root })
			byDependency := slices.ContainsFunc(s.UnitLinks[m.name], func(link scoping.UnitLink) bool { return link.Address == read.State && link.Root == root })
			return byRemoteState || byDependency
		}))
	}
	return why
}

// whyNotApprovable returns why an approval could not be tied to the new value of a read, or "". The approval stores a hash of
// the value, and the ledger must not have the hash of a secret.
func whyNotApprovable(ctx context.Context, future *Outputs, m *member, reads []project.Read) string {
	u := future.forStep(ctx, m.Ref)
	for _, read := range reads {
		if u.Errs[read.Component] != nil {
			return "the outputs of " + read.Component + " cannot be read"
		}
		if _, sensitive := u.LookupAsText(read.Component, read.Output); sensitive {
			return upstream.InputName(read.Component, read.Output) + " is sensitive"
		}
	}
	return ""
}

// overlaysOf returns the new outputs of each state that a root reads with terraform_remote_state.
func (p *planner) overlaysOf(ctx context.Context, root string, planned futureOutputs) (overlays []engine.Overlay) {
	s := p.Scope
	blocks := map[string]map[string]bool{} // by upstream root
	for _, match := range s.StateMatches[root] {
		if blocks[match.Root] == nil {
			blocks[match.Root] = map[string]bool{}
		}
		blocks[match.Root][match.Address] = match.Only
	}
	for _, from := range slices.Sorted(maps.Keys(blocks)) {
		changed := planned[stepref.OfRoot(p.components[s.Claims[from]], from).ID()]
		if len(changed) == 0 || s.Claims[from] == s.Claims[root] || slices.Contains(s.Unordered[s.Claims[root]], s.Claims[from]) {
			continue
		}
		current, err := p.outputs.ofRoot(ctx, from)
		overlays = append(overlays, engine.Overlay{
			Blocks: blocks[from], Outputs: changed, Empty: err == nil && len(current) == 0,
			Matches: func(backend, workspace string, config digest.Value) bool {
				return s.Tree.Names(*s.Requests[root], s.Roots[from].State, backend, workspace, config)
			},
		})
	}
	return overlays
}

// overlay plans a reader again with the future outputs of its upstreams. If Terraform rejects that plan, the reader is
// later left until the apply, because it may need a resource that an upstream has yet to create.
func (p *planner) overlay(ctx context.Context, m *member, c outputChanges) {
	reads := c.readsOf(m)
	future := p.futureFor(ctx, c, reads, standin.Shown)
	m.waitReason = cmp.Or(p.whyWaits(m, c, future), whyNotApprovable(ctx, p.outputs.with(future), m, reads))
	if m.waitReason != "" {
		return
	}
	p.Progress(fmt.Sprintf("planning %s with the new value of %s", m.name, strings.Join(namesOf(reads), ", ")))
	unknown := c.unknownOutputs(reads, future)
	again, err := p.planOverlaid(ctx, m, c, future)
	noPreview, refused := errors.AsType[*engine.StandInError](err)
	switch {
	case refused:
		m.waitReason = unknown + ", and reaches " + noPreview.Reaches
	case again.rejected && !c.readsRemoved(reads, p.Words(ctx, err)):
		m.waitReason = unknown
		m.overlayErr = p.Words(ctx, err)
	case err != nil:
		m.rejected = false
		m.planned = again.planned
		p.fail(ctx, m, err)
	case again.planned.Planned.Evidence == nil: // an input is missing, or the unit is excluded
	case unknown != "" && !p.isFaithful(ctx, again, c):
		m.waitReason = unknown + ", and the root computes other values from it"
	default:
		m.rejected = false
		m.planned = again.planned
		m.part = again.part
	}
}

// isFaithful reports whether a preview stays the same with other stand-ins.
func (p *planner) isFaithful(ctx context.Context, preview *member, c outputChanges) bool {
	if preview.planned.Planned.Evidence.Preview == nil { // the driver cannot tell where the stand-ins went
		return false
	}
	control, err := p.planOverlaid(ctx, preview, c, p.futureFor(ctx, c, c.readsOf(preview), standin.Control))
	return err == nil && p.samePreviews(preview, control)
}

func namesOf(reads []project.Read) (names []string) {
	for _, read := range reads {
		names = append(names, upstream.InputName(read.Component, read.Output))
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// planOverlaid returns a new plan of a member, made with some future outputs.
func (p *planner) planOverlaid(ctx context.Context, m *member, c outputChanges, future futureOutputs) (*member, error) {
	p.in.trees.remove(m.name)
	defer p.in.trees.remove(m.name)

	session := *p.Session
	session.in.planOnly = true
	outputs := p.outputs.with(future)
	again := newMember(m.Ref)
	again.overlays = p.overlaysOf(ctx, m.name, future)
	err := (&planner{Session: &session, outputs: outputs, current: p.current}).planStep(ctx, again)
	if err == nil && again.planned.Planned.Evidence != nil {
		reads := c.readsOf(m)
		bindOverlay(again.planned, namesOf(reads), c.previewedReads(reads, future))
	}
	return again, err
}

// bindOverlay records the hashes of the future inputs, so that an approval holds only for those values. It discards the
// saved plan, which must never be applied.
func bindOverlay(m *PlannedMember, names []string, previewed map[string]map[string]digest.Value) {
	hashes := hashesOf(m.Reads)
	maps.DeleteFunc(hashes, func(name, _ string) bool { return !slices.Contains(names, name) })
	m.Planned.Evidence.Overlay = hashes
	if preview := m.Planned.Evidence.Preview; preview != nil {
		preview.Reads = previewed
	}
	for i, r := range m.Reads {
		if IsPreviewedWith(m, r.From, r.Output) {
			m.Reads[i].Planned = run.NotKnown
		}
	}
	m.Planned.File = ""
	m.Planned.Hash = ""
}
