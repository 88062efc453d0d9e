package applying

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recovery"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// execution plans and applies the roots of an apply, in as many passes as it takes, and authorises each step.
type execution struct {
	*stage.Stage
	in      ApplyInput
	apply   *Apply
	pass    *Pass             // the current one
	session *planning.Session // open for applying
	reader  *planning.Session // has only plan credentials, because a root without changes may have unapproved code
	lease   *lease.Lease
	line    []git.Commit
	tip     branchTip
	// notRun has the roots of the current pass whose code does not run.
	notRun map[string]bool
	// uncovered has the plans that a driver made with the apply credentials and that need a new approval. It
	// is nil with gated waves, which have no rounds.
	uncovered map[string]*planning.Uncovered
}

// newExecution requests the credentials for applying, which no earlier step may have. An apply in which no root may
// start does not get them.
func newExecution(ctx context.Context, in ApplyInput, a *Apply, session *planning.Session, held *lease.Lease) (ex *execution, err error) {
	ex = &execution{Stage: session.Stage, in: in, apply: a, pass: a.current(), lease: held}
	if !a.gated() {
		ex.uncovered = map[string]*planning.Uncovered{}
	}
	if err = ex.readLine(ctx); err == nil {
		ex.reader, err = session.Open(ctx, stage.ForPlan)
	}
	ex.session = ex.reader
	if err == nil && a.strategy().needsApplyCredentials(a) {
		ex.session, err = session.Open(ctx, stage.ForApply)
	}
	return ex, err
}

func (ex *execution) asker() asker { return asker{ex.Stage, ex.in.Client, ex.apply} }

// readLine sets ex.line to the branch's mainline. It uses the ledger as last fetched, so it knows the merges that were
// recorded during the apply.
func (ex *execution) readLine(ctx context.Context) error {
	snap, err := ex.in.Client.Ledger.Offline(ctx)
	if err != nil {
		return err
	}
	ex.line, err = ex.in.mainline(snap).Of(ctx, ex.apply.Branch)
	return err
}

// executor returns an executor for the current pass, with fresh worktrees and outputs.
func (ex *execution) executor() (*executor.Executor, error) {
	a := ex.apply
	ex.notRun = ex.pass.Set.NotRun()
	return &executor.Executor{
		GatesOpen: ex.gatesOpen, Approvers: ex.approvers,
		Session: ex.session, Outputs: ex.reader.Outputs(), Lease: ex.lease, Rounds: true, Uncovered: ex.uncovered,
		State: &ex.pass.State, Tasks: executor.TasksOf(ex.session, ex.pass.Set),
		Save: func(ctx context.Context) error { return save(ctx, ex.in.Journal, a) },
		Memo: recovery.Memo{Repo: ex.in.Client.Repo.Key(), Env: a.Policy.Env.Name, Project: ex.in.Project, Commit: a.State.Commit}, Token: a.Token,
	}, errors.Join(ex.session.ResetWorktrees(), ex.reader.ResetWorktrees())
}

// approvers returns who approved some roots of the current pass, or else who approved the whole apply.
func (ex *execution) approvers(members []string) (names []string) {
	for _, member := range members {
		names = lists.Union(names, ex.apply.approversOf(ex.pass, member))
	}
	if len(names) == 0 {
		return ex.apply.Approval.ApprovedBy
	}
	return names
}

// execute claims the commit on the ledger, and applies the saved plans.
func (rn *runner) execute(ctx context.Context) error {
	a := rn.apply
	ex, err := newExecution(ctx, rn.in, a, rn.session, rn.lease)
	if err != nil {
		return err
	}
	rn.execution = ex
	if err := holdLaterWaves(a); err != nil {
		return err
	}
	if err := save(ctx, rn.in.Journal, a); err != nil {
		return err
	}
	if a.Passes().Halted() == "" {
		err := ex.claim(ctx)
		var refusal *repository.Refusal
		switch {
		case errors.Is(err, record.ErrTaken):
			ex.pass.State.Halt("superseded: " + record.ErrTaken.Error())
		case errors.As(err, &refusal):
			a.refuse(report.NotGreen, refusal.Message)
			return save(ctx, rn.in.Journal, a)
		case err != nil:
			return err
		}
	}
	if err := ex.storeCommands(ctx); err != nil {
		return err
	}
	err = ex.passes(ctx)
	failStopped(a)
	running := slices.ContainsFunc(a.Passes().Members(), func(m *run.MemberState) bool { return m.Status == run.Running })
	if cancelled := runctl.Cancelled(ctx); cancelled != nil && !running && !a.Passes().Complete() {
		a.cancel(cancelled.Error())
	} else if err != nil {
		return errors.Join(err, ex.storePause(context.WithoutCancel(ctx)))
	}
	return nil
}

// mayStart is the apply's [executor.Guard]. After an error nothing starts, and the apply resumes later.
func (ex *execution) mayStart(ctx context.Context, tasks []*executor.Task) (refusal rootstate.Refusal, _ error) {
	a, client := ex.apply, ex.in.Client
	// Ask before fetching: the server may wait for a comment, such as a revocation, to reach the ledger.
	if ex.in.Held != nil {
		if why, err := ex.in.Held(ctx, a.pulls()); err != nil || why != "" {
			return rootstate.Refusal{Effect: rootstate.Halt, Message: why}, err
		}
	}
	if err := ex.fetch(ctx, len(tasks) == 0); err != nil {
		return refusal, err
	}
	snap, err := client.Ledger.Fetched(ctx)
	if err != nil {
		return refusal, err
	}
	if err := ex.readTip(ctx, snap); err != nil {
		return refusal, err
	}
	notGreen, err := ex.stillGreen(ctx)
	if err != nil {
		return refusal, err
	}
	env, err := repository.ReadEnv(snap, a.Prefix, a.Policy.Env.Name)
	env.Follow(a.identities)
	step := rootstate.Step{
		Path: a.path(), ByRoot: a.ByRoot(), Roots: ex.unfinished(), Commit: a.State.Commit, Token: a.Token, Line: repository.SHAs(ex.line), Green: rootstate.Checked(notGreen),
	}
	if err == nil && env.MayStart(step).Guard == rootstate.Approvals {
		var invalid string
		invalid, err = ex.checkPass(ctx, snap)
		step.Approvals = rootstate.Checked(invalid)
	}
	if err == nil && env.MayStart(step).Guard == rootstate.Wanted {
		step.Wanted, err = ex.checkWanted(ctx, env, tasks)
	}
	if err == nil && env.MayStart(step).Guard == rootstate.Gates {
		step.Gates, err = executor.CheckGates(tasks, func(t *executor.Task) (bool, error) { return ex.gatesOpen(ctx, t.Ref) })
	}
	if err == nil && env.MayStart(step).Guard == rootstate.Rules {
		step.Rules, err = ex.checkRules(ctx, snap)
	}
	return env.MayStart(step), err
}

// pulls returns the pull requests whose merges or repair the apply includes.
func (a *Apply) pulls() (numbers []int) {
	if repair := a.Correction.repair(); repair != nil {
		numbers = append(numbers, repair.PR)
	}
	for _, m := range a.Merges {
		if m.PR != nil {
			numbers = append(numbers, *m.PR)
		}
	}
	return numbers
}

// fetch reads the branch, its tags and the ledger again. Before a batch it also verifies the lease.
func (ex *execution) fetch(ctx context.Context, batch bool) error {
	if !batch {
		return repository.FetchWithLedger(ctx, ex.in.Client, ex.apply.Branch)
	}
	if err := repository.FetchWithLedger(ctx, ex.in.Client, ex.apply.Branch, ex.lease.Refspec()); err != nil {
		return err
	}
	if err := ex.lease.Verify(ctx); err != nil {
		return fmt.Errorf("checking the lease of env %s: %w", ex.in.Env, err)
	}
	return nil
}

// unfinished returns the roots of the current plan whose code is running, or has yet to run.
func (ex *execution) unfinished() []string {
	state := &ex.pass.State
	return slices.DeleteFunc(slices.Clone(state.Order), func(name string) bool { return ex.notRun[name] || state.Members[name].Status.Final() })
}

// stillGreen rereads the fetched tags and the checks, because a commit can be revoked during an apply.
func (ex *execution) stillGreen(ctx context.Context) (string, error) {
	a, client := ex.apply, ex.in.Client
	counting, err := repository.CountOne(ctx, client, ex.line, a.State.Commit)
	if err != nil {
		return "", err
	}
	if !counting.Green[a.State.Commit] {
		return notGreen(a.State.Commit, a.Branch, counting), nil
	}
	return recheckGreen(ctx, client, a.State.Commit, ex.tip.declaration)
}
