package cfn

import (
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/chant-bot/chant/engine/digest"
)

// reconcile returns a change set's change of one resource in a tree of stacks, corrected. CloudFormation does not follow
// values from one stack to another, and lists whatever they reach as changed or replaced, even if nothing changes. The
// result is zero if the resource needs no operation.
func (d *diff) reconcile(id string, old, next value) types.ResourceChange {
	change, listed := d.set.changes[id]
	declared := d.next.Get(resourcesKey).Get(id)
	if d.parent != nil && d.dependsOnDeferred(declared) {
		change.AfterContext = nil // it has placeholders instead of values
	}
	guessed := !declared.Get(fnCondition).IsAbsent() && d.dependsOnDeferred(d.next.Get(conditionsKey))
	if isNested(declared) || guessed || d.dependsOnDeferred(declared) {
		d.deferred = append(d.deferred, id)
	}
	switch {
	case d.set.id == "", guessed && (change.Action != types.ChangeActionModify || next.IsAbsent() || d.conditionChanges(old, next)):
		return d.infer(id, old, next)
	case !listed && slices.Contains(d.deferred, id):
		return d.infer(id, old, next)
	case change.Action == types.ChangeActionDynamic && isNested(declared):
		return d.infer(id, old, next)
	case change.Action != types.ChangeActionModify:
		return change
	}
	details := slices.DeleteFunc(slices.Clone(change.Details), func(detail types.ResourceChangeDetail) bool {
		return d.isFalseAlarm(detail, declared, old, next)
	})
	switch {
	case len(details) == 0 && (len(change.Details) > 0 || isNested(declared)):
		return d.infer(id, old, next)
	case len(details) < len(change.Details):
		change.Details = details
		change.Replacement = replacementBy(details)
	}
	return change
}

// isFalseAlarm reports whether a setting is listed only because of a deferred value that stays as it is.
func (d *diff) isFalseAlarm(detail types.ResourceChangeDetail, declared, old, next value) bool {
	name := settingOf(detail)
	if isNested(declared) && (name == locationKey(declared) || detail.ChangeSource == types.ChangeSourceAutomatic) {
		return true // a child's URL always changes; its hash is compared instead
	}
	if cause := causeOf(detail); cause != "" && !slices.Contains(d.deferred, cause) {
		return false
	}
	after := settings(next)[name]
	return d.dependsOnDeferred(settings(declared)[name]) && same(settings(old)[name], after) && !d.mayChange(after)
}

func replacementBy(details []types.ResourceChangeDetail) types.Replacement {
	replacement := types.ReplacementFalse
	for _, detail := range details {
		switch {
		case detail.Target == nil || detail.Target.RequiresRecreation == types.RequiresRecreationNever || detail.Target.RequiresRecreation == "":
		case detail.Target.RequiresRecreation == types.RequiresRecreationAlways && detail.Evaluation != types.EvaluationTypeDynamic:
			return types.ReplacementTrue
		default:
			replacement = types.ReplacementConditional
		}
	}
	return replacement
}

// infer works out a change from the two templates, which do not say what needs a replacement.
func (d *diff) infer(id string, old, next value) types.ResourceChange {
	deployed, exists := d.live.resources[id]
	if d.live.resources == nil {
		exists = !old.IsAbsent()
	}
	change := types.ResourceChange{PhysicalResourceId: deployed.PhysicalResourceId, ResourceType: deployed.ResourceType}
	switch {
	case !exists && (next.IsAbsent() || !old.IsAbsent() && !d.conditionChanges(old, next)):
	case !exists:
		change.Action = types.ChangeActionAdd
	case next.IsAbsent():
		change.Action = types.ChangeActionRemove
		if isRetained(old) {
			change.PolicyAction = types.PolicyActionRetain
		}
	case d.conditionChanges(old, next), !isNested(next) && d.propertiesChange(old, next):
		change.Action = types.ChangeActionModify
		change.Replacement = types.ReplacementConditional
	}
	return change
}

func (d *diff) propertiesChange(old, next value) bool {
	globals := strings.TrimPrefix(typeOf(next), "AWS::Serverless::")
	return !same(old.Get(propertiesKey), next.Get(propertiesKey)) || d.mayChange(next.Get(propertiesKey)) ||
		!same(d.before.member("Globals", globals), d.after.member("Globals", globals))
}

// conditionChanges reports whether only the apply decides if a resource exists.
func (d *diff) conditionChanges(old, next value) bool {
	after := d.after.condition(text(next.Get(fnCondition)))
	return after.Kind() == digest.Object && !after.Equal(d.before.condition(text(old.Get(fnCondition))))
}

// dependsOnDeferred reports whether the service's view of an expression depends on a value from another stack.
func (d *diff) dependsOnDeferred(v value) bool {
	return refersTo(v, d.deferred...) || calls(v, "Fn::If") && refersTo(d.next.Get(conditionsKey), d.deferred...)
}

// defers reports whether the service may leave a child's argument without a value until the apply.
func (d *diff) defers(argument value) bool {
	return d.dependsOnDeferred(argument) || refersTo(argument, d.next.Get(resourcesKey).Keys()...) || calls(argument, fnImport)
}

// identifiers are the attributes that an update in place keeps.
var identifiers = []string{"", "Arn", "Id", "Name", "GroupId", "SubnetId", "VpcId"}

// mayChange reports whether an evaluated expression reads something that the entries so far may change.
func (d *diff) mayChange(v value) bool {
	return slices.ContainsFunc(referencesIn(v), func(r reference) bool {
		e := d.entry(r.name)
		return e != nil && (e.Disruption != inPlace || !slices.Contains(identifiers, r.attribute))
	})
}

// markRotated marks the root's NoEcho parameters that change. Only the service knows their old values.
func (d *diff) markRotated() {
	for _, change := range d.set.changes {
		for _, detail := range change.Details {
			name := aws.ToString(detail.CausingEntity)
			if slices.Contains(d.next.noEcho(), name) && !slices.Contains(d.unknown, name) {
				d.after.refs[name] = secretMarker(name, true)
			}
		}
	}
}
