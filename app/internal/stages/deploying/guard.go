package deploying

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/rootstate"
)

// gatesFunc checks the gates in front of a step.
type gatesFunc = func(context.Context, stepref.Ref) (bool, error)

// mayStart is the [executor.Guard] of a job. It reads the ledger and the rules again, so that a freeze, a
// revocation or a stricter rule also stops a deployment that is running.
func (j *job) mayStart(ctx context.Context, tasks []*executor.Task, gatesOpen gatesFunc) (rootstate.Refusal, error) {
	if j.own != nil {
		return rootstate.Env{}.MayStart(rootstate.Step{Path: rootstate.PullEnv, Gates: checkPolicies(tasks)}), nil
	}
	if len(tasks) > 0 {
		if err := j.readTip(ctx); err != nil {
			return rootstate.Refusal{}, err
		}
	}
	env, approvals, err := j.readLedger(ctx, len(tasks) > 0)
	step := rootstate.Step{Path: rootstate.Manual, Approvals: approvals}
	for _, t := range tasks {
		step.Roots = append(step.Roots, t.Member())
	}
	if err == nil && env.MayStart(step).Guard == rootstate.Gates {
		step.Gates, err = executor.CheckGates(tasks, func(t *executor.Task) (bool, error) {
			if open, err := gatesOpen(ctx, t.Ref); err != nil || !open || !j.meetsTip(t) {
				return false, err
			}
			return j.checkOwners(ctx, t)
		})
	}
	return env.MayStart(step), err
}

// readLedger returns the environment's records, and checks the gate that let the job's wave start. Before a
// batch only that gate matters.
func (j *job) readLedger(ctx context.Context, forStep bool) (env rootstate.Env, approvals rootstate.Check, _ error) {
	if !forStep && j.passed == nil {
		return env, rootstate.Checked(""), nil
	}
	prefix := project.LedgerPrefix(j.in.Project)
	snap, err := j.in.Client.Ledger.Snapshot(ctx)
	if err == nil {
		env, err = repository.ReadHolds(snap, prefix, j.in.Env)
	}
	env.Follow(j.session.Scope.Identities())
	if err != nil || j.passed == nil {
		return env, rootstate.Checked(""), err
	}
	gates, err := j.gates()
	if err != nil {
		return env, rootstate.Checked(""), err
	}
	q := j.passed(gates)
	open, err := q.StillOpen(ctx, snap)
	if !open {
		return env, rootstate.Checked(fmt.Sprintf("the approval at %s %s is no longer valid", q.Query.Op, q.Query.Gate)), err
	}
	return env, rootstate.Checked(""), err
}

// checkPolicies is the gate check of a pull request's environment. That has no gates, so it has no owners,
// and nobody can waive a denial there.
func checkPolicies(tasks []*executor.Task) rootstate.Check {
	for _, t := range tasks {
		if denied := t.Set.Side().Objections(t.Member()); len(denied) > 0 {
			return rootstate.Checked(fmt.Sprintf("policy %s denies %s: %s", denied[0].Rule, t.Member(), denied[0].Message))
		}
	}
	return rootstate.Checked("")
}

// checkOwners reports whether a plan has the owners and waivers that it needs.
func (j *job) checkOwners(ctx context.Context, t *executor.Task) (bool, error) {
	set, err := j.session.ForOwners(ctx, t.Ref, t.Set)
	if err != nil || set == nil {
		return err == nil, err
	}
	gates, err := j.gates()
	if err != nil {
		return false, err
	}
	answer, err := gates.Owners(t.Component.Name, j.in.Commit, set.Side()).Answer(ctx)
	j.log.pass(t.Ref, answer)
	if err != nil || answer.Approved {
		return answer.Approved, err
	}
	if t.IsRollback() { // a rollback cannot wait for an approval: no run resumes it
		return false, repository.Refusef("%s was not rolled back: %s", t.Member(), answer.Reason)
	}
	if j.closed.CompareAndSwap(nil, &answer) && j.in.Show != nil {
		j.in.Show(set.Document)
	}
	return false, nil
}
