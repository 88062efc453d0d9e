package rootstate

import (
	"slices"

	"github.com/chant-bot/chant/engine/cover"
)

// Hotfix returns, by root, the approvals at a component's hotfix gate that let its roots go ahead of the earlier
// environments, or nil. approved has the plans that were approved at that gate. Votes at several commits can add up.
func (a Apply) Hotfix(gate string, approved []*cover.Merge, roots []string) map[string][]*cover.Merge {
	found := map[string][]*cover.Merge{}
	valid := slices.IndexFunc(approved, func(p *cover.Merge) bool { return !p.Revoked && len(p.Lacks) == 0 && a.exempts(p, roots) })
	votes := a.Quorum.Votes.Where(func(v Vote) bool { return v.Gate == gate && a.exempts(&v.Merge, roots) })
	for _, root := range roots {
		found[root] = a.Quorum.Met(votes, root).Plans()
		if valid >= 0 {
			found[root] = []*cover.Merge{approved[valid]}
		}
		if len(found[root]) == 0 {
			return nil
		}
	}
	return found
}

// exempts reports whether a hotfix showed the code of some roots, and all the merges that they wait for. Their changes
// may differ by now, as after an upstream has applied, so each root must still be covered like any other.
func (a Apply) exempts(hotfix *cover.Merge, roots []string) bool {
	at := slices.Index(a.Commits, hotfix.Commit)
	isLater := func(commit string) bool { return slices.Contains(a.Commits[:at], commit) }
	for _, root := range roots {
		shown, planned := hotfix.Sources[root]
		if at < 0 || !planned || a.HasApplied(root, hotfix.Commit) {
			return false
		}
		h := a.Histories[root]
		sameSource := shown != "" && shown == a.Plans[root].Source // it differs if the root could not be planned then
		editedSince := !sameSource && slices.ContainsFunc(a.Effective(root), isLater)
		if editedSince || slices.ContainsFunc(slices.Concat(h.Awaits, h.Reads), isLater) {
			return false
		}
	}
	return true
}
