// Package deploying implements fan-out, run, pr-env and Ops, which plan each step when they reach it.
//
// At a gate that comes before any plan, the approval is of the components' definitions and source files. If it named
// only the components, one approval would deploy every later version. Rollback phases do not run under a wave gate,
// because nobody has approved their plans.
package deploying

import (
	"context"
	"path/filepath"
	"strings"
	"sync"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/stages/recovery"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// DeployInput is a project to deploy directly, without a pull request or green commit.
type DeployInput struct {
	Client  *repository.Client
	Commit  string // the working tree is never deployed
	Project string // "" for the top-level project
	Env     string
	Op      string // name of the Op to run, or "" for components
	// Binds is the declaration with the approval rules. It comes from the base branch.
	Binds    *project.Declaration
	Dir      string
	Progress func(line string)
	// Follow receives progress events, one at a time. It may be nil.
	Follow func(run.Event)
	// Show presents a plan that waits for its owners. It may be nil.
	Show func(*changeset.Document)
}

// Deployment deploys components of one project.
type Deployment struct {
	in      DeployInput
	policy  guards.Policy
	session *planning.Session // open for planning while the lease is held
	own     *pullEnv          // nil for a declared environment
	op      *project.Op       // nil unless in.Op names one
	command string            // for the ledger
	base    string            // of SelectChanged
	tip     trustedTip
	warned  []string
	warnMu  sync.Mutex
	eventMu sync.Mutex // held while an event is emitted

	// These are set while the lease is held.
	lease   *lease.Lease
	applier *planning.Session
	outputs *planning.Outputs
	plans   *planning.Incremental
	log     *auditLog
	// gates returns what is needed to decide the deployment's gates. The first call reads who wrote its merges. Every
	// call adds the approval rules at the branch's tip, and the revocations so far.
	gates func() (guards.ManualGates, error)
}

// OpenDeployment reads what the commit declares. Nothing runs yet.
func OpenDeployment(ctx context.Context, st *stage.Stage, in DeployInput) (*Deployment, error) {
	policy, err := guards.ManualPolicy(in.Binds, in.Env)
	if err != nil {
		return nil, err
	}
	snap, err := in.Client.Snapshot(ctx)
	if err == nil {
		policy, err = guards.InForce(ctx, in.Client, snap, policy, in.Project)
	}
	if err != nil {
		return nil, err
	}
	in.Binds = new(*in.Binds)
	in.Binds.Identity = policy.Identity
	checkout, err := in.Client.Checkout(ctx, in.Commit, filepath.Join(in.Dir, "tree"))
	if err != nil {
		return nil, err
	}
	return deploymentOf(ctx, st, in, policy, checkout, nil)
}

func deploymentOf(ctx context.Context, st *stage.Stage, in DeployInput, policy guards.Policy, checkout *repository.Checkout, instance *planning.Instance) (*Deployment, error) {
	proj, err := repository.FindProject(checkout.Workspace, in.Project)
	if err != nil {
		return nil, err
	}
	var op *project.Op
	if in.Op != "" {
		if op, proj, err = loadOp(checkout, proj, in.Op); err != nil {
			return nil, err
		}
	}
	session, err := planning.NewSession(ctx, st, planning.PlanInput{
		Client: in.Client, Checkout: checkout, Project: proj, Env: policy.Env, Envs: policy.Envs, Base: in.Commit,
		RunDir: in.Dir, KeepTrees: true, Progress: in.Progress,
	}, instance)
	if err != nil {
		return nil, err
	}
	session.Scope.History.ByHand = true
	d := &Deployment{in: in, policy: policy, session: session, op: op, command: strings.TrimSpace("run " + in.Op)}
	return d, graph.Validate(d.Components())
}

// Components returns the project's components.
func (d *Deployment) Components() []*project.Component { return d.session.Input().Project.Components }

// AppliesOnMerge reports whether merges deploy to the environment too.
func (d *Deployment) AppliesOnMerge() bool { return d.policy.Env.ApplyOnMerge }

// AsFanOut makes the ledger list a deployment as a fan-out instead of a run.
func AsFanOut(d *Deployment) { d.command = FanOutOp }

// SelectChanged selects what the commit changes since base, as a pull request's plan does.
func (d *Deployment) SelectChanged(ctx context.Context, base string) (graph.Selection, error) {
	AsFanOut(d)
	d.base = base
	return d.selectBetween(ctx, base, d.in.Commit, nil)
}

func (d *Deployment) selectBetween(ctx context.Context, base, head string, paths []string) (graph.Selection, error) {
	selection, warnings, err := d.session.Select(ctx, base, head, paths)
	d.warnOnce(warnings)
	return selection, err
}

func (d *Deployment) warnOnce(warnings []string) {
	d.warnMu.Lock()
	defer d.warnMu.Unlock()
	for _, warning := range lists.Without(warnings, d.warned) {
		d.session.Progress("warning: " + warning)
	}
	d.warned = lists.Union(d.warned, warnings)
}

// Runnable refuses components that cannot run completely.
func (d *Deployment) Runnable(names []string) error { return d.session.CheckRunnable(names) }

// Sources identifies each component's declaration, input files and variables.
func (d *Deployment) Sources(ctx context.Context, names []string) (map[string]digest.Digest, error) {
	return d.session.ComponentSources(ctx, names)
}

// Deploy holds the environment's lease while do runs.
func (d *Deployment) Deploy(ctx context.Context, do func() error) error {
	return d.session.WithLease(ctx, d.in.Client, d.in.Env, d.in.Project, func(held *lease.Lease) error {
		if err := d.begin(ctx, held); err != nil {
			return err
		}
		defer d.log.write(context.WithoutCancel(ctx))
		return do()
	})
}

// begin recovers interrupted applies and requests the credentials.
func (d *Deployment) begin(ctx context.Context, held *lease.Lease) error {
	interrupted := recovery.Recovery{Session: d.session}
	if d.own != nil {
		interrupted.Reopen = d.mergedAt
	}
	locked, err := interrupted.Run(ctx, "")
	if err != nil {
		return err
	}
	d.applier, err = d.session.Open(ctx, stage.ForApply)
	if err != nil {
		return err
	}
	session, err := d.session.Open(ctx, stage.ForPlan)
	if err != nil {
		return err
	}
	session.Block(locked)
	d.lease, d.session, d.outputs = held, session, session.Outputs()
	d.log = newAuditLog(d)
	d.plans = session.Incremental(d.outputs)
	return nil
}

// prepareGates sets d.gates. upstream has each root that the gates are about, with the roots that it depends on.
func (d *Deployment) prepareGates(ctx context.Context, upstream map[string][]string) {
	own := sync.OnceValues(func() (guards.ManualGates, error) {
		authors, err := recording.Deployment{
			Client: d.in.Client, Project: d.in.Project, Policy: d.policy, Commit: d.in.Commit, Base: d.base, Upstream: upstream, Op: d.op != nil,
			Warn: func(text string) { d.warnOnce([]string{text}) },
		}.Authors(ctx)
		return guards.ManualGates{Stage: d.session.Stage, Client: d.in.Client, Project: d.in.Project, Policy: d.policy, Binds: d.in.Binds, Authors: authors}, err
	})
	d.gates = func() (guards.ManualGates, error) {
		gates, err := own()
		if err != nil {
			return gates, err
		}
		return history.AfterRevocations(ctx, d.tip.beside(gates))
	}
}

func (d *Deployment) memo() recovery.Memo {
	memo := recovery.Memo{Project: d.in.Project, Commit: d.in.Commit}
	if d.own != nil {
		memo.Head, memo.Base = d.own.in.Head, d.own.in.BaseTip
	}
	return memo
}
