package report

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
	"github.com/chant-bot/chant/engine/record"
)

// Only returns the part of a report that has some members, and some of their entries. It is for display,
// because its change set no longer matches its digest.
func (r Report) Only(member func(name string) bool, entry func(changeset.Entry) bool) Report {
	all := r
	r.Members = kept(r.Members, func(m Member) bool { return member(m.Member) })
	for i, m := range r.Members {
		r.Members[i].Resources = kept(m.Resources, func(c record.ResourceChange) bool { return entry(c.Entry(m.Member)) })
	}
	r.Groups = kept(r.Groups, func(g Group) bool { return slices.ContainsFunc(g.Members, member) })
	r.NoState = kept(r.NoState, member)
	r.Adopted = kept(r.Adopted, func(s RootState) bool { return member(s.Root) })
	r.Details, r.RunsCode = maps.Clone(r.Details), maps.Clone(r.RunsCode)
	maps.DeleteFunc(r.Details, func(name string, _ Details) bool { return !member(name) })
	maps.DeleteFunc(r.RunsCode, func(name string, _ RunsCode) bool { return !member(name) })
	wanted := func(warning string) bool {
		subject := all.SubjectOf(warning)
		return subject == "" || member(subject)
	}
	r.Warnings, r.StateChanges = kept(r.Warnings, wanted), kept(r.StateChanges, wanted)
	if r.Green != nil {
		r.Green = new(*r.Green)
		r.Green.Cover = kept(r.Green.Cover, func(c Cover) bool { return member(c.Member) })
	}
	if r.ChangeSet == nil {
		return r
	}
	doc, before := *r.ChangeSet, countEntries(r.ChangeSet)
	doc.Members = kept(doc.Members, func(m changeset.Member) bool { return member(m.Member) })
	doc.Entries = kept(doc.Entries, func(e changeset.Entry) bool { return member(e.Member) && entry(e) })
	inAll, inPart := changedIn(r.ChangeSet.Entries), changedIn(doc.Entries)
	// Keep the provisioners and actions that a kept change triggers. One that no change triggers belongs to the whole
	// root, and is kept if the filter accepts an entry of that root without an address.
	runs := func(root, address string) bool {
		block := resourceOf(root, address)
		return inPart[block] || !inAll[block] && member(root) && entry(changeset.Entry{Member: root})
	}
	doc.SideEffects = kept(doc.SideEffects, func(s changeset.SideEffect) bool { return runs(s.Member, s.Trigger) })
	for name, code := range r.RunsCode {
		code.Provisioners = kept(code.Provisioners, func(p Provisioner) bool { return runs(name, p.Address) })
		r.RunsCode[name] = code
	}
	r.ChangeSet = &doc
	after := countEntries(&doc)
	for i, m := range r.Members {
		if after[m.Member] != before[m.Member] {
			r.Members[i].Counts = after[m.Member]
		}
	}
	return r
}

// resource is a block of a root, with all its instances.
type resource struct{ root, address string }

// BlockAddress returns an address without its instance keys.
func BlockAddress(address string) string { return states.WithoutKeys(address) }

func resourceOf(root, address string) resource { return resource{root, BlockAddress(address)} }

func changedIn(entries []changeset.Entry) map[resource]bool {
	changed := map[resource]bool{}
	for _, e := range entries {
		if e.Action != changeset.NoOp {
			changed[resourceOf(e.Member, e.Address)] = true
		}
	}
	return changed
}

// SubjectOf returns the member that a warning is about, or "".
func (r Report) SubjectOf(warning string) string {
	for _, m := range r.Members {
		if isAbout(warning, m.Member) {
			return m.Member
		}
	}
	return ""
}

// isAbout reports whether a warning has a root as its subject.
func isAbout(warning, root string) bool {
	return strings.HasPrefix(warning, root+": ") || strings.Contains(warning, "root "+root+" ") ||
		strings.HasPrefix(strings.TrimPrefix(warning, "the changes to "), "step "+root+" ")
}

func kept[T Member | Group | RootState | Cover | changeset.Member | changeset.Entry | changeset.SideEffect | Provisioner | record.ResourceChange | string](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !keep(v) })
}
