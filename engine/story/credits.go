package story

import (
	"slices"

	"github.com/chant-bot/chant/engine/credit"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

func (p Past) facts() credit.Facts { return credit.Facts{Merge: p.Merge, Later: p.Later, Runs: p.Runs} }

func (p Past) credits(finished bool) credit.Roots {
	f := p.facts()
	f.Finished = finished
	return credit.OfMerge(f)
}

// withoutSuperseded returns the members of a finished merge without those that it never changed, unless none would be left.
func withoutSuperseded(r report.Report, credits credit.Roots) []report.Member {
	rest := slices.DeleteFunc(slices.Clone(r.Members), func(m report.Member) bool {
		return credits.Of(m.Member).Fate == credit.Superseded && !slices.ContainsFunc(r.ChangeSet.EntriesOf(m.Member), lineage.Changing)
	})
	if len(rest) == 0 {
		return r.Members
	}
	return rest
}

// UnapprovedIn returns the unapproved merges whose code an approval of the roots would approve too.
func (r Run) UnapprovedIn(roots []string) []record.Merge { return teller{run: r}.unapprovedIn(roots) }
