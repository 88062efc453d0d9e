package applying

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// WithoutLapsed returns a copy of a stopped apply, for display, without the approvals that were revoked or dismissed
// since it ran. No new run follows those events, so the stored one would still promise an apply. It checks the merges
// that share a root with the given one, and returns a itself if all are still valid.
func WithoutLapsed(ctx context.Context, st *stage.Stage, client *repository.Client, snap *ledger.Snapshot, a *Apply, of record.Merge) (*Apply, error) {
	if a.Report.Green == nil || a.Set == nil || a.Correction != nil {
		return a, nil
	}
	shown := *a
	shown.transient = transient{}
	shown.Included = slices.Clone(a.Included)
	now := &shown
	approvals := asker{st, client, now}.approvals()
	plans, err := approvals.Recheck(ctx, snap, countedFor(now, of))
	if err != nil {
		return a, err
	}
	keys := a.voteKeys(applygates.MembersOf(a.Set.Document))
	votes, err := approvals.Votes(ctx, snap, keys, a.Set.Side())
	atGates := slices.ContainsFunc(a.includedCommits(), func(commit string) bool { return applygates.FoundAtGates(a.Report, commit) })
	mayHaveLapsed := slices.ContainsFunc(plans, hasLapsed) || len(votes) < len(keys) || atGates
	if err != nil || !mayHaveLapsed {
		return a, err
	}
	plans, err = approvals.Plans(ctx, snap, a.Set.Side())
	if err != nil {
		return a, err
	}
	var sides []cover.Side
	for _, p := range plans {
		sides = append(sides, p.Side)
		if p.Revoked && !p.AtGate {
			now.setInvalid(*now.MergeAt(p.Commit), p.Invalid)
		}
	}
	if err := readQuorum(ctx, now, approvals, snap, plans); err != nil {
		return a, err
	}
	withdrawCover(now, now.facts().Cover(plans, a.sideOf(a.Set).AssumingUnhidden(sides...), a.Set.NotRun()))
	writeReport(now)
	return now, nil
}

func hasLapsed(plan cover.Merge) bool { return plan.Revoked || len(plan.Lacks) > 0 }

// countedFor returns a filter for the approved plans that the run found valid, and that concern the roots of a merge.
func countedFor(a *Apply, of record.Merge) func(key string) bool {
	included := a.span()
	roots := slices.DeleteFunc(slices.Clone(a.Members), func(root string) bool { return !included.Carries(of, root) })
	keys := map[string]bool{}
	for _, m := range a.Merges {
		_, valid := a.mergeApprovers(m.Commit)
		keys[m.Commit] = valid && included.Carries(m, roots...)
	}
	return func(key string) bool {
		if wanted, ofMerge := keys[key]; ofMerge {
			return wanted
		}
		return slices.ContainsFunc(a.Cover, func(v report.Cover) bool {
			return v.By != nil && v.By.Op != "" && history.IsKeyOf(key, v.By.Op, v.By.Digest)
		})
	}
}

// withdrawCover shows each root that has lost its approvals as uncovered, unless it has already applied.
func withdrawCover(a *Apply, now cover.Report) {
	rows := slices.Clone(a.Cover)
	for _, row := range coverRows(now) {
		hadVotes := len(a.voteKeys([]string{row.Member})) > 0 // its reason counts approvals, so update it too
		i := slices.IndexFunc(rows, func(old report.Cover) bool {
			return old.Member == row.Member && (old.Status == report.Covered || hadVotes)
		})
		applied := slices.ContainsFunc(a.Report.Members, func(m report.Member) bool { return m.Member == row.Member && m.Status == report.MemberApplied })
		if i >= 0 && !applied && row.Status == report.Uncovered {
			rows[i] = row
		}
	}
	a.Cover = rows
}
