package recording

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// approveByMerge writes the approval that merging implies in an environment that needs no approver. It approves the
// plan in the pull request's note. No host edits that note between the merge and its record.
func (r *recording) approveByMerge(ctx context.Context, d draftRecord) error {
	client := r.in.Client
	env := r.policy.Env
	if !r.merged || !env.MergeApproves {
		return nil
	}
	if d.plan.Document == nil || len(d.plan.Document.Members) == 0 {
		return nil
	}
	comments, err := client.Forge.RecentComments(ctx, client.Repo, r.change.Number)
	if err != nil {
		return err
	}
	all, err := ShownAmong(ctx, client, comments, env.Name, d.projectName)
	if err != nil || len(all) == 0 {
		return err
	}
	shown := all[len(all)-1]
	q := r.question(d)
	stored, _, err := r.in.Plans.PullPlan(ctx, client.Repo, r.change.Number, shown.Head, env.Name, d.projectName)
	if err != nil {
		return err
	}
	a := gate.Approval{
		Act:    gate.Act{Op: project.OpPull(r.change.Number, d.projectName), Gate: env.Gate, Env: env.Name, By: gate.Nobody, Origin: gate.OriginMerge},
		Digest: shown.Digest, Sources: shown.Sources, Head: shown.Head, Base: shown.Base,
	}
	defer repository.SetSnapshot(client, nil)
	return repository.Pushed(client.Ledger.Update(ctx, "Gate resolution record", func(snap *ledger.Snapshot) (files []ledger.File, _ error) {
		earlier, readErr := repository.ReadMerge(snap, q.prefix(), env.Name, r.commit.SHA)
		v, err := evaluatePull(ctx, r.Stage, snap, q)
		lines := v.facts.Lines
		written := slices.ContainsFunc(lines, func(l gate.Record) bool { return l.ByMerge() && l.Environment == env.Name })
		if err := errors.Join(readErr, err); err != nil {
			return nil, err
		}
		fullyApproved := v.Open && len(v.uncovered) == 0
		if earlier != nil || written || fullyApproved {
			return nil, nil
		}
		if gate.RevokedSince(lines, a.Op, a.Gate, a.Env, r.change.MergedAt) != nil {
			return nil, nil
		}
		if stored.Document != nil && digest.Same(stored.Document.Digest, a.Digest) && stored.Shown.Hash() == a.Sources {
			if files, _, err = guards.ApprovalFiles(q.prefix(), stored.Document, stored.Shown); err != nil {
				return nil, err
			}
		}
		line, err := gate.NewResolution(a, lines, r.Now())
		line.Approver = nil
		return append(files, ledger.File{Path: gate.Path(q.prefix(), a.Op), Content: line.Line(), Append: true}), err
	}))
}
