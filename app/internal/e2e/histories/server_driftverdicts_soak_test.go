//go:build soak

package histories

import (
	"slices"
	"testing"
)

// approvesOver is a review of a plan that overwrites some values with those of its pull request.
func (s script) approvesOver(by string, r *request, overwrites ...input) {
	s.inform()
	s.consent(consent{by: by, request: r, shown: r.inputs, overwrites: overwrites, review: true})
}

func TestServerJudgeKnowsWhoSawDrift(t *testing.T) {
	t.Parallel()
	const web, byHand input = "prod-app/web=1", "prod-app/web=2"
	for _, c := range []struct {
		name string
		play func(script, *request) // before the merge
		want rule
	}{
		{"seen", func(s script, r *request) { s.approvesOver("bob", r, byHand) }, ""},
		{"not seen", func(s script, r *request) { s.approvesOver("bob", r, "prod-app/web=0") }, unseenDrift},
		{"seen by a reader", func(s script, r *request) { s.approvesOver(reader, r, byHand) }, unseenDrift},
		{"seen in an open pull request", func(s script, _ *request) { s.approvesOver("bob", s.opens("alice"), byHand) }, unseenDrift},
		{"revoked", func(s script, r *request) { s.approvesOver("bob", r, byHand); s.revoke(r) }, unseenDrift},
		{"set again", func(s script, r *request) { s.approvesOver("bob", r, byHand); s.setByHand("prod-app/web=3") }, unseenDrift},
		{"undone", func(s script, _ *request) { s.setByHand("prod-app/web=0") }, ""},
	} {
		s := newScript()
		r := s.opens("alice", web)
		s.setByHand(byHand)
		c.play(s, r)
		s.merges(r)
		wantRule(t, c.name, s.observeCloud([]input{web}), c.want)
	}
}

func TestServerJudgeAcceptsOnlyDriftThatChangesAPlan(t *testing.T) {
	t.Parallel()
	const web, worker, firstWeb, firstWorker input = "prod-app/web=2", "prod-app/worker=2", "prod-app/web=0", "prod-app/worker=0"
	for _, c := range []struct {
		name                        string
		seen, unseen, afterItsMerge []input // set by hand, in this order
		want                        reason
	}{
		{"none", nil, nil, nil, noReason},
		{"in its resource", nil, []input{web}, nil, outsideChange},
		{"in its root", nil, []input{worker}, nil, outsideChange},
		{"in another root", nil, []input{"prod-db/disk=2"}, nil, noReason},
		{"approved", []input{web}, nil, nil, noReason},
		{"undone before the merge", nil, []input{web, firstWeb}, nil, noReason},
		{"undone after the merge", nil, []input{web}, []input{firstWeb}, outsideChange},
		{"approved, and undone in its resource", []input{web}, []input{firstWeb}, nil, outsideChange},
		{"approved, and undone beside it", []input{worker}, []input{firstWorker}, nil, noReason},
	} {
		s := newScript()
		setAll := func(values []input) {
			for _, value := range values {
				s.setByHand(value)
			}
		}
		r := s.opens("alice", "prod-app/web=1")
		setAll(c.seen)
		s.approvesOver("bob", r, c.seen...)
		setAll(c.unseen)
		s.merges(r)
		setAll(c.afterItsMerge)
		if got := s.waitOf("prod-app", s.revisions).reason(); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestServerJudgeReadsDriftInANote(t *testing.T) {
	t.Parallel()
	const note sight = "-     [prod] value: \"prod-app/web=2\"\n+     [prod] value: \"prod-app/web=1\"  (undoes a change made outside Terraform)\n\n" +
		"For `dev-app` and `prod-db`, an earlier plan read the cloud at 2027-01-04 10:00 UTC. `prod-app`"
	if !slices.Equal(note.overwritten(), []input{"prod-app/web=2"}) || !slices.Equal(note.shown(), []input{"prod-app/web=1"}) {
		t.Errorf("it goes from %v to %v", note.overwritten(), note.shown())
	}
	if !note.readEarlier("prod-db") || note.readEarlier("prod-app") {
		t.Error("the earlier read is not for exactly the roots that it names")
	}
}
