package history

import (
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

// followUpDepth bounds the merges that AppliedUnder reads.
const followUpDepth = 50

// AppliedUnder returns the function for cover.Merge.Applied, which lists a member's plans that were still unapplied below
// a pull request. The pull request was planned on base and merged into onto. Unreadable records are skipped, which can
// only cover less. It returns nil if signatures are required, because these records are not signed.
func AppliedUnder(snap *ledger.Snapshot, prefix string, p guards.Policy, approval gate.Record, base, onto string) func(string) []cover.Applied {
	if p.Rule(approval.Op, approval.Gate).Signed() {
		return nil
	}
	return func(member string) []cover.Applied {
		w := &appliedWalk{snap: snap, prefix: prefix, env: p.Env.Name, member: member, base: base, created: map[string]string{}}
		commit := onto
		for i := 0; i < followUpDepth && commit != ""; i++ {
			commit = w.visit(commit)
		}
		return w.plans
	}
}

// appliedWalk collects the plans of the merges that were still unapplied for a member when the commit base was merged.
// It walks from newer commits to older ones.
type appliedWalk struct {
	snap                      *ledger.Snapshot
	prefix, env, member, base string
	merged                    string // when base was merged; "" until the walk reaches it
	created                   map[string]string
	plans                     []cover.Applied
}

// visit collects the approved and applied plans of a commit, and returns the older commit to visit next, or "" to stop.
func (w *appliedWalk) visit(commit string) (next string) {
	m, mergeErr := repository.ReadMerge(w.snap, w.prefix, w.env, commit)
	applies, appliesErr := repository.ReadApplies(w.snap, w.prefix, w.env, commit)
	runs, runsErr := repository.ReadChanges(w.snap, w.prefix, w.env, commit)
	before := func(a record.Apply) bool { return a.Timestamp < w.merged && !slices.Contains(a.Behind, w.member) }
	if errors.Join(mergeErr, appliesErr, runsErr) != nil || m == nil || slices.ContainsFunc(applies, before) {
		return ""
	}
	maps.Copy(w.created, createdBy(runs, w.member)) // older commits are visited later, so the earliest creation wins
	if commit == w.base {
		w.merged = m.Timestamp
	}
	if w.merged == "" {
		return m.Base
	}
	if m.Approved != nil {
		w.add(*m.Approved, m.Evidence)
	}
	for _, a := range applies {
		w.add(a.Digest, a.Sources)
	}
	return m.Base
}

func (w *appliedWalk) add(plan digest.Digest, sources string) {
	if plan.IsZero() {
		return
	}
	if side, err := guards.ApprovedSide(w.snap, w.prefix, plan, sources); err == nil && cover.Shows(side.Doc, w.member) {
		w.plans = append(w.plans, cover.Applied{Side: side, Created: w.created})
	}
}

func createdBy(runs []record.Changes, member string) map[string]string {
	created := map[string]string{}
	for _, run := range runs {
		for _, root := range run.Roots {
			for _, r := range root.Resources {
				if run.Cause == "" && root.Root == member && r.Created != "" {
					created[r.Address] = r.Created
				}
			}
		}
	}
	return created
}
