// Package story tells a pull request's own changes from those of other merges, and says what has
// become of them. Apart from [Reviewed], which decides whether a review approves a plan, it only decides
// what is shown. It does no I/O.
package story

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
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

func (o Others) share(part Part, merges []record.Merge) {
	if len(merges) > 0 {
		o[part.Share()] = merges
	}
}

// Sharing returns the merges that have a share in some change.
func (o Others) Sharing() (merges []record.Merge) {
	for _, from := range o.onlyShares() {
		merges = join(merges, from)
	}
	return merges
}

// onlyShares leaves out what is wholly inherited.
func (o Others) onlyShares() Others {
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
	// Base has the merges below the plan, and how far each root has applied them.
	Base rootstate.Range
	// Runs are the applies at the commits of Base, and Approved has the approved plans of its merges by commit.
	// They matter only if some change is shared without them.
	Runs     []record.Changes
	Approved map[string]cover.Side
}

// Split returns the plan's own changes, as a merge record stores them, and the inherited ones.
func (p Plan) Split() (own record.OwnChanges, others Others) {
	own, others = record.OwnChanges{}, Others{}
	planned, inherited := map[Part]bool{}, map[string][]record.Merge{}
	remaining := Remaining(p.Base, p.Runs)
	started := startedParts(p.Runs)
	for _, e := range p.Doc.Entries {
		if !changing(e) || e.Member == project.RulesMember {
			continue
		}
		part, effect := report.PartOf(e), effectOf(e, p.Sources[e.Member])
		planned[part] = true
		from := p.inheritedFrom(part, effect)
		if len(from) == 0 {
			sharing := slices.DeleteFunc(listing(remaining, part), func(m record.Merge) bool { return takesBack(effect, m.Own[part.Root][part.Name]) })
			others.share(part, sharing)
			if len(sharing) > 0 && started[part] && p.resumes(e, sharing[0]) {
				from = sharing
				others.share(Part{Root: part.Root}, sharing) // see Reviewed.isApproved
			}
		}
		if len(from) == 0 {
			own.Set(part.Root, part.Name, effect)
			continue
		}
		others[part] = from
		inherited[e.Member] = join(inherited[e.Member], from)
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

// addUndone marks the unapplied changes that the plan no longer has, so that they are not credited to
// their first author if they return.
func (p Plan) addUndone(own record.OwnChanges, planned map[Part]bool) {
	for _, root := range p.Changed {
		if m, found := p.Doc.Member(root); !found || m.Status != changeset.Planned || len(m.Holes) > 0 {
			continue
		}
		for _, m := range unapplied(p.Base, root) {
			for name := range maps.Keys(m.Own[root]) {
				if part := (Part{Root: root, Name: name}); !planned[part] && len(listing(p.Base, part)) > 0 {
					own.Set(root, name, record.Undone)
				}
			}
		}
	}
}

// NotIn returns the parts of a merged pull request's plan that its record does not list as its own.
func NotIn(m record.Merge, doc *changeset.Document) Others {
	others := Others{}
	if m.Own == nil || doc == nil {
		return others
	}
	for _, e := range doc.Entries {
		part := report.PartOf(e)
		if _, own := m.Own[part.Root][part.Name]; own || !changing(e) || part.Root == project.RulesMember {
			continue
		}
		if others[part] = nil; m.Own[part.Root] == nil && !slices.Contains(m.Changed, part.Root) {
			others[Part{Root: part.Root}] = nil
		}
	}
	return others
}

// effectOf identifies what an entry does. Sensitive values are not in a plan, so the root's source stands for them.
func effectOf(e changeset.Entry, source string) string {
	var text strings.Builder
	for _, a := range e.Attributes {
		value, _ := a.After.MarshalJSON() // an absent value has no text
		if fmt.Fprintf(&text, "%q %s\n", a.Path, value); a.Sensitive {
			text.WriteString(source)
		}
	}
	return string(e.Action) + " " + rootstate.ShortHash(text.String())
}

// changing is changes.Changing, which a pure package may not import.
func changing(e changeset.Entry) bool { return e.Action != changeset.NoOp || e.Importing }

// Authors returns the merges that a change in an apply is from, newest first.
func Authors(r rootstate.Range, part Part) []record.Merge {
	if from := join(listing(r, part), unlisted(r, part.Root)); len(from) > 0 {
		return from
	}
	return closest(r, part.Root) // such as a change through an output
}

// Pulls returns the pull requests whose records list a change, oldest first. listed is false if no record does,
// or if one of them lists nothing.
func Pulls(r rootstate.Range, part Part) (numbers []int, listed bool) {
	from := listing(r, part)
	for _, m := range slices.Backward(from) {
		if m.PR != nil {
			numbers = append(numbers, *m.PR)
		}
	}
	return numbers, len(from) > 0 && len(unlisted(r, part.Root)) == 0
}

func unapplied(r rootstate.Range, root string) []record.Merge {
	return slices.DeleteFunc(slices.Clone(r.Merges), func(m record.Merge) bool { return r.HasApplied(root, m.Commit) })
}

// listing returns the unapplied merges whose records list a change, back to the last one that undid it. If a merge
// restored the values of an earlier one, those between them are left out.
func listing(r rootstate.Range, part Part) (from []record.Merge) {
	for _, m := range r.Merges {
		effect, listed := m.Own[part.Root][part.Name]
		switch same := slices.IndexFunc(from, func(newer record.Merge) bool { return newer.Own[part.Root][part.Name] == effect }); {
		case !listed || r.HasApplied(part.Root, m.Commit):
		case effect == record.Undone, len(from) > 0 && takesBack(from[len(from)-1].Own[part.Root][part.Name], effect):
			return from
		case same >= 0 && same == len(from)-1: // the newer one only repeats it
			from[same] = m
		case same >= 0:
			from = append(from[:same+1], m)
		default:
			from = append(from, m)
		}
	}
	return from
}

// takesBack reports whether an effect destroys the object that an earlier, failed create has left.
func takesBack(effect, earlier string) bool {
	return strings.HasPrefix(effect, string(changeset.Delete)) && strings.HasPrefix(earlier, string(changeset.Create))
}

// unlisted returns the unapplied merges that changed a root, and whose records list no changes.
func unlisted(r rootstate.Range, root string) []record.Merge {
	var from []record.Merge
	for _, m := range r.Merges {
		if m.Own == nil && slices.Contains(m.Changed, root) && !r.HasApplied(root, m.Commit) {
			from = append(from, m)
		}
	}
	return from
}

// closest returns the unapplied merges that concern a root most closely.
func closest(r rootstate.Range, root string) (from []record.Merge) {
	best := rootstate.Possible
	for _, m := range unapplied(r, root) {
		c := rootstate.Concerns(m, root, r.Upstream[root])
		if len(m.Own[root]) > 0 { // a removed root has no inputs
			c = rootstate.Direct
		}
		if c > best {
			best, from = c, nil
		}
		if c == best {
			from = append(from, m)
		}
	}
	return from
}

func join(merges, more []record.Merge) []record.Merge {
	for _, m := range more {
		if !includes(merges, m) {
			merges = append(slices.Clip(merges), m)
		}
	}
	return merges
}

func includes(merges []record.Merge, m record.Merge) bool {
	return slices.ContainsFunc(merges, func(other record.Merge) bool { return other.Commit == m.Commit })
}
