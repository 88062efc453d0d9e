package green

import (
	"cmp"
	"slices"
)

// checkKey is what attempts of one check have in common.
type checkKey struct {
	name, source, workflow string
	scheduled              bool
}

func keyOf(r CheckRun) checkKey { return checkKey{r.Name, r.Source, r.Workflow, r.Scheduled} }

// latestByName keeps the run that counts for each check, sorted by name.
func latestByName(runs []CheckRun) []CheckRun {
	byName := make(map[checkKey][]CheckRun, len(runs))
	for _, r := range runs {
		if !IsTag(r.Ref) { // ignore runs that chant's own tag started
			byName[keyOf(r)] = append(byName[keyOf(r)], r)
		}
	}
	out := make([]CheckRun, 0, len(byName))
	for _, attempts := range byName {
		out = append(out, decidingRun(attempts))
	}
	slices.SortFunc(out, func(a, b CheckRun) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Source, b.Source), cmp.Compare(a.Workflow, b.Workflow), cmp.Compare(a.ID, b.ID))
	})
	return out
}

// decidingRun returns the attempt of a check that no later one replaces.
func decidingRun(attempts []CheckRun) CheckRun {
	slices.SortStableFunc(attempts, func(a, b CheckRun) int { return cmp.Compare(a.ID, b.ID) })
	kept := attempts[0]
	for i, r := range attempts[1:] {
		// On a forge that posts a new status for each change of a run, a pending one is outdated by any later one.
		outdated := r.Status != "completed" && slices.ContainsFunc(attempts[i+2:], func(later CheckRun) bool { return later.ID > r.ID && !onOtherRef(r, later) })
		if !outdated && replaces(r, kept) {
			kept = r
		}
	}
	return kept
}

// replaces reports whether check run r counts instead of kept, which is not newer. Of two runs with one ID, the one that
// does not pass counts. A skipped or cancelled run on another ref says nothing about the commit.
func replaces(r, kept CheckRun) bool {
	noVerdict := skipped(r) || r.Conclusion == "cancelled"
	switch {
	case r.ID == kept.ID:
		return kept.Conclusion == "success"
	case !onOtherRef(r, kept) || !noVerdict:
		return true
	case kept.Status != "completed": // a job that waits for a person may never run
		return kept.Status != "in_progress" && kept.Status != "running"
	}
	return kept.Conclusion == "cancelled"
}

func onOtherRef(a, b CheckRun) bool {
	otherRef := a.Ref != b.Ref && a.Ref != "" && b.Ref != ""
	otherPush := a.PushID != b.PushID && a.PushID != 0 && b.PushID != 0
	return otherRef || otherPush
}

// skipped reports whether a run ended without checking anything.
func skipped(r CheckRun) bool { return r.Conclusion == "skipped" || r.Conclusion == "neutral" }
