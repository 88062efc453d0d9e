package planning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// PullInput is a pull request to plan.
type PullInput struct {
	Client *repository.Client
	// Head is planned merged into BaseTip.
	Head, BaseTip, BaseBranch string
	Number                    int
	// Env selects one environment, and Project one workspace project. "" selects all.
	Env, Project string
	// ServerOnly skips the environments that run in CI.
	ServerOnly bool
	// RootOnly makes an empty Project select only the project at the top of the repository.
	RootOnly bool
	Gate     string // overrides the environment's gate if set
	Dir      string // run directory; the caller removes it
	Progress func(line string)
	// Ending is called when Terraform has finished the last plan, before chant parses it. It may be nil and must not block.
	Ending func()

	workers Workers // see Shared
}

// PullPlan is the plan of a pull request for one environment and project.
type PullPlan struct {
	Policy  guards.Policy
	Project string
	Set     *PlanSet // nil when nothing was planned
	Tree    string   // git tree planned, "" if a conflict prevents a plan
	Report  report.Report
}

// Trust is the declaration that decides who may approve. It comes from the base branch, so a pull request cannot change
// it for itself.
type Trust struct {
	Declaration *project.Declaration
	// Changed says that the pull request edits identity, security or x-bot. That takes effect after the merge.
	Changed bool

	commit string // the source of Declaration
}

// PlanPull plans a pull request's merge result for each environment and project. A conflict in a file
// that plans read, or an invalid declaration, gives a failed report, not an error.
func PlanPull(ctx context.Context, st *stage.Stage, in PullInput) ([]PullPlan, Trust, error) {
	mergeBase, err := in.Client.Clone.MergeBase(ctx, in.BaseTip, in.Head)
	if err != nil {
		return nil, Trust{}, err
	}
	commit, tree, conflicts, err := in.Client.Clone.DraftMerge(ctx, in.BaseTip, in.Head)
	if err != nil {
		return nil, Trust{}, err
	}
	trust, problem := in.trust(ctx, commit)
	problem = cmp.Or(in.checkConflicts(ctx, st, commit, conflicts), problem)
	if problem != nil && repository.ForUser(problem) == nil {
		return nil, Trust{}, problem
	}
	if problem != nil {
		return in.failedPlans(ctx, trust, st.DefaultEnv, mergeBase, problem)
	}
	checkout, release, err := repository.Borrow(ctx, in.Client, commit, filepath.Join(in.Dir, "tree"))
	if err != nil {
		if problem := repository.ForUser(err); problem != nil {
			return in.failedPlans(ctx, trust, st.DefaultEnv, mergeBase, problem)
		}
		return nil, Trust{}, err
	}
	defer release()
	all := in.wanted(trust.Declaration.EnvsOf(in.BaseBranch, st.DefaultEnv), checkout.Workspace.Projects)
	var plans []PullPlan
	for i, one := range all {
		in := in
		if i < len(all)-1 {
			in.Ending = nil
		}
		plan, err := planPullProject(ctx, st, in, guards.PolicyOf(trust.Declaration, one.env), checkout, one.project, mergeBase)
		if err != nil {
			return nil, Trust{}, err
		}
		plan.Tree = tree
		plan.addStateChanges(removedProjects(trust.Declaration, checkout.Workspace.Projects))
		if plan.Report.Status != report.Nothing { // a warning would cause a comment for an environment that has no changes
			plan.Report.Warnings = append(in.conflictWarnings(conflicts), plan.Report.Warnings...)
		}
		plans = append(plans, plan)
	}
	return plans, trust, nil
}

// Fail returns a failed plan for each environment and project. It reads only the base branch's declaration.
func (in PullInput) Fail(ctx context.Context, st *stage.Stage, problem error) ([]PullPlan, Trust, error) {
	mergeBase, err := in.Client.Clone.MergeBase(ctx, in.BaseTip, in.Head)
	if err != nil {
		return nil, Trust{}, err
	}
	base, err := in.Client.Declaration(ctx, in.BaseTip)
	if err != nil && repository.ForUser(err) == nil {
		return nil, Trust{}, err
	}
	// Without a valid declaration on the base, the requested environment can only be the head's, so report under its
	// name.
	defaultEnv := st.DefaultEnv
	if base == nil {
		defaultEnv = cmp.Or(in.Env, defaultEnv)
	}
	return in.failedPlans(ctx, Trust{Declaration: base, commit: in.BaseTip}, defaultEnv, mergeBase, problem)
}

// envProject is one environment and project to plan.
type envProject struct {
	env     project.Env
	project project.Project
}

func (in PullInput) skips(env project.Env) bool {
	otherEnv := in.Env != "" && env.Name != in.Env
	leftToCI := in.ServerOnly && env.InCI()
	return otherEnv || leftToCI
}

// wantsProject reports whether a workspace project is to be planned.
func (in PullInput) wantsProject(name string) bool {
	all := in.Project == "" && !in.RootOnly
	return all || name == in.Project
}

// wanted returns the requested environments and projects.
func (in PullInput) wanted(envs []project.Env, projects []project.Project) []envProject {
	var all []envProject
	for _, env := range envs {
		if in.skips(env) {
			continue
		}
		if in.Gate != "" {
			env.Gate = in.Gate
		}
		for _, proj := range projects {
			if in.wantsProject(proj.ProjectName) {
				all = append(all, envProject{env: env, project: proj})
			}
		}
	}
	return all
}

// trust reads the base branch's declaration. If that is missing or invalid, it uses the head's, so that a fix can be
// planned.
func (in PullInput) trust(ctx context.Context, mergeResult string) (Trust, error) {
	base, baseErr := in.Client.Declaration(ctx, in.BaseTip)
	head, headErr := in.Client.Declaration(ctx, mergeResult)
	if baseErr == nil && errors.Is(headErr, project.ErrNoDeclaration) {
		// Refuse to remove the declaration. Otherwise one reviewer could remove every requirement for approvals.
		headErr = repository.Refusef("this removes %s, and with it the approval rules; to stop using chant, have an administrator merge it despite this status", base.File)
	}
	if headErr != nil {
		return Trust{Declaration: base, commit: in.BaseTip}, headErr
	}
	if err := refuseObstacles(in.Client, base, head); err != nil {
		return Trust{Declaration: base, commit: in.BaseTip}, err
	}
	if baseErr != nil {
		if repository.ForUser(baseErr) == nil {
			return Trust{}, baseErr
		}
		return Trust{Declaration: head, commit: mergeResult}, nil
	}
	return Trust{Declaration: base, Changed: project.TrustChanged(base, head), commit: in.BaseTip}, nil
}

func planPullProject(ctx context.Context, st *stage.Stage, in PullInput, p guards.Policy, checkout *repository.Checkout, proj project.Project, mergeBase string) (PullPlan, error) {
	p, err := in.inForce(ctx, p, proj.ProjectName)
	if err != nil {
		return PullPlan{}, err
	}
	plan := PullPlan{Policy: p, Project: proj.ProjectName}
	started := st.Now()
	set, err := PlanMembers(ctx, st, in.planInput(p, checkout, proj, mergeBase))
	if err != nil {
		problem := repository.ForUser(err)
		if problem == nil {
			return PullPlan{}, err
		}
		plan.Report, err = in.FailedReport(p, proj.ProjectName, mergeBase, problem)
		return plan, err
	}
	if !set.started.IsZero() && set.started.Before(started) { // other workers may have planned parts for an earlier attempt of this job
		started = set.started
	}
	set.SetOrigin(in.BaseTip, in.Head, started)
	for _, c := range proj.Components {
		for _, step := range c.Steps() {
			if step.Gate != nil && set.Has(c.Name) {
				set.Warnings = append(set.Warnings, fmt.Sprintf("component %s has the gate %s, which needs its own approval after the merge", c.Name, step.Gate.Name))
			}
		}
	}
	plan.Set = set
	plan.Report, err = set.Report(report.Plan)
	if err != nil {
		return PullPlan{}, err
	}
	in.address(&plan.Report, p, proj.ProjectName, mergeBase)
	return plan, nil
}

func (in PullInput) inForce(ctx context.Context, p guards.Policy, projectName string) (guards.Policy, error) {
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return guards.Under(p, repository.Enforced(in.Client, p.Env.Name)), nil //nolint:nilerr // the record and the apply still check
	}
	return guards.InForce(ctx, in.Client, snap, p, projectName)
}

func (in PullInput) planInput(p guards.Policy, checkout *repository.Checkout, proj project.Project, mergeBase string) PlanInput {
	return PlanInput{
		Client: in.Client, Checkout: checkout, Project: proj, Env: p.Env, Envs: p.Envs,
		Base: mergeBase, Head: in.Head, Onto: in.BaseTip, Paths: p.Paths, RunDir: filepath.Join(in.Dir, "runs", SafeName(p.Env.Name+"-"+proj.ProjectName)),
		Progress: in.Progress, Ending: in.Ending, workers: in.workers,
	}
}

// address sets a report's pull request, environment and gate.
func (in PullInput) address(r *report.Report, p guards.Policy, projectName, mergeBase string) {
	r.Env = p.Env.Name
	r.Project = projectName
	r.Base = mergeBase
	r.Head = in.Head
	r.Op = "pr-unknown"
	r.Gate = p.Env.Gate
	if in.Number > 0 {
		number := in.Number
		r.PR = &number
		r.Op = project.OpPull(in.Number, projectName)
	}
}

// FailedReport returns the report of a project that failed to plan.
func (in PullInput) FailedReport(p guards.Policy, projectName, mergeBase string, problem error) (report.Report, error) {
	r, err := report.New(report.Plan, nil, nil)
	if err != nil {
		return report.Report{}, err
	}
	in.address(&r, p, projectName, mergeBase)
	r.Status, r.Message = report.PlanFailed, problem.Error()
	if errors.Is(problem, runctl.ErrCancelled) {
		r.Cancelled = problem.Error()
	}
	return r, nil
}

// failedPlans returns a failed report per environment and project, so that each gets a status.
// Without a declaration it uses the default environment.
func (in PullInput) failedPlans(ctx context.Context, trust Trust, defaultEnv, mergeBase string, problem error) ([]PullPlan, Trust, error) {
	b, err := in.bound(ctx, trust)
	if err != nil {
		return nil, trust, err
	}
	var plans []PullPlan
	for _, at := range b.Places(in.BaseBranch, defaultEnv) {
		if in.skips(at.Env) || !in.wantsProject(at.Project) {
			continue
		}
		p := guards.PolicyOf(b.Declaration, at.Env)
		r, err := in.FailedReport(p, at.Project, mergeBase, problem)
		if err != nil {
			return nil, trust, err
		}
		plans = append(plans, PullPlan{Policy: p, Project: at.Project, Report: r})
	}
	return plans, trust, nil
}

func (in PullInput) bound(ctx context.Context, trust Trust) (repository.Bound, error) {
	if trust.Declaration == nil {
		return repository.Undeclared(), nil
	}
	projects, err := in.Client.Projects(ctx, trust.commit, trust.Declaration)
	return repository.NewBound(trust.Declaration, projects), err
}

// Bound returns the declaration whose environments PlanPull plans.
func (in PullInput) Bound(ctx context.Context) (repository.Bound, error) {
	commit, _, _, err := in.Client.Clone.DraftMerge(ctx, in.BaseTip, in.Head)
	if err != nil {
		return repository.Bound{}, err
	}
	trust, problem := in.trust(ctx, commit)
	if problem != nil && repository.ForUser(problem) == nil {
		return repository.Bound{}, problem
	}
	return in.bound(ctx, trust)
}

// Report converts the set to a report, without pull request, environment or gate.
func (p *PlanSet) Report(stage report.Stage) (report.Report, error) {
	components := make(map[string]string, len(p.Members))
	for name, m := range p.Members {
		components[name] = m.Component
	}
	r, err := report.New(stage, p.Document, components)
	if err != nil {
		return report.Report{}, err
	}
	r.Selection = p.Selection
	r.Status = PlanStatus(p)
	r.RunsCode = p.RunsCode()
	r.Details = p.Details()
	r.Warnings = p.Warnings
	r.StateChanges = p.StateChanges
	r.Sources = p.Side().Hash()
	r.Adopted = p.adopted
	for i, row := range r.Members {
		m := p.Members[row.Member]
		planned, _ := p.Document.Member(row.Member)
		r.Members[i].Previewed = m.Previewed
		r.Members[i].Provisional = planned.Provisional
		r.Members[i].PlannedInputs = overlaidInputs(m)
		r.Members[i].CloudReadAt = m.Planned.Details.CloudReadAt
		r.Members[i].WaitReason = m.Planned.Details.WaitReason
		if stored := m.Planned.Stored; stored != nil && stored.Empty && !m.Planned.NoChanges {
			r.NoState = append(r.NoState, row.Member)
		}
		for _, read := range m.Unknown {
			r.Members[i].UnknownInputs = append(r.Members[i].UnknownInputs, report.UnknownInput{From: read.Component, Output: read.Output})
		}
	}
	if len(p.Members) == 0 {
		r.Digest = digest.Digest{}
	}
	p.reportGroups(&r)
	return r, nil
}

// PlanStatus returns the report status of a set that has not been applied.
func PlanStatus(p *PlanSet) report.Status {
	if len(p.Members) == 0 {
		return report.Nothing
	}
	for _, m := range p.Members {
		if m.Error != "" {
			return report.PlanFailed
		}
	}
	return report.Planned
}

// refuseObstacles refuses a pull request after which the central rules would keep an environment from applying. base
// may be nil.
func refuseObstacles(client *repository.Client, base, head *project.Declaration) error {
	for _, env := range head.Envs("") {
		rules := repository.Enforced(client, env.Name)
		switch added := central.AddedObstacles(base, head, env, rules); {
		case len(added) == 0:
		case added[0].Code == central.ObstacleInCI:
			return repository.Refusef("%s:%d: %s", head.File, env.Line, mergestatus.WaitForCI(env.Name, rules[0]).Description)
		default:
			return repository.Refusef("%s:%d: under the server's rules, %s; change the declaration, or ask %s", head.File, env.Line, added[0].Message, rules[0].Contact)
		}
	}
	return nil
}

// removedProjects describes the workspace projects that a change removes. No plan is made for them.
func removedProjects(before *project.Declaration, now []project.Project) (notices []string) {
	for _, m := range before.ListedProjects {
		if m.Kind == "chant" && !slices.ContainsFunc(now, func(p project.Project) bool { return p.ProjectName == m.Name || p.Dir == m.Dir }) {
			notices = append(notices, fmt.Sprintf("workspace member %s is removed, and any resources of its roots are left behind; to destroy them, remove and apply those roots first", m.Name))
		}
	}
	return notices
}

func (p *PullPlan) addStateChanges(notices []string) {
	p.Report.StateChanges = slices.Concat(notices, p.Report.StateChanges)
	p.Report.Warnings = slices.Concat(notices, p.Report.Warnings)
}
