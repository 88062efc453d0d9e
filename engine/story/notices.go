package story

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// withNotices adds what earlier runs said about the merge's members, such as that a resource was left behind.
func (p Past) withNotices(r report.Report) report.Report {
	var notices []string
	for _, run := range p.Runs {
		for _, member := range slices.Sorted(maps.Keys(run.Notices)) {
			if p.isNewestEdit(member, run.Commit) {
				notices = lists.Union(notices, run.Notices[member])
			}
		}
	}
	r.StateChanges = lists.Union(slices.Clone(r.StateChanges), notices)
	r.Warnings = lists.Union(slices.Clone(r.Warnings), notices)
	return r
}

// isNewestEdit reports whether the merge is the last one, up to a commit, that changed a member. The member "" stands
// for the whole run, which every merge changes.
func (p Past) isNewestEdit(member, commit string) bool {
	edits := func(m record.Merge) bool {
		return member == "" || slices.Contains(m.Changed, member) || m.Own[member] != nil
	}
	at := slices.IndexFunc(p.Later, func(m record.Merge) bool { return m.Commit == commit })
	if !edits(p.Merge) {
		return false
	}
	return at < 0 || !slices.ContainsFunc(p.Later[at:], edits)
}
