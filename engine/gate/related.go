package gate

import (
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// Related names the ops of an apply's range. An owner's approval or a waiver at any gate of its commits
// counts for a member whose plan is the same, because other members join and leave those gates. So does a
// waiver on one of its pull requests.
type Related struct {
	Ops []string
	// Used reports whether a member has been applied since the gates of an op asked. It may be nil.
	Used func(op, member string) bool
}

// relatedActs returns the approvals and waivers of the related commits that no revocation in the range follows.
func (q Query) relatedActs(f Facts) (acts []Record) {
	for _, r := range f.Owners.Related {
		_, _, ofPull := project.PullOf(r.Op)
		if ofPull && r.Waives == "" || !r.IsResolution() || r.Environment != q.Env || r.Sources == "" || project.DriftOf(r.Gate) > 0 {
			continue
		}
		if !slices.ContainsFunc(f.Owners.Related, func(l Record) bool { return l.revokes(l.Op, l.Gate, q.Env) && l.Timestamp >= r.Timestamp }) {
			acts = append(acts, r)
		}
	}
	return acts
}
