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
	// Tried replaces Entries for a member that did not finish. Its next plan shows which of them are left.
	Tried []changeset.Entry `json:"tried,omitempty"`
}

// appliedPlans lists what this run applied or tried to, each member from the pass that started it.
func (a *Apply) appliedPlans() []AppliedPlan {
	var out []AppliedPlan
	for _, p := range append([]*Pass{&a.Pass}, a.Later...) {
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
				if len(entries) > 0 {
					out = append(out, AppliedPlan{Member: name, Tried: entries})
				}
				continue
			}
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
	own, doc := slices.DeleteFunc(a.appliedPlans(), func(p AppliedPlan) bool { return p.Tried != nil }), *r.ChangeSet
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
	plans := slices.Concat(a.Before.Plans, own)
	for i, p := range plans {
		if p.Tried != nil {
			p.Entries, p.Details = p.completed(plans[i+1:], a.Report.ChangeSet), r.Details[p.Member]
		}
		p.addTo(&r)
	}
	return r
}

// completed returns the tried changes that the member's next plan no longer has.
func (p AppliedPlan) completed(later []AppliedPlan, now *changeset.Document) []changeset.Entry {
	next := now.EntriesOf(p.Member)
	if i := slices.IndexFunc(later, func(l AppliedPlan) bool { return l.Member == p.Member }); i >= 0 {
		next = slices.Concat(later[i].Entries, later[i].Tried)
	} else if m, found := now.Member(p.Member); !found || m.Status == changeset.Failed || len(m.Holes) > 0 {
		return nil
	}
	left := map[string]bool{}
	for _, e := range next {
		left[changes.Name(e)] = changes.Changing(e)
	}
	return slices.DeleteFunc(slices.Clone(p.Tried), func(e changeset.Entry) bool { return left[changes.Name(e)] })
}

func (p AppliedPlan) addTo(r *report.Report) {
	r.ChangeSet.Entries = append(r.ChangeSet.Entries, p.Entries...)
	r.Details[p.Member] = p.Details
	if c := memberCover(r.Green, p.Member); c != nil && p.Cover != nil && c.Status == report.NothingDue {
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
