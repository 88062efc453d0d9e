package cover

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// change is a planned change to one resource, with the evidence that was stored about it.
type change struct {
	changeset.Entry

	object    string
	values    []terraform.ValueEvidence
	hashed    map[string]hashed // by path
	templates map[string]value  // by path
	// computed and stable are as in terraform.ResourceEvidence.
	computed digest.Value
	stable   string
	// hasEvidence and attempted describe the whole plan, not this change. A change can have no stored values although
	// hasEvidence is set, because the document may show everything.
	hasEvidence, attempted bool
	// created is the hash of the object that applying this change created. earlier are the changes to the same address by
	// merges that applied first.
	created string
	earlier []change
}

type address struct{ resource, deposed string }

func (p memberPlan) changes() map[address]change {
	all := make(map[address]change, len(p.Entries))
	hashes := p.hashes()
	for _, e := range p.Entries {
		at := address{e.Address, e.Deposed}
		all[at] = change{Entry: e, object: e.ID, hashed: hashes[at], templates: p.templates[e.Address], hasEvidence: p.evidence != nil, attempted: p.attempted, created: p.created[e.Address]}
	}
	for _, r := range cmp.Or(p.evidence, &terraform.Evidence{}).Resources {
		if c, found := all[address{r.Address, r.Deposed}]; found {
			c.object = r.Object
			c.values = r.Values
			c.computed = r.Computed
			c.stable = r.Stable
			all[address{r.Address, r.Deposed}] = c
		}
	}
	for _, applied := range p.applied {
		for at, first := range applied.changes() {
			if c, found := all[at]; found {
				c.earlier = append(c.earlier, first)
				all[at] = c
			}
		}
	}
	return all
}

// uncoveredEntry finds the first change that no approved plan covers, and says how it differs from the first approved
// plan. It returns "" if there is none.
func uncoveredEntry(approved []memberPlan, fresh memberPlan) string {
	var shown []map[address]change
	for _, p := range approved {
		shown = append(shown, p.changes())
	}
	all := fresh.changes()
	for _, e := range fresh.Entries {
		now := all[address{e.Address, e.Deposed}]
		now.Entry = e
		if changes(e) && !slices.ContainsFunc(shown, func(s map[address]change) bool { return now.notAmong(s) == "" }) {
			return fmt.Sprintf("`%s`: %s", e.Address, now.notAmong(shown[0]))
		}
	}
	return ""
}

func (c change) notAmong(approved map[address]change) string {
	then, found := approved[address{c.Address, c.Deposed}]
	if !found && c.Action == changeset.Delete { // a replacement that stops half way deposes the old object
		then, found = approved[address{c.Address, ""}]
	}
	if !found {
		return string(c.Action) + " was not in the approved plan"
	}
	if followsUp(then, c) {
		return ""
	}
	then.earlier = nil
	return uncoveredChange(then, c)
}

// finishesReplacement reports whether a change is what a started replacement leaves to do: the create after
// its destroy, or the destroy of the deposed object after its create.
func finishesReplacement(then, now change) bool {
	if then.Action != changeset.Replace || !then.attempted {
		return false
	}
	if createsFirst := then.Disruption == "replace"; createsFirst {
		return now.Action == changeset.Delete && now.Deposed != ""
	}
	return now.Action == changeset.Create
}

// uncoveredChange compares one change with the approved one at its address.
func uncoveredChange(then, now change) string {
	secondHalf := finishesReplacement(then, now)
	switch {
	case then.Type != now.Type || then.Lexicon != now.Lexicon || then.Planner != now.Planner:
		return fmt.Sprintf("it is %s of %s now, and was %s of %s when approved", now.Type, now.Planner, then.Type, then.Planner)
	case then.Action != now.Action && !secondHalf:
		return fmt.Sprintf("%s now, %s was approved", now.Action, then.Action)
	case now.Forgets() && !then.Forgets():
		return "the old object is forgotten now, and its destroy was approved"
	case then.Forgets() && now.Destroys():
		return "the old object is destroyed now, and it was approved to remain"
	case then.Deposed != now.Deposed && !secondHalf:
		return "the delete of a deposed object was not in the approved plan"
	case now.Importing && !then.Importing:
		return "an import was not in the approved plan"
	case !secondHalf && disruptionRank(now.Disruption) > disruptionRank(then.Disruption):
		return fmt.Sprintf("the %s is %s now, %s was approved", now.Action, shownDisruption(now.Entry), shownDisruption(then.Entry))
	case now.Region != then.Region && now.Region != "" && then.Region != "":
		return fmt.Sprintf("in region %s now, %s was approved", now.Region, then.Region)
	case now.Scope != then.Scope:
		return fmt.Sprintf("in %q now, %q was approved", now.Scope, then.Scope)
	}
	return cmp.Or(otherHiddenRegion(then, now), otherObject(then, now), uncoveredAttributes(then, now, secondHalf))
}

// lacksEvidence ends a reason if the approval was stored without the evidence that the comparison needs.
const lacksEvidence = ", because an earlier version of chant stored the approval"

func otherObject(then, now change) string {
	if sameStableValues(then, now) {
		return ""
	}
	if then.hashed[objectPath].HidesBefore || now.hashed[objectPath].HidesBefore {
		return otherHiddenObject(then, now)
	}
	approved := then.object
	if approved == "" && now.hasEvidence && !then.hasEvidence {
		// Without evidence, fall back on the document, which has the ID of a replaced object and the old values of an
		// updated one.
		approved, _ = then.attribute("id").before.Text()
		showsOldValues := now.Action == changeset.Update || now.Action == changeset.Replace
		needsID := !showsOldValues || now.Importing
		if approved == "" && now.object != "" && needsID {
			return "it is not known which object was approved" + lacksEvidence
		}
	}
	if approved == terraform.ObjectHash(now.Address, now.object) { // earlier releases hashed this ID
		return ""
	}
	if approved != "" && now.object != "" && approved != now.object {
		return fmt.Sprintf("the object is %s now, %s was approved", shownObject(now.object), shownObject(approved))
	}
	return ""
}

func uncoveredAttributes(then, now change, secondHalf bool) string {
	for _, a := range now.Attributes {
		approved := then.attribute(a.Path)
		fresh := now.attribute(a.Path)
		retainedByReplacement := secondHalf && approved.path != ""
		onlyFreshHasEvidence := now.hasEvidence && !then.hasEvidence
		switch {
		case !approved.written && !retainedByReplacement:
			return fmt.Sprintf("`%s` is %s now, and the approved plan did not write it", a.Path, fresh)
		case onlyFreshHasEvidence && approved.after.isUnknown() && fresh.after.hasParts():
			return fmt.Sprintf("it is not known which parts of `%s` were shown%s", a.Path, lacksEvidence)
		}
		approved = then.afterEarlier(approved, fresh)
		approved.before = now.comparedPart(a.Path, approved.before)
		fresh.before = now.comparedPart(a.Path, fresh.before)
		if reason := uncoveredAttribute(approved, fresh, !secondHalf); reason != "" {
			return reason
		}
	}
	if now.Action != changeset.Create {
		return "" // an attribute that is left out retains its value, which is fewer changes
	}
	for _, path := range then.paths() {
		if approved := then.attribute(path); !now.attribute(path).written && !approved.sensitive && !coversAfter(approved, attribute{}) {
			return fmt.Sprintf("`%s` is not set now, %s was approved", path, approved)
		}
	}
	return ""
}

// disruptionRank orders disruptions from mild to harsh. An unknown one is the harshest.
func disruptionRank(disruption string) int {
	switch disruption {
	case "":
		return 0
	case "in-place":
		return 1
	case "rolling":
		return 2
	case "replace":
		return 3
	case "destroy":
		return 4
	}
	return 5
}

func shownDisruption(e changeset.Entry) string {
	if e.Disruption == "" {
		return "not disruptive"
	}
	return e.Disruption
}
