//go:build soak

package soundness_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Each history merges changes while slow steps run, and kills the server when two are running.
func TestRandomOverlappingApplies(t *testing.T) {
	t.Parallel()
	seed := must(strconv.ParseUint(cmp.Or(os.Getenv("RAPID_SEED"), "1"), 10, 64))(t)
	for stream := range uint64(4) {
		t.Run(fmt.Sprintf("seed %d stream %d", seed, stream), func(t *testing.T) {
			t.Parallel()
			h := overlapping{steps: newSteps(t), dice: rand.New(rand.NewPCG(seed, stream))}
			h.play()
		})
	}
}

type overlapping struct {
	*steps

	dice *rand.Rand
	// held are the steps that wait for the test once they start, and all has every step.
	held, all []string
	last      change
}

func (h *overlapping) play() {
	roots := slices.Sorted(maps.Keys(stepsUpstream()))
	for _, root := range []string{roots[h.dice.IntN(3)], "web"} { // web is unrelated to the others
		h.awaitEvent("start " + h.merge(root, true))
	}
	h.restart()
	for range 8 {
		switch n := h.dice.IntN(6); {
		case n < 3:
			h.merge(roots[h.dice.IntN(len(roots))], h.dice.IntN(2) == 0)
		case n < 5 && len(h.held) > 0:
			i := h.dice.IntN(len(h.held))
			h.release(h.held[i])
			h.held = slices.Delete(h.held, i, i+1)
		default:
			h.restart()
		}
	}
	for _, name := range h.held {
		h.release(name)
	}
	h.finish(h.last, h.all...)
}

// merge ships a step of a root, and waits for its end unless a held step may keep it waiting.
func (h *overlapping) merge(root string, hold bool) string {
	name, upstream := fmt.Sprint(root, "-", len(h.all)), stepsUpstream()
	blocked := slices.ContainsFunc(h.held, func(step string) bool {
		other, _, _ := strings.Cut(step, "-")
		return other == root || slices.Contains(upstream[root], other) || slices.Contains(upstream[other], root)
	})
	h.all = append(h.all, name)
	if hold {
		h.held = append(h.held, name)
		h.set("hold", name)
	}
	h.t.Log("merge", name, "held:", h.held)
	h.last = h.ship(name)
	if !blocked && !hold {
		h.awaitEvent("end " + name)
	}
	return name
}

func (h *overlapping) restart() {
	h.t.Log("kill -9")
	h.server.kill()
	h.start()
}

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

func TestALaterWaveDoesNotWaitForAnUnrelatedRoot(t *testing.T) {
	t.Parallel()
	s := newSteps(t)
	s.set("hold", "web-1")
	all := s.ship("web-1", "net-1", "app-1")
	s.awaitEvent("end app-1")
	s.release("web-1")
	s.finish(all, "web-1", "net-1", "app-1")
}

// retry approves the replacement of a change's tainted resource, at the commit of the last change.
func (s *steps) retry(failed, last change) {
	s.t.Helper()
	must(s.Forge.As(s.Alice).Comment(failed.Pull, "chant apply"))(s.t)
	must(s.Forge.As(s.Alice).Comment(failed.Pull, s.line(failed.Pull, "green-"+last.commit[:12])))(s.t)
}
