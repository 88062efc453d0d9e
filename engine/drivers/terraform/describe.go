package terraform

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// describe fills in what the plan JSON says.
func (d *Driver) describe(p engine.Planned, made madePlan, downloads []plans.Download) (engine.Planned, error) {
	t := p.Target
	unreadable := func(err error) (engine.Planned, error) {
		return engine.Planned{}, engine.Tell(fmt.Errorf("reading the plan of root %s: %w", t.Root.Name, err))
	}
	if err := plans.Check(made.json); err != nil {
		return unreadable(err)
	}
	plan := plans.Volatile(made.json, t.Root.Volatile)
	planDigest, err := plans.PlanDigest(plan)
	if err != nil {
		return unreadable(err)
	}
	r := planReader{
		target: t, options: plans.Options{Planner: d.planner, Scope: cmp.Or(t.Root.Estate, t.Root.Workspace)},
		digest: planDigest, downloads: downloads, schemas: made.schemas, secrets: made.secrets, hideAll: len(t.Secrets) > 0,
	}
	if err := r.read(plan, &p); err != nil {
		return unreadable(err)
	}
	return p, nil
}

// planReader reads what reviewers see of the plan of one root.
type planReader struct {
	target    engine.Target
	options   plans.Options
	digest    digest.Digest // also of what is not shown
	downloads []plans.Download
	schemas   digest.Value
	secrets   []secrets.Secret
	// hideAll is set if the root reads a sensitive output, from which any of its values may derive.
	hideAll bool
}

// read fills in p from a plan whose volatile values are marked.
func (r planReader) read(plan digest.Value, p *engine.Planned) (err error) {
	unmarked := unmarkedSecrets(plan)
	shown := withUnmarked(plan, unmarked)
	if r.hideAll {
		shown = plans.Hide(plan)
	}
	if err := r.readChanges(plan, shown, p); err != nil {
		return err
	}
	p.Moves = plans.Moves(shown)
	if hidden, changed := secrets.Hide(plan, withFormer(plan, r.secrets, r.target)); changed && !r.hideAll {
		p.Unhidden = &engine.Planned{Part: p.Part, Evidence: p.Evidence}
		shown = withUnmarked(hidden, unmarked) // what remains are numbers and short strings
		if err := r.readChanges(hidden, shown, p); err != nil {
			return err
		}
	}
	p.Details = plans.DetailsOf(shown, r.target.Root.Volatile)
	p.Outputs = plannedOutputs(plan, p.Details.Outputs)
	if !p.NoChanges {
		p.Warnings = unpinnedWarnings(p.Evidence)
	}
	p.Code, err = plans.Code(plan)
	return err
}

// readChanges sets the part and the evidence. shown is plan with chant's own marks.
func (r planReader) readChanges(plan, shown digest.Value, p *engine.Planned) (err error) {
	p.Part, err = plans.Part(r.target.Member, shown, r.options)
	p.Part.Member.PlanDigest = &r.digest
	p.Evidence = plans.EvidenceOf(plan, shown, r.target.Root.Volatile, r.downloads)
	p.Evidence.AddComputed(plan, r.schemas, r.target.Root.Volatile)
	return err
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
	known := slices.Concat(own, asSecrets("", repeatsFor(t)))
	return append(known, secrets.Former(plan, known)...)
}
