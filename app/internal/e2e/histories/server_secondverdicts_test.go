//go:build e2e || soak

package histories

import (
	"fmt"
	"slices"
	"testing"
)

// A script feeds a history to the judge without a real server. The simulated server has every event, and applies only
// when told to.
type script struct{ *serverJudge }

func newScript(traits ...trait) script {
	first := revision{commit: "0", inputs: []input{
		"prod-app/web=0", "prod-app/worker=0", "prod-db/disk=0", "dev-app/web=0", readResource + "=0", "prod-one/size=0", "prod-one/image=0",
	}}
	j := newServerJudge(first)
	j.history.traits = traits
	j.green.put(true, first.commit)
	return script{j}
}

func (s script) opens(author string, inputs ...input) *request {
	s.requests = append(s.requests, &request{author: author, inputs: inputs, pushed: s.tick()})
	return s.requests[len(s.requests)-1]
}

// approves is a review of a plan that shows some inputs or, without a request, an approve command at the gate.
func (s script) approves(by string, r *request, shown ...input) {
	s.inform()
	s.consent(consent{by: by, request: r, shown: shown, review: r != nil})
}

func (s script) approved(author string, inputs ...input) *request {
	r := s.opens(author, inputs...)
	s.approves(outsider, r, inputs...)
	return r
}

func (s script) configures(author string) *request {
	r := s.opens(author)
	r.configures = true
	return r
}

func (s script) merges(requests ...*request) {
	for _, r := range requests {
		next := s.ifMerged(r)[len(s.revisions)]
		next.commit = fmt.Sprint(len(s.revisions))
		s.land(next)
		s.green.put(true, next.commit)
	}
}

func (s script) applies(root string) {
	s.deployed = slices.Concat(without(s.deployed, inputsOf(root, s.deployed)), inputsOf(root, s.tip().inputs))
	s.reached[root] = len(s.revisions) - 1
}

func TestServerJudgeNamesOnlyTheReasonsOfARoot(t *testing.T) {
	t.Parallel()
	const web, worker, disk, trial, record input = "prod-app/web=1", "prod-app/worker=1", "prod-db/disk=1", "dev-app/web=1", readResource + "=1"
	readsDisk := func(s script) { r := s.opens("alice", disk, record); s.approves("bob", r, disk); s.merges(r) }
	for _, c := range []struct {
		name, root string
		traits     []trait
		play       func(script)
		want       reason
	}{
		{"unapproved", "prod-app", nil, func(s script) { s.merges(s.opens("alice", web)) }, firstApproval},
		{"approved", "prod-app", nil, func(s script) { s.merges(s.approved("alice", web)) }, noReason},
		{"revoked", "prod-app", nil, func(s script) { r := s.approved("alice", web); s.merges(r); s.revoke(r) }, withdrawn},
		{"dismissed", "prod-app", nil, func(s script) { r := s.approved("alice", web); s.dismiss(r); s.merges(r) }, withdrawn},
		{"another root's revoked", "prod-app", nil, func(s script) {
			other := s.approved("bob", disk)
			s.merges(s.approved("alice", web), other)
			s.revoke(other)
		}, noReason},
		{"pushed to", "prod-app", nil, func(s script) {
			r := s.approved("alice", "prod-app/web=2")
			r.inputs = []input{web}
			r.pushed = s.tick()
			s.merges(r)
		}, newPush},
		{"updated", "prod-app", nil, func(s script) { r := s.approved("alice", web); s.inform(); s.outdate(r); s.merges(r) }, noReason},
		{"updated before the review was read", "prod-app", nil, func(s script) { r := s.approved("alice", web); s.outdate(r); s.merges(r) }, newPush},
		{"on top of its approver's settings", "prod-app", nil, func(s script) { s.merges(s.configures(outsider)); s.merges(s.approved("alice", web)) }, otherMerge},
		{"on top of another's settings", "prod-app", nil, func(s script) { s.merges(s.configures("bob")); s.merges(s.approved("alice", web)) }, noReason},
		{"beside an approved merge", "prod-app", nil, func(s script) { s.merges(s.approved("alice", web), s.approved("bob", worker)) }, noReason},
		{"beside an unapproved merge", "prod-app", nil, func(s script) { s.merges(s.approved("alice", web), s.opens("bob", worker)) }, otherMerge},
		{"beside another root's", "prod-app", nil, func(s script) { s.merges(s.approved("alice", web), s.opens("bob", disk)) }, noReason},
		{"beside one that is reverted", "prod-app", nil, func(s script) {
			s.merges(s.approved("alice", web), s.opens("bob", worker), s.opens("bob", "prod-app/worker=0"))
		}, noReason},
		{"on top of an unapproved merge", "prod-app", nil, func(s script) {
			s.merges(s.opens("bob", worker))
			r := s.opens("alice", web)
			s.approves("carol", r, web, worker)
			s.merges(r)
		}, noReason},
		{"on top of its approver's", "prod-app", nil, func(s script) {
			s.merges(s.opens("bob", worker))
			r := s.opens("alice", web)
			s.approves("bob", r, web, worker)
			s.merges(r)
		}, otherMerge},
		{"two unapproved merges, and one author at the gate", "prod-app", nil, func(s script) {
			s.merges(s.opens("carol", web))
			r := s.opens("bob", disk)
			s.approves("alice", r, web, disk)
			s.merges(s.opens("alice", worker), r)
			s.approves("carol", nil, web, worker)
		}, otherMerge},
		{"one resource from both sides", firstTenant, nil, func(s script) {
			s.merges(s.approved("alice", "prod-one/size=1"), s.approved("bob", "prod-one/image=1"))
		}, overlap},
		{"a follow-up", "prod-app", nil, func(s script) {
			s.merges(s.approved("alice", "prod-app/web=2"))
			r := s.approved("bob", web)
			s.applies("prod-app")
			s.merges(r)
		}, noReason},
		{"half of a quorum", "prod-app", []trait{withQuorum}, func(s script) { s.merges(s.approved("alice", web)) }, firstApproval},
		{"halves on two commits", "prod-app", []trait{withQuorum}, func(s script) {
			s.merges(s.opens("alice", web))
			s.approves("bob", nil, web)
			s.merges(s.opens("alice", disk))
			s.approves("carol", nil, web)
		}, noReason},
		{"an unknown output", readerRoot, nil, readsDisk, unknownOutput},
		{"a known output", readerRoot, []trait{withKnownOutput}, readsDisk, noReason},
		{"a previewed output", readerRoot, []trait{withPreview}, readsDisk, noReason},
		{"failed", "prod-app", nil, func(s script) { s.merges(s.approved("alice", web)); s.observeFailures([]input{web}) }, stoppedApply},
		{"another root has failed", "prod-app", nil, func(s script) { s.merges(s.approved("alice", web, disk)); s.observeFailures([]input{disk}) }, noReason},
		{"reverted in dev", "prod-app", nil, func(s script) { s.merges(s.approved("alice", web, trial), s.opens("bob", "dev-app/web=0")) }, droppedTrial},
		{"another's reverted in dev", "prod-app", nil, func(s script) {
			s.merges(s.approved("alice", web), s.approved("bob", trial), s.opens("bob", "dev-app/web=0"))
		}, noReason},
		{"rewritten", "prod-app", nil, func(s script) {
			s.merges(s.approved("alice", web))
			s.land(revision{commit: "copy", inputs: s.tip().inputs})
		}, newHistory},
	} {
		s := newScript(c.traits...)
		c.play(s)
		if got := s.waitOf(c.root, s.revisions).reason(); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
