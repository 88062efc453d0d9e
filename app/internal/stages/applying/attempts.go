package applying

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// readAttempted reads from the ledger what earlier runs of this commit applied. A CI job has no stored run to learn
// that from.
func readAttempted(ctx context.Context, a *Apply, client *repository.Client) error {
	if a.Correction != nil || len(a.Before.Plans) > 0 {
		return nil
	}
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return err
	}
	runs, err := repository.ReadChanges(snap, a.Prefix, a.Policy.Env.Name, a.Commit)
	for _, run := range slices.DeleteFunc(runs, func(run record.Changes) bool { return run.Cause != "" }) {
		for _, root := range run.Roots {
			if p := AppliedPlanOf(root); len(p.Entries)+len(p.Tried) > 0 {
				a.Before.Plans = append(a.Before.Plans, p)
			}
		}
	}
	return err
}

// EarlierRuns returns what the applies of older commits in the range changed. It reads nothing unless one of them may
// have left a root half applied.
func EarlierRuns(snap *ledger.Snapshot, a *Apply) ([]record.Changes, error) {
	r := RangeOf(a)
	if len(r.Merges) < 2 || !slices.ContainsFunc(a.Members, func(root string) bool { return r.StartedAt(root) != "" }) {
		return nil, nil
	}
	return repository.ReadChangesAt(snap, a.Prefix, a.Policy.Env.Name, lists.Without(r.Commits, []string{a.Commit}))
}

// AppliedPlanOf converts the ledger's record of what a run did to one root.
func AppliedPlanOf(root record.RootChanges) AppliedPlan {
	p := AppliedPlan{Member: root.Root}
	if root.Outcome != record.OutcomeApplied {
		p.Tried = []changeset.Entry{}
	}
	for _, r := range root.Resources {
		if r.Action != record.ActionMove {
			p.add(r.Entry(root.Root), root.ResultOf(r))
		}
	}
	p.Cover = &report.Cover{Member: root.Root, Status: report.Covered, By: &report.CoverBy{Op: root.Op}}
	if number, _, ofPull := project.PullOf(root.Op); ofPull {
		p.Cover.By = &report.CoverBy{PR: number}
	}
	return p
}

// coveringOp returns the ledger's name for the pull request or commit whose approval lets a root apply.
func coveringOp(a *Apply, member string) string {
	for _, v := range a.Cover {
		switch {
		case v.Member != member || v.By == nil:
		case v.By.Op != "":
			return v.By.Op
		default:
			return project.OpPull(v.By.PR, a.Project)
		}
	}
	return a.Op
}
