package summary

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
)

// unit is a member or a resource instance.
type unit struct {
	name        string
	family      string // an instance's address without keys; units of different families never share a group
	provisional bool
	normal      normaliser

	changes    []*change
	effectKeys []string
	destroys   []Resource
	effects    []changeset.SideEffect
}

func changing(e *changeset.Entry) bool { return e.Action != changeset.NoOp || e.Importing }

func (u *unit) addEntry(known *catalogue, e *changeset.Entry) {
	u.changes = append(u.changes, known.of(u.normal, e))
	if e.Destroys() {
		u.destroys = append(u.destroys, resourceOf(e))
	}
}

func (u *unit) addEffect(s changeset.SideEffect) {
	u.effects, u.effectKeys = append(u.effects, s), append(u.effectKeys, u.normal.effectKey(s))
}

func memberUnits(doc *changeset.Document) []*unit {
	var units []*unit
	byName := make(map[string]*unit, len(doc.Members))
	for _, m := range doc.Members {
		if m.Status == changeset.Failed {
			continue
		}
		u := &unit{name: m.Member, provisional: m.Provisional, normal: newNormaliser(estatePlaceholder, m.Scope, lastSegment(m.Member))}
		u.normal.estate = m.Scope
		units, byName[m.Member] = append(units, u), u
	}
	known := newCatalogue()
	for i := range doc.Entries {
		if e := &doc.Entries[i]; changing(e) && byName[e.Member] != nil {
			byName[e.Member].addEntry(known, e)
		}
	}
	for _, s := range doc.SideEffects {
		if u := byName[s.Member]; u != nil {
			u.addEffect(s)
		}
	}
	return units
}

func lastSegment(member string) string {
	for _, segment := range slices.Backward(strings.Split(strings.ReplaceAll(member, `\`, "/"), "/")) {
		if segment != "" && segment != "." {
			return segment
		}
	}
	return ""
}

func instanceUnits(doc *changeset.Document) []*unit {
	if doc.Members[0].Status == changeset.Failed {
		return nil
	}
	triggered := map[string][]changeset.SideEffect{}
	for _, s := range doc.SideEffects {
		triggered[s.Trigger] = append(triggered[s.Trigger], s)
	}
	var units []*unit
	known := newCatalogue()
	for i := range doc.Entries {
		e := &doc.Entries[i]
		if !changing(e) {
			continue
		}
		family, keys := splitKeys(e.Address)
		u := &unit{name: e.Address, family: family, provisional: doc.Members[0].Provisional, normal: newNormaliser(keyPlaceholder, keys...)}
		if e.Deposed != "" {
			u.name += " (deposed " + e.Deposed + ")"
		}
		u.addEntry(known, e)
		for _, s := range triggered[u.name] {
			u.addEffect(s)
		}
		units = append(units, u)
	}
	return units
}
