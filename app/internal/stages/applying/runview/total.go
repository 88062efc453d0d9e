package runview

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/report"
)

// Total returns the report for display, with everything that the runs of this commit applied. A run after a round or a
// failure plans again, so its own report lacks the earlier work. The combined changes no longer match the digest, so a
// report that asks for an approval of its digest is returned unchanged.
func Total(a *applying.Apply) report.Report {
	r := a.Report
	if r.Status != report.Applied && r.Status != report.Failed && r.Status != report.Waiting {
		return r
	}
	return withFinishedPlans(a, r)
}

func withFinishedPlans(a *applying.Apply, r report.Report) report.Report {
	if r.ChangeSet == nil || len(a.Before.Plans)+len(a.Later) == 0 {
		return r
	}
	plans, _ := finishedPlans(a)
	doc := *r.ChangeSet
	doc.Entries = slices.DeleteFunc(slices.Clone(doc.Entries), func(e changeset.Entry) bool {
		i := indexOfPlan(plans, e.Member)
		return i >= 0 && replacesEntry(plans[i], e)
	})
	r.ChangeSet = &doc
	r.Members = slices.Clone(r.Members)
	r.Details = map[string]report.Details{}
	maps.Copy(r.Details, a.Report.Details)
	if r.Green != nil {
		green := *r.Green
		green.Cover = slices.Clone(green.Cover)
		r.Green = &green
	}
	for _, p := range plans {
		addPlan(&r, p)
	}
	return r
}

// finishedPlans returns what each root that has nothing left to apply has applied at this commit.
// omits reports changes with an unknown outcome that the later plans do not explain.
func finishedPlans(a *applying.Apply) (plans []applying.AppliedPlan, omits bool) {
	now := cmp.Or(a.Report.ChangeSet, &changeset.Document{})
	plans = slices.DeleteFunc(applying.AppliedPlans(a), func(p applying.AppliedPlan) bool { return p.Tried != nil })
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
			plans[i].Entries = applying.SumOf(p.Entries, plans[i].Entries)
		case slices.ContainsFunc(now.EntriesOf(p.Member), changes.Changing):
		case p.Tried == nil:
			plans = append(plans, p)
		case planned && m.Status != changeset.Failed && len(m.Holes) == 0:
			plans = append(plans, applying.AppliedPlan{Member: p.Member, Entries: applying.SumOf(p.Entries, p.Tried), Details: a.Report.Details[p.Member], Cover: p.Cover})
		}
	}
	slices.SortFunc(plans, func(p, q applying.AppliedPlan) int { return cmp.Compare(p.Member, q.Member) })
	return plans, omits
}

// replacesEntry reports whether what a root has applied takes the place of an entry in the report. An unchanged resource
// that the root left alone keeps its entry, which shows that its provisioners did not run.
func replacesEntry(p applying.AppliedPlan, e changeset.Entry) bool {
	return changes.Changing(e) || slices.ContainsFunc(p.Entries, func(own changeset.Entry) bool { return own.Address == e.Address })
}

func indexOfPlan(plans []applying.AppliedPlan, member string) int {
	return slices.IndexFunc(plans, func(p applying.AppliedPlan) bool { return p.Member == member })
}

// withoutChanges returns the entries whose action on their resource is not among others.
func withoutChanges(entries, others []changeset.Entry) []changeset.Entry {
	actions := map[string]changeset.Action{}
	for _, e := range others {
		actions[changes.Name(e)] = e.Action
	}
	return slices.DeleteFunc(slices.Clone(entries), func(e changeset.Entry) bool { return actions[changes.Name(e)] == e.Action })
}

// addPlan adds what a root has applied to a report.
func addPlan(r *report.Report, p applying.AppliedPlan) {
	r.ChangeSet.Entries = append(r.ChangeSet.Entries, p.Entries...)
	r.Details[p.Member] = p.Details
	if c := applying.CoverOf(cmp.Or(r.Green, &report.Green{}).Cover, p.Member); c != nil && p.Cover != nil && c.Status == report.NothingDue {
		*c = *p.Cover
	}
	same := func(m report.Member) bool { return m.Member == p.Member }
	if len(p.Entries) > 0 && !slices.ContainsFunc(r.Members, same) { // an apply by root omits the roots that had finished
		r.Members = append(r.Members, report.Member{Member: p.Member, Status: report.MemberApplied})
	}
	if i := slices.IndexFunc(r.Members, same); i >= 0 {
		t := changes.Count(&changeset.Document{Entries: r.ChangeSet.EntriesOf(p.Member)})
		r.Members[i].Counts = report.Counts{Create: t.Create, Update: t.Update, Replace: t.Replace, Delete: t.Delete}
	}
}

// Uncounted reports whether Total lacks changes that an earlier attempt made to the roots which this apply finished.
// The changes of an attempt at an older commit appear only on that commit's pull requests.
func Uncounted(a *applying.Apply) bool {
	r := applying.RangeOf(a)
	earlier := func(commit string) bool { return commit != "" && commit != a.Report.Head }
	_, omits := finishedPlans(a)
	return a.Report.Status == report.Applied && a.Correction == nil &&
		(omits || slices.ContainsFunc(a.Tried, earlier) || slices.ContainsFunc(a.State.Order, func(name string) bool { return earlier(r.StartedAt(name)) }))
}

// AllWarnings returns the warnings of the apply and of the plans of all its passes, each once.
func AllWarnings(a *applying.Apply) []string {
	all := lists.Union(slices.Clone(a.Warnings), a.Report.Warnings)
	for i, p := range a.AllPasses() {
		if p.Set == nil {
			continue
		}
		// Skip the warnings of a plan made with mock or stand-in inputs, if a later plan with real inputs has replaced
		// it.
		details := p.Set.Details()
		maps.DeleteFunc(details, func(name string, _ report.Details) bool {
			return len(p.Set.Members[name].Unknown) > 0 && slices.ContainsFunc(a.Later[i:], func(later *applying.Pass) bool { return later.Set != nil && later.Set.Members[name] != nil })
		})
		all = lists.Union(all, slices.Concat(p.Set.Warnings, report.Problems(details)))
	}
	return all
}
