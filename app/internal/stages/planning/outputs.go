package planning

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/app/internal/stages/planning/upstream"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// Outputs reads the current outputs of steps, and caches them. It always asks the step's driver, and never a record of
// an earlier apply.
type Outputs struct {
	session *Session
	paths   *upstream.SecretPaths

	mu    sync.Mutex
	steps map[stepref.ID]func() (upstream.Outputs, error)
	// load reads the outputs of a step that is not cached yet.
	load func(context.Context, stepref.Ref) (upstream.Outputs, error)
}

// Outputs returns an empty cache that reads with the session's credentials.
func (s *Session) Outputs() *Outputs {
	declared := func(root project.Root) (map[string]bool, error) { return s.in.declaredOutputs(s.driver, root) }
	o := &Outputs{session: s, paths: upstream.NewSecretPaths(s.in.Project.Roots, s.components, declared), steps: map[stepref.ID]func() (upstream.Outputs, error){}}
	o.load = o.read
	return o
}

// with returns a view of the outputs in which some steps have already applied their changes.
func (o *Outputs) with(changes map[stepref.ID]upstream.Outputs) *Outputs {
	load := func(ctx context.Context, ref stepref.Ref) (upstream.Outputs, error) {
		values, err := o.merged(ctx, []stepref.Ref{ref})
		if err != nil {
			return nil, err
		}
		maps.Copy(values, changes[ref.ID()])
		maps.DeleteFunc(values, func(_ string, out engine.Output) bool { return out.Value.IsAbsent() })
		return values, nil
	}
	return &Outputs{session: o.session, paths: o.paths, steps: map[stepref.ID]func() (upstream.Outputs, error){}, load: load}
}

// Applied replaces the cached outputs of a step that has just applied. If values is nil, they are read again when
// needed.
func (o *Outputs) Applied(ref stepref.Ref, values map[string]engine.Output) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.steps, ref.ID())
	if values != nil {
		o.steps[ref.ID()] = func() (upstream.Outputs, error) { return values, nil }
	}
}

// merged returns the outputs of steps; a later step wins.
func (o *Outputs) merged(ctx context.Context, refs []stepref.Ref) (upstream.Outputs, error) {
	all := upstream.Outputs{}
	for _, ref := range refs {
		o.mu.Lock()
		if o.steps[ref.ID()] == nil {
			o.steps[ref.ID()] = sync.OnceValues(func() (upstream.Outputs, error) { return o.load(ctx, ref) })
		}
		read := o.steps[ref.ID()]
		o.mu.Unlock()
		values, err := read()
		if err != nil {
			return nil, err
		}
		maps.Copy(all, values)
	}
	return all, nil
}

func (o *Outputs) read(ctx context.Context, ref stepref.Ref) (upstream.Outputs, error) {
	s := o.session
	if _, err := s.in.kinds.Of(ref.Step()); err != nil || ref.Step().IsCommand() {
		return nil, nil // gates, commands and unsupported steps have no outputs
	}
	if stepref.IsStateless(ref) && s.Scope.RemovalOf(ref) != nil {
		return nil, nil
	}
	if err := s.in.Open.Of(ref.Member()); err != nil {
		return nil, err
	}
	var u upstream.Values
	if ref.Step().RootOf() == "" && !ref.IsRollback() { // its fields, such as the region, may come from upstream outputs
		u = o.forStep(ctx, ref)
	}
	for _, read := range ref.OutputReads() {
		if err := u.Errs[read.Component]; err != nil {
			return nil, err
		}
	}
	values, missing, err := u.Resolve(ref.Step(), s.in.Env)
	// If a whole field such as the region has no value, the driver might read the outputs of the wrong stack.
	lacksField := ref.Step().RootOf() == "" && slices.ContainsFunc(missing, func(r project.Read) bool { return len(r.Path) == 1 })
	if err != nil || lacksField {
		return nil, err
	}
	driver, target, done, err := s.bind(ctx, ref, nil)
	defer done()
	if err != nil {
		return nil, err
	}
	target.Input = values
	target.Upstream = o.ofUnitDependencies(ctx, ref.Step().RootOf())
	var read upstream.Outputs
	err = runctl.Read(ctx, func(ctx context.Context) (err error) {
		read, err = driver.Outputs(ctx, target)
		return err
	})
	if err != nil {
		// Terragrunt cannot evaluate a unit before its dependencies have outputs. Report none, so that its readers wait too.
		if absent, _ := o.absentDependencies(ctx, ref.Step().RootOf()); absent.lacking && ctx.Err() == nil {
			return upstream.Outputs{}, nil
		}
		return nil, fmt.Errorf("reading the outputs of %s: %w", ref.Component.Name, err)
	}
	return read, nil
}

// of reads the outputs of components. It also reads the upstreams whose secrets those outputs may contain, in order to
// mark them.
func (o *Outputs) of(ctx context.Context, names ...string) upstream.Values {
	u := upstream.Values{Outputs: map[string]upstream.Outputs{}, Errs: map[string]error{}}
	var mu sync.Mutex
	parallel.Each(o.session.Parallel(), lists.Union(o.paths.Unread(names, nil), names), func(name string) {
		values, err := o.merged(ctx, stepref.All(o.session.components[name]))
		mu.Lock()
		defer mu.Unlock()
		u.Outputs[name] = values
		u.Errs[name] = err
	})
	u.Outputs = o.paths.Mark(names, u.Outputs, u.Errs)
	return u
}

// forReads reads the outputs of sources, which are components or phases of the step's own component.
func (o *Outputs) forReads(ctx context.Context, ref stepref.Ref, sources []string) upstream.Values {
	phases := slices.DeleteFunc(slices.Clone(sources), func(name string) bool { return !strings.HasPrefix(name, stepref.PhasePrefix) })
	names := lists.Without(sources, phases)
	if len(phases) > 0 { // also read the upstreams whose secrets a phase's outputs may contain
		names = lists.Union(names, o.paths.Unread([]string{ref.Component.Name}, nil))
	}
	u := o.of(ctx, names...)
	for _, phase := range phases {
		known := maps.Clone(u.Outputs)
		known[ref.Component.Name], u.Errs[phase] = o.merged(ctx, ref.StepsOfPhase(strings.TrimPrefix(phase, stepref.PhasePrefix)))
		u.Outputs[phase] = o.paths.Mark([]string{ref.Component.Name}, known, u.Errs)[ref.Component.Name]
	}
	return u
}

func (o *Outputs) forStep(ctx context.Context, ref stepref.Ref) upstream.Values {
	var sources []string
	for _, read := range ref.OutputReads() {
		sources = lists.Union(sources, []string{read.Component})
	}
	return o.forReads(ctx, ref, sources)
}

// Compare returns the inputs of a saved plan whose values have changed since, and the secrets among the current values.
// An input that had no value counts as changed.
func (o *Outputs) Compare(ctx context.Context, ref stepref.Ref, m *PlannedMember) (moved []run.InputRead, secrets []digest.Value, err error) {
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
		if err := u.Errs[read.From]; err != nil {
			return nil, nil, err
		}
		if now, changed := read.Moved(u.LookupAsText(read.From, read.Output)); changed {
			moved = append(moved, now)
		}
	}
	return moved, upstream.Secrets(o.session.Scope, ref, u), nil
}

// Public returns a component's outputs without those that are or contain a secret.
func (o *Outputs) Public(ctx context.Context, component string) (map[string]digest.Value, error) {
	u := o.of(ctx, component)
	maps.DeleteFunc(u.Outputs[component], func(_ string, out engine.Output) bool { return out.Sensitive || !out.Repeats.IsAbsent() })
	return upstream.PlainValues(u.Outputs[component]), u.Errs[component]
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
