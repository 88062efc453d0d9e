package history

import (
	"cmp"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Origins returns each merge with the changes in its plan, so that a change can be traced to a merge. It reads the plans
// only if there are several merges to tell apart.
func (r Records) Origins(merges []record.Merge) (all lineage.Origins, _ error) {
	for _, m := range merges {
		var plan cover.Side
		var err error
		if d := *cmp.Or(m.Approved, &m.Digest); len(merges) > 1 && !d.IsZero() {
			plan, err = guards.ApprovedSide(r.snap, r.prefix, d, "")
		}
		if err != nil {
			return nil, err
		}
		all = append(all, lineage.OriginOf(m, plan.Doc))
	}
	return all, nil
}

// Waiting returns, by commit, the changes in the plans that have waited at its gates. A plan that waited at several
// commits is listed under the first.
func (r Records) Waiting(commits []string) (map[string][]changeset.Entry, error) {
	entries := map[string][]changeset.Entry{}
	seen := map[digest.Digest]bool{}
	for _, commit := range commits {
		lines, err := r.lines(project.OpGreen(commit, r.projectName()))
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			if l.PlanDigest.IsZero() || seen[l.PlanDigest] || cmp.Or(l.Environment, r.env) != r.env {
				continue
			}
			seen[l.PlanDigest] = true
			if doc := guards.ApprovedDocument(r.snap, r.prefix, l); doc != nil {
				entries[commit] = append(entries[commit], doc.Entries...)
			}
		}
	}
	return entries, nil
}
