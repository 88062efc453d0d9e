package applying

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/engine/story"
)

// AppliedPlan is what one member applied. It is stored for display and decides nothing.
type AppliedPlan struct {
	Member  string            `json:"member"`
	Entries []changeset.Entry `json:"entries,omitempty"`
	Details report.Details    `json:"details"`
	Cover   *report.Cover     `json:"cover,omitempty"`
	// Tried has the changes that may have applied. The next plan shows which of them are left.
	// It is nil only if the member finished.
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

// sumOf returns what two attempts did together, with one entry for each resource.
func sumOf(earlier, later []changeset.Entry) (sum []changeset.Entry) {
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

// appliedPlans lists what this run applied or tried to, each member from the pass that started it.
func (a *Apply) appliedPlans() []AppliedPlan {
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
				part := AppliedPlan{Member: name, Tried: []changeset.Entry{}, Cover: memberCover(a.Cover, name)}
				results := executor.ResultsOf(m)
				for _, e := range entries {
					part.add(e, results.Of(e))
				}
				if len(part.Entries)+len(part.Tried) > 0 {
					out = append(out, part)
				}
				continue
			}
			out = append(out, AppliedPlan{Member: name, Entries: entries, Details: details[name], Cover: memberCover(a.Cover, name)})
		}
	}
	return out
}

func memberCover(rows []report.Cover, member string) *report.Cover {
	for i := range rows {
		if rows[i].Member == member {
			return &rows[i]
		}
	}
	return nil
}

// Total is the report for display, with what the runs of this commit applied.
// A run that follows a round or a failure plans again, and finds that earlier work unchanged.
// The change set no longer matches the digest, so a report that asks for an approval of its
// own digest is returned as it is.
func (a *Apply) Total() report.Report {
	r := a.Report
	if r.Status != report.Applied && r.Status != report.Failed && r.Status != report.Waiting {
		return r
	}
	return a.withFinishedPlans()
}

func (a *Apply) withFinishedPlans() report.Report {
	r := a.Report
	if r.ChangeSet == nil || len(a.Before.Plans)+len(a.Later) == 0 {
		return r
	}
	plans, _ := a.finishedPlans()
	doc := *r.ChangeSet
	doc.Entries = slices.DeleteFunc(slices.Clone(doc.Entries), func(e changeset.Entry) bool {
		i := indexOfPlan(plans, e.Member)
		return i >= 0 && plans[i].replaces(e)
	})
	r.ChangeSet, r.Members, r.Details = &doc, slices.Clone(r.Members), map[string]report.Details{}
	maps.Copy(r.Details, a.Report.Details)
	if r.Green != nil {
		green := *r.Green
		green.Cover = slices.Clone(green.Cover)
		r.Green = &green
	}
	for _, p := range plans {
		p.addTo(&r)
	}
	return r
}

// finishedPlans returns what each member that has nothing left to apply has applied at this commit.
// omits reports changes with an unknown outcome that the later plans do not explain.
func (a *Apply) finishedPlans() (plans []AppliedPlan, omits bool) {
	now := cmp.Or(a.Report.ChangeSet, &changeset.Document{})
	plans = slices.DeleteFunc(a.appliedPlans(), func(p AppliedPlan) bool { return p.Tried != nil })
	for _, p := range slices.Backward(a.Before.Plans) {
		i := indexOfPlan(plans, p.Member)
		m, planned := now.Member(p.Member)
		switch {
		case i >= 0:
			last := plans[i].Entries
			done := withoutChanges(p.Tried, last)
			if p.Tried == nil {
				plans[i].Cover = cmp.Or(p.Cover, plans[i].Cover)
			}
			if len(withoutChanges(last, p.Tried)) == 0 {
				plans[i].Entries = slices.Concat(done, last)
			} else if len(done) > 0 {
				omits = true
			}
			plans[i].Entries = sumOf(p.Entries, plans[i].Entries)
		case slices.ContainsFunc(now.EntriesOf(p.Member), changes.Changing):
		case p.Tried == nil:
			plans = append(plans, p)
		case planned && m.Status != changeset.Failed && len(m.Holes) == 0:
			plans = append(plans, AppliedPlan{Member: p.Member, Entries: sumOf(p.Entries, p.Tried), Details: a.Report.Details[p.Member], Cover: p.Cover})
		}
	}
	slices.SortFunc(plans, func(p, q AppliedPlan) int { return cmp.Compare(p.Member, q.Member) })
	return plans, omits
}

// replaces is false for a resource that the member has left alone. Its entry shows that its provisioners did not run.
func (p AppliedPlan) replaces(e changeset.Entry) bool {
	return changes.Changing(e) || slices.ContainsFunc(p.Entries, func(own changeset.Entry) bool { return own.Address == e.Address })
}

func indexOfPlan(plans []AppliedPlan, member string) int {
	return slices.IndexFunc(plans, func(p AppliedPlan) bool { return p.Member == member })
}

// withoutChanges returns the entries whose action on their resource is not among others.
func withoutChanges(entries, others []changeset.Entry) []changeset.Entry {
	actions := map[string]changeset.Action{}
	for _, e := range others {
		actions[changes.Name(e)] = e.Action
	}
	return slices.DeleteFunc(slices.Clone(entries), func(e changeset.Entry) bool { return actions[changes.Name(e)] == e.Action })
}

func (p AppliedPlan) addTo(r *report.Report) {
	r.ChangeSet.Entries = append(r.ChangeSet.Entries, p.Entries...)
	r.Details[p.Member] = p.Details
	if c := memberCover(cmp.Or(r.Green, &report.Green{}).Cover, p.Member); c != nil && p.Cover != nil && c.Status == report.NothingDue {
		*c = *p.Cover
	}
	same := func(m report.Member) bool { return m.Member == p.Member }
	if len(p.Entries) > 0 && !slices.ContainsFunc(r.Members, same) { // by root, it is not planned again
		r.Members = append(r.Members, report.Member{Member: p.Member, Status: report.MemberApplied})
	}
	if i := slices.IndexFunc(r.Members, same); i >= 0 {
		t := changes.Count(&changeset.Document{Entries: r.ChangeSet.EntriesOf(p.Member)})
		r.Members[i].Counts = report.Counts{Create: t.Create, Update: t.Update, Replace: t.Replace, Delete: t.Delete}
	}
}

// Uncounted reports whether Total leaves out an attempt that changed members which this apply finished. One at
// an earlier commit is counted only in the notes of its own pull requests.
func Uncounted(a *Apply) bool {
	r := RangeOf(a)
	earlier := func(commit string) bool { return commit != "" && commit != a.Report.Head }
	_, omits := a.finishedPlans()
	return a.Report.Status == report.Applied && a.Correction == nil &&
		(omits || slices.ContainsFunc(a.Tried, earlier) || slices.ContainsFunc(a.State.Order, func(name string) bool { return earlier(r.StartedAt(name)) }))
}
