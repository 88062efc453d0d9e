package group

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
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/composed"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/handover"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/hooks"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/planner"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/review"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/terragrunt"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
	"github.com/chant-bot/chant/engine/report"
)

// rootFile is the generated root in its directory, and kept in a run directory.
const rootFile = "main.tf"

// PlanGroup implements engine.Grouper. A member that cannot be in the group is returned as a fallback, to be planned
// alone. If the group's plan fails, every member falls back, so that its own plan shows the error.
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
			all[m.index] = &surveyed{fallback: f}
			return nil
		}
		s, err := grp.survey(ctx, m)
		all[m.index] = s
		return err
	})
	if err = cmp.Or(context.Cause(ctx), err); err != nil { // do not mistake a cancelled init for a member that must be planned alone
		return engine.PlannedGroup{}, err
	}
	p := engine.PlannedGroup{Target: t, Engine: grp.root.TF.Engine, File: filepath.Join(t.RunDir, layout.PlanFile)}
	if fallbacks := grp.conflicts(all); len(fallbacks) > 0 {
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

// misfit returns a reason to exclude a member that is known before init, or nil.
func (grp *group) misfit(m *member) *engine.GroupFallback {
	switch {
	case m.Target.Root.Hooks.Any():
		return &engine.GroupFallback{Member: m.Target.Member, Kind: report.FallbackEngine, Reason: hooks.HooksRunAlone}
	case m.w == nil:
	case m.w.Unit != nil:
		return &engine.GroupFallback{Member: m.Target.Member, Kind: report.FallbackEngine, Reason: terragrunt.UnitsRunAlone}
	case m.w.TF.Engine != grp.root.TF.Engine:
		return &engine.GroupFallback{Member: m.Target.Member, Kind: report.FallbackEngine,
			Reason: fmt.Sprintf("it uses %s, and %s uses %s", m.w.TF.Engine, grp.members[0].Target.Member, grp.root.TF.Engine)}
	case m.w.TF.RootConfig.HasEphemeral():
		return &engine.GroupFallback{Member: m.Target.Member, Kind: report.FallbackConfig,
			Reason: "it has an ephemeral variable, whose value a group would store in its plan"}
	}
	return nil
}

// dissolve returns the fallback f for the member that it names, or a copy for every member if it names none.
func (grp *group) dissolve(f engine.GroupFallback) []engine.GroupFallback {
	f.Reason = grp.withMemberNames(f.Reason)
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

// fallbackForAll turns an error that is meant for the user into a fallback of all members. It returns any other
// error as it is.
func fallbackForAll(kind report.FallbackKind, err error) (*engine.GroupFallback, error) {
	if told, ok := errors.AsType[*engine.Told](err); ok {
		reason, _ := report.SplitAdvice(told.Error()) // its advice may not apply to a member alone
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
	if err := grp.root.TF.RunDir.WriteFile(rootFile, []byte(text), 0o600); err != nil {
		return nil, fmt.Errorf("saving the root of the group %s: %w", grp.t.Group, err)
	}
	var files []composed.LockFile
	joinable := make([]states.Member, len(all))
	for i, m := range grp.members {
		joinable[i] = all[i].joinable(m)
		if len(m.w.Providers.Pins) > 0 {
			files = append(files, composed.LockFile{Member: m.Target.Member, Text: m.w.Providers.Pins.Text(nil)})
		}
		grp.root.TF.Secrets.Values = append(append(grp.root.TF.Secrets.Values, secrets.InStateOutputs(all[i].state)...), m.w.TF.Secrets.Values...)
	}
	locks, err := composed.MergeLocks(files)
	if err != nil {
		return &engine.GroupFallback{Kind: report.FallbackProvider, Reason: err.Error()}, nil //nolint:nilerr // the fallback reports it
	}
	grp.joined, err = states.Join(joinable)
	if err != nil {
		return &engine.GroupFallback{Kind: report.FallbackConfig, Reason: err.Error()}, nil //nolint:nilerr // the fallback reports it
	}
	if err := errors.Join(grp.writeRoot([]byte(text), locks), grp.writeState(grp.joined)); err != nil {
		return nil, err
	}
	return fallbackForAll(report.FallbackProvider, grp.root.Backend.InitUnchecked(ctx, grp.sink))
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
		source, err := filepath.Rel(grp.root.TF.Dir, m.w.TF.Dir)
		if err != nil {
			return nil, nil, fmt.Errorf("finding root %s from its group: %w", m.w.TF.Target.Root.Name, err)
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

// given returns the values that the member's variables would get if it were planned alone.
func (m *member) given(ids map[string]string) (composed.Given, error) {
	given := composed.Given{Env: m.w.TF.Env.Pairs, Vars: m.Target.Vars}
	for _, r := range m.Reads {
		given.Reads = append(given.Reads, composed.Read{Call: ids[r.Member], Output: r.Output, Path: r.Path})
	}
	names, err := tffiles.Names(os.DirFS(m.w.TF.Dir), ".")
	if err != nil {
		return composed.Given{}, fmt.Errorf("looking for the variables of root %s: %w", m.w.TF.Target.Root.Name, err)
	}
	names = tffiles.VarFiles(names)
	for i, name := range append(names, m.Target.Root.VarFiles...) {
		text, found, err := safefile.ReadSmall(m.w.TF.Tree, filepath.Join(m.w.TF.Rel, filepath.FromSlash(name)))
		optional := i < len(names) // one that Terraform loads by itself
		missing := !found && !optional
		if err != nil || missing {
			return composed.Given{}, fmt.Errorf("reading the variables %s of root %s: %w", name, m.w.TF.Target.Root.Name, err)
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
	err := w.TF.Tree.WriteFile(filepath.Join(w.TF.Rel, rootFile), text, 0o644)
	if err == nil && len(locks) > 0 {
		err = w.TF.Tree.WriteFile(filepath.Join(w.TF.Rel, layout.LockFileName), locks, 0o644)
	}
	if err != nil {
		return fmt.Errorf("writing the root of the group %s: %w", grp.t.Group, err)
	}
	return nil
}

// writeState writes the joined state into a new directory, where the generated root's backend reads it.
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

// plan plans the generated root, and splits the plan by member.
func (grp *group) plan(ctx context.Context, p *engine.PlannedGroup, all []*surveyed) (*engine.GroupFallback, error) {
	w := grp.root
	before, err := w.Handover.BeforePlan(ctx)
	if err != nil {
		return nil, err
	}
	for _, m := range grp.members {
		m.downloads, err = w.TF.Modules().Downloads(m.id + ".")
		if err != nil {
			return nil, fmt.Errorf("reading the modules of root %s: %w", m.Target.Member, err)
		}
		m.downloads = append(m.downloads, m.w.Providers.Downloads()...)
	}
	w.StartReuse(grp.members[0].Target.Reuse, w.TF.Modules().ByKey, func() (digest.Value, error) { return grp.joined, nil })
	made, err := grp.planInOrder(ctx)
	if err != nil {
		return fallbackForAll(report.FallbackPlan, err)
	}
	p.NoChanges = made.NoChanges
	p.Hash = made.Hash
	var h handover.Record
	h.NoteGenerated(made.JSON)
	if err := w.Handover.AfterPlan(before, h); err != nil {
		return nil, err
	}
	if err = grp.describe(ctx, p, made, all); err == nil {
		readsSecrets := slices.ContainsFunc(grp.members, func(m *member) bool { return grp.readsSecret[m.Target.Member] })
		w.OfferText(ctx, "", made, readsSecrets, grp.names, grp.sink)
	}
	return fallbackForAll(report.FallbackPlan, err)
}

// describe adds each member's part of the plan to p.
func (grp *group) describe(ctx context.Context, p *engine.PlannedGroup, made planner.Plan, all []*surveyed) error {
	plan := made.JSON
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
	p.Digest, err = plans.GroupDigest(grp.t.Group, byName)
	if err != nil {
		return engine.Tell(err)
	}
	grp.readsSecret = grp.secretReaders(all)
	known := grp.memberSecrets(made.Secrets, own)
	upstream := map[string]review.Upstream{}
	for i, m := range grp.members { // members are in dependency order
		f := m.inflow(plan, upstream)
		r := review.Reader{
			Target: m.Target, Options: plans.Options{Planner: m.w.TF.Planner, Scope: m.Target.Root.Workspace},
			Digest: p.Digest, Downloads: m.downloads, Schemas: made.Schemas, Secrets: known[i], Binder: grp.root.Binder(ctx, m.Target, f),
			Timestamp: tfjson.TextAt(plan, "timestamp"), Modules: m.w.TF.Modules().ByKey,
		}
		if grp.readsSecret[m.Target.Member] {
			f.SecretVariables = f.SecretVariables || slices.ContainsFunc(m.Reads, func(read engine.GroupRead) bool { return grp.readsSecret[read.Member] })
			r.Exposures = sync.OnceValue(func() plans.Exposures { return f.Exposures(all[i].state) })
		}
		upstream[m.Target.Member] = review.NewUpstream(own[i], r, all[i].config.Outputs)
		planned, err := r.DescribeMember(own[i], p.NoChanges)
		if err != nil {
			return engine.Tell(fmt.Errorf("reading the plan of root %s: %w", m.w.TF.Target.Root.Name, err))
		}
		planned.State, err = tfjson.StateDigest(all[i].state)
		if err != nil {
			return err
		}
		planned.Warnings = slices.Concat(grp.warningsOf(m), planned.Warnings)
		m.judgeCredentials(&planned, plan, own[i])
		planned.Details.CloudReadAt = grp.root.Reuse.EarlierRead(made)
		stored := plans.StoredIn(all[i].state)
		planned.Place = all[i].place
		planned.Stored = plans.StoredBefore(own[i], stored.Lineage)
		planned.Stored.Empty = stored.Empty
		planned.Stored.Locks = m.w.Backend.LocksState()
		p.Members = append(p.Members, planned)
	}
	return nil
}

// outputs returns the outputs that a member declares, and whether each is sensitive.
func (grp *group) outputs(all []*surveyed, name string) map[string]bool {
	at := slices.IndexFunc(grp.members, func(m *member) bool { return m.Target.Member == name })
	return all[at].config.Outputs // checkGroup has verified the name
}

// secretReaders returns the members whose values may derive from a secret. Such a member reads a sensitive
// output, or any output of another such member.
func (grp *group) secretReaders(all []*surveyed) map[string]bool {
	hidden := map[string]bool{}
	for _, m := range grp.members { // members are in dependency order
		hidden[m.Target.Member] = len(m.Target.Secrets) > 0 || slices.ContainsFunc(m.Reads, func(r engine.GroupRead) bool {
			output, _, _ := strings.Cut(r.Output, ".")
			return hidden[r.Member] || grp.outputs(all, r.Member)[output]
		})
	}
	return hidden
}

// memberSecrets divides the secrets of the group's plan. Each member gets those that it would have alone: its
// own, and those in the outputs that it reads.
func (grp *group) memberSecrets(all []secrets.Secret, memberPlans []digest.Value) [][]secrets.Secret {
	own := make([][]secrets.Secret, len(grp.members))
	inOutputs := map[string][]string{}
	for i, m := range grp.members { // members are in dependency order
		own[i] = secrets.InPlan(memberPlans[i])
		for _, s := range all {
			if address, isOwn := strings.CutPrefix(s.Address, "module."+m.id+"."); isOwn {
				s.Address = address
				own[i] = append(own[i], s)
			}
		}
		inOutputs[m.Target.Member] = secrets.Copies(own[i])(memberPlans[i].Get("output_changes"))
		for _, read := range m.Reads {
			own[i] = append(own[i], secrets.FromTexts("", inOutputs[read.Member])...)
		}
	}
	return own
}

// judgeCredentials adds the denials and warnings that result from planning and applying with different
// credentials.
func (m *member) judgeCredentials(planned *engine.PlannedMember, whole, own digest.Value) {
	p := engine.Planned{NoChanges: planned.NoChanges, Evidence: planned.Evidence, Details: planned.Details, Warnings: planned.Warnings}
	m.w.DenyStoredVariables(&p)
	review.JudgeIdentities(&p, review.IdentityPlaces(m.Target, m.w.PlanIdentityUses().Identities, whole, own))
	planned.Evidence = p.Evidence
	planned.Details = p.Details
	planned.Warnings = p.Warnings
}

// restoreRoot writes the generated root that the plan saved.
func (grp *group) restoreRoot() error {
	text, err := grp.root.TF.RunDir.ReadFile(rootFile)
	if err == nil {
		err = grp.writeRoot(bytes.Clone(text), nil)
	}
	if err != nil {
		return fmt.Errorf("restoring the root of the group %s: %w", grp.t.Group, err)
	}
	return nil
}

// planInOrder plans the generated root. If a member and one that it depends on both destroy something, it plans
// again with a state that makes the dependent go first.
func (grp *group) planInOrder(ctx context.Context) (planner.Plan, error) {
	w := grp.root
	warnings := w.TF.Warnings
	made, err := w.SavePlan(ctx, layout.PlanFile, grp.sink)
	if err != nil {
		return made, err
	}
	order := plans.DestroyOrder(made.JSON, grp.upstream())
	if len(order) == 0 {
		return made, nil
	}
	w.TF.Secrets.Log(grp.sink, "chant: planning again, so that dependent roots destroy first")
	w.TF.Warnings = warnings
	if err := errors.Join(w.TF.Private.RemoveAll(layout.SavedPlan), w.TF.RunDir.RemoveAll(layout.PlanFile), grp.writeState(states.Depend(grp.joined, order))); err != nil {
		return planner.Plan{}, fmt.Errorf("ordering the destroys of the group %s: %w", grp.t.Group, err)
	}
	return w.SavePlan(ctx, layout.PlanFile, grp.sink)
}

// upstream lists, by ID, the members that each one depends on, directly or not.
func (grp *group) upstream() map[string][]string {
	ids := map[string]string{}
	upstream := map[string][]string{}
	for _, m := range grp.members { // members are in dependency order
		ids[m.Target.Member] = m.id
		names := slices.Clone(m.After)
		for _, r := range m.Reads {
			names = append(names, r.Member)
		}
		var all []string
		for _, name := range names {
			all = append(append(all, ids[name]), upstream[ids[name]]...)
		}
		upstream[m.id] = slices.Compact(slices.Sorted(slices.Values(all)))
	}
	return upstream
}

// shownRoot returns the generated root without the arguments that may hold a secret.
func (grp *group) shownRoot(all []*surveyed) string {
	calls, _, _ := grp.calls(all) // this succeeded for the plan
	var header strings.Builder
	header.WriteString("# Generated by chant for inspection. It has no state; do not apply it.\n")
	for i, call := range calls {
		m := grp.members[i]
		fmt.Fprintf(&header, "# module.%s is root %q.\n", call.ID, m.Target.Member)
		for name, value := range call.Arguments {
			fromEnv := slices.ContainsFunc(m.w.TF.Env.Pairs, func(pair string) bool { return strings.HasPrefix(pair, "TF_VAR_"+name+"=") })
			if fromEnv || len(m.Target.Secrets) > 0 || m.w.TF.RootConfig.Variables[name].Secret() || exec.Mask(value, grp.root.TF.Secrets.Values) != value {
				call.Arguments[name] = "null # not shown"
			}
		}
	}
	return header.String() + composed.Root(calls)
}

// inflow returns what a member gets from other roots, inside and outside the group. upstream has the earlier
// members, by name.
func (m *member) inflow(plan digest.Value, upstream map[string]review.Upstream) review.Inflow {
	f := review.NewInflow(m.Target, plan, "module."+m.id+".", sync.OnceValue(m.w.TF.Modules().References))
	f.Outputs = slices.Clone(f.Outputs)
	for _, read := range m.Reads {
		i := slices.IndexFunc(f.Outputs, func(r engine.Received) bool { return slices.Equal(r.Path, read.Path) })
		if i < 0 {
			i = len(f.Outputs)
			f.Outputs = append(f.Outputs, engine.Received{Name: read.Member + "." + read.Output, Path: read.Path, Secrecy: engine.MaybeSecret})
		}
		f.Outputs[i] = upstream[read.Member].Complete(f.Outputs[i], read.Output)
	}
	return f
}
