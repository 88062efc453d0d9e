package story

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// alsoApproved returns, for each gate, the other unapproved merges that an approval there would approve too. They cannot
// be derived from the plan's changes, because some edits, such as that of a provisioner, change no resource.
func (t teller) alsoApproved(r report.Report) map[string][]record.Merge {
	all := t.unapprovedIn(names(r.Members))
	byGate := map[string][]record.Merge{r.Gate: all}
	for _, wave := range r.Waves {
		byGate[wave.Gate] = all
	}
	for _, round := range r.Rounds {
		var roots []string
		for _, m := range round.Members {
			roots = append(roots, m.Member)
		}
		byGate[round.Gate] = t.unapprovedIn(roots)
	}
	for _, h := range cmp.Or(r.Green, &report.Green{}).Hotfixes {
		byGate[h.Gate] = t.unapprovedIn(names(r.In([]string{h.Component})))
	}
	return byGate
}

// unapprovedIn returns the other merges that some roots have yet to apply, and that have no valid approval.
func (t teller) unapprovedIn(roots []string) (merges []record.Merge) {
	effective := t.run.Effective(roots...)
	for _, m := range t.run.Merges {
		unapproved := len(applygates.Unapproved(m, applygates.FoundApproved(t.run.Report, m))) > 0 && !applygates.FoundAtGates(t.run.Report, m.Commit)
		if unapproved && slices.Contains(effective, m.Commit) {
			merges = append(merges, m)
		}
	}
	return t.without(merges)
}
