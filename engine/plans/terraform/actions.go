package terraform

import (
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// Action is an invocation of a Terraform action, with the arguments that may be shown.
type Action struct {
	Address   string         `json:"address"`
	Arguments []OutputChange `json:"arguments,omitempty"`
}

// ActionEvidence adds the arguments to the document's side effect with the same address, trigger and event.
type ActionEvidence struct {
	Address string          `json:"address"`
	Trigger string          `json:"trigger,omitempty"`
	Event   string          `json:"event,omitempty"`
	Values  []ValueEvidence `json:"values,omitempty"`
}

// asCreation converts an action invocation to the form of a resource change, whose new attributes are the action's
// arguments.
func asCreation(invocation digest.Value) digest.Value {
	var change digest.Builder
	change.Value("after", invocation.Get("config_values"))
	change.Value("after_unknown", invocation.Get("config_unknown"))
	change.Value("after_sensitive", invocation.Get("config_sensitive"))
	return change.Object()
}

func actions(plan digest.Value) (all []Action) {
	for i, effect := range sideEffects(plan) {
		action := Action{Address: effect.Address}
		for _, a := range attributes(changeset.Create, asCreation(plan.Get("action_invocations").At(i))) {
			action.Arguments = append(action.Arguments, OutputChange{Name: a.Path, Action: changeset.Create, After: a.After, Unknown: a.Unknown, Sensitive: a.Sensitive})
		}
		if len(action.Arguments) > 0 {
			all = append(all, action)
		}
	}
	return all
}

func actionEvidence(plan digest.Value, volatile volatileMatcher) (all []ActionEvidence) {
	for i, effect := range sideEffects(plan) {
		change := asCreation(plan.Get("action_invocations").At(i))
		if marked, found := volatile.action(effect.Address, change); found {
			change = marked
		}
		e := ActionEvidence{Address: effect.Address, Trigger: effect.Trigger, Event: effect.Event}
		for _, a := range attributes(changeset.Create, change) {
			v := ValueEvidence{Path: a.Path, After: a.After, Sensitive: a.Sensitive}
			if a.Unknown && !a.Sensitive {
				v.setPlanned(plannedValue{change.Get("after").Get(a.Path), change.Get("after_unknown").Get(a.Path)})
			}
			e.Values = append(e.Values, v)
		}
		all = append(all, e)
	}
	return all
}

// action marks the volatile arguments of an invocation as unknown.
func (m volatileMatcher) action(address string, change digest.Value) (digest.Value, bool) {
	if m.paths == nil {
		return change, false
	}
	v, found := m.inside(spellings(address), plannedValueOf(change))
	return v.into(change), found
}

// hideArguments marks the secret arguments of a plan's actions as sensitive.
func hideArguments(plan digest.Value, secret func(digest.Value) bool) digest.Value {
	invocations := items(plan.Get("action_invocations"))
	if len(invocations) == 0 {
		return plan
	}
	for i, invocation := range invocations {
		values := invocation.Get("config_values")
		for _, key := range values.Keys() {
			if !marksOf(asCreation(invocation)).hide(key) && secret(values.Get(key)) {
				invocation = replaced(invocation, "config_sensitive", replaced(invocation.Get("config_sensitive"), key, digest.BoolOf(true)))
			}
		}
		invocations[i] = invocation
	}
	return replaced(plan, "action_invocations", digest.ArrayOf(invocations...))
}
