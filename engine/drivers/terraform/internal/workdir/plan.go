package workdir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/backends"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/handover"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/modules"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/overlay"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/overlayplan"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/planner"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/reuse"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/review"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// Plan initialises the root and plans it, unless an earlier plan can be reused. t is the target as the caller gave it.
func (w *Workdir) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
	if err := w.Backend.Init(ctx, sink); err != nil {
		return engine.Planned{}, err
	}
	place, err := w.Backend.Location()
	if err != nil {
		return engine.Planned{}, err
	}
	p := engine.Planned{Target: t, Engine: w.TF.Engine, State: place}
	if err := w.Guard().Check(ctx); err != nil {
		return engine.Planned{}, err
	}
	if err := w.Backend.RefuseMigration(ctx); err != nil {
		return engine.Planned{}, err
	}
	downloads, err := w.downloads()
	if err != nil {
		return engine.Planned{}, err
	}
	if err := review.CheckStandIns(t, sync.OnceValue(w.TF.Modules().References)); err != nil {
		return engine.Planned{}, err
	}
	modules := sync.OnceValue(w.TF.Modules().ByKey)
	w.StartReuse(t.Reuse, modules, func() (digest.Value, error) { return w.stateToPlan(ctx) })
	key := w.Reuse.ReusableKey(p, modules, downloads)
	if earlier, reused := w.Reuse.ReusePlan(ctx, key, p, sink); reused {
		if !earlier.NoChanges {
			w.offerStoredText(ctx, reuse.TextKey(key, earlier), sink)
		}
		return earlier, nil
	}
	return w.planAnew(ctx, p, key, downloads, sink)
}

// stateToPlan returns the state of an initialised root. It reads the backend only if no earlier call has.
func (w *Workdir) stateToPlan(ctx context.Context) (digest.Value, error) {
	switch {
	case w.Reuse != nil:
		return w.Reuse.State, nil
	case w.Backend.NewWorkspace:
		return digest.Value{}, nil
	}
	return w.Backend.Pull(ctx)
}

// planAnew completes p with a new plan, and stores the result for reuse under key.
func (w *Workdir) planAnew(ctx context.Context, p engine.Planned, key string, downloads []plans.Download, sink engine.Sink) (engine.Planned, error) {
	t := p.Target
	uses := w.PlanIdentityUses()
	if w.Backend.NewWorkspace {
		defer func() { _ = w.TF.Tree.Remove(filepath.Join(w.TF.Rel, backends.EmptyBackendFile)) }()
		if err := w.Backend.UseEmptyState(ctx); err != nil {
			return engine.Planned{}, err
		}
	}
	before, err := w.Handover.BeforePlan(ctx)
	if err != nil {
		return engine.Planned{}, err
	}
	made, err := w.planWithOverlays(ctx, sink)
	if err == nil {
		err = w.TF.CheckSpare(made.JSON)
	}
	if err != nil {
		return engine.Planned{}, err
	}
	p.File = made.File
	p.Hash = made.Hash
	p.NoChanges = made.NoChanges
	reader := w.PlanReader(ctx, p.Target, made)
	if p, err = reader.Describe(p, made.JSON, downloads); err != nil {
		return engine.Planned{}, err
	}
	if err := w.checkLive(p.Part); err != nil {
		return engine.Planned{}, err
	}
	if err := w.checker().Run(ctx, &p, plans.WithoutStandIns(made.JSON, review.StandInsOf(t)), sink); err != nil {
		return engine.Planned{}, err
	}
	if !w.TF.IsStateless() {
		p.Stored = plans.StoredBefore(made.JSON, tfjson.LineageOf(made.File))
		p.Stored.Locks = w.Backend.LocksState()
	}
	w.DenyStoredVariables(&p)
	p.Warnings = append(w.TF.RenderWarnings(w.TF.Warnings), p.Warnings...)
	w.OfferText(ctx, reuse.TextKey(key, p), made, reader.Exposures != nil, review.StandInsAsUnknown(t), sink)
	h := handover.Record{NoOutputs: made.JSON.Get("output_changes").Len() == 0, SecretReader: reader.Exposures != nil}
	h.NoteGenerated(made.JSON)
	h.HiddenIDs = reader.HiddenIDs(made.JSON)
	var tokenWarnings []string
	h.Tokens, tokenWarnings = review.JudgeTokens(uses.Tokens, plans.Volatile(made.JSON, t.Root.Volatile))
	if !p.NoChanges {
		p.Warnings = slices.Concat(p.Warnings, tokenWarnings)
	}
	review.JudgeIdentities(&p, review.IdentityPlaces(t, uses.Identities, made.JSON, made.JSON))
	if w.Backend.NewWorkspace {
		h.NewWorkspace = p.Part.Member.PlanDigest
	}
	p.Details.CloudReadAt = w.Reuse.EarlierRead(made)
	if len(t.Overlays) > 0 {
		p = overlayplan.WithoutOverlays(p)
		w.Reuse.StorePlan(ctx, key, p, made)
		return p, w.TF.RunDir.Remove(layout.PlanFile) // so that nothing can apply it
	}
	w.Reuse.StorePlan(ctx, key, p, made)
	return p, w.Handover.AfterPlan(before, h)
}

// SavePlan saves a plan under a name in the run directory.
func (w *Workdir) SavePlan(ctx context.Context, name string, sink engine.Sink) (planner.Plan, error) {
	through, types := w.Providers.PlanProxies(ctx, func() (digest.Value, error) { return w.stateToPlan(ctx) }, sink)
	w.Providers.Types = types
	if w.Reuse == nil {
		return w.Planner.PlanFully(ctx, through, name, sink)
	}
	return w.Reuse.Plan(ctx, through, name, sink)
}

// StartReuse lets an initialised root share its refresh. readState returns the state that it is planned against.
func (w *Workdir) StartReuse(settings *engine.Reuse, readModules func() rootconfig.Modules, readState func() (digest.Value, error)) {
	w.Reuse = reuse.New(settings, w.Planner, w.Unit, readModules, readState)
}

// planWithOverlays is plan with the target's overlays, if it has any.
func (w *Workdir) planWithOverlays(ctx context.Context, sink engine.Sink) (planner.Plan, error) {
	if len(w.TF.Target.Overlays) == 0 {
		return w.SavePlan(ctx, layout.PlanFile, sink)
	}
	made, err := overlayplan.Planner{TF: w.TF, Planner: w.Planner, Plan: w.SavePlan}.Run(ctx, sink)
	if told, forUser := errors.AsType[*engine.Told](err); forUser {
		return made, engine.Tell(errors.New(overlay.WithoutCopies(told.Error())))
	}
	return made, err
}

// PlanReader returns the reader of a plan. It may pull remote states, to learn which of their outputs are
// secret.
func (w *Workdir) PlanReader(ctx context.Context, t engine.Target, made planner.Plan) review.Reader {
	f := review.NewInflow(t, made.JSON, "", sync.OnceValue(w.TF.Modules().References))
	r := review.Reader{
		Target: t, Options: plans.Options{Planner: w.TF.Planner, Scope: cmp.Or(t.Root.Estate, t.Root.Workspace)},
		Schemas: made.Schemas, Secrets: made.Secrets, Binder: w.Binder(ctx, t, f),
		Timestamp: tfjson.TextAt(made.JSON, "timestamp"), Modules: w.TF.Modules().ByKey,
	}
	state := sync.OnceValue(func() digest.Value { return tfjson.StateBefore(made.File) })
	readsSecret := false
	if !made.NoChanges {
		f, readsSecret = w.Remotes.WithStateSecrets(ctx, f, state())
	}
	if readsSecret || len(t.Secrets) > 0 {
		r.Exposures = sync.OnceValue(func() plans.Exposures { return f.Exposures(state()) })
	}
	return r
}

// Binder returns the binder of a plan's inputs from other roots.
func (w *Workdir) Binder(ctx context.Context, t engine.Target, f review.Inflow) review.Binder {
	isPlain := func(read digest.Value, output string) bool { return w.Remotes.IsPlainOutput(ctx, read, output) }
	return review.Binder{Inflow: f, Member: t.Member, Key: t.CompareKey, IsPlain: isPlain}
}

// UnitSource names the module that Terragrunt downloads for a unit.
const UnitSource = "terraform.source"

// downloads identifies what init fetched. Call it before the plan, which may write into a module.
func (w *Workdir) downloads() ([]plans.Download, error) {
	found, err := w.TF.Modules().Downloads("")
	if remote := w.TF.Target.RemoteUnit; err == nil && remote != nil && w.Unit != nil {
		var content string
		content, err = modules.HashFiles(w.TF.Tree, w.Unit.Download, w.Unit.Added)
		found = append(found, plans.Download{Name: UnitSource, Content: content, Pinned: plans.IsPinned(remote.Source)})
	}
	if err != nil {
		return nil, fmt.Errorf("reading the modules of root %s: %w", w.TF.Target.Root.Name, err)
	}
	return slices.Concat(found, w.Generated, w.Providers.Downloads()), nil
}

// PlanIdentityUses finds the arguments that get a token or an identity from a data source. The saved plan would
// carry those of the plan's credentials into the apply.
func (w *Workdir) PlanIdentityUses() rootconfig.Uses {
	if !w.TF.Target.OtherIdentity {
		return rootconfig.Uses{}
	}
	return w.TF.Modules().ByKey().Uses()
}

// DenyStoredVariables denies a plan for each variable that cannot get its value from the apply credentials.
func (w *Workdir) DenyStoredVariables(p *engine.Planned) {
	if p.NoChanges {
		return
	}
	effect := "the apply would use the plan's value"
	if w.TF.RereadsVariables() {
		effect = "the apply would refuse its own value"
	}
	for _, name := range w.TF.Target.DifferingVars {
		if v, declared := w.TF.RootConfig.Variables[name]; declared && !v.Ephemeral {
			p.Deny(plans.StoredVariableRule, 1, fmt.Sprintf(
				"TF_VAR_%s differs between the plan and apply credentials, and %s. Give both the same value, or make the variable ephemeral if only providers, provisioners and write-only arguments use it.", name, effect))
		}
	}
}
