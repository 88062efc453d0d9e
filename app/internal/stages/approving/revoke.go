package approving

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// OpsToRevoke lists the ops that a revocation on the command line applies to. For a merged pull request,
// they include its green commits. A gate or environment that looks mistyped is refused, because the
// approval would silently stay valid.
func OpsToRevoke(ctx context.Context, s *repository.Client, d *project.Declaration, projectName string, act gate.Act) ([]string, error) {
	snap, err := s.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	greens, err := HandApproval{Client: s, Declaration: d, Project: projectName}.greenOpsOf(ctx, snap, act)
	if err != nil {
		return nil, err
	}
	var used, others []string
	for _, op := range append([]string{act.Op}, greens...) {
		lines, err := guards.GateLines(snap, project.LedgerPrefix(projectName), op)
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			if isAtGate(l, act) {
				used = lists.Union(used, []string{op})
			} else if l.IsResolution() {
				others = lists.Union(others, []string{op + " " + l.Gate + " in " + l.Environment})
			}
		}
	}
	declared := slices.ContainsFunc(d.Envs(act.Env), func(e project.Env) bool {
		inEnv := act.Env == "" || e.Name == act.Env
		return e.Gate == act.Gate && inEnv
	})
	if len(used) == 0 && len(others) > 0 && !declared {
		return nil, repository.Refusef("nothing was revoked: %s has no approval at %s; check the gate and --env. There are approvals at %s", act.Op, act.Gate, strings.Join(others, ", "))
	}
	return lists.Union([]string{act.Op}, used), nil
}

// greenOpsOf returns the ops of the commits from a pull request's merge up to the one that applied it.
func (in HandApproval) greenOpsOf(ctx context.Context, snap *ledger.Snapshot, act gate.Act) ([]string, error) {
	number, _, ofPull := project.PullOf(act.Op)
	prefix := project.LedgerPrefix(in.Project)
	envs, err := snap.List(prefix + "_merges")
	if err != nil || !ofPull {
		return nil, err
	}
	var ops []string
	for _, dir := range envs {
		env := strings.TrimSuffix(dir, "/")
		since, err := in.commitsSinceMerge(ctx, snap, env, number, time.Time{})
		if err != nil {
			return nil, err
		}
		for _, c := range slices.Backward(since) {
			ops = lists.Union(ops, []string{project.OpGreen(c.SHA, in.Project)})
			if applied, _ := repository.ReadApply(snap, prefix, env, c.SHA); applied != nil {
				break
			}
		}
	}
	return ops, nil
}
