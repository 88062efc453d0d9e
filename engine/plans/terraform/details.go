package terraform

import (
	"time"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// Details are the parts of a plan that a reviewer needs and the change-set document lacks.
type Details struct {
	Outputs      []OutputChange `json:"outputs,omitempty"`
	Actions      []Action       `json:"actions,omitempty"`
	Moved        []Move         `json:"moved,omitempty"`
	FailedChecks []FailedCheck  `json:"failedChecks,omitempty"`
	Partial      []PartialValue `json:"partial,omitempty"`
	// Volatile is the root's volatile setting. Unmatched are those of its patterns that match nothing.
	Volatile  []string `json:"volatile,omitempty"`
	Unmatched []string `json:"unmatchedVolatile,omitempty"`
	// Varying is nil unless some other values differ in every plan.
	Varying  *Varying  `json:"varying,omitempty"`
	Findings []Finding `json:"findings,omitempty"`
	// Unchecked says that the environment has policies, and that none of them checked the plan.
	Unchecked bool `json:"unchecked,omitempty"`
	// WaitReason says why a root cannot be planned with the new outputs that it reads.
	WaitReason string `json:"waitReason,omitempty"`
	// CloudReadAt is the time of the refresh, if the plan reused that of an earlier plan.
	CloudReadAt time.Time `json:"cloudReadAt,omitzero"`
	// Causes and Resources are by address. They are stored for notes, and left out of report files.
	Causes    map[string]Cause    `json:"causes,omitempty"`
	Resources map[string]Resource `json:"resources,omitempty"`
}

// OutputChange is a root output that is created, updated or deleted. A sensitive one has no values.
type OutputChange struct {
	Name      string           `json:"name"`
	Action    changeset.Action `json:"action"`
	Before    digest.Value     `json:"before,omitzero"`
	After     digest.Value     `json:"after,omitzero"`
	Unknown   bool             `json:"unknown,omitempty"`
	Sensitive bool             `json:"sensitive,omitempty"`
}

// Attribute returns the change in the form used for resource attributes.
func (o OutputChange) Attribute() changeset.Attribute {
	return changeset.Attribute{Path: o.Name, Before: o.Before, After: o.After, Unknown: o.Unknown, Sensitive: o.Sensitive}
}

// Move is a resource instance that gets a new address.
type Move struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// FailedCheck is a check block or condition that failed while planning.
type FailedCheck struct {
	Address  string   `json:"address"`
	Messages []string `json:"messages,omitempty"`
}

// DetailsOf reads the details of a plan. Pass the plan as it may be shown, after Volatile and Hide.
func DetailsOf(plan digest.Value, volatile []string) Details {
	d := Details{Outputs: outputChanges(plan), FailedChecks: failedChecks(plan), Volatile: volatile, Unmatched: unmatched(plan, volatile)}
	d.Partial, d.Causes, d.Actions = partialValues(plan, d.Outputs), causes(plan), actions(plan)
	d.Resources = resources(plan)
	changes := plan.Get("resource_changes")
	for i := range changes.Len() {
		resource := changes.At(i)
		move := Move{From: textOf(resource, "previous_address"), To: textOf(resource, "address")}
		if move.From != "" && move.From != move.To && textOf(resource, "deposed") == "" {
			d.Moved = append(d.Moved, move)
		}
	}
	return d
}

func outputChanges(plan digest.Value) []OutputChange {
	var out []OutputChange
	for _, name := range ChangedOutputs(plan) {
		change := plan.Get("output_changes").Get(name)
		action, _ := change.Get("actions").At(0).Text()
		o := OutputChange{
			Name: name, Action: changeset.Action(action), Unknown: hasTrue(change.Get("after_unknown")),
			Sensitive: hides(change.Get("before_sensitive")) || hides(change.Get("after_sensitive")),
		}
		if before := change.Get("before"); !o.Sensitive && !before.IsNull() {
			o.Before = before
		}
		if after := change.Get("after"); !o.Sensitive && !o.Unknown && !after.IsNull() {
			o.After = after
		}
		out = append(out, o)
	}
	return out
}

func failedChecks(plan digest.Value) []FailedCheck {
	var out []FailedCheck
	for _, check := range items(plan.Get("checks")) {
		instances := items(check.Get("instances"))
		if len(instances) == 0 {
			instances = append(instances, check)
		}
		for _, instance := range instances {
			if status := textOf(instance, "status"); status != "fail" && status != "error" {
				continue
			}
			failed := FailedCheck{Address: textOf(instance.Get("address"), "to_display")}
			for _, problem := range items(instance.Get("problems")) {
				failed.Messages = append(failed.Messages, textOf(problem, "message"))
			}
			out = append(out, failed)
		}
	}
	return out
}

// ownChecks returns the checks of one group member, with the member's own addresses.
func ownChecks(checks digest.Value, id string) digest.Value {
	var own []digest.Value
	for _, check := range items(checks) {
		address := check.Get("address")
		if of, _, ok := memberAddress(textOf(address, "to_display")); ok && of == id {
			check = replaced(check, "address", ownAddress(address, id, "to_display"))
			own = append(own, replaced(check, "instances", ownChecks(check.Get("instances"), id)))
		}
	}
	if len(own) == 0 {
		return digest.Value{}
	}
	return digest.ArrayOf(own...)
}

// hideChecks removes the messages of failed checks, which may quote any value.
func hideChecks(plan digest.Value) digest.Value {
	checks := items(plan.Get("checks"))
	if len(checks) == 0 {
		return plan
	}
	for i, check := range checks {
		checks[i] = replaced(check, "instances", digest.Value{})
	}
	return replaced(plan, "checks", digest.ArrayOf(checks...))
}

func items(list digest.Value) []digest.Value {
	out := make([]digest.Value, list.Len())
	for i := range out {
		out[i] = list.At(i)
	}
	return out
}
