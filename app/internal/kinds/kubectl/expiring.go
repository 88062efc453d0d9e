package kubectl

import (
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
)

// A Job with ttlSecondsAfterFinished may disappear at any time. Its change is decided from the versions
// of the manifest, so that the plan and its digest are the same before and after that.

// expiringJob is the planned change of such a Job.
type expiringJob struct {
	Reference  object                `json:"reference"`
	Action     changeset.Action      `json:"action"`
	Attributes []changeset.Attribute `json:"attributes,omitempty"`
}

func (o object) expires() bool {
	return o.typ() == jobType && !o.Get("spec").Get("ttlSecondsAfterFinished").IsNull()
}

// witnesses returns the non-expiring objects of the last applied version, and whether they show that it was really
// deployed. It may not have been, if it is just the commit at which chant was set up.
func (p *plan) witnesses(past history, all []change) (references []object, deployed bool) {
	for _, ch := range all {
		if then := past.applied[ch.object.address()]; !then.IsAbsent() && !then.expires() && !ch.object.expires() {
			references = append(references, ch.object.reference())
			deployed = deployed || ch.live.appliedBy(p.manager()) && !past.marked(ch.live)
		}
	}
	return references, deployed || len(references) == 0
}

// planExpiring sets p.Expiring, and updates the changes to match.
func (p *plan) planExpiring(past history, all []change) (warnings []string) {
	witnesses, deployed := p.witnesses(past, all)
	if !deployed && slices.ContainsFunc(p.Objects, object.expires) {
		p.Marked = append(p.Marked, witnesses...)
	}
	p.Expiring = map[string]expiringJob{}
	for i, ch := range all {
		job := expiringJob{Reference: ch.object.reference(), Action: ch.action, Attributes: ch.attributes}
		switch before := past.otherVersion(ch.written); {
		case deployed && ch.runsAgain(before):
			edit := newChange(ch.written, before, ch.written)
			job.Action = changeset.Replace
			job.Attributes = forcing(edit.attributes)
			all[i].secrets = slices.Concat(ch.secrets, edit.secrets)
		case deployed && ch.action == changeset.Create && ch.object.expires() && !past.edited(ch.written):
			job.Action = changeset.NoOp
			job.Attributes = nil
			if len(witnesses) == 0 {
				warnings = append(warnings, ch.object.address()+" is taken to have run and deleted itself. Change it to run it again.")
			}
		case !ch.live.expires():
			continue
		}
		p.Expiring[ch.object.address()] = job
	}
	p.settleExpiring(all)
	return warnings
}

// runsAgain reports whether a change edits an expiring Job. Suspending or resuming one keeps its progress.
func (ch change) runsAgain(before object) bool {
	suspended := before.specSays("suspend") || ch.written.specSays("suspend")
	return before.expires() && (ch.startsAnew() || ch.action == changeset.Update && !suspended)
}

func forcing(attributes []changeset.Attribute) []changeset.Attribute {
	for i := range attributes {
		attributes[i].ForcesReplacement = true
	}
	return attributes
}

// settleExpiring gives each expiring Job its planned change, whether or not it still exists.
func (p *plan) settleExpiring(all []change) {
	for i, ch := range all {
		job := p.Expiring[ch.object.address()]
		ran := job.Action == changeset.NoOp && ch.action == changeset.Create
		replaced := job.Action == changeset.Replace && (ch.action == changeset.Create || ch.action != changeset.NoOp && p.owns(ch.live))
		if ran || replaced {
			all[i] = change{
				object: p.labelled(ch.written, object{}), written: ch.written, live: ch.live, secrets: ch.secrets,
				action: job.Action, attributes: job.Attributes,
			}
		}
	}
}

// withExpired adds the planned deletes of the Jobs that pruning no longer finds.
func (p *plan) withExpired(all []change) []change {
	for address, job := range p.Expiring {
		if job.Action == changeset.Delete && !slices.ContainsFunc(all, func(ch change) bool { return ch.object.address() == address }) {
			all = append(all, change{object: job.Reference, action: changeset.Delete})
		}
	}
	return all
}
