package project

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// CodeOpInvalid is the code of a problem in an Op file.
const CodeOpInvalid = "op-invalid"

// The kinds of an Op's steps. Only OpTerraformApply changes anything.
const (
	OpTerraformPlan  = "terraformPlan"
	OpLifecyclePlan  = "lifecyclePlanChangeSet"
	OpReadPart       = "readChangeSetPart"
	OpCompose        = "composeChangeSet"
	OpGate           = "gate"
	OpTerraformApply = "terraformApply"
)

// Op is one NAME.op.yaml or .json: phases of steps that plan, gate and apply.
type Op struct {
	Name     string
	Overview string
	Steps    []OpStep
	// Component has the same steps in their phases, which is the form that the executor orders.
	Component *Component
}

// OpStep is one step of an Op. Its kind decides which fields are set.
type OpStep struct {
	Step

	ID string
	// Member is the change-set member that the step plans or applies. A root's name is its member.
	Member string
	// Env and Cwd say what a lifecyclePlanChangeSet plans. They default to the run's.
	Env, Cwd string
	// Planner and PlanFile say what a readChangeSetPart reads.
	Planner, PlanFile string
	Lexicon           string
	// Reads has the indexes of the steps that it refers to: a composeChangeSet's parts, a gate's
	// plan, or a terraformApply's plan file.
	Reads []int
}

// Parts returns the indexes of the steps whose plans a step makes, combines or approves.
func (op *Op) Parts(index int) []int {
	if op.Steps[index].Member != "" {
		return []int{index}
	}
	var parts []int
	for _, read := range op.Steps[index].Reads {
		parts = append(parts, op.Parts(read)...)
	}
	return parts
}

// Before reports whether step a has ended when step b starts.
func (op *Op) Before(a, b int) bool {
	at := op.Component.Positions()
	return a < b && !at[a].Concurrent(at[b])
}

// Binds reports whether the step at index gate is a gate that comes before the terraformApply step at index apply, and
// approves its plan.
func (op *Op) Binds(gate, apply int) bool {
	return op.Steps[gate].Gate != nil && op.Steps[apply].Kind == OpTerraformApply && op.Before(gate, apply) &&
		slices.ContainsFunc(op.Parts(gate), func(part int) bool { return slices.Contains(op.Steps[apply].Reads, part) })
}

// ProjectOf returns the project that a lifecyclePlanChangeSet step of an Op in p plans.
func (w *Workspace) ProjectOf(p Project, s OpStep) (Project, bool) {
	i := slices.IndexFunc(w.Projects, func(other Project) bool { return path.Clean(other.Dir) == path.Join(p.Dir, s.Cwd) })
	if i < 0 {
		return Project{}, false
	}
	return w.Projects[i], true
}

// WithOp checks the names that an Op of p uses. It returns p with a component for each of the Op's roots that has none,
// so that the environments' settings hold for those roots too.
func (w *Workspace) WithOp(p Project, op *Op) (Project, error) {
	r, claims := &reader{code: CodeOpInvalid, file: op.Component.File}, p.Claims()
	named := map[string]*Component{}
	for _, c := range p.Components {
		named[c.Name] = c
	}
	for _, s := range op.Steps {
		o := object{r, s.Input, s.Kind}
		switch _, declared := p.Roots[s.Member]; {
		case s.Kind == OpLifecyclePlan:
			if _, ok := w.ProjectOf(p, s); !ok {
				o.fail("cwd", "name the directory of a member of kind chant in "+w.Declaration.File, "%q is not a project of the workspace", s.Cwd)
			}
			if s.Env != "" && !slices.ContainsFunc(w.Declaration.Envs(s.Env), func(e Env) bool { return e.Name == s.Env }) {
				o.fail("env", "leave the field out, or "+w.Declaration.newEnvs([]string{s.Env}), "there is no environment %q", s.Env)
			}
		case s.Kind == OpReadPart && escapes(path.Join(p.Dir, s.PlanFile)):
			o.fail("file", "write the plan inside the checkout", "%q leaves the checkout", s.PlanFile)
		case s.Gate != nil && named[op.Name] != nil:
			if slices.ContainsFunc(named[op.Name].Steps(), func(g Step) bool { return g.Gate != nil && g.Gate.Name == s.Gate.Name }) {
				o.fail("gate", "rename the gate or the Op", "component %q has a gate %q too, and they would share approvals", op.Name, s.Gate.Name)
			}
		case s.Kind != OpTerraformPlan, claims[s.Member] != "":
		case !declared:
			o.fail("root", r.instead(s.Member, slices.Sorted(maps.Keys(p.Roots)), p.newRoot(s.Member)), "there is no root %q", s.Member)
		case named[s.Member] != nil:
			o.fail("root", "rename one of them, or give the root a component", "root %q has the name of a component that does not apply it", s.Member)
		default:
			c := rootComponent(s)
			c.Env = p.Roots[s.Member].Env
			p.Components = append(slices.Clip(p.Components), c)
		}
	}
	return p, r.problems.Err()
}

// rootComponent returns a component that applies the root of a terraformPlan step, and is named after that root.
func rootComponent(s OpStep) *Component {
	input := &Node{File: s.File, Line: s.Line, Kind: Object, Fields: []Field{
		{Name: "kind", Line: s.Line, Value: &Node{Kind: String, Text: TerraformApply}},
		{Name: "root", Line: s.Line, Value: s.Input.Get("root")},
	}}
	step := Step{Kind: TerraformApply, Input: input, File: s.File, Line: s.Line}
	return &Component{Name: s.Member, File: s.File, Line: s.Line, Node: input, Deploy: []DeployPhase{{Name: "Apply", Steps: []Step{step}, Line: s.Line}}}
}

// instead returns the advice for an unknown name: it suggests a similar known name, or else gives the advice in otherwise
// and lists the known names.
func (r *reader) instead(name string, known []string, otherwise string) string {
	if s := r.problems.suggest(name, known); s != "" {
		return fmt.Sprintf("did you mean %q?", s)
	}
	if len(known) > 0 {
		otherwise += "; known: " + strings.Join(known, ", ")
	}
	return otherwise
}
