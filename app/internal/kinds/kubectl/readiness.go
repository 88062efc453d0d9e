package kubectl

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

var workloadTypes = []string{"Deployment.apps", "StatefulSet.apps", "DaemonSet.apps", "ReplicaSet.apps", jobType, "Pod"}

func (o object) specSays(flag string) bool { return o.Get("spec").Get(flag).Equal(digest.BoolOf(true)) }

// heldBack says why a manifest asks for no rollout, or returns "". The live object does not count,
// because pausing a bad rollout by hand must not make it succeed.
func heldBack(written object) string {
	switch {
	case written.specSays("paused"):
		return "it is paused"
	case written.specSays("suspend"):
		return "it is suspended"
	case text(written.Value, "spec", "updateStrategy", "type") == "OnDelete":
		return "its update strategy is OnDelete"
	}
	return ""
}

// planWait sets p.Awaited to the workloads that change, and to those that an unfinished apply left unready.
func (p *plan) planWait(past history, all []change, followed bool) (warnings []string) {
	if !p.waits(followed) {
		if p.Timeout != "" {
			warnings = []string{`"timeout" has no effect, because the step does not wait here. Set "wait" to true, or remove it.`}
		}
		return append(warnings, p.planGivingUp(past, all, followed)...)
	}
	p.Awaited = map[string]string{}
	for _, ch := range all {
		o := ch.written
		if !slices.Contains(workloadTypes, o.typ()) {
			continue
		}
		switch now := readinessOf(ch.live); {
		case ch.action == changeset.NoOp && (!past.unconfirmed(ch) || now.ready):
			continue
		case heldBack(o) != "":
			warnings = append(warnings, "The step does not wait for "+o.address()+", because "+heldBack(o)+".")
			continue
		case ch.action == changeset.NoOp:
			warnings = append(warnings, o.address()+" is not ready after an unfinished apply, so the step waits for it again: "+now.reason)
		case !past.edited(o):
			p.Marked = append(p.Marked, o.reference())
		}
		p.Awaited[o.address()] = ch.live.meta("resourceVersion")
	}
	return warnings
}

// planGivingUp sets p.givesUp if the step no longer waits for a workload that an unfinished apply left unready. That
// needs an approval, because it lets later environments go ahead.
func (p *plan) planGivingUp(past history, all []change, followed bool) (warnings []string) {
	if !slices.ContainsFunc(past.steps, func(s step) bool { return s.waits(followed) }) {
		return nil
	}
	for _, ch := range all {
		if slices.Contains(workloadTypes, ch.written.typ()) && past.unconfirmed(ch) && heldBack(ch.written) == "" && !readinessOf(ch.live).ready {
			p.givesUp = true
			warnings = append(warnings, ch.written.address()+" is not ready after an unfinished apply, and the step no longer waits for it. This plan lets dependents and later environments go ahead anyway.")
		}
	}
	return warnings
}

// readiness is the state of a workload. One that has failed will never be ready.
type readiness struct {
	ready, failed bool
	reason        string
}

// readinessOf asks kstatus, except about the end of a Job or Pod: kstatus accepts a running Job and a failed
// Pod. Its own failures, such as a missed progress deadline, are not final and may predate a fix.
func readinessOf(live object) readiness {
	switch {
	case live.IsAbsent():
		return readiness{failed: true, reason: "it was deleted"}
	case live.typ() == jobType && live.hasCondition("Complete"):
		return readiness{ready: true, reason: "complete"}
	case live.typ() == jobType && live.hasCondition("Failed"), text(live.Value, "status", "phase") == "Failed":
		return readiness{failed: true, reason: "it failed; change or delete it to run it again"}
	}
	var parsed unstructured.Unstructured
	if err := parsed.UnmarshalJSON([]byte(live.String())); err != nil {
		return readiness{reason: "it cannot be read"} // the error quotes the object
	}
	result, err := status.Compute(&parsed)
	if err != nil {
		return readiness{reason: err.Error()}
	}
	return readiness{ready: result.Status == status.CurrentStatus && live.typ() != jobType, reason: result.Message}
}

func (o object) hasCondition(name string) bool {
	return slices.ContainsFunc(items(o.Get("status").Get("conditions")), func(condition digest.Value) bool {
		return text(condition, "type") == name && text(condition, "status") == "True"
	})
}

// overwritten reports whether something else, such as kubectl rollout undo, has changed what the step set
// in a workload's pods. Their readiness then says nothing about the manifest.
func (s step) overwritten(before, now object) bool {
	owned := func(o object) fieldSet { return fieldsOwnedBy(s.ownersOf(o).own...).at("f:spec", "f:template") }
	return !now.IsAbsent() && len(slices.DeleteFunc(owned(before).paths(), owned(now).contains)) > 0
}
