package story

import (
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
)

// ApproversByRoot returns who approved the merge's changes in each root that has run them.
func (p Past) ApproversByRoot() map[string][]string {
	all := map[string][]string{}
	for _, run := range p.Runs {
		for _, root := range run.Roots {
			one := Past{Merge: p.Merge, Runs: []record.Changes{{Commit: run.Commit, Roots: []record.RootChanges{root}}}}
			if who := one.approvers(); len(who) > 0 {
				all[root.Root] = lists.Union(all[root.Root], who)
			}
		}
	}
	return all
}

// UnapprovedIn returns the unapproved merges whose code an approval of the roots would approve too.
func (r Run) UnapprovedIn(roots []string) []record.Merge { return teller{run: r}.unapprovedIn(roots) }
