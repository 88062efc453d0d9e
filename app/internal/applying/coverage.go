package applying

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/planning"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
)

// cover decides each member of a set by the approved plans since its own commit.
func (a *Apply) cover(approved []cover.Merge, set *planning.PlanSet) cover.Report {
	decide := cover.Decide
	if a.byRoot() {
		decide = cover.Sum
	}
	all, fresh, nothing := cover.Report{Also: map[string][]*cover.Merge{}}, set.Side(), set.NotRun()
	doc := *set.Document
	fresh.Doc = &doc
	for _, m := range set.Document.Members {
		doc.Members = []changeset.Member{m}
		r := decide(a.plansFor(m.Member, approved), fresh, nothing)
		all.Members = append(all.Members, r.Members...)
		maps.Copy(all.Also, r.Also)
	}
	return all
}

// plansFor returns the approved plans that a member has not used, with what earlier attempts did to it.
func (a *Apply) plansFor(member string, approved []cover.Merge) (plans []cover.Merge) {
	started := slices.Index(a.Range, a.startedAt(member))
	hold := a.holdOn(member)
	for _, p := range approved {
		if a.hasApplied(member, p.Commit) {
			continue
		}
		p.Includes = slices.DeleteFunc(slices.Clone(p.Includes), func(in cover.Included) bool { return a.hasApplied(member, in.Commit) })
		p.Attempted = started >= 0 && started <= slices.Index(a.Range, p.Commit)
		if hold.Cause != "" && p.Timestamp <= hold.Timestamp {
			p.Held = map[string]string{member: "its apply " + hold.Reason + "; comment `chant apply`, or approve this plan"}
			if a.byRoot() || hold.Cause == record.NotApproved {
				p.Held[member] = "its apply " + hold.Reason
			}
		}
		plans = append(plans, p)
	}
	return plans
}

// startedAt returns the newest commit at which a member's apply may have started without finishing, or "".
func (a *Apply) startedAt(member string) string {
	if a.Unfinished != nil {
		return a.Unfinished.Commit
	}
	return a.Holds.Stopped[member].Started
}

// holdOn returns the hold that stops a member's older approvals, or the zero Hold.
func (a *Apply) holdOn(member string) record.Hold {
	for _, h := range slices.Backward(a.Holds.Holds) {
		if h.Cause != record.Frozen && h.Has(member) && (h.Source == "" || h.Source == a.Set.Sources[member]) {
			return h
		}
	}
	return record.Hold{}
}
