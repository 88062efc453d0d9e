package lineage

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Remaining returns the unapplied merges in r without the changes that failed runs have already applied.
func Remaining(r rootstate.Range, runs []record.Changes) rootstate.Range {
	applied := appliedParts(runs)
	r.Merges = slices.Clone(r.Merges)
	for i, m := range r.Merges {
		if m.PR == nil || m.Own == nil || len(applied[*m.PR]) == 0 {
			continue
		}
		own := record.OwnChanges{}
		for root, changes := range m.Own {
			own[root] = maps.Clone(changes)
		}
		for _, part := range applied[*m.PR] {
			if own[part.Root][part.Name] != "" {
				own.Set(part.Root, part.Name, record.Undone)
			}
		}
		r.Merges[i].Own = own
	}
	return r
}

// appliedParts returns, by pull request, the changes that applied in roots that did not finish.
func appliedParts(runs []record.Changes) map[int][]Part {
	applied := map[int][]Part{}
	eachUnfinished(runs, func(part Part, c record.ResourceChange) {
		if c.Outcome != record.OutcomeApplied || c.Action == record.ActionMove || c.Action == record.ActionImport {
			return
		}
		for _, number := range c.Pulls {
			applied[number] = append(applied[number], part)
		}
	})
	return applied
}

// startedParts returns the last result of each change in the plans of roots that started and did not finish.
func startedParts(runs []record.Changes) map[Part]*record.Result {
	started := map[Part]*record.Result{}
	eachUnfinished(runs, func(part Part, c record.ResourceChange) { started[part] = &c.Result })
	return started
}

func eachUnfinished(runs []record.Changes, visit func(Part, record.ResourceChange)) {
	for _, run := range runs {
		for _, root := range run.Roots {
			if run.Cause != "" || root.Outcome == record.OutcomeApplied {
				continue
			}
			for _, c := range root.Resources {
				visit(report.PartOf(c.Entry(root.Root)), c)
			}
		}
	}
}

// resumes reports whether an entry only finishes a merge's partly applied change. It allows for what such an apply
// alters: unknown values become known, a tainted object is replaced, and a half-replaced one is created.
func (p Plan) resumes(now changeset.Entry, m record.Merge, last record.Result) bool {
	edited := slices.Contains(p.Changed, now.Member)
	approved := p.Approved[m.Commit].Doc
	if approved == nil {
		return !edited
	}
	i := slices.IndexFunc(approved.Entries, func(e changeset.Entry) bool { return report.PartOf(e) == report.PartOf(now) })
	if i < 0 {
		return !edited
	}
	then := approved.Entries[i]
	if last.Partly == record.PartlyTainted || last.Partly == record.PartlyReplaced { // it has the planned values
		then.Action = changeset.Create
	}
	bothMakeObject := makesObject(then) && makesObject(now)
	if then.Action != now.Action && !bothMakeObject {
		return false
	}
	return !dropsValue(then, now) && !addsValue(withEvidence(then, p.Approved[m.Commit].Evidence[now.Member]), now, edited)
}

// withEvidence adds the known parts of unknown values, and the values that a replacement does not change.
func withEvidence(e changeset.Entry, evidence *terraform.Evidence) changeset.Entry {
	var more []changeset.Attribute
	for _, r := range cmp.Or(evidence, &terraform.Evidence{}).Resources {
		if r.Address != e.Address || r.Deposed != e.Deposed {
			continue
		}
		for _, v := range r.Values {
			more = append(more, changeset.Attribute{Path: v.Path, After: v.After, Unknown: v.Volatile || !v.Unknown.IsNull()})
		}
	}
	e.Attributes = slices.Concat(more, e.Attributes) // attributeAt takes the first
	return e
}

func makesObject(e changeset.Entry) bool {
	return e.Action == changeset.Create || e.Action == changeset.Replace
}

// addsValue reports whether an entry may set a value that the earlier one did not.
func addsValue(then, now changeset.Entry, edited bool) bool {
	return slices.ContainsFunc(now.Attributes, func(a changeset.Attribute) bool {
		old, found := attributeAt(then, a.Path)
		switch {
		case !found: // replacing a tainted object resets the values that the provider filled in
			return then.Action == now.Action || !a.After.IsNull()
		case a.Sensitive:
			return edited
		case old.Unknown:
			return !fillsIn(old.After, a.After)
		}
		return !digest.Equal(old.After, a.After)
	})
}

// dropsValue reports whether an entry no longer sets a known value of the earlier one.
func dropsValue(then, now changeset.Entry) bool {
	return then.Action == now.Action && slices.ContainsFunc(then.Attributes, func(a changeset.Attribute) bool {
		_, found := attributeAt(now, a.Path)
		return !found && !a.Unknown
	})
}

func attributeAt(e changeset.Entry, path string) (changeset.Attribute, bool) {
	i := slices.IndexFunc(e.Attributes, func(a changeset.Attribute) bool { return a.Path == path })
	if i < 0 {
		return changeset.Attribute{}, false
	}
	return e.Attributes[i], true
}

// fillsIn reports whether a value has every known part of a partly unknown one.
func fillsIn(partial, v digest.Value) bool {
	switch {
	case partial.IsNull():
		return true
	case partial.Kind() == digest.Object:
		return !slices.ContainsFunc(partial.Keys(), func(key string) bool { return !fillsIn(partial.Get(key), v.Get(key)) })
	case partial.Kind() == digest.Array && partial.Len() == v.Len():
		for i := range partial.Len() {
			if !fillsIn(partial.At(i), v.At(i)) {
				return false
			}
		}
		return true
	}
	return digest.Equal(partial, v)
}

// Fixes returns the pull requests that were merged to finish a change whose last apply failed, oldest first. They edit its
// root and list no change there, so this one is all that they do.
func Fixes(r rootstate.Range, runs []record.Changes, part Part) (numbers []int) {
	failedAt := -1
	for _, run := range runs {
		result := startedParts([]record.Changes{run})[part]
		if result == nil || result.Outcome == record.OutcomeApplied || result.Outcome == record.OutcomeNotStarted {
			continue
		}
		if i := slices.Index(r.Commits, run.Commit); failedAt < 0 || i >= 0 && i < failedAt {
			failedAt = i
		}
	}
	for _, m := range slices.Backward(unapplied(r, part.Root)) {
		onlyEdits := m.Own != nil && len(m.Own[part.Root]) == 0 && slices.Contains(m.Changed, part.Root)
		if m.PR != nil && onlyEdits && slices.Index(r.Commits, m.Commit) < failedAt {
			numbers = append(numbers, *m.PR)
		}
	}
	return numbers
}
