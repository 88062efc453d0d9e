package applying

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// AppliedPlan is what one member applied. It is stored for display and decides nothing.
type AppliedPlan struct {
	Member  string            `json:"member"`
	Entries []changeset.Entry `json:"entries,omitempty"`
	Details report.Details    `json:"details"`
	Cover   *report.Cover     `json:"cover,omitempty"`
}

// appliedPlans lists what this run applied, each member from the pass that applied it.
func (a *Apply) appliedPlans() []AppliedPlan {
	var out []AppliedPlan
	for _, p := range append([]*Pass{&a.Pass}, a.Later...) {
		if p.Set == nil || p.Set.Document == nil {
			continue
		}
		details := p.Set.Details()
		for _, name := range p.State.Order {
			if p.State.Members[name].Status != run.Applied {
				continue
			}
			entries := slices.DeleteFunc(p.Set.Document.EntriesOf(name), func(e changeset.Entry) bool { return !changes.Changing(e) })
			out = append(out, AppliedPlan{Member: name, Entries: entries, Details: details[name], Cover: memberCover(a.Report.Green, name)})
		}
	}
	return out
}

func memberCover(g *report.Green, member string) *report.Cover {
	if g == nil {
		return nil
	}
	for i := range g.Cover {
		if g.Cover[i].Member == member {
			return &g.Cover[i]
		}
	}
	return nil
}

// Total is the report for display, with everything that the runs of this commit applied.
// A run that follows a round or a failure plans again, and finds that earlier work unchanged.
// The change set no longer matches the digest, so a report that asks for an approval of its
// own digest is returned as it is.
func (a *Apply) Total() report.Report {
	r := a.Report
	started := r.Status == report.Applied || r.Status == report.Failed || r.Status == report.Waiting
	if !started || r.ChangeSet == nil || len(a.Before.Plans)+len(a.Later) == 0 {
		return r
	}
	own, doc := a.appliedPlans(), *r.ChangeSet
	doc.Entries = slices.DeleteFunc(slices.Clone(doc.Entries), func(e changeset.Entry) bool {
		return slices.ContainsFunc(own, func(p AppliedPlan) bool { return p.Member == e.Member })
	})
	r.ChangeSet, r.Members, r.Details = &doc, slices.Clone(r.Members), map[string]report.Details{}
	maps.Copy(r.Details, a.Report.Details)
	if r.Green != nil {
		green := *r.Green
		green.Cover = slices.Clone(green.Cover)
		r.Green = &green
	}
	for _, p := range slices.Concat(a.Before.Plans, own) {
		p.addTo(&r)
	}
	return r
}

func (p AppliedPlan) addTo(r *report.Report) {
	r.ChangeSet.Entries = append(r.ChangeSet.Entries, p.Entries...)
	r.Details[p.Member] = p.Details
	if c := memberCover(r.Green, p.Member); c != nil && p.Cover != nil && c.Status == report.NothingDue {
		*c = *p.Cover
	}
	if i := slices.IndexFunc(r.Members, func(m report.Member) bool { return m.Member == p.Member }); i >= 0 {
		t := changes.Count(&changeset.Document{Entries: r.ChangeSet.EntriesOf(p.Member)})
		r.Members[i].Counts = report.Counts{Create: t.Create, Update: t.Update, Replace: t.Replace, Delete: t.Delete}
	}
}
