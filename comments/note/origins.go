package note

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Origins says which merges the parts of a plan are from.
type Origins struct {
	// Parts has the merges of a change, or of a whole root, newest first.
	Parts map[Part][]report.Merge
	// Approvals has the report's rows for the merges whose approval has been checked.
	Approvals []report.Merge
	// Holds says which merges are cancelled.
	Holds record.Holds

	forge engine.ForgeKind
}

// origins says which of the plan's changes are from other merges than the note's own.
func (in Input) origins() Origins {
	r := in.wholeReport()
	rows := slices.Concat(cmp.Or(r.Green, &report.Green{}).Merges, r.Approval.Includes)
	return Origins{Parts: in.Story.Inherited, Approvals: rows, Holds: in.Held.Holds, forge: in.Forge.Kind}
}

// originsAt is origins for the plan at a gate. In a note about a whole apply, it includes every merge.
func (in Input) originsAt(gate string) Origins {
	i := slices.IndexFunc(in.Asked, func(a Asked) bool { return a.Gate == gate })
	if i < 0 || in.Story.Merged {
		return in.origins()
	}
	o := in.Asked[i].Origins
	o.forge = in.Forge.Kind
	return o
}

func (o Origins) of(part Part) []report.Merge {
	if merges, known := o.Parts[part]; known {
		return merges
	}
	return o.Parts[Part{Root: part.Root}]
}

// describe names some merges, each with the reason, if any, why it would not apply by itself.
func (o Origins) describe(merges []report.Merge) string {
	const shown = 5
	var names []string
	for _, m := range slices.Backward(merges[:min(len(merges), shown)]) {
		name := Input{Forge: engine.Instance{Kind: o.forge}}.mergeName(m)
		if why := o.objection(m); why != "" {
			name += " (" + why + ")"
		}
		names = append(names, name)
	}
	if len(merges) > shown {
		names = append(names, "and "+otherMerges)
	}
	return cmp.Or(strings.Join(names, ", "), otherMerges)
}

func (o Origins) objection(m report.Merge) string {
	i := slices.IndexFunc(o.Approvals, func(row report.Merge) bool { return row.Commit == m.Commit })
	switch {
	case slices.ContainsFunc(o.Holds.Holds, func(h record.Hold) bool { return h.Cause == record.Cancelled && h.Merge == m.Commit }):
		return "cancelled"
	case i < 0 || o.Approvals[i].Approved != nil || len(o.Approvals[i].ApprovedBy) > 0:
		return ""
	case o.Approvals[i].Invalid != "":
		return "approval revoked or invalid"
	}
	return "no valid approval" // the record does not say whether one was given
}

// withOrigins adds to each name the merges that it is from.
func (o Offer) withOrigins(set nameSet) nameSet {
	if len(o.origins.Parts) == 0 {
		return set
	}
	// Code is named by its resource block, and comes from the merges that change the block's instances.
	inBlock := map[Part][]report.Merge{}
	for _, e := range cmp.Or(o.plan.ChangeSet, &changeset.Document{}).Entries {
		block := Part{Root: e.Member, Name: report.BlockAddress(e.Address)}
		for _, m := range o.origins.Parts[report.PartOf(e)] {
			if !slices.ContainsFunc(inBlock[block], func(known report.Merge) bool { return known.Commit == m.Commit }) {
				inBlock[block] = append(inBlock[block], m)
			}
		}
	}
	for _, kind := range set {
		for i, n := range kind.items {
			from := o.origins.of(n.part)
			if merges, isCode := inBlock[n.part]; isCode && n.code {
				from = merges
			}
			if len(from) > 0 {
				kind.items[i].from = fmt.Sprint("from ", o.origins.describe(from))
			}
		}
	}
	return set
}
