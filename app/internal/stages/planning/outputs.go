package planning

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/app/internal/util/parallel"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// outputs are those of one step, phase or component, by name.
type outputs = map[string]engine.Output

// Outputs reads the current outputs of steps, once each. They never come from a stored record.
type Outputs struct {
	session *Session
	paths   *secretPaths

	mu    sync.Mutex
	steps map[stepID]func() (outputs, error)
	// load reads the outputs of a step that steps lacks.
	load func(context.Context, StepRef) (outputs, error)
}

// Outputs returns an empty cache that reads with the session's credentials.
func (s *Session) Outputs() *Outputs {
	o := &Outputs{session: s, paths: newSecretPaths(s.driver, s.in, s.components), steps: map[stepID]func() (outputs, error){}}
	o.load = o.read
	return o
}

// with returns the outputs as they will be once some steps have changed theirs.
func (o *Outputs) with(changes map[stepID]outputs) *Outputs {
	load := func(ctx context.Context, ref StepRef) (outputs, error) {
		values, err := o.merged(ctx, []StepRef{ref})
		if err != nil {
			return nil, err
		}
		maps.Copy(values, changes[ref.id()])
		maps.DeleteFunc(values, func(_ string, out engine.Output) bool { return out.Value.IsAbsent() })
		return values, nil
	}
	return &Outputs{session: o.session, paths: o.paths, steps: map[stepID]func() (outputs, error){}, load: load}
}

// Applied replaces the outputs of a step. With nil, they are read again when needed.
func (o *Outputs) Applied(ref StepRef, values map[string]engine.Output) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.steps, ref.id())
	if values != nil {
		o.steps[ref.id()] = func() (outputs, error) { return values, nil }
	}
}

// merged returns the outputs of steps; a later step wins.
func (o *Outputs) merged(ctx context.Context, refs []StepRef) (outputs, error) {
	all := outputs{}
	for _, ref := range refs {
		o.mu.Lock()
		if o.steps[ref.id()] == nil {
			o.steps[ref.id()] = sync.OnceValues(func() (outputs, error) { return o.load(ctx, ref) })
		}
		read := o.steps[ref.id()]
		o.mu.Unlock()
		values, err := read()
		if err != nil {
			return nil, err
		}
		maps.Copy(all, values)
	}
	return all, nil
}

func (o *Outputs) read(ctx context.Context, ref StepRef) (outputs, error) {
	s := o.session
	if _, err := s.in.kinds.Of(ref.Step()); err != nil || ref.Step().IsCommand() {
		return nil, nil // gates, commands and unsupported steps have no outputs
	}
	if IsStateless(ref) && s.in.scope.removalOf(ref) != nil {
		return nil, nil
	}
	if err := s.in.Open.Of(ref.Member()); err != nil {
		return nil, err
	}
	var u upstream
	if ref.Step().RootOf() == "" && !ref.IsRollback() { // an upstream output may name its target
		u = o.forStep(ctx, ref)
	}
	for _, read := range ref.outputReads() {
		if err := u.errs[read.Component]; err != nil {
			return nil, err
		}
	}
	values, missing, err := u.resolve(ref.Step(), s.in.Env)
	// Without one of its fields, the driver could read another target.
	if err != nil || ref.Step().RootOf() == "" && slices.ContainsFunc(missing, func(r project.Read) bool { return len(r.Path) == 1 }) {
		return nil, err
	}
	driver, target, done, err := s.bind(ctx, ref, nil)
	defer done()
	if err != nil {
		return nil, err
	}
	target.Input, target.Upstream = values, o.ofUnitsAbove(ctx, ref.Step().RootOf())
	var read outputs
	err = runctl.Read(ctx, func(ctx context.Context) (err error) {
		read, err = driver.Outputs(ctx, target)
		return err
	})
	if err != nil {
		// Terragrunt cannot evaluate a unit before its dependencies have outputs. Its readers wait with it.
		if absent, _ := o.absentDependencies(ctx, ref.Step().RootOf()); absent.lacking && ctx.Err() == nil {
			return outputs{}, nil
		}
		return nil, fmt.Errorf("reading the outputs of %s: %w", ref.Component.Name, err)
	}
	return read, nil
}

// upstream holds outputs, and failures to read them, by component or by phasePrefix and phase.
type upstream struct {
	values map[string]outputs
	errs   map[string]error
}

// phasePrefix tells a phase of the reader's own component from another component.
const phasePrefix = "@"

// of reads components, and those above them whose secrets they may pass on.
func (o *Outputs) of(ctx context.Context, names ...string) upstream {
	u := upstream{values: map[string]outputs{}, errs: map[string]error{}}
	var mu sync.Mutex
	parallel.Each(o.session.Parallel(), lists.Union(o.paths.unread(names, nil), names), func(name string) {
		values, err := o.merged(ctx, StepsOf(o.session.components[name]))
		mu.Lock()
		defer mu.Unlock()
		u.values[name], u.errs[name] = values, err
	})
	u.values = o.paths.mark(names, u.values, u.errs)
	return u
}

// forReads reads the components and phases that some of a step's reads come from.
func (o *Outputs) forReads(ctx context.Context, ref StepRef, sources []string) upstream {
	phases := slices.DeleteFunc(slices.Clone(sources), func(name string) bool { return !strings.HasPrefix(name, phasePrefix) })
	names := lists.Without(sources, phases)
	if len(phases) > 0 { // a phase may pass on a secret that the component read
		names = lists.Union(names, o.paths.unread([]string{ref.Component.Name}, nil))
	}
	u := o.of(ctx, names...)
	for _, phase := range phases {
		known := maps.Clone(u.values)
		known[ref.Component.Name], u.errs[phase] = o.merged(ctx, ref.stepsOfPhase(strings.TrimPrefix(phase, phasePrefix)))
		u.values[phase] = o.paths.mark([]string{ref.Component.Name}, known, u.errs)[ref.Component.Name]
	}
	return u
}

func (o *Outputs) forStep(ctx context.Context, ref StepRef) upstream {
	var sources []string
	for _, read := range ref.outputReads() {
		sources = lists.Union(sources, []string{read.Component})
	}
	return o.forReads(ctx, ref, sources)
}

// lookup follows a dot path into the outputs of a component or a phase.
func (u upstream) lookup(from, path string) (value digest.Value, sensitive bool) {
	outs := u.values[from]
	if strings.HasPrefix(from, phasePrefix) {
		for name, out := range outs {
			sensitive = sensitive || out.Sensitive && (path == "outputs" || strings.HasPrefix(path+".", "outputs."+name+"."))
		}
		return project.ValueAt(phaseValue(outs), path), sensitive
	}
	if path == project.AllOutputs && len(outs) > 0 {
		for _, out := range outs {
			sensitive = sensitive || out.Sensitive
		}
		return digest.ObjectOf(plainValues(outs)), sensitive
	}
	name, _, _ := strings.Cut(path, ".")
	return project.ValueAt(digest.ObjectOf(plainValues(outs)), path), outs[name].Sensitive
}

// lookupAsText is lookup for code that shows the value as it is. A value that repeats a secret is then sensitive too.
func (u upstream) lookupAsText(from, path string) (value digest.Value, sensitive bool) {
	value, sensitive = u.lookup(from, path)
	for _, out := range u.values[from] {
		sensitive = sensitive || !out.Repeats.IsAbsent() && containsSecret(value, []digest.Value{out.Repeats})
	}
	return value, sensitive
}

// resolve replaces a step's references by their values, and returns those that have none.
func (u upstream) resolve(step project.Step, env project.Env) (map[string]digest.Value, []project.Read, error) {
	in := project.Inputs{Outputs: map[string]map[string]digest.Value{}, Phases: map[string]digest.Value{}, Env: env.Name, Vars: env.Vars}
	for name, outs := range u.values {
		if phase, ok := strings.CutPrefix(name, phasePrefix); ok {
			in.Phases[phase] = phaseValue(outs)
		} else {
			in.Outputs[name] = plainValues(outs)
		}
	}
	values, missing, err := project.Resolve(step, in)
	for i, read := range missing {
		if read.Source == project.FromPhase {
			missing[i].Source, missing[i].Component = project.FromOutput, phasePrefix+read.Component
		}
	}
	return values, missing, err
}

func phaseValue(outs outputs) digest.Value {
	return digest.ObjectOf(map[string]digest.Value{"outputs": digest.ObjectOf(plainValues(outs))})
}

func plainValues(outs outputs) map[string]digest.Value {
	values := make(map[string]digest.Value, len(outs))
	for name, out := range outs {
		values[name] = out.Value
	}
	return values
}

// reads lists the values that a step is planned with, for the apply to compare.
func (u upstream) reads(ref StepRef) []run.InputRead {
	var out []run.InputRead
	for _, read := range ref.outputReads() {
		value, sensitive := u.lookupAsText(read.Component, read.Output)
		switch {
		case read.State == "":
			out = append(out, run.PlannedRead(read.Component, read.Output, value, sensitive))
		case u.errs[read.Component] == nil:
			out = append(out, run.StateRead(read.Component, read.Output, value, sensitive))
		}
	}
	return out
}

// Compare returns the reads of a saved plan whose values have changed, which includes all
// those of a hole, and the secrets among the current values.
func (o *Outputs) Compare(ctx context.Context, ref StepRef, m *PlannedMember) (moved []run.InputRead, secrets []digest.Value, err error) {
	var reads []run.InputRead
	for _, read := range m.Unknown {
		reads = append(reads, run.PlannedRead(read.Component, read.Output, digest.Value{}, false))
	}
	reads = append(slices.DeleteFunc(reads, m.AllowsAny), m.Reads...)
	var sources []string
	for _, read := range reads {
		sources = lists.Union(sources, []string{read.From})
	}
	u := o.forReads(ctx, ref, sources)
	for _, read := range reads {
		if err := u.errs[read.From]; err != nil {
			return nil, nil, err
		}
		if now, changed := read.Moved(u.lookupAsText(read.From, read.Output)); changed {
			moved = append(moved, now)
		}
	}
	return moved, o.session.in.scope.secrets(ref, u), nil
}

// Public returns a component's outputs without those that are or contain a secret.
func (o *Outputs) Public(ctx context.Context, component string) (map[string]digest.Value, error) {
	u := o.of(ctx, component)
	maps.DeleteFunc(u.values[component], func(_ string, out engine.Output) bool { return out.Sensitive || !out.Repeats.IsAbsent() })
	return plainValues(u.values[component]), u.errs[component]
}

// readBy returns the components whose outputs the named ones read, sorted.
func readBy(components map[string]*project.Component, names ...string) []string {
	read := map[string]bool{}
	for _, name := range names {
		for _, r := range components[name].Reads() {
			read[r.Component] = true
		}
	}
	return slices.Sorted(maps.Keys(read))
}
