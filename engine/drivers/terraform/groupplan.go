package terraform

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/composed"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
	"github.com/chant-bot/chant/engine/report"
)

// rootFile is the generated root in its directory, and kept in a run directory.
const rootFile = "main.tf"

// PlanGroup implements engine.Grouper. Whatever keeps a member out of the group is
// a fallback, also that the whole of it can't be planned; what the members' own
// plans would fail of then shows there.
func (g *Grouper) PlanGroup(ctx context.Context, t engine.GroupTarget, sink engine.Sink) (engine.PlannedGroup, error) {
	grp, err := g.open(ctx, t, "", sink)
	if err != nil {
		return engine.PlannedGroup{}, err
	}
	defer grp.close()
	defer func() { _ = os.RemoveAll(grp.stateDir()) }() // it holds the members' states
	all := make([]*surveyed, len(grp.members))
	err = grp.each(func(m *member) error {
		if f := grp.misfit(m); f != nil {
			all[m.at] = &surveyed{fallback: f}
			return nil
		}
		s, err := grp.survey(ctx, m)
		all[m.at] = s
		return err
	})
	if err = cmp.Or(context.Cause(ctx), err); err != nil { // an interruption is not a fallback
		return engine.PlannedGroup{}, err
	}
	p := engine.PlannedGroup{Target: t, Engine: grp.root.tf.engine, File: filepath.Join(t.RunDir, planFile)}
	if fallbacks := grp.together(all); len(fallbacks) > 0 {
		return engine.PlannedGroup{Target: t, Fallbacks: fallbacks}, nil
	}
	fallback, err := grp.prepare(ctx, all)
	if err == nil && fallback == nil {
		fallback, err = grp.plan(ctx, &p, all)
	}
	if err = cmp.Or(context.Cause(ctx), err); err != nil {
		return engine.PlannedGroup{}, err
	}
	if fallback != nil {
		return engine.PlannedGroup{Target: t, Fallbacks: grp.dissolve(*fallback)}, nil
	}
	p.Root = grp.shownRoot(all)
	return p, nil
}

// misfit finds what excludes a member before anything runs.
func (grp *group) misfit(m *member) *engine.GroupFallback {
	switch {
	case m.Target.Root.Hooks.Any():
		return &engine.GroupFallback{Member: m.Target.Member, Kind: report.FallbackEngine, Reason: HooksRunAlone}
	case m.w == nil:
	case m.w.unit != nil:
		return &engine.GroupFallback{Member: m.Target.Member, Kind: report.FallbackEngine, Reason: UnitsRunAlone}
	case m.w.tf.engine != grp.root.tf.engine:
		return &engine.GroupFallback{Member: m.Target.Member, Kind: report.FallbackEngine,
			Reason: fmt.Sprintf("it uses %s, and %s uses %s", m.w.tf.engine, grp.members[0].Target.Member, grp.root.tf.engine)}
	case m.w.tf.config.HasEphemeral():
		return &engine.GroupFallback{Member: m.Target.Member, Kind: report.FallbackConfig,
			Reason: "it has an ephemeral variable, whose value a group would store in its plan"}
	}
	return nil
}

// dissolve is a fallback of one member, or of every one when it names none.
func (grp *group) dissolve(f engine.GroupFallback) []engine.GroupFallback {
	f.Reason = grp.readable(f.Reason)
	if f.Member != "" {
		return []engine.GroupFallback{f}
	}
	var all []engine.GroupFallback
	for _, m := range grp.members {
		f.Member = m.Target.Member
		all = append(all, f)
	}
	return sortedFallbacks(all)
}

// whole is a fallback of all members for what the tool said, or the error.
func whole(kind report.FallbackKind, err error) (*engine.GroupFallback, error) {
	if told, ok := errors.AsType[*engine.Told](err); ok {
		reason, _ := report.SplitAdvice(told.Error()) // the members may plan alone
		return &engine.GroupFallback{Kind: kind, Reason: reason}, nil
	}
	return nil, err
}

// prepare writes the generated root and the joined state, and initialises.
func (grp *group) prepare(ctx context.Context, all []*surveyed) (*engine.GroupFallback, error) {
	calls, fallback, err := grp.calls(all)
	if err != nil || fallback != nil {
		return fallback, err
	}
	text := composed.Root(calls)
	if err := grp.root.tf.runDir.WriteFile(rootFile, []byte(text), 0o600); err != nil {
		return nil, fmt.Errorf("saving the root of the group %s: %w", grp.t.Group, err)
	}
	var files []composed.LockFile
	joinable := make([]states.Member, len(all))
	for i, m := range grp.members {
		joinable[i] = all[i].joinable(m)
		if len(m.w.providers.pins) > 0 {
			files = append(files, composed.LockFile{Member: m.Target.Member, Text: m.w.providers.pins.Text(nil)})
		}
		grp.root.tf.secrets.values = append(append(grp.root.tf.secrets.values, secretsOf(all[i].state)...), m.w.tf.secrets.values...)
	}
	locks, err := composed.MergeLocks(files)
	if err != nil {
		return &engine.GroupFallback{Kind: report.FallbackProvider, Reason: err.Error()}, nil //nolint:nilerr // it is the fallback
	}
	grp.joined, err = states.Join(joinable)
	if err != nil {
		return &engine.GroupFallback{Kind: report.FallbackConfig, Reason: err.Error()}, nil //nolint:nilerr // as above
	}
	if err := errors.Join(grp.writeRoot([]byte(text), locks), grp.writeState(grp.joined)); err != nil {
		return nil, err
	}
	return whole(report.FallbackProvider, grp.root.backend.initialise(ctx, grp.sink))
}

// calls returns the module calls of the generated root.
func (grp *group) calls(all []*surveyed) ([]composed.Call, *engine.GroupFallback, error) {
	ids := map[string]string{}
	for _, m := range grp.members {
		ids[m.Target.Member] = m.id
	}
	var calls []composed.Call
	for i, m := range grp.members {
		for _, r := range m.Reads {
			output, _, _ := strings.Cut(r.Output, ".")
			if _, declared := grp.outputs(all, r.Member)[output]; !declared {
				return nil, &engine.GroupFallback{Member: m.Target.Member, Kind: report.FallbackReads, Reason: fmt.Sprintf("%s declares no output %s", r.Member, output)}, nil
			}
		}
		arguments, fallback := m.arguments(ids, all[i].config)
		if fallback != nil {
			return nil, fallback, nil
		}
		source, err := filepath.Rel(grp.root.tf.dir, m.w.tf.dir)
		if err != nil {
			return nil, nil, fmt.Errorf("finding root %s from its group: %w", m.w.tf.target.Root.Name, err)
		}
		call := composed.Call{ID: m.id, Source: filepath.ToSlash(source), Arguments: arguments, Outputs: all[i].config.Outputs}
		for _, name := range m.After {
			call.After = append(call.After, ids[name])
		}
		calls = append(calls, call)
	}
	return calls, nil, nil
}

// arguments are the expressions of the member's module call.
func (m *member) arguments(ids map[string]string, config composed.Config) (map[string]string, *engine.GroupFallback) {
	var arguments map[string]string
	given, err := m.given(ids)
	if err == nil {
		arguments, err = config.Arguments(given)
	}
	if read, ok := errors.AsType[*composed.ReadError](err); ok {
		return nil, &engine.GroupFallback{Member: m.Target.Member, Kind: report.FallbackReads, Reason: read.Error()}
	}
	if err != nil {
		return nil, &engine.GroupFallback{Member: m.Target.Member, Kind: report.FallbackPlan, Reason: err.Error()}
	}
	return arguments, nil
}

// given is what the member's variables would get in a root of its own.
func (m *member) given(ids map[string]string) (composed.Given, error) {
	given := composed.Given{Env: m.w.tf.env.pairs, Vars: m.Target.Vars}
	for _, r := range m.Reads {
		given.Reads = append(given.Reads, composed.Read{Call: ids[r.Member], Output: r.Output, Path: r.Path})
	}
	names, err := tffiles.Names(os.DirFS(m.w.tf.dir), ".")
	if err != nil {
		return composed.Given{}, fmt.Errorf("looking for the variables of root %s: %w", m.w.tf.target.Root.Name, err)
	}
	names = tffiles.VarFiles(names)
	for i, name := range append(names, m.Target.Root.VarFiles...) {
		text, found, err := readSmall(m.w.tf.tree, filepath.Join(m.w.tf.rel, filepath.FromSlash(name)))
		if err != nil || !found && i >= len(names) {
			return composed.Given{}, fmt.Errorf("reading the variables %s of root %s: %w", name, m.w.tf.target.Root.Name, err)
		}
		if found {
			given.Files = append(given.Files, composed.File{Name: name, Text: text})
		}
	}
	return given, nil
}

// writeRoot puts the generated root in place.
func (grp *group) writeRoot(text, locks []byte) error {
	w := grp.root
	err := w.tf.tree.WriteFile(filepath.Join(w.tf.rel, rootFile), text, 0o644)
	if err == nil && len(locks) > 0 {
		err = w.tf.tree.WriteFile(filepath.Join(w.tf.rel, lockFileName), locks, 0o644)
	}
	if err != nil {
		return fmt.Errorf("writing the root of the group %s: %w", grp.t.Group, err)
	}
	return nil
}

// writeState puts the joined state where the tool finds it, in a directory that no
// run has used.
func (grp *group) writeState(joined digest.Value) error {
	err := errors.Join(os.RemoveAll(grp.stateDir()), grp.makeStateDir())
	if err == nil {
		err = os.WriteFile(grp.statePath(), []byte(joined.String()), 0o600)
	}
	if err != nil {
		return fmt.Errorf("writing the joined state of the group %s: %w", grp.t.Group, err)
	}
	return nil
}

// plan plans the generated root and takes its plan apart.
func (grp *group) plan(ctx context.Context, p *engine.PlannedGroup, all []*surveyed) (*engine.GroupFallback, error) {
	w := grp.root
	before, err := w.handover.beforePlan(ctx)
	if err != nil {
		return nil, err
	}
	for _, m := range grp.members {
		if m.downloads, err = w.tf.modules().downloadedModules(m.id + "."); err != nil {
			return nil, fmt.Errorf("reading the modules of root %s: %w", m.Target.Member, err)
		}
		m.downloads = append(m.downloads, m.w.providers.installedProviders()...)
	}
	w.startReuse(grp.members[0].Target.Reuse, w.tf.modules().modulesByKey, func() (digest.Value, error) { return grp.joined, nil })
	made, err := grp.planInOrder(ctx)
	if err != nil {
		return whole(report.FallbackPlan, err)
	}
	p.NoChanges, p.Hash = made.noChanges, made.hash
	var h handover
	h.noteGenerated(made.json)
	if err := w.handover.afterPlan(before, h); err != nil {
		return nil, err
	}
	if err = grp.describe(ctx, p, made, all); err == nil {
		readsSecrets := slices.ContainsFunc(grp.members, func(m *member) bool { return grp.hides[m.Target.Member] })
		w.offerText(ctx, "", made, readsSecrets, grp.names, grp.sink)
	}
	return whole(report.FallbackPlan, err)
}

// describe fills in what the plan JSON says of each member.
func (grp *group) describe(ctx context.Context, p *engine.PlannedGroup, made madePlan, all []*surveyed) error {
	plan := made.json
	ids := make([]string, len(grp.members))
	for i, m := range grp.members {
		ids[i] = m.id
	}
	own, err := plans.GroupPlans(plan, ids)
	if err != nil {
		return engine.Tell(fmt.Errorf("reading the plan of the group %s: %w", grp.t.Group, err))
	}
	byName := map[string]digest.Value{}
	for i, m := range grp.members {
		own[i] = plans.Volatile(own[i], m.Target.Root.Volatile)
		byName[m.Target.Member] = own[i]
	}
	if p.Digest, err = plans.GroupDigest(grp.t.Group, byName); err != nil {
		return engine.Tell(err)
	}
	grp.hides = grp.hidden(all)
	known := grp.memberSecrets(made.secrets, own)
	upstream := map[string]passedOn{}
	for i, m := range grp.members { // each after those it reads
		f := m.inflow(plan, upstream)
		r := planReader{
			target: m.Target, options: plans.Options{Planner: m.w.tf.planner, Scope: m.Target.Root.Workspace},
			digest: p.Digest, downloads: m.downloads, schemas: made.schemas, secrets: known[i], binder: grp.root.binder(ctx, m.Target, f),
		}
		if grp.hides[m.Target.Member] {
			f.SecretVariables = f.SecretVariables || slices.ContainsFunc(m.Reads, func(read engine.GroupRead) bool { return grp.hides[read.Member] })
			r.exposures = sync.OnceValue(func() plans.Exposures { return f.exposures(all[i].state) })
		}
		upstream[m.Target.Member] = passedOnBy(own[i], r, all[i].config.Outputs)
		planned, err := r.describeMember(own[i], p.NoChanges)
		if err != nil {
			return engine.Tell(fmt.Errorf("reading the plan of root %s: %w", m.w.tf.target.Root.Name, err))
		}
		if planned.State, err = stateDigest(all[i].state); err != nil {
			return err
		}
		planned.Warnings = slices.Concat(grp.warningsOf(m), planned.Warnings)
		m.judgeCredentials(&planned, plan, own[i])
		planned.Details.CloudReadAt = grp.root.reuse.earlierRead(made)
		stored := plans.StoredIn(all[i].state)
		planned.Place, planned.Stored = all[i].place, plans.StoredBefore(own[i], stored.Lineage)
		planned.Stored.Empty, planned.Stored.Locks = stored.Empty, m.w.backend.locksState()
		p.Members = append(p.Members, planned)
	}
	return nil
}

// outputs are what a member declares, by name, and whether it is sensitive.
func (grp *group) outputs(all []*surveyed, name string) map[string]bool {
	at := slices.IndexFunc(grp.members, func(m *member) bool { return m.Target.Member == name })
	return all[at].config.Outputs // a member is read by members only
}

// hidden are the members whose attributes may show a secret: one reads a sensitive
// output, or anything of another that does and may hand it on unmarked.
func (grp *group) hidden(all []*surveyed) map[string]bool {
	hidden := map[string]bool{}
	for _, m := range grp.members { // each after those it reads
		hidden[m.Target.Member] = len(m.Target.Secrets) > 0 || slices.ContainsFunc(m.Reads, func(r engine.GroupRead) bool {
			output, _, _ := strings.Cut(r.Output, ".")
			return hidden[r.Member] || grp.outputs(all, r.Member)[output]
		})
	}
	return hidden
}

// memberSecrets divides those of the group's plan. Each member gets the ones that it would have by itself: its
// own, and those in the outputs of the members that it reads.
func (grp *group) memberSecrets(all []secrets.Secret, memberPlans []digest.Value) [][]secrets.Secret {
	own := make([][]secrets.Secret, len(grp.members))
	inOutputs := map[string][]string{}
	for i, m := range grp.members { // each after those it reads
		own[i] = secrets.InPlan(memberPlans[i])
		for _, s := range all {
			if address, isOwn := strings.CutPrefix(s.Address, "module."+m.id+"."); isOwn {
				s.Address = address
				own[i] = append(own[i], s)
			}
		}
		inOutputs[m.Target.Member] = secrets.Copies(own[i])(memberPlans[i].Get("output_changes"))
		for _, read := range m.Reads {
			own[i] = append(own[i], asSecrets("", inOutputs[read.Member])...)
		}
	}
	return own
}

// describeMember returns what reviewers see of one member's part of a group's plan.
func (r planReader) describeMember(plan digest.Value, noChanges bool) (engine.PlannedMember, error) {
	read := engine.Planned{NoChanges: noChanges || plans.Unchanged(plan)}
	if err := r.read(plan, &read); err != nil {
		return engine.PlannedMember{}, err
	}
	planned := engine.PlannedMember{
		Member: r.target.Member, NoChanges: read.NoChanges, Part: read.Part, Moves: read.Moves, Outputs: read.Outputs, Details: read.Details,
		Evidence: read.Evidence, Warnings: read.Warnings, Code: read.Code, Unhidden: read.Unhidden,
	}
	for _, e := range planned.Part.Entries {
		if e.Action != changeset.NoOp && e.Action != changeset.Read {
			planned.Changes = append(planned.Changes, engine.PlannedChange{Address: e.Address, Action: e.Action})
		}
	}
	for _, name := range plans.ChangedOutputs(plan) {
		planned.Changes = append(planned.Changes, engine.PlannedChange{Address: states.OutputAddress(name), Action: changeset.Update})
	}
	return planned, nil
}

// judgeCredentials adds what follows from the difference between the plan and apply credentials.
func (m *member) judgeCredentials(planned *engine.PlannedMember, whole, own digest.Value) {
	p := engine.Planned{NoChanges: planned.NoChanges, Evidence: planned.Evidence, Details: planned.Details, Warnings: planned.Warnings}
	m.w.denyStoredVariables(&p)
	judgeIdentities(&p, identityPlaces(m.Target, m.w.planIdentityUses().Identities, whole, own))
	planned.Evidence = p.Evidence
	planned.Details = p.Details
	planned.Warnings = p.Warnings
}

// restoreRoot puts the root that was planned in place.
func (grp *group) restoreRoot() error {
	text, err := grp.root.tf.runDir.ReadFile(rootFile)
	if err == nil {
		err = grp.writeRoot(bytes.Clone(text), nil)
	}
	if err != nil {
		return fmt.Errorf("restoring the root of the group %s: %w", grp.t.Group, err)
	}
	return nil
}
