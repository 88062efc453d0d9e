package applying

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/engine/story"
)

// AppliedPlan is what one root applied. It is stored for display and decides nothing.
type AppliedPlan struct {
	Member  string            `json:"member"`
	Entries []changeset.Entry `json:"entries,omitempty"`
	Details report.Details    `json:"details"`
	Cover   *report.Cover     `json:"cover,omitempty"`
	// Tried has the changes that an unfinished apply may have made; the next plan shows which are left. It is nil only
	// if the root finished.
	Tried []changeset.Entry `json:"tried,omitzero"`
	// ConfirmedBy is the token of the apply whose plan showed that an unknown outcome was a success.
	ConfirmedBy string `json:"confirmedBy,omitempty"`
}

func (p *AppliedPlan) add(e changeset.Entry, result record.Result) {
	if result.MayHaveApplied() && e.Action != changeset.Read {
		p.Tried = append(p.Tried, e)
	}
	effect := result.Effect(e.Action)
	if effect == "" {
		return
	}
	if effect != e.Action {
		e.Action = effect
		e.Attributes = nil
	}
	p.Entries = append(p.Entries, e)
}

// SumOf combines the changes of two attempts, with one entry for each resource.
func SumOf(earlier, later []changeset.Entry) (sum []changeset.Entry) {
	index := map[string]int{}
	for _, e := range slices.Concat(earlier, later) {
		i, found := index[changes.Name(e)]
		if !found {
			index[changes.Name(e)] = len(sum)
			sum = append(sum, e)
			continue
		}
		e.Action = story.Sum(sum[i].Action, e.Action)
		e.Importing = e.Importing || sum[i].Importing
		sum[i] = e
	}
	return sum
}

// AppliedPlans lists what this run applied or tried to, with each root's plan taken from the pass (one round of
// planning and applying) that started the root.
func AppliedPlans(a *Apply) []AppliedPlan {
	var out []AppliedPlan
	for _, p := range a.AllPasses() {
		if p.Set == nil || p.Set.Document == nil {
			continue
		}
		details := p.Set.Details()
		for _, name := range p.State.Order {
			m := p.State.Members[name]
			if m.Status != run.Applied && (m.Started == 0 || m.Status == run.NoChanges) {
				continue
			}
			entries := slices.DeleteFunc(p.Set.Document.EntriesOf(name), func(e changeset.Entry) bool { return !changes.Changing(e) })
			if m.Status != run.Applied {
				part := AppliedPlan{Member: name, Tried: []changeset.Entry{}, Cover: CoverOf(a.Cover, name)}
				results := executor.ResultsOf(m)
				for _, e := range entries {
					part.add(e, results.Of(e))
				}
				if len(part.Entries)+len(part.Tried) > 0 {
					out = append(out, part)
				}
				continue
			}
			out = append(out, AppliedPlan{Member: name, Entries: entries, Details: details[name], Cover: CoverOf(a.Cover, name)})
		}
	}
	return out
}

// CoverOf returns the row that says which approvals cover a root, or nil if there is none.
func CoverOf(rows []report.Cover, member string) *report.Cover {
	for i := range rows {
		if rows[i].Member == member {
			return &rows[i]
		}
	}
	return nil
}
