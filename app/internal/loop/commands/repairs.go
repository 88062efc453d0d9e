package commands

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// repairGates returns the gates of the replacement that a command names. Every host reads them from the ledger.
func (q *request) repairGates(ctx context.Context) ([]openGate, error) {
	snap, err := q.client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	repair, err := repository.OpenRepairOf(snap, q.cmd.Op)
	member := project.MemberOfOp(q.cmd.Op)
	i := slices.IndexFunc(q.places, func(at place) bool { return repair != nil && at.Env.Name == repair.Env && at.Member == member })
	if i < 0 {
		return nil, err
	}
	policy, err := gating.InForce(ctx, q.client, snap, gating.PolicyOf(q.base.Declaration, q.places[i].Env), member)
	if err != nil {
		return nil, err
	}
	policy.Env.ByRoot = false
	lines, err := gather.GateLines(ctx, q.client, member, q.cmd.Op)
	if err != nil {
		return nil, err
	}
	return pendingGates(snap, gates.Scope{Member: member}, policy, lines, func(ctx context.Context, _ report.Line) (*gate.ReviewRule, error) {
		if !policy.ReviewRules {
			return nil, nil
		}
		return recording.RepairRule(ctx, q.client, snap, member, *repair)
	})
}

// repairRevocations are at the gates of the replacement that a command names, and of those on its pull request.
func (q *request) repairRevocations(ctx context.Context) (out []approving.Revocation, _ error) {
	var ops []string
	if project.RepairOf(q.cmd.Op) > 0 {
		ops = append(ops, q.cmd.Op)
	}
	for _, at := range q.places {
		open, err := openRepairs(ctx, q.client, at.Member, at.Env.Name)
		if err != nil {
			return nil, err
		}
		for _, r := range open {
			if r.PR == q.change.Number {
				ops = append(ops, project.OpRepair(r.Number, at.Member))
			}
		}
	}
	for _, op := range ops {
		lines, err := gather.GateLines(ctx, q.client, project.MemberOfOp(op), op)
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			out = append(out, q.revocation(project.MemberOfOp(op), op, l.Gate, l.Environment))
		}
	}
	return out, nil
}

func openRepairs(ctx context.Context, client *repository.Client, member, env string) ([]record.Repair, error) {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	return repository.OpenRepairs(snap, project.LedgerPrefix(member), env)
}

// readRepair reads the commands on a repair's pull request, which may have been closed or applied since.
func (h Handler) readRepair(ctx context.Context, client *repository.Client, repair record.Repair) error {
	change, err := client.Forge.Change(ctx, client.Repo, repair.PR)
	if errors.Is(err, forges.ErrNotFound) || err == nil && change.BaseBranch != h.Job.Branch {
		return nil
	} else if err != nil {
		return err
	}
	comments, err := client.Forge.RecentComments(ctx, client.Repo, repair.PR)
	return thread{Handler: h, client: client, change: change, comments: comments, onlyEnv: true, repairSince: repair.At}.read(ctx, err)
}

// DueRepair runs the new commands about open repairs, and returns one that is due, or nil.
func (h Handler) DueRepair(ctx context.Context, client *repository.Client) (*record.Repair, error) {
	if client.Forge == nil { // its result could not be posted
		return nil, nil
	}
	open, err := openRepairs(ctx, client, h.Job.Member, h.Job.Env)
	for i := 0; i < len(open) && err == nil; i++ {
		err = h.readRepair(ctx, client, open[i])
	}
	if err != nil {
		return nil, err
	}
	return repairing.Due(ctx, client, h.Job.Member, h.Job.Env, h.Now())
}
