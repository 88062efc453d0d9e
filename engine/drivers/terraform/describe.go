package terraform

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// planReader reads what reviewers see of the plan of one root.
type planReader struct {
	target    engine.Target
	options   plans.Options
	digest    digest.Digest // also of what is not shown
	downloads []plans.Download
	schemas   digest.Value
	secrets   []secrets.Secret
	// exposures is nil unless the root reads a sensitive output, which Terraform does not mark there.
	exposures func() plans.Exposures
	binder    binder
}

func (w *workdir) planReader(ctx context.Context, t engine.Target, made madePlan) planReader {
	f := newInflow(t, made.json, "", sync.OnceValue(w.tf.modules().references))
	r := planReader{
		target: t, options: plans.Options{Planner: w.tf.planner, Scope: cmp.Or(t.Root.Estate, t.Root.Workspace)},
		schemas: made.schemas, secrets: made.secrets, binder: w.binder(ctx, t, f),
	}
	state := sync.OnceValue(func() digest.Value { return stateBefore(made.file) })
	readsSecret := false
	if !made.noChanges {
		f, readsSecret = w.remotes.withStateSecrets(ctx, f, state())
	}
	if readsSecret || len(t.Secrets) > 0 {
		r.exposures = sync.OnceValue(func() plans.Exposures { return f.exposures(state()) })
	}
	return r
}

func (w *workdir) binder(ctx context.Context, t engine.Target, f inflow) binder {
	isPlain := func(read digest.Value, output string) bool { return w.remotes.isPlainOutput(ctx, read, output) }
	return binder{inflow: f, member: t.Member, key: t.CompareKey, isPlain: isPlain}
}

// describe fills in what the plan JSON says.
func (r planReader) describe(p engine.Planned, plan digest.Value, downloads []plans.Download) (_ engine.Planned, err error) {
	unreadable := func(err error) (engine.Planned, error) {
		return engine.Planned{}, engine.Tell(fmt.Errorf("reading the plan of root %s: %w", r.target.Root.Name, err))
	}
	if err := plans.Check(plan); err != nil {
		return unreadable(err)
	}
	plan = plans.Volatile(plan, r.target.Root.Volatile)
	r.downloads = downloads
	if r.digest, err = plans.PlanDigest(plan); err != nil {
		return unreadable(err)
	}
	if err := r.read(plan, &p); err != nil {
		return unreadable(err)
	}
	return p, nil
}

// read fills in p from a plan whose volatile values are marked.
func (r planReader) read(plan digest.Value, p *engine.Planned) (err error) {
	if err := r.refuseSecretKeys(plan); err != nil {
		return err
	}
	unmarked := unmarkedSecrets(plan)
	shown := r.conceal(withUnmarked(plan, unmarked), p.NoChanges)
	if err := r.readChanges(plan, plan, shown, p); err != nil {
		return err
	}
	p.Moves = plans.Moves(shown)
	if hidden, changed := secrets.Hide(plan, withFormer(plan, r.secrets, r.target)); changed {
		p.Unhidden = &engine.Planned{Part: p.Part, Evidence: p.Evidence}
		shown = r.conceal(withUnmarked(hidden, unmarked), p.NoChanges) // what remains are numbers and short strings
		if err := r.readChanges(plan, hidden, shown, p); err != nil {
			return err
		}
	}
	p.Details = plans.DetailsOf(shown, r.target.Root.Volatile)
	if r.exposures != nil {
		p.Details.AddDrift(plan)
	}
	p.Outputs = plannedOutputs(plan, p.Details.Outputs)
	if !p.NoChanges || len(r.target.Overlays) > 0 {
		r.bindInputs(plan, p)
	}
	if !p.NoChanges {
		p.Warnings = unpinnedWarnings(p.Evidence)
	}
	p.Code, err = plans.Code(plan)
	return err
}

// conceal hides what may derive from a sensitive output. A plan without changes has nothing that is worth following.
func (r planReader) conceal(plan digest.Value, noChanges bool) digest.Value {
	switch {
	case r.exposures == nil:
		return plan
	case noChanges:
		return plans.Conceal(plan, allExposed())
	}
	return plans.Conceal(plan, r.exposures())
}

// readChanges sets the part and the evidence. hidden is plan without the copies of secrets, and shown is that with
// chant's own marks.
func (r planReader) readChanges(plan, hidden, shown digest.Value, p *engine.Planned) (err error) {
	volatile := r.target.Root.Volatile
	p.Part, err = plans.Part(r.target.Member, shown, r.options)
	p.Part.Member.PlanDigest = &r.digest
	p.Evidence = plans.EvidenceOf(hidden, shown, volatile, r.downloads)
	if r.exposures == nil {
		p.Evidence.AddComputed(hidden, r.schemas, volatile)
		return err
	}
	p.Evidence.AddComputed(plan, r.schemas, volatile)
	p.Evidence.AddHashes(plan, shown, volatile, r.target.Member, r.binder.key)
	return err
}

func (r planReader) bindInputs(plan digest.Value, p *engine.Planned) {
	r.binder.plan = plan
	r.binder.known = r.secrets
	p.Evidence.Inputs = r.binder.inputs()
	if slices.ContainsFunc(p.Evidence.Inputs, plans.Input.IsKeyed) {
		p.Evidence.Key = r.binder.key.ID()
	}
}

// hiddenIDs returns the addresses of the new objects whose ID may derive from a secret.
func (r planReader) hiddenIDs(plan digest.Value) (addresses []string) {
	if r.exposures == nil {
		return nil
	}
	for _, resource := range itemsOf(plan.Get("resource_changes")) {
		if createsObject(resource) && r.exposures().Attribute(resource, "id") == plans.BothExposed {
			addresses = append(addresses, textAt(resource, "address"))
		}
	}
	return addresses
}

// plannedOutputs returns the changed outputs that a reviewer is shown in full.
func plannedOutputs(plan digest.Value, shown []plans.OutputChange) map[string]engine.Output {
	outputs := map[string]engine.Output{}
	for _, o := range shown {
		value := plan.Get("output_changes").Get(o.Name).Get("after")
		valueType := plan.Get("planned_values").Get("outputs").Get(o.Name).Get("type")
		switch {
		case o.Unknown || o.Sensitive:
		case value.IsNull(): // a state stores no null output
			outputs[o.Name] = engine.Output{}
		case value.String() == o.After.String() && !strings.Contains(value.String(), maskedCredential) && !valueType.IsAbsent():
			outputs[o.Name] = engine.Output{Value: value, Type: valueType}
		}
	}
	return outputs
}

// maskedCredential is what a plan's JSON has in place of a credential.
const maskedCredential = "***"

// withFormer adds to a plan's secrets those in its target's inputs, and the older values of both.
func withFormer(plan digest.Value, own []secrets.Secret, t engine.Target) []secrets.Secret {
	known := slices.Concat(own, asSecrets("", repeatsFor(t)), secrets.InValue(digest.ArrayOf(t.Secrets...), digest.BoolOf(true)))
	return append(known, secrets.Former(plan, known)...)
}
