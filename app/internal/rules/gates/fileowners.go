package gates

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// OwnedInputs returns [record.Merge.OwnedInputs] for the plan of a merge.
func OwnedInputs(plan gate.Plan, rules []project.Rule) (owned map[string][]string) {
	for _, root := range MembersOf(plan.Doc) {
		for _, file := range plan.ChangedInputs(root) {
			if len(project.FileOwners(rules, root, []string{file})) == 0 {
				continue
			}
			if owned == nil {
				owned = map[string][]string{}
			}
			owned[root] = append(owned[root], file)
		}
	}
	return owned
}

// UnaskedOwners returns the code owners that an earlier merge's files need in a root, and that the plan of a
// pull request does not ask for. No approval of that plan replaces theirs.
func UnaskedOwners(plan gate.Plan, rules []project.Rule, root string, files []string) []gate.Need {
	asked := plan.NeedsByRules(root, project.FileOwners(rules, root, plan.ChangedInputs(root)))
	needs := plan.NeedsByRules(root, project.FileOwners(rules, root, files))
	return slices.DeleteFunc(needs, func(n gate.Need) bool { return rootstate.AsksFor(asked, n) })
}
