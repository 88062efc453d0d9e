package deploying

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// auditLog records a deployment on the ledger. It is safe for concurrent use.
type auditLog struct {
	d              *Deployment
	token, started string

	mu     sync.Mutex
	passed map[stepref.Ref][]record.DeployedGate
	steps  []*loggedStep
	// deployed are the roots that are now at the deployment's commit.
	deployed []string
	// unchanged are the steps without a state whose plans were empty.
	unchanged []string
}

type loggedStep struct {
	ref       stepref.Ref
	gates     []record.DeployedGate
	resources []record.ResourceChange
	// outcome is empty if a guard stopped the step after all.
	outcome record.Outcome
}

func newAuditLog(d *Deployment) *auditLog {
	return &auditLog{d: d, token: d.session.NewID(), started: gate.Timestamp(d.session.Now()), passed: map[stepref.Ref][]record.DeployedGate{}}
}

// pass records that an approval has opened a gate in front of a step. It ignores a closed gate.
func (l *auditLog) pass(step stepref.Ref, answer guards.GateAnswer) {
	g := guards.Passed(answer)
	if g == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.passed[step] = slices.DeleteFunc(l.passed[step], func(old record.DeployedGate) bool { return old.Op == g.Op && old.Gate.Gate == g.Gate.Gate })
	l.passed[step] = append(l.passed[step], *g)
}

// start records that a step is about to change something.
func (l *auditLog) start(ctx context.Context, t *executor.Task) {
	if t.Set.Nothing()[t.Member()] { // only others in its group have changes
		return
	}
	l.mu.Lock()
	l.steps = append(l.steps, &loggedStep{ref: t.Ref, gates: slices.Clone(l.passed[t.Ref]), resources: changesOf(t), outcome: record.OutcomeUnknown})
	l.mu.Unlock()
	l.write(ctx)
}

func changesOf(t *executor.Task) (all []record.ResourceChange) {
	for _, m := range t.Set.Members[t.Member()].Planned.Details.Moved {
		all = append(all, record.ResourceChange{Address: redact.Text(m.To), Action: record.ActionMove, From: redact.Text(m.From)})
	}
	for _, e := range t.Set.Document.EntriesOf(t.Member()) {
		all = append(all, applying.ChangesOf(e)...)
	}
	return all
}

// end notes how a step ended, for the next write.
func (l *auditLog) end(step stepref.Ref, state *run.MemberState) {
	l.mu.Lock()
	defer l.mu.Unlock()
	// An empty plan counts as deployed only if it passed a gate. Otherwise its code has been neither run nor approved,
	// and the next deployment must still ask for that approval.
	reached := state.Status == run.Applied || state.Status == run.NoChanges && len(l.passed[step]) > 0
	if reached && !step.IsGate() {
		l.deployed = append(l.deployed, step.Member())
	}
	if state.Status == run.NoChanges && stepref.IsStateless(step) {
		l.unchanged = append(l.unchanged, step.Member())
	}
	delete(l.passed, step)
	for _, s := range l.steps {
		if s.ref == step && s.outcome == record.OutcomeUnknown {
			s.outcome = outcomeOf(state)
			executor.ResultsOf(state).AddTo(s.resources)
		}
	}
}

func outcomeOf(state *run.MemberState) record.Outcome {
	switch {
	case state.Status == run.Applied:
		return record.OutcomeApplied
	case state.Status == run.Failed && !state.Moved:
		return record.OutcomeFailed
	case state.Status == run.Unknown, state.Status == run.Running:
		return record.OutcomeUnknown
	}
	return ""
}

// write stores what has happened so far. A failure is only a warning, because deploying needs no right to push
// the ledger. A pull request's environment has records of its own.
func (l *auditLog) write(ctx context.Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.d.own != nil || len(l.steps)+len(l.deployed)+len(l.unchanged) == 0 {
		return
	}
	if _, err := l.d.in.Client.Ledger.UpdateFetched(ctx, "Deployment record", l.files); err != nil {
		l.d.warnOnce([]string{"this deployment could not be recorded, so chant audit may not show all of it: " + redact.Text(err.Error())})
	}
}

func (l *auditLog) files(snap *ledger.Snapshot) (files []ledger.File, _ error) {
	in := l.d.in
	prefix := project.LedgerPrefix(in.Project)
	if len(l.steps) > 0 {
		files = append(files, ledger.File{Path: record.DeploymentPath(prefix, in.Env, in.Commit, l.token), Content: l.record().JSON(), RemoteOnly: true})
	}
	states, err := l.stepRecords(snap, prefix)
	files = append(files, states...)
	if err != nil || len(l.deployed) == 0 {
		return files, err
	}
	env, envErr := repository.ReadDeployed(snap, prefix, in.Env)
	last, lastErr := repository.ReadLastDeployments(snap, prefix, in.Env)
	for _, root := range l.deployed {
		last.Roots[root] = record.LastDeployment{Commit: in.Commit, Applied: env.Commits().At(root)}
	}
	return append(files, ledger.File{Path: record.LastDeploymentsPath(prefix, in.Env), Content: last.JSON(), RemoteOnly: true}), errors.Join(envErr, lastErr)
}

// stepRecords tells later plans that the steps without a state may have deployed this commit.
func (l *auditLog) stepRecords(snap *ledger.Snapshot, prefix string) ([]ledger.File, error) {
	in := l.d.in
	started := slices.DeleteFunc(slices.Clone(l.steps), func(s *loggedStep) bool { return !stepref.IsStateless(s.ref) || s.outcome == "" })
	if len(started)+len(l.unchanged) == 0 {
		return nil, nil
	}
	files, err := repository.EnvUpdate(prefix, in.Env, func(_ *ledger.Snapshot, env *rootstate.Env) ([]ledger.File, error) {
		for _, s := range started {
			env.StartByHand(s.ref.Member(), in.Commit, s.outcome == record.OutcomeApplied)
		}
		for _, member := range l.unchanged {
			if len(env.States.Steps[member].Started) > 0 { // so that its leftovers are not pruned later
				env.StartByHand(member, in.Commit, true)
			}
		}
		return nil, nil
	})(snap)
	for i := range files {
		files[i].RemoteOnly = true
	}
	return files, err
}

func (l *auditLog) record() record.Deployment {
	in := l.d.in
	r := record.Deployment{Env: in.Env, Commit: in.Commit, Timestamp: l.started, Command: l.d.command, Rules: in.Binds.Commit, Steps: []record.DeployedStep{}}
	for _, s := range l.steps {
		if s.outcome == "" {
			continue
		}
		step := record.DeployedStep{Root: s.ref.Member(), Outcome: s.outcome, Resources: s.resources}
		for _, g := range s.gates {
			i := slices.IndexFunc(r.Gates, func(known record.DeployedGate) bool {
				return known.Gate == g.Gate && slices.Equal(known.ApprovedBy, g.ApprovedBy)
			})
			if i < 0 {
				i = len(r.Gates)
				r.Gates = append(r.Gates, g)
			}
			step.Gates = append(step.Gates, i)
		}
		r.Steps = append(r.Steps, step)
	}
	return r
}
