package project

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// opKind is what a kind of step takes besides "kind" and "id", and what other steps may refer to.
type opKind struct{ required, optional, outputs []string }

var opKinds = map[string]opKind{
	OpTerraformPlan:  {required: []string{"root"}, outputs: []string{"changeSet", "planDigest", "planFile"}},
	OpLifecyclePlan:  {required: []string{"member"}, optional: []string{"env", "cwd", "lexicon"}, outputs: []string{"part"}},
	OpReadPart:       {required: []string{"member", "planner", "file"}, optional: []string{"lexicon"}, outputs: []string{"part"}},
	OpCompose:        {required: []string{"parts"}, outputs: []string{"digest", "document", "summary"}},
	OpGate:           {required: []string{"gate", "plan"}, optional: []string{"timeout", "description"}},
	OpTerraformApply: {required: []string{"root", "planFile"}},
}

var (
	opIDPattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$`)
	opReference = regexp.MustCompile(`^@([A-Za-z0-9][A-Za-z0-9_-]*)\.([A-Za-z]+)$`)
	// reservedOp matches the ops of chant's own gates.
	reservedOp = regexp.MustCompile(`^(?:pr-[0-9]+(?:-.*)?|green-.*|fan-out|promote)$`)
)

const (
	opIDWords = "letters, digits, dashes and underscores, starting with a letter or digit, at most 64"
	// maxOpItems bounds phases and steps, which are compared with each other.
	maxOpItems = 1000
)

// OpName returns the name of the Op that a file declares, or "" if it is not an Op file.
func OpName(file string) string {
	base := path.Base(file)
	name, isOp := strings.CutSuffix(strings.TrimSuffix(base, path.Ext(base)), ".op")
	if !isOp || !slices.Contains([]string{".json", ".jsonc", ".yaml", ".yml"}, path.Ext(base)) {
		return ""
	}
	return name
}

// opReader reads one Op file.
type opReader struct {
	*reader
	op      *Op
	objects []object // of op.Steps
}

// ParseOp reads an Op file and checks its references. The error is Problems.
func ParseOp(n *Node) (*Op, error) {
	if n == nil {
		return nil, Problems{{Code: CodeOpInvalid, Message: "the Op is empty"}}
	}
	r := &opReader{reader: &reader{code: CodeOpInvalid, file: n.File}}
	o, ok := r.object(n, "", false, "$schema", "name", "overview", "phases")
	if !ok {
		return nil, r.problems.Err()
	}
	o.text("$schema")
	name := o.requiredName("name", componentPattern, nameWords)
	if ofFile := OpName(n.File); name != "" && name != ofFile {
		o.fail("name", "give the Op and its file the same name", "is %q, but the file is named %q", name, ofFile)
	} else if reservedOp.MatchString(name) {
		o.fail("name", "rename the Op", "%q is reserved for chant's own gates", name)
	}
	r.op = &Op{Name: name, Overview: o.text("overview"), Component: &Component{Name: name, File: n.File, Line: n.Line, Node: n}}
	o.required("phases", "give at least one phase with its steps")
	o.nonEmpty("phases", "give at least one phase with its steps")
	for i, item := range o.fewer("phases", maxOpItems) {
		r.phase(item, fmt.Sprintf("phases[%d]", i))
	}
	// Stop after a pass that found problems, because the next would only repeat them.
	for _, pass := range []func(int){r.checkNames, r.link, r.checkApply} {
		if err := r.problems.Err(); err != nil {
			return nil, err
		}
		for i := range r.op.Steps {
			pass(i)
		}
	}
	if err := r.problems.Err(); err != nil {
		return nil, err
	}
	return r.op, nil
}

func (r *opReader) phase(n *Node, field string) {
	o, ok := r.object(n, field, false, "phase", "steps", "parallel")
	if !ok {
		return
	}
	p := DeployPhase{Line: n.Line, Parallel: o.boolean("parallel", false)}
	p.Name = o.requiredName("phase", phaseNamePattern, "words of letters, digits, dashes and underscores, starting with a letter")
	o.required("steps", "give at least one step")
	o.nonEmpty("steps", "give at least one step")
	for i, item := range o.list("steps") {
		if len(r.op.Steps) == maxOpItems {
			o.fail("steps", "split the Op", "an Op has at most %d steps", maxOpItems)
			break
		}
		if s, ok := r.step(item, fmt.Sprintf("%s.steps[%d]", field, i)); ok {
			p.Steps = append(p.Steps, s)
		}
	}
	r.op.Component.Deploy = append(r.op.Component.Deploy, p)
}

func (r *opReader) step(n *Node, field string) (Step, bool) {
	if !r.is(n, Object, field) {
		return Step{}, false
	}
	o, kinds := object{r.reader, n, field}, slices.Sorted(maps.Keys(opKinds))
	o.required("kind", "use one of "+strings.Join(kinds, ", "))
	s := OpStep{Step: Step{Kind: o.text("kind"), Input: n, File: n.File, Line: n.Line}}
	kind, known := opKinds[s.Kind]
	if !known {
		if s.Kind != "" {
			o.oneOf("kind", kinds...)
		}
		return Step{}, false
	}
	r.object(n, field, false, slices.Concat([]string{"kind", "id"}, kind.required, kind.optional)...)
	for _, name := range kind.required {
		o.required(name, fmt.Sprintf("a %s step needs %s", s.Kind, strings.Join(kind.required, ", ")))
	}
	s.ID, s.Env, s.Lexicon = o.name("id", opIDPattern, opIDWords), o.name("env", envPattern, envWords), o.name("lexicon", phasePattern, phaseWords)
	s.Member = o.checked("root", badRootName) + o.checked("member", badRootName)
	relative := func(p string) string { return badDir(p, true) }
	s.Cwd, s.PlanFile = o.checked("cwd", relative), o.checked("file", relative)
	s.Planner = o.checked("planner", func(p string) string {
		if p == "chant" || p == "warden" {
			return ""
		}
		return "use chant or warden; a Terraform root needs a terraformPlan step"
	})
	if s.Kind == OpGate {
		s.Gate = &GateStep{Name: o.name("gate", gatePattern, gateWords), Timeout: defaultGateTimeout, Description: o.text("description")}
		if t := o.text("timeout"); t != "" {
			s.Gate.Timeout, known = ParseDuration(t)
			if !known {
				o.fail("timeout", "write a duration, such as 48h or 1h30m", "%q is not a duration", t)
			}
		}
	}
	r.op.Steps, r.objects = append(r.op.Steps, s), append(r.objects, o)
	return s.Step, true
}

// checked reads an optional string. check returns advice for a bad one.
func (o object) checked(name string, check func(string) string) string {
	s := o.text(name)
	if s != "" && check(s) != "" {
		o.fail(name, check(s), "%q is not allowed", s)
	}
	return s
}

// checkNames refuses an id, a gate or a member that an earlier step has.
func (r *opReader) checkNames(i int) {
	s, o := r.op.Steps[i], r.objects[i]
	field := "member"
	if o.has("root") {
		field = "root"
	}
	for _, other := range r.op.Steps[:i] {
		switch applies := s.Kind == OpTerraformApply; {
		case s.ID != "" && s.ID == other.ID:
			o.fail("id", "give each step its own id", "%q is the id of the step at line %d too", s.ID, other.Line)
		case s.Gate != nil && other.Gate != nil && s.Gate.Name == other.Gate.Name:
			o.fail("gate", "give each gate its own name", "%q is the gate at line %d too", s.Gate.Name, other.Line)
		case s.Member != "" && s.Member == other.Member && applies == (other.Kind == OpTerraformApply):
			o.fail(field, "an Op plans and applies each member once", "%q is named by the step at line %d too", s.Member, other.Line)
		}
	}
}

// link resolves the references of a step.
func (r *opReader) link(i int) {
	o := r.objects[i]
	switch r.op.Steps[i].Kind {
	case OpCompose:
		o.nonEmpty("parts", "list the plans to compose")
		for k, item := range o.list("parts") {
			r.refer(i, item, fmt.Sprintf("%s[%d]", o.field("parts"), k), "changeSet", "part")
		}
	case OpGate:
		r.refer(i, o.node.Get("plan"), o.field("plan"), "digest", "planDigest")
	case OpTerraformApply:
		r.refer(i, o.node.Get("planFile"), o.field("planFile"), "planFile")
	}
}

// refer adds a reference, which must be to one of the wanted outputs of an earlier step.
func (r *opReader) refer(i int, n *Node, field string, wanted ...string) {
	if !r.is(n, String, field) {
		return
	}
	want := "write \"@ID." + strings.Join(wanted, "\" or \"@ID.") + "\""
	m := opReference.FindStringSubmatch(n.Text)
	if m == nil {
		r.fail(n.Line, field, want, "%q is not a reference", n.Text)
		return
	}
	from := slices.IndexFunc(r.op.Steps, func(s OpStep) bool { return s.ID == m[1] })
	if from < 0 {
		var ids []string
		for _, s := range r.op.Steps {
			if s.ID != "" {
				ids = append(ids, s.ID)
			}
		}
		r.fail(n.Line, field, r.instead(m[1], ids, "give the step that id"), "no step has the id %q", m[1])
		return
	}
	switch s, source := &r.op.Steps[i], r.op.Steps[from]; {
	case !slices.Contains(opKinds[source.Kind].outputs, m[2]):
		r.fail(n.Line, field, r.instead(m[2], opKinds[source.Kind].outputs, want), "the %s step %q has no output %q", source.Kind, m[1], m[2])
	case !slices.Contains(wanted, m[2]):
		r.fail(n.Line, field, want, "%q cannot be used here", n.Text)
	case !r.op.Before(from, i):
		r.fail(n.Line, field, "move this step to a later phase", "the step %q at line %d has not ended when this one starts", m[1], source.Line)
	case slices.Contains(s.Reads, from):
		r.fail(n.Line, field, "remove one of them", "%q is listed twice", n.Text)
	default:
		s.Reads = append(s.Reads, from)
	}
}

// checkApply refuses a terraformApply of another root's plan, or of one that nobody approves.
func (r *opReader) checkApply(i int) {
	s, o := r.op.Steps[i], r.objects[i]
	if s.Kind != OpTerraformApply {
		return
	}
	plan := r.op.Steps[s.Reads[0]]
	if plan.Member != s.Member {
		o.fail("planFile", "refer to the terraformPlan of this root", "is the plan of root %q, not of %q", plan.Member, s.Member)
		return
	}
	for gate := range i {
		if r.op.Binds(gate, i) {
			return
		}
	}
	o.fail("planFile", fmt.Sprintf(`put a gate before it whose plan is "@%s.planDigest", or the digest of a change set with "@%[1]s.changeSet"`, plan.ID),
		"no earlier gate binds this plan")
}
