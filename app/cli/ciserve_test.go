//go:build e2e || soak

package cli

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestServeResumesOnlyOnRequest(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "gitlab", "", nil)
	first, second := w.propose("a.txt", "a2"), w.propose("b.txt", "b2")
	w.poll(Done, "--apply-on-merge")
	for _, p := range []*forgetest.Pull{first, second} {
		if w.say("alice", p, w.approveLine(p)); p == first {
			w.forge.Advance(3 * time.Minute)
			w.poll(Done, "--apply-on-merge")
			w.shows(first, "It then applies")
		}
		w.merge(p)
	}
	w.poll(Done, "--rerun-failed")
	w.has("a", "a")

	w.failing.Store(true)
	w.poll(Failed, "--apply-on-merge --wave-gate release")
	w.has("a", "a2")
	w.failing.Store(false)
	w.withoutPlans("", func() { w.poll(Done, "--apply-on-merge --wave-gate release") })
	w.poll(Done, "--rerun-failed")
	w.has("b", "b2")
	w.shows(second, "An earlier attempt applied `a`")
}

func TestIdlePoll(t *testing.T) {
	t.Parallel()
	forges := []string{"github"}
	if testenv.Soak {
		forges = append(forges, "gitlab", "forgejo")
	}
	for _, forge := range forges {
		t.Run(forge, func(t *testing.T) {
			t.Parallel()
			w := newHosted(t, forge, "", nil)
			p := w.propose("a.txt", "a2")
			w.poll(Done, "--apply-on-merge")
			w.say("alice", p, w.approveLine(p))
			for range 2 {
				w.forge.Advance(3 * time.Minute)
				w.poll(Done, "--apply-on-merge")
			}
			w.shows(p, ": approved by")
			w.forge.ResetCounts()
			w.withoutPlans("", func() { w.poll(Done, "--apply-on-merge") })
			calls := 0
			for route, n := range w.forge.Requests() {
				if !strings.HasPrefix(route, "GIT ") {
					calls += n
				}
			}
			if t.Log(w.forge.Requests()); calls == 0 || calls > 3 {
				t.Errorf("%d API calls, want 1 to 3", calls)
			}
		})
	}
}

func TestServePlansAForkOnlyOnRequest(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", map[string]string{
		"chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {"plan": {"forks": "on-command"}}}`, "plan.env": "AWS_PROFILE=read\n",
	})
	w.environ = append(w.environ, "AWS_PROFILE=write")
	w.poll(Failed, "--apply-on-merge --plan-credentials plan.env") // there is no ci.green
	w.poll(Misused, "--wave-gate release")
	w.poll(Done, "")
	reader := w.forge.User("reader")
	fork := forgetest.Must(w.repo.Fork(reader))
	forgetest.Must(fork.Commit("change", map[string]string{"a.txt": "a2"}, reader))
	p := forgetest.Must(w.repo.OpenFromFork(reader, fork, "change", "main", "Change"))
	poll := func() { w.poll(Done, "--plan-credentials plan.env") }
	w.say("reader", p, "chant plan "+p.Head())
	w.say("alice", p, "chant plan")
	w.withoutPlans("", poll)

	w.say("alice", p, "chant plan "+p.Head())
	poll()
	w.approveLine(p)
	if got := *w.credentials.Load(); !slices.Equal(got, []string{"AWS_PROFILE=read"}) {
		t.Errorf("planned with %v", got)
	}
	forgetest.Must(p.Push(map[string]string{"a.txt": "a3"}, reader))
	w.withoutPlans("", poll)
}
