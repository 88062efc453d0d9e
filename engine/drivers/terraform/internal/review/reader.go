// Package review turns a plan's JSON into what reviewers see and approve. It hides the values that derive from
// other roots' secrets, and finds those that depend on the plan's credentials. It runs no command.
package review

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/standin"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// Reader extracts what reviewers see from one root's plan.
type Reader struct {
	Target  engine.Target
	Options plans.Options
	// Digest covers the whole plan, including hidden values.
	Digest    digest.Digest
	Downloads []plans.Download
	Schemas   digest.Value
	Secrets   []secrets.Secret
	// Exposures is nil unless the root reads a sensitive output, which Terraform does not mark there.
	Exposures func() plans.Exposures
	Binder    Binder
	// Timestamp is the time of the plan, as its JSON has it. Modules reads the root's configuration.
	Timestamp string
	Modules   func() rootconfig.Modules
}

// Describe completes p from the plan's JSON.
func (r Reader) Describe(p engine.Planned, plan digest.Value, downloads []plans.Download) (_ engine.Planned, err error) {
	unreadable := func(err error) (engine.Planned, error) {
		return engine.Planned{}, engine.Tell(fmt.Errorf("reading the plan of root %s: %w", r.Target.Root.Name, err))
	}
	if err := plans.Check(plan); err != nil {
		return unreadable(err)
	}
	plan = plans.Volatile(plan, r.Target.Root.Volatile)
	r.Downloads = downloads
	r.Digest, err = plans.PlanDigest(plan)
	if err != nil {
		return unreadable(err)
	}
	standIns := StandInsOf(r.Target)
	if err := r.read(plans.WithoutStandIns(plan, standIns), &p); err != nil {
		return unreadable(err)
	}
	if len(standIns) == 0 {
		return p, nil
	}
	return p, r.addPreview(plan, standIns, &p)
}

// addPreview stores in p the values of a plan that contain stand-ins.
func (r Reader) addPreview(plan digest.Value, standIns standin.Set, p *engine.Planned) error {
	hidden, _ := secrets.Hide(plan, secrets.WithFormer(plan, r.Secrets, r.Target))
	preview, ok := plans.PreviewOf(hidden, r.conceal(withUnmarked(hidden, unmarkedSecrets(plan)), false), standIns)
	if !ok {
		return noPreview("a sensitive value")
	}
	p.Evidence.Preview = preview
	p.Details.AddPreview(preview)
	return nil
}

// read completes p from a plan in which the volatile values are marked.
func (r Reader) read(plan digest.Value, p *engine.Planned) (err error) {
	if err := r.refuseSecretKeys(plan); err != nil {
		return err
	}
	unmarked := unmarkedSecrets(plan)
	shown := r.conceal(withUnmarked(plan, unmarked), p.NoChanges)
	if err := r.readChanges(plan, plan, shown, p); err != nil {
		return err
	}
	p.Moves = plans.Moves(shown)
	if hidden, changed := secrets.Hide(plan, secrets.WithFormer(plan, r.Secrets, r.Target)); changed {
		p.Unhidden = &engine.Planned{Part: p.Part, Evidence: p.Evidence}
		shown = r.conceal(withUnmarked(hidden, unmarked), p.NoChanges) // Hide does not replace numbers and short strings
		if err := r.readChanges(plan, hidden, shown, p); err != nil {
			return err
		}
	}
	p.Details = plans.DetailsOf(shown, r.Target.Root.Volatile)
	if r.Exposures != nil {
		p.Details.AddDrift(plan)
	}
	p.Outputs = plannedOutputs(plan, p.Details.Outputs)
	if !p.NoChanges || len(r.Target.Overlays) > 0 {
		r.bindInputs(plan, p)
	}
	if !p.NoChanges {
		p.Warnings = unpinnedWarnings(p.Evidence)
		r.judgePlanTime(shown, p)
	}
	p.Code, err = plans.Code(plan)
	return err
}

// conceal hides the values that may derive from a sensitive output. In a plan without changes it hides all,
// which is cheaper than tracing them.
func (r Reader) conceal(plan digest.Value, noChanges bool) digest.Value {
	switch {
	case r.Exposures == nil:
		return plan
	case noChanges:
		return plans.Conceal(plan, allExposed())
	}
	return plans.Conceal(plan, r.Exposures())
}

// readChanges sets the change set and the evidence. hidden is the plan with the copies of secrets replaced.
// shown also marks the values that may derive from a secret.
func (r Reader) readChanges(plan, hidden, shown digest.Value, p *engine.Planned) (err error) {
	volatile := r.Target.Root.Volatile
	p.Part, err = plans.Part(r.Target.Member, shown, r.Options)
	p.Part.Member.PlanDigest = &r.Digest
	p.Evidence = plans.EvidenceOf(hidden, shown, volatile, r.Downloads)
	if r.Exposures == nil {
		p.Evidence.AddComputed(hidden, r.Schemas, volatile)
		return err
	}
	p.Evidence.AddComputed(plan, r.Schemas, volatile)
	p.Evidence.AddHashes(plan, shown, volatile, r.Target.Member, r.Binder.Key)
	return err
}

func (r Reader) bindInputs(plan digest.Value, p *engine.Planned) {
	r.Binder.Plan = plan
	r.Binder.known = r.Secrets
	p.Evidence.Inputs = r.Binder.Inputs()
	if slices.ContainsFunc(p.Evidence.Inputs, plans.Input.IsKeyed) {
		p.Evidence.Key = r.Binder.Key.ID()
	}
}

// HiddenIDs returns the addresses of the new objects whose ID may derive from a secret.
func (r Reader) HiddenIDs(plan digest.Value) (addresses []string) {
	if r.Exposures == nil {
		return nil
	}
	for _, resource := range tfjson.Items(plan.Get("resource_changes")) {
		if createsObject(resource) && r.Exposures().Attribute(resource, "id") == plans.BothExposed {
			addresses = append(addresses, tfjson.TextAt(resource, "address"))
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

// unpinnedWarnings tells reviewers which code can change without a commit.
func unpinnedWarnings(e *plans.Evidence) (warnings []string) {
	var modules, providers []string
	for _, name := range e.Unpinned() {
		if strings.Contains(name, "/") {
			providers = append(providers, name)
		} else if name != layout.HooksField { // hooks get their own warning
			modules = append(modules, name)
		}
	}
	const risk = "Not pinned: %s. A new version before the apply needs a new approval; %s."
	if len(modules) > 0 {
		warnings = append(warnings, fmt.Sprintf(risk, strings.Join(modules, ", "), "name an exact version or a commit"))
	}
	if len(providers) > 0 {
		warnings = append(warnings, fmt.Sprintf(risk, strings.Join(providers, ", "), "commit the lock file "+layout.LockFileName))
	}
	return warnings
}

// DescribeMember returns what reviewers see of one member's part of a group's plan.
func (r Reader) DescribeMember(plan digest.Value, noChanges bool) (engine.PlannedMember, error) {
	read := engine.Planned{NoChanges: noChanges || plans.Unchanged(plan)}
	if err := r.read(plan, &read); err != nil {
		return engine.PlannedMember{}, err
	}
	planned := engine.PlannedMember{
		Member: r.Target.Member, NoChanges: read.NoChanges, Part: read.Part, Moves: read.Moves, Outputs: read.Outputs, Details: read.Details,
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
