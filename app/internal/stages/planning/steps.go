package planning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/app/internal/stages/planning/upstream"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/deployable"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/snippet"
)

// member is one step while it is planned.
type member struct {
	stepref.Ref
	name string

	planned   *PlannedMember
	part      changeset.Part
	onPlanned func() // called when the driver has planned; it may be called twice
	rejected  bool   // the driver ran and failed
	// needsUpstream says that the plan failed for lack of something that an upstream may create.
	needsUpstream bool
	notices       []string // see stepNotices
	knownState    string   // the location of its state, which is kept if its plan is discarded
	overlays      []engine.Overlay
	// waitReason says why it could not be planned with the future outputs of the remote states that it reads.
	// overlayErr is the error of such a plan.
	waitReason string
	overlayErr string
	// elsewhere says that another worker has planned it, beginning at started. It then has only the fields of partMember.
	elsewhere bool
	started   time.Time
}

func newMember(ref stepref.Ref) *member {
	return &member{Ref: ref, name: ref.Member(), planned: &PlannedMember{Component: ref.Component.Name, Step: ref.Index}}
}

// planStep plans one step with the current outputs. If it reads an output that has no value, it only sets
// m.planned.Unknown.
func (p *planner) planStep(ctx context.Context, m *member) error {
	if stop, busy := p.in.busy[m.name]; busy {
		return p.leaveOut(m, stop)
	}
	if m.IsGate() {
		m.planned.Planned.NoChanges = true
		return p.planWithoutDriver(m, "")
	}
	if err := cmp.Or(p.checkStep(m.Ref), p.in.Open.Of(m.name)); err != nil {
		return err
	}
	if m.Step().IsCommand() {
		return p.planCommand(ctx, m)
	}
	if u := p.in.Uncovered[m.name]; u != nil {
		*m.planned = *u.member.planned
		m.part = u.member.part
		return nil
	}
	if r := p.Scope.RemovalOf(m.Ref); r != nil {
		return p.planRemoval(ctx, m, r)
	}
	u := p.outputs.forStep(ctx, m.Ref)
	for _, read := range m.OutputReads() {
		if err := u.Errs[read.Component]; blocksRead(read, err) {
			return err
		}
	}
	absent, err := p.outputs.absentDependencies(ctx, m.name)
	if err := cmp.Or(err, p.refuseUndeclared(m)); err != nil {
		return err
	}
	values, unresolved, err := u.Resolve(m.Step(), p.in.Env)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(unresolved, func(r project.Read) bool { return r.Source == project.FromEnv }); i >= 0 {
		return p.missingVar(m.Step(), unresolved[i])
	}
	m.planned.Unknown = slices.Concat(unresolved, u.MissingImports(m.Ref), absent.reads)
	if len(m.planned.Unknown) > 0 {
		return nil
	}
	m.planned.Reads = u.Reads(m.Ref)
	m.planned.Received = u.Received(m.Ref)
	driver, target, done, err := p.bind(ctx, m.Ref, values)
	defer done()
	if err != nil {
		return err
	}
	target.Made = m.onPlanned
	target.Overlays = m.overlays
	planned, err := p.callDriver(ctx, m, u, target, driver.Plan)
	if errors.Is(err, terraform.ErrExcluded) && !target.Destroy && len(target.Replace) == 0 {
		m.rejected = false
		m.planned.Reads = nil
		m.planned.Planned = engine.Planned{NoChanges: true, Warnings: []string{"An exclude block skips this unit, so it is neither planned nor applied."}}
		return p.planWithoutDriver(m, "")
	}
	if err == nil {
		err = cmp.Or(checkReplaced(planned.Part, target.Replace), p.checkOldCheckoutName(ctx, target, planned), p.checkGuess(ctx, target, planned))
	}
	if err == nil {
		m.planned.Planned = planned
		m.part = planned.Part
	}
	return err
}

// callDriver makes a plan or a preview, with a log and a timeout.
func (p *planner) callDriver(ctx context.Context, m *member, u upstream.Values, target engine.Target, plan kinds.PlanFunc) (engine.Planned, error) {
	kind, err := p.in.kindOf(m.Step())
	if err := cmp.Or(err, p.Scope.CheckInputs(kind, m.Ref, target.Input)); err != nil {
		return engine.Planned{}, err
	}
	target.Secrets = upstream.Secrets(p.Scope, m.Ref, u)
	target.Repeats = u.Repeats(m.Ref)
	target.Inflow = upstream.Inflow(p.Scope, m.Ref, u)
	target.Upstream = p.outputs.ofUnitDependencies(ctx, m.name)
	target.Reuse = p.reuseFor(ctx, m)
	known, err := p.withEarlier(ctx, m, target)
	if err != nil {
		return engine.Planned{}, err
	}
	stepCtx, step := runctl.Begin(ctx, runctl.Plan, m.name)
	var planned engine.Planned
	var notices []string
	err = runctl.Retry(stepCtx, func() (err error) {
		planned, notices, err = known.Plan(stepCtx, plan, step.Line)
		return err
	})
	if err == nil {
		err = p.runPolicies(stepCtx, m, &planned, step.Line)
	}
	if interrupted := step.End(); err != nil {
		userErr, forUser := errors.AsType[*engine.Told](err)
		m.rejected = forUser && interrupted == nil && !errors.Is(err, kinds.ErrNoPreview)
		m.needsUpstream = m.rejected && errors.Is(err, kinds.ErrNeedsUpstream)
		if m.rejected && m.Step().RootOf() == "" {
			err = repository.Refusef("%s:%d: %v", m.Step().File, m.Step().Line, userErr) // Terraform's errors already have a file and a line
		}
		return engine.Planned{}, cmp.Or(interrupted, err)
	}
	if len(target.Checks) > 0 && !planned.NoChanges && len(planned.Details.Findings) == 0 {
		return engine.Planned{}, repository.Refusef("the driver of root %s does not run policies", m.name)
	}
	m.notices = lists.Union(m.notices, notices)
	if !cmp.Or(p.current, p).in.hasStateNotices() {
		planned.Warnings = slices.Concat(m.notices, planned.Warnings)
	}
	redactFindings(&planned)
	planned.Target = engine.Target{} // credentials and values are not stored with the plan
	return planned, nil
}

func (s *Session) missingVar(step project.Step, read project.Read) error {
	d := &project.Declaration{File: "the declaration"}
	if c := s.in.Checkout; c != nil && c.Workspace != nil {
		d = c.Workspace.Declaration
	}
	env := s.in.Env
	next := snippet.In(d.File, snippet.Envs(snippet.Env(env.Name, snippet.Set("vars."+read.Output, snippet.Text("VALUE"))))).Add()
	switch {
	case s.in.instance != nil:
		next = "a pull request environment has only $env.name"
	case d.HasEnvs() && d.Bot.HasDefaults && len(env.Vars) > 0: // a new "vars" block would hide the inherited variables
		next = "put it beside the other vars of env " + env.Name + " in " + d.File
	}
	return repository.Refusef("%s:%d: %s has no value; %s", step.File, read.Line, read, next)
}

// planWithoutDriver gives a member that no driver plans a digest of its component's declaration, so that an approval has
// something to refer to.
func (p *planner) planWithoutDriver(m *member, source string) error {
	d, err := m.Component.DeployDigest(p.in.Env.Name, p.in.Env.Vars, source)
	m.part = changeset.Part{Member: changeset.Member{
		Member: m.name, Lexicon: "chant", Planner: "chant", Status: changeset.Planned, PlanDigest: &d,
	}}
	return err
}

// hole puts a placeholder into the change set for a member whose inputs have no value yet. No approval covers it.
func (p *planner) hole(m *member) error {
	kind, err := p.in.kindOf(m.Step())
	if err := cmp.Or(err, p.planWithoutDriver(m, "")); err != nil {
		return err
	}
	m.part.Member.Lexicon = kind.Lexicon
	m.part.Member.Planner = kind.Planner
	for _, read := range m.planned.Unknown {
		m.part.Member.Holes = append(m.part.Member.Holes, changeset.Hole{
			Address: read.Component + "." + read.Output, Type: changeset.InputHole,
			Reason: fmt.Sprintf("inputs from %s; re-checked on apply", read.Component),
		})
	}
	return nil
}

// bareTarget returns a step's target without a worktree or credentials.
func (in PlanInput) bareTarget(ref stepref.Ref, values map[string]digest.Value) (engine.Target, error) {
	step := ref.Step()
	name := ref.Member()
	target := engine.Target{
		Member: name, Kind: step.Kind, Input: values, Vars: stepref.Vars(values), Destroy: name == in.destroy,
		Env: in.Env.Name, Project: in.Project.ProjectName,
		UnpushedStates: in.unpushedStates, CompareKey: in.compareKey, PlanOnly: in.planOnly, Replace: in.Roots[name],
		RunDir: filepath.Join(in.RunDir, "members", SafeName(name)),
	}
	if in.instance != nil {
		target.Instance = in.Env.Name
		target.Apart = in.instance.Protected
		target.Destroy = in.instance.Destroy
	}
	if step.RootOf() == "" {
		if name == in.destroy && values != nil { // force it: a merge that never applied may have added "delete"
			values["delete"] = digest.StringOf("owned-only")
		}
		return target, nil
	}
	if values == nil {
		target.Vars = in.fixedVars(step)
	}
	var declared bool
	target.Root, declared = in.Project.Roots[name]
	if !declared {
		return target, repository.Refusef("%s:%d: root %q is not declared; give the step a dir, or %s",
			step.File, step.Line, name, snippet.In(deployable.ConfigFile(in.Project), snippet.Root(name, "DIR")).Add())
	}
	in.describeCheckout(&target)
	target.Checks = in.policiesOf(name)
	if unit := in.scope.UnitOf(name); unit != nil {
		if unit.Stack != nil {
			target.Stack = unit.Stack.Dir
		}
		target.Root.Binary = cmp.Or(target.Root.Binary, unit.Binary)
		target.PlainUnit = unit.Plain
		target.SelectsWorkspace = !unit.Plain && in.scope.Roots[name].SelectsWorkspace
		if unit.Source != "" {
			target.RemoteUnit = &engine.RemoteUnit{Source: unit.Source, Generated: unit.Generated}
		}
	}
	return target, refuseRoot(in.scope, name)
}

// fixedVars returns the variables of a step that read no output. OpenTofu may need them to find the state.
func (in PlanInput) fixedVars(step project.Step) map[string]digest.Value {
	values, unresolved, _ := stepref.ResolveEnv(step, in.Env) // planning reports an invalid step
	vars := stepref.Vars(values)
	for _, read := range unresolved {
		if len(read.Path) > 1 && read.Path[0] == "vars" {
			delete(vars, read.Path[1])
		}
	}
	return vars
}

// SafeName turns a name into a unique path element.
func SafeName(name string) string { return "m-" + url.PathEscape(name) }

// failedPart is a member that could not be planned.
func failedPart(name, message string) changeset.Part {
	return changeset.Part{Member: changeset.Member{
		Member: name, Lexicon: "chant", Planner: "chant", Status: changeset.Failed, Error: message,
	}}
}

// bindMove makes the move of a state to another environment part of the member's plan, so that it needs an approval
// even if no resource changes.
func bindMove(s *scoping.Scope, m *member) error {
	move := s.Moves[m.Component.Name]
	if move == "" || m.part.Member.PlanDigest == nil {
		return nil
	}
	m.planned.Inherited = len(s.Former) > 0
	m.planned.AheadBefore = s.AheadBefore[m.name]
	return m.bindTo("environment-move", move)
}

// bindTo hashes a text into the member's plan digest, and marks the plan as having changes. An approval is then valid
// only for the same text.
func (m *member) bindTo(purpose, text string) error {
	d, err := digest.Of(purpose, textList([]string{m.part.Member.PlanDigest.String(), text}))
	m.part.Member.PlanDigest = &d
	m.planned.Planned.NoChanges = false
	return err
}

// blocksRead reports whether an error from reading an upstream's outputs fails the reader's plan. It does not for a
// remote state, which Terraform reads by itself, unless an unfinished apply has locked that state.
func blocksRead(read project.Read, err error) bool {
	if _, locked := errors.AsType[guards.LockedError](err); locked {
		return true
	}
	return err != nil && read.State == ""
}

// refuseRoot refuses a root that exceeds the limits of a scan, or that links to a file outside the repository.
func refuseRoot(s *scoping.Scope, name string) error {
	if s.Roots[name] == nil {
		return nil
	}
	if problem := s.Roots[name].OverLimit; problem != "" {
		return repository.Refusef("%s", problem)
	}
	if links := s.Roots[name].Inputs.OutsideLinks(); len(links) > 0 {
		return repository.Refusef("root %s uses %s, a symbolic link that leads outside the repository; commit the file itself or link to a path inside", name, links[0])
	}
	return nil
}

// kindOf returns the kind of a step, or a refusal if this session cannot deploy it.
func (in PlanInput) kindOf(step project.Step) (kinds.Kind, error) {
	kind, err := in.kinds.Of(step)
	switch {
	case err != nil:
		return kind, &repository.Refusal{Message: err.Error()}
	case in.instance != nil && !kind.Instances:
		return kind, repository.Refusef("%s:%d: a %s step cannot deploy a separate copy for a pull request; move it to a component that the change does not reach", step.File, step.Line, step.Kind)
	}
	return kind, nil
}

// canPlanAgain reports whether other inputs could give the member another plan. A group's members are planned with
// the group, and an error that did not come from the driver does not depend on inputs.
func (m *member) canPlanAgain() bool {
	if m.planned.Group != "" {
		return false
	}
	return m.planned.Error == "" || m.rejected
}
