package gate

import (
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// Related names the ops of the other commits and pull requests that one apply deploys. A gate's digest changes as
// members join and leave it. So an owner's approval or a waiver at one of those commits still counts for a member whose
// plan is unchanged. So does one on the pull requests.
type Related struct {
	Ops []string
	// Used reports whether a member has been applied since op waited at a gate, which uses up its approvals. It may be nil.
	Used func(op, member string) bool
	// OnPull reports whether an owner's approval on a pull request is still valid there. If it is nil, none is.
	OnPull func(Record) bool
}

// relatedActs returns the approvals and waivers at the related ops, except those that are followed by a revocation at any
// of these ops.
func (q Query) relatedActs(f Facts) (acts []Record) {
	for _, r := range f.Owners.Related {
		approvesSourcesHere := r.IsResolution() && r.Environment == q.Env && r.Sources != ""
		if !approvesSourcesHere || project.DriftOf(r.Gate) > 0 {
			continue
		}
		revoked := slices.ContainsFunc(f.Owners.Related, func(l Record) bool { return l.revokes(l.Op, l.Gate, q.Env) && l.Timestamp >= r.Timestamp })
		if !revoked && q.admits(r) {
			acts = append(acts, r)
		}
	}
	return acts
}

func (q Query) admits(r Record) bool {
	if _, _, ofPull := project.PullOf(r.Op); !ofPull || r.Waives != "" {
		return true
	}
	if project.IsHotfixGate(q.Gate) { // the owner has agreed to the change, but not to skipping its trial
		return false
	}
	return q.Related.OnPull != nil && q.Related.OnPull(r)
}
