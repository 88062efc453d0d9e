package deploying

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// ErrNoOp is the error for a name that no Op file has.
var ErrNoOp = errors.New("there is no Op")

// loadOp reads the Op of that name, and returns the project with the components that it needs.
func loadOp(c *repository.Checkout, p project.Project, name string) (*project.Op, project.Project, error) {
	files, err := declare.OpFiles(c.Dir, c.Workspace, p)
	if err != nil {
		return nil, p, err
	}
	named := slices.DeleteFunc(slices.Clone(files), func(file string) bool { return project.OpName(file) != name })
	switch {
	case len(named) > 1:
		return nil, p, repository.Refusef("Op %s is declared in %s; remove all but one", name, strings.Join(named, " and "))
	case len(named) == 0:
		next := "commit it as " + name + ".op.yaml or .json"
		if slices.ContainsFunc(p.Components, func(c *project.Component) bool { return c.Name == name }) {
			next = "to run the component, use --components " + name
		} else if len(files) > 0 {
			next += "; declared: " + strings.Join(files, ", ")
		}
		return nil, p, fmt.Errorf("%w %q in this commit; %s", ErrNoOp, name, next)
	}
	op, err := declare.LoadOp(c.Dir, named[0])
	if err == nil {
		p, err = c.Workspace.WithOp(p, op)
	}
	return op, p, err
}

// OpHost is what an Op needs from the command line.
type OpHost struct {
	// PlanStacks plans what `chant lifecycle plan` does, for a workspace project of the Op's commit.
	PlanStacks func(ctx context.Context, st *stage.Stage, d *project.Declaration, projectName, env string) (*planning.PlanSet, error)
	// ReadFile reads a file of the working tree, where other tools leave their plans.
	ReadFile func(name string) ([]byte, error)
	// Show presents a change set when it is composed, or when a gate asks to approve a single plan.
	Show func(doc *changeset.Document)
}

// OpResult is how an Op ended.
type OpResult struct {
	Status  fanout.Status
	Records []executor.StepRecord // one for each step, in order
	// ChangeSets has the composed documents by the ids of their steps.
	ChangeSets map[string]*changeset.Document
	// Applied and NotApplied divide the members that have changes.
	Applied, NotApplied []string
	// Gate is the closed gate, of the Op or of a root's component. Waiting and Shown are the plan to approve at a gate
	// of the Op.
	Gate    *guards.GateAnswer
	Waiting *changeset.Document
	Shown   guards.Shown
}

// opRun is one run of an Op.
type opRun struct {
	*Deployment

	host   OpHost
	steps  []*opStep
	result OpResult
}

// opStep is one step of a run. Only its own work writes to it, and later steps read it.
type opStep struct {
	project.OpStep

	task  *executor.Task
	state *run.MemberState
	root  stepref.Ref // the step of a component that applies its root
	job   *job        // of a terraformApply

	// These are set by a step that plans a member.
	part     changeset.Part
	source   string
	evidence *terraform.Evidence
	nothing  bool

	document *changeset.Document // the change set that this step composed, or asks to approve
	answer   guards.GateAnswer
}

// RunOp runs the deployment's Op while it holds the environment's lease. A step that fails is
// in the result, and is not an error.
func RunOp(ctx context.Context, d *Deployment, host OpHost) (OpResult, error) {
	r := &opRun{Deployment: d, host: host}
	if err := r.prepare(ctx); err != nil {
		return OpResult{}, err
	}
	err := d.Deploy(ctx, func() error {
		d.prepareGates(ctx, r.roots())
		err := r.execute(ctx)
		if err != nil {
			r.result.Status = fanout.Fail
		}
		err = errors.Join(err, r.useApprovals(context.WithoutCancel(ctx)))
		if err != nil {
			r.result.Status = fanout.Fail
		}
		r.emit(run.Event{Type: "run-done", Status: eventOf(r.result.Status)})
		return err
	})
	return r.result, err
}

// prepare makes each step's task, and refuses a root that the environment may not apply.
func (r *opRun) prepare(ctx context.Context) error {
	claims := r.session.Input().Project.Claims()
	for i, declared := range r.op.Steps {
		s := &opStep{OpStep: declared, task: &executor.Task{Ref: stepref.Ref{Component: r.op.Component, Index: i}}}
		r.steps = append(r.steps, s)
		switch s.Kind {
		case project.OpGate:
			continue
		case project.OpTerraformPlan:
			c := r.session.Components()[claims[s.Member]]
			if err := r.Runnable([]string{c.Name}); err != nil {
				return repository.Refusef("%s:%d: root %s: %s", s.File, s.Line, s.Member, r.session.Words(ctx, err))
			}
			if c.Disabled {
				return repository.Refusef("%s:%d: root %s belongs to the disabled component %s; enable it in %s", s.File, s.Line, s.Member, c.Name, c.File)
			}
			s.root = stepref.Ref{Component: c, Index: slices.IndexFunc(c.Steps(), func(step project.Step) bool { return step.RootOf() == s.Member })}
			r.warnOnce(r.session.Scope.Warnings([]string{c.Name}))
		case project.OpTerraformApply:
			s.task.Ref = r.steps[s.Reads[0]].root
			if c := s.task.Component; slices.ContainsFunc(c.Steps(), project.Step.IsCommand) {
				r.warnOnce([]string{"an Op applies only the root " + s.Member + "; to run the commands and verify phases of " + c.Name + " too, use chant run --components"})
			}
			sources, err := r.Sources(ctx, []string{s.task.Component.Name})
			if err != nil {
				return err
			}
			s.job = &job{Deployment: r.Deployment, source: sources[s.task.Component.Name], answers: map[int]guards.GateAnswer{}}
			continue
		}
		s.task.Read = func(ctx context.Context) error { return r.read(ctx, i) }
	}
	return nil
}

func (r *opRun) execute(ctx context.Context) error {
	config := run.Config{Waves: [][]string{{r.op.Name}}, Positions: map[string]project.Position{}}
	tasks, members := map[string]*executor.Task{}, map[string]string{}
	for i, at := range r.op.Component.Positions() {
		s, name := r.steps[i], "@"+strconv.Itoa(i) // "@" keeps it apart from the names of roots
		if s.job != nil {
			name = s.Member
		}
		config.Units = append(config.Units, run.Unit{Member: name, Component: r.op.Name, Phase: at[0].Phase, Step: s.Kind})
		tasks[name], members[name], config.Positions[name] = s.task, s.Member, at
	}
	state, err := run.New(config)
	if err != nil {
		return err
	}
	for i, name := range state.Order {
		r.steps[i].state = state.Members[name]
	}
	emitted := 0
	err = (&executor.Executor{
		GatesOpen: r.gatesOpen, Admit: func(ctx context.Context, t *executor.Task) error { return r.jobOf(t).admit(ctx, t) },
		Session: r.applier, Outputs: r.outputs, Lease: r.lease, State: &state, Tasks: tasks, Memo: r.memo(),
		Save: func(context.Context) error {
			events := run.Passes{&state}.Events(false)
			for _, e := range events[min(emitted, len(events)):] {
				e.Member = members[e.Member]
				r.emit(e)
			}
			emitted = len(events)
			return nil
		},
	}).Run(ctx, r.mayStart)
	r.sumUp()
	if err != nil || r.result.Status != fanout.OK {
		return err
	}
	return r.checkReaders(ctx)
}

// mayStart is the Op's [executor.Guard]. An Op has no groups, and no gate for the run as a whole.
func (r *opRun) mayStart(ctx context.Context, tasks []*executor.Task) (rootstate.Refusal, error) {
	if len(tasks) == 0 {
		return rootstate.Refusal{}, nil
	}
	return r.jobOf(tasks[0]).mayStart(ctx, tasks, r.gatesOpen)
}

func (r *opRun) jobOf(t *executor.Task) *job { return r.steps[r.indexOf(t.Ref)].job }

// indexOf finds the step whose task has ref.
func (r *opRun) indexOf(ref stepref.Ref) int {
	return slices.IndexFunc(r.steps, func(s *opStep) bool { return s.task.Ref == ref })
}

func (r *opRun) sumUp() {
	all := executor.ComponentResult{Status: fanout.OK}
	r.result.ChangeSets = map[string]*changeset.Document{}
	for _, s := range r.steps {
		if s.job != nil && r.result.Gate == nil {
			if closed := s.job.closed.Load(); closed != nil {
				s.answer, r.result.Gate = *closed, closed
			}
		}
		if s.job != nil {
			r.log.end(s.task.Ref, s.state)
		}
		all.Add(s.state, s.task.Took, s.answer.Reason)
		switch {
		case s.Kind == project.OpCompose && s.document != nil && s.ID != "":
			r.result.ChangeSets[s.ID] = s.document
		case s.state.Status == run.Applied:
			r.result.Applied = append(r.result.Applied, s.Member)
		}
	}
	for _, s := range r.steps {
		if s.source != "" && !s.nothing && !slices.Contains(r.result.Applied, s.Member) {
			r.result.NotApplied = append(r.result.NotApplied, s.Member)
		}
	}
	r.result.Status, r.result.Records = all.Status, all.Records
}

// checkReaders fails the run if a root read a value that a later step changed, since the root
// is then out of date.
func (r *opRun) checkReaders(ctx context.Context) error {
	for i, s := range r.steps {
		appliedSince := func(other *opStep) bool {
			return other != s && other.state.Status == run.Applied && !r.op.Before(slices.Index(r.steps, other), i)
		}
		if s.job == nil || !slices.ContainsFunc(r.steps, appliedSince) {
			continue
		}
		stale, _, err := r.outputs.Compare(ctx, s.task.Ref, s.task.Set.Members[s.Member])
		if err == nil && len(stale) == 0 {
			stale, err = r.session.StaleStates(ctx, s.task.Ref, s.task.Set)
		}
		if err != nil {
			return err
		}
		if len(stale) > 0 {
			return executor.InputChanged(s.Member, stale[0])
		}
	}
	return nil
}
