//go:build e2e

package soundness_test

import (
	"slices"
	"testing"
)

func TestUnrelatedRootsPassASlowApply(t *testing.T) {
	t.Parallel()
	s := newSteps(t)
	unapproved := s.open("web-2")
	s.line(unapproved, opOf(unapproved))
	s.set("hold", "db-1")
	slow := s.ship("db-1", "web-0")
	s.awaitEvent("start db-1")

	hotfix := s.ship("web-1")
	s.awaitPull(hotfix, "success", "applied: 1 root, 1 resource changed")
	s.awaitStatus(hotfix.commit, "chant/apply", "pending", "db is still in the apply of "+slow.commit[:12])

	// An approval at the gate needs no newer commit.
	gated := s.land(unapproved)
	must(s.Forge.As(s.Alice).Comment(unapproved, s.line(unapproved, "green-"+gated.commit[:12])))(t)
	s.awaitPull(gated, "success", "applied")

	related := s.ship("net-1", "app-1")
	s.awaitPull(related, "pending", "net waits until db has applied")
	s.awaitNote(related.Pull, "nothing planned yet · 2 roots queued")
	s.awaitNote(related.Pull, "| ? | ? | ? | ? |")
	s.awaitStatus(hotfix.commit, "chant/apply", "success", "applied: 1 root, 1 resource changed")
	s.awaitPull(slow, "pending", "applying")
	if events := s.events(); slices.Contains(events, "start net-1") || slices.Contains(events, "start app-1") {
		t.Errorf("a relative of db has started: %v", events)
	}

	s.release("db-1")
	s.finish(related, "db-1", "web-0", "web-1", "web-2", "net-1", "app-1")
	s.awaitPull(slow, "success", " 2 resources changed")
	s.awaitPull(related, "success", " 2 resources changed")
	s.awaitStatus(slow.commit, "chant/apply", "success", "applied")
	s.awaitStatus(hotfix.commit, "chant/apply", "success", "")
}

func TestAQueuedRootStartsWhenItsOwnApplyEnds(t *testing.T) {
	t.Parallel()
	s := newSteps(t)
	s.set("hold", "db-1")
	s.set("hold", "web-1")
	s.set("fail", "db-1")
	slow := s.ship("db-1", "web-1")
	s.awaitEvent("start db-1")
	s.awaitEvent("start web-1")
	next := s.ship("web-2")
	s.awaitPull(next, "pending", "web is still in the apply of "+slow.commit[:12])
	s.release("web-1")
	s.awaitPull(next, "success", "applied")

	s.release("db-1")
	s.watch.Busy = false
	s.awaitPull(slow, "failure", "db")
	s.awaitNote(slow.Pull, "out of quota")
	s.awaitPull(next, "success", "applied")
	s.retry(slow, next)
	s.finish(next, "db-1", "db-1", "web-1", "web-2")
	s.awaitPull(slow, "success", "applied")
}

func TestALaterWaveDoesNotWaitForAnUnrelatedRoot(t *testing.T) {
	t.Parallel()
	s := newSteps(t)
	s.set("hold", "web-1")
	all := s.ship("web-1", "net-1", "app-1")
	s.awaitEvent("end app-1")
	s.release("web-1")
	s.finish(all, "web-1", "net-1", "app-1")
}

func TestTwoAppliesSurviveAKilledServer(t *testing.T) {
	t.Parallel()
	s := newSteps(t)
	s.set("hold", "db-1")
	s.set("hold", "web-1")
	slow := s.ship("db-1", "app-1")
	s.awaitEvent("start db-1")
	hotfix := s.ship("web-1")
	s.awaitEvent("start web-1")

	s.server.kill()
	s.start()
	s.release("web-1")
	s.awaitPull(hotfix, "success", "applied")
	again := s.ship("web-2")
	s.awaitPull(again, "success", "applied")
	s.release("db-1")
	s.finish(again, "db-1", "app-1", "web-1", "web-2")
	s.awaitStatus(again.commit, "chant/apply", "success", "applied: 1 root, 1 resource changed")
	s.awaitPull(slow, "success", "applied")
}

func TestACancelSparesTheApplyOfAnotherPullRequest(t *testing.T) {
	t.Parallel()
	s := newSteps(t)
	s.set("hold", "db-1")
	s.set("hold", "web-1")
	slow := s.ship("db-1")
	s.awaitEvent("start db-1")
	hotfix := s.ship("web-1")
	s.awaitEvent("start web-1")

	must(s.Forge.As(s.Alice).Comment(hotfix.Pull, "chant cancel"))(t)
	s.awaitPull(hotfix, "failure", "cancelled")
	s.release("db-1")
	s.release("web-1")
	s.watch.Busy = false
	s.awaitPull(slow, "success", "applied")
	s.awaitPull(hotfix, "failure", "")
	s.retry(hotfix, hotfix)
	s.finish(hotfix, "db-1", "web-1", "web-1")

	// The freeze puts both pull requests in one apply.
	s.set("hold", "db-2")
	s.set("hold", "web-2")
	must(s.Forge.As(s.Alice).Comment(slow.Pull, "chant freeze prod --reason test"))(t)
	slow = s.ship("db-2")
	hotfix = s.ship("web-2")
	s.awaitPull(hotfix, "pending", "frozen")
	s.watch.Busy = true
	must(s.Forge.As(s.Alice).Comment(slow.Pull, "chant unfreeze prod"))(t)
	s.awaitEvent("start db-2")
	s.awaitEvent("start web-2")
	must(s.Forge.As(s.Alice).Comment(hotfix.Pull, "chant cancel"))(t)
	s.awaitPull(hotfix, "failure", "cancelled")
	s.release("db-2")
	s.awaitPull(slow, "success", "applied")
	s.awaitPull(hotfix, "failure", "cancelled")
	s.release("web-2")
	s.watch.Busy = false
	s.retry(hotfix, hotfix)
	s.finish(hotfix, "db-1", "web-1", "web-1", "db-2", "web-2", "web-2")
}

func TestAFailureIsRetriedBesideASlowRootOfItsRun(t *testing.T) {
	t.Parallel()
	s := newSteps(t)
	s.set("hold", "web-1")
	s.set("fail", "db-1")
	first := s.open("web-1")
	s.approved(first)
	must(s.Forge.As(s.Alice).Comment(first, "chant freeze prod --reason test"))(t) // puts all three in one apply
	slow := s.land(first)
	failed := s.ship("db-1")
	blocked := s.ship("app-1")
	s.awaitPull(blocked, "pending", "frozen")
	must(s.Forge.As(s.Alice).Comment(first, "chant unfreeze prod"))(t)

	s.awaitPull(failed, "failure", "comment `chant apply`")
	s.awaitNote(failed.Pull, "out of quota")
	s.awaitPull(blocked, "pending", "waits for another change in db")
	s.awaitPull(slow, "pending", "applying")
	s.await("the notification", func() bool { return len(s.failures()) > 0 })
	s.retry(failed, blocked)
	s.awaitPull(failed, "success", "applied")
	s.awaitPull(blocked, "success", "applied")
	s.awaitPull(slow, "pending", "applying")

	s.release("web-1")
	s.finish(blocked, "web-1", "db-1", "db-1", "app-1")
	for _, c := range []change{slow, failed, blocked} {
		s.awaitPull(c, "success", "applied")
	}
	if got := s.failures(); !slices.Equal(got, []string{"failed[db] [2]"}) {
		t.Errorf("notified of %v", got)
	}
}

// retry approves the replacement of a change's tainted resource, at the commit of the last change.
func (s *steps) retry(failed, last change) {
	s.t.Helper()
	must(s.Forge.As(s.Alice).Comment(failed.Pull, "chant apply"))(s.t)
	must(s.Forge.As(s.Alice).Comment(failed.Pull, s.line(failed.Pull, "green-"+last.commit[:12])))(s.t)
}
