package applying

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// moved returns, by root, the upstream outputs that have changed since it was planned, in this apply or an earlier
// one. No earlier approval covers such a root. again is the new plan, or nil.
func (a *Apply) moved(again *planning.PlanSet) map[string][]run.InputRead {
	out := map[string][]run.InputRead{}
	add := func(member string, reads []run.InputRead) {
		for _, r := range reads {
			same := func(x run.InputRead) bool { return x.From == r.From && x.Output == r.Output }
			if i := slices.IndexFunc(out[member], same); i >= 0 {
				out[member][i].Now = r.Now
			} else {
				out[member] = append(out[member], r)
			}
		}
	}
	for name, reads := range a.Before.Held {
		add(name, reads)
	}
	for _, s := range a.Passes() {
		for name, m := range s.Members {
			add(name, m.Reads)
		}
	}
	for _, p := range a.Later {
		for name, reads := range p.Moved {
			add(name, reads)
		}
	}
	if again != nil {
		for name, m := range again.Members {
			for _, earlier := range a.plansOf(name) {
				add(name, knownToDiffer(movedSince(m, earlier), earlier))
			}
		}
	}
	return out
}

// plansOf are the plans of a root in the passes of this apply, oldest first.
func (a *Apply) plansOf(member string) []*planning.PlannedMember {
	out := []*planning.PlannedMember{a.Set.Members[member]}
	for _, p := range a.Later {
		if m := p.Set.Members[member]; m != nil {
			out = append(out, m)
		}
	}
	return out
}

// lastPlan is the newest plan of a root in a pass of this apply.
func (a *Apply) lastPlan(member string) *planning.PlannedMember {
	plans := a.plansOf(member)
	return plans[len(plans)-1]
}

// movedSince returns the upstream outputs whose values differ from those in an earlier plan of a root. An output that
// was unknown then counts as changed.
func movedSince(m *planning.PlannedMember, earlier *planning.PlannedMember) []run.InputRead {
	var out []run.InputRead
	for _, now := range m.Reads {
		if readsWithin(earlier, now) {
			continue // any value passed within the group is approved
		}
		if earlier.AllowsAny(now) {
			continue
		}
		then := run.PlannedRead(now.From, now.Output, digest.Value{}, now.Sensitive)
		for _, r := range earlier.Reads {
			if r.From == now.From && r.Output == now.Output {
				then = r
			}
		}
		if r, moved := then.MovedTo(now); moved {
			out = append(out, r)
		}
	}
	for _, r := range earlier.Unknown {
		if readsWithin(m, run.InputRead{From: r.Component, Output: r.Output}) {
			out = append(out, run.InputRead{From: r.Component, Output: r.Output, Planned: run.NotKnown, Now: run.InGroup})
		}
	}
	return out
}

// knownToDiffer leaves out the reads of a root that had no plan, except those that it waited for. The others have no
// earlier value to compare with.
func knownToDiffer(moved []run.InputRead, earlier *planning.PlannedMember) []run.InputRead {
	awaited := slices.DeleteFunc(slices.Clone(moved), func(r run.InputRead) bool {
		return !slices.ContainsFunc(earlier.Unknown, func(u project.Read) bool { return u.Component == r.From && u.Output == r.Output })
	})
	if len(earlier.Reads) > 0 || len(awaited) == 0 {
		return moved
	}
	return awaited
}

// readsWithin reports whether a root was planned in one group with the root whose output it reads.
func readsWithin(m *planning.PlannedMember, r run.InputRead) bool {
	return slices.ContainsFunc(m.Within, func(x run.InputRead) bool { return x.From == r.From && x.Output == r.Output })
}

// withoutPreviewed leaves out the outputs for which a root was previewed with stand-ins. They were expected to change,
// and package cover compares their values.
func (a *Apply) withoutPreviewed(moved map[string][]run.InputRead) map[string][]run.InputRead {
	rest := map[string][]run.InputRead{}
	for name, reads := range moved {
		rest[name] = slices.DeleteFunc(slices.Clone(reads), func(r run.InputRead) bool {
			previews := func(m *planning.PlannedMember) bool { return m != nil && planning.IsPreviewedWith(m, r.From, r.Output) }
			return slices.ContainsFunc(a.plansOf(name), previews)
		})
	}
	return rest
}

// uncoverMoved withdraws the approval of each root that reads an output which has changed.
func uncoverMoved(r cover.Report, moved map[string][]run.InputRead) cover.Report {
	for i, v := range r.Members {
		if v.Status == cover.Covered && len(moved[v.Member]) > 0 {
			read := moved[v.Member][0]
			r.Members[i] = cover.Verdict{Member: v.Member, Status: cover.Uncovered, Reason: fmt.Sprintf("`%s.%s` has changed since its plan was approved", read.From, read.Output)}
		}
	}
	return r
}

// anyRead treats every output that a root reads as changed, for when its earlier plan is unknown.
func anyRead(m *planning.PlannedMember) []run.InputRead {
	var out []run.InputRead
	for _, r := range m.Reads {
		out = append(out, run.InputRead{From: r.From, Output: r.Output, Planned: run.NotKept, Now: r.Planned, Sensitive: r.Sensitive})
	}
	for _, r := range m.Within {
		out = append(out, run.InputRead{From: r.From, Output: r.Output, Planned: run.NotKept, Now: run.InGroup})
	}
	return out
}
