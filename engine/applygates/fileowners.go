package applygates

import (
	"slices"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// OwnedInputs returns, by root, the changed input files in a merge's plan that need other code owners than the root does.
// See [record.Merge.OwnedInputs].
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

// InputsByMerge returns, for each merge, which of a root's changed input files it is responsible for: those in its diff
// (edited) or its record. Any other file, such as one that merely stopped being an input, is assigned to every merge
// without an approval.
func InputsByMerge(merges []record.Merge, edited [][]string, root string, changed []string) [][]string {
	byMerge := make([][]string, len(merges))
	rest := changed
	for i, m := range merges {
		byMerge[i] = lists.Among(changed, slices.Concat(edited[i], m.OwnedInputs[root]))
		rest = lists.Without(rest, byMerge[i])
	}
	for i, m := range merges {
		if m.Approved == nil {
			byMerge[i] = lists.Union(byMerge[i], rest)
		}
	}
	return byMerge
}

// UnaskedOwners returns the code owners who must approve an earlier merge's files in a root, but who need not approve a
// pull request's plan. Approving that plan therefore cannot replace their approval.
func UnaskedOwners(plan gate.Plan, rules []project.Rule, root string, files []string) []gate.Need {
	asked := plan.NeedsByRules(root, project.FileOwners(rules, root, plan.ChangedInputs(root)))
	needs := plan.NeedsByRules(root, project.FileOwners(rules, root, files))
	return slices.DeleteFunc(needs, func(n gate.Need) bool { return rootstate.AsksFor(asked, n) })
}

// Displaced compares two ordered lists of files in which later files override earlier ones, such as variable files. It
// returns the files in before that the list now omits, or that have a new file after them.
func Displaced(before, now []string) (files []string) {
	for i, file := range before {
		at := slices.Index(now, file)
		if at < 0 || len(lists.Without(now[at+1:], before[i+1:])) > 0 {
			files = append(files, file)
		}
	}
	return files
}
