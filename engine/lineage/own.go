package lineage

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Part is a change or a root in a plan.
type Part = report.Part

// Others has, for the parts of a plan that a pull request did not change, the merges that did.
type Others map[Part][]record.Merge

// Has reports whether an entry is from another merge.
func (o Others) Has(e changeset.Entry) bool {
	_, inherited := o[report.PartOf(e)]
	return inherited || o.HasRoot(e.Member)
}

// HasRoot reports whether a root is in the plan only because of other merges.
func (o Others) HasRoot(root string) bool {
	_, inherited := o[Part{Root: root}]
	return inherited
}

// Share records that a part of the plan combines the pull request's own change with changes of the given merges.
func (o Others) Share(part Part, merges []record.Merge) {
	if len(merges) > 0 {
		o[part.Share()] = merges
	}
}

// Sharing returns the merges that contribute to a change that the pull request also edits.
func (o Others) Sharing() (merges []record.Merge) {
	for _, from := range o.OnlyShares() {
		merges = Join(merges, from)
	}
	return merges
}

// OnlyShares returns the parts that were recorded with Share, without those that are wholly inherited.
func (o Others) OnlyShares() Others {
	shares := maps.Clone(o)
	maps.DeleteFunc(shares, func(part Part, _ []record.Merge) bool { return !part.Shared })
	return shares
}

// Plan is the plan of a pull request or of its merge.
type Plan struct {
	Doc *changeset.Document
	// Sources has the hash of each root's inputs, and Changed the roots whose inputs the pull request changes.
	Sources map[string]string
	Changed []string
	// Base has the unapplied merges that the plan was made on, and how far each root has applied them.
	Base rootstate.Range
	// Runs are the applies at the commits of Base, and Approved has the approved plans of its merges by commit. They tell
	// what a failed apply left undone. Callers need to set them only if Split, without them, finds a change shared with
	// another merge.
	Runs     []record.Changes
	Approved map[string]cover.Side
	// Waiting has, by commit, the changes in the plans that have waited at the gates of those applies. They matter
	// only for a root that has [Causes].
	Waiting map[string][]changeset.Entry
}

// Split returns the plan's own changes, as a merge record stores them, and the inherited ones.
func (p Plan) Split() (own record.OwnChanges, others Others) {
	own = record.OwnChanges{}
	others = Others{}
	planned := map[Part]bool{}
	inherited := map[string][]record.Merge{}
	remaining := Remaining(p.Base, p.Runs)
	started := startedParts(p.Runs)
	for _, e := range p.Doc.Entries {
		if !Changing(e) || e.Member == project.RulesMember {
			continue
		}
		part := report.PartOf(e)
		effect := effectOf(e, p.Sources[e.Member])
		planned[part] = true
		from := p.inheritedFrom(part, effect)
		if len(from) == 0 {
			from = p.leftBy(e)
			others.Share(part, from) // no approved plan of those merges showed this change
		}
		if len(from) == 0 {
			sharing := slices.DeleteFunc(Listing(remaining, part), func(m record.Merge) bool { return takesBack(effect, m.Own[part.Root][part.Name]) })
			others.Share(part, sharing)
			if len(sharing) > 0 && started[part] != nil && p.resumes(e, sharing[0], *started[part]) {
				from = sharing
				others.Share(Part{Root: part.Root}, sharing) // see Reviewed.isApproved
			}
		}
		if len(from) == 0 {
			own.Set(part.Root, part.Name, effect)
			continue
		}
		others[part] = from
		inherited[e.Member] = Join(inherited[e.Member], from)
	}
	for root, from := range inherited {
		if own[root] == nil && !slices.Contains(p.Changed, root) {
			others[Part{Root: root}] = from
		}
	}
	p.addUndone(own, planned)
	return own, others
}

// inheritedFrom returns the unapplied merges that a change is from, if the pull request adds nothing to it.
func (p Plan) inheritedFrom(part Part, effect string) []record.Merge {
	if from := listing(p.Base, part); len(from) > 0 {
		if from[0].Own[part.Root][part.Name] == effect {
			return from
		}
		return nil
	}
	if slices.Contains(p.Changed, part.Root) {
		return nil
	}
	return unlisted(p.Base, part.Root)
}

// leftBy returns the unapplied merges that cause a change although their records do not list it. The change may destroy
// the deposed object of a failed replacement, revert something that was applied meanwhile, or follow from a changed
// upstream output. If the pull request could also be the cause, the output is blamed only if the same change was
// already in a plan at an earlier gate.
func (p Plan) leftBy(e changeset.Entry) []record.Merge {
	part := report.PartOf(e)
	reverts := undoing(p.Base, part)
	edited := slices.Contains(p.Changed, part.Root)
	switch {
	case len(listing(p.Base, part))+len(unlisted(p.Base, part.Root)) > 0:
		return nil
	case e.Deposed != "":
		return Listing(p.Base, part)
	case len(reverts) > 0 && edited:
		return nil
	case len(reverts) > 0:
		return reverts
	case edited || slices.Contains(Readers(p.Doc), part.Root):
		if !p.hasWaited(e) {
			return nil
		}
	}
	return Causes(p.Base, part.Root)
}

// hasWaited reports whether the same change was in a plan at the gate of a commit that its root has yet to apply.
func (p Plan) hasWaited(e changeset.Entry) bool {
	same := func(then changeset.Entry) bool {
		return report.PartOf(then) == report.PartOf(e) && effectOf(then, "") == effectOf(e, "")
	}
	for commit, entries := range p.Waiting {
		if !p.Base.HasApplied(e.Member, commit) && slices.ContainsFunc(entries, same) {
			return true
		}
	}
	return false
}

// undoing returns the newest unapplied merge that reverted a change, or nil.
func undoing(r rootstate.Range, part Part) []record.Merge {
	merges := unapplied(r, part.Root)
	if i := slices.IndexFunc(merges, func(m record.Merge) bool { return m.Own[part.Root][part.Name] == record.Undone }); i >= 0 {
		return merges[i : i+1]
	}
	return nil
}

// addUndone marks as Undone, in own, each change of an unapplied merge that this plan no longer has. If the change
// returns later, it is then not credited to its first author.
func (p Plan) addUndone(own record.OwnChanges, planned map[Part]bool) {
	for _, root := range p.Changed {
		if m, found := p.Doc.Member(root); !found || m.Status != changeset.Planned || len(m.Holes) > 0 {
			continue
		}
		for _, m := range unapplied(p.Base, root) {
			for name := range maps.Keys(m.Own[root]) {
				if part := (Part{Root: root, Name: name}); !planned[part] && len(Listing(p.Base, part)) > 0 {
					own.Set(root, name, record.Undone)
				}
			}
		}
	}
}

// OnlyUndoes reports whether a plan's own changes to a root only cancel unapplied changes, or restore those of an
// earlier merge. If not, the root has already applied some of what the plan reverts.
func OnlyUndoes(base rootstate.Range, own record.OwnChanges, root string) bool {
	for name, effect := range own[root] {
		restores := func(m record.Merge) bool { return m.Own[root][name] == effect }
		if effect != record.Undone && !slices.ContainsFunc(unapplied(base, root), restores) {
			return false
		}
	}
	return true
}

// NotIn returns the parts of a merged pull request's plan that its record does not list as its own.
func NotIn(m record.Merge, doc *changeset.Document) Others {
	others := Others{}
	if m.Own == nil || doc == nil {
		return others
	}
	for _, e := range doc.Entries {
		part := report.PartOf(e)
		if _, own := m.Own[part.Root][part.Name]; own || !Changing(e) || part.Root == project.RulesMember {
			continue
		}
		others[part] = nil
		if m.Own[part.Root] == nil && !slices.Contains(m.Changed, part.Root) {
			others[Part{Root: part.Root}] = nil
		}
	}
	return others
}

// effectOf returns an entry's action and a hash of its new values. Sensitive values are not in a plan, so the hash of the
// root's source stands in for them.
func effectOf(e changeset.Entry, source string) string {
	var text strings.Builder
	for _, a := range e.Attributes {
		value, _ := a.After.MarshalJSON() // an absent value has no text
		fmt.Fprintf(&text, "%q %s\n", a.Path, value)
		if a.Sensitive {
			text.WriteString(source)
		}
	}
	return string(e.Action) + " " + rootstate.ShortHash(text.String())
}

// Changing reports whether an entry changes anything.
func Changing(e changeset.Entry) bool { return e.Action != changeset.NoOp || e.Importing }
