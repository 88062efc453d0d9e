//go:build e2e || soak

// Package scenarios_test runs one table of histories against the server, CI jobs and the poller.
// Everything is in this process but git and a stand-in for Terraform.
package scenarios_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestMain(m *testing.M) {
	terraform.ProxyMain(os.Args)
	os.Exit(m.Run())
}

// result is what a person sees of a command: a reaction, and part of the reply.
type result struct{ reaction, reply string }

func counted(reply string) result { return result{"+1", reply} }
func refused(reply string) result { return result{"confused", reply} }

// The intended differences between the hosts. Every other expectation holds for all of them.
var (
	// Only the server and the poller can start a plan.
	planAgain = map[string]result{"server": counted(""), "poller": counted("Planning"), "job": refused("re-run the plan job")}
	otherHead = map[string]result{"server": refused("not the head"), "poller": refused("not the head"), "job": refused("re-run the plan job")}
	// A pipeline's own triggers decide whose code runs in its jobs.
	otherBot = map[string]string{"server": "pending", "poller": "pending", "job": "success"}
	// Only the server can reach a job that is running.
	cancel = map[string]result{"server": counted("Nothing to cancel"), "poller": refused("Cancel the job there"), "job": refused("Cancel the job there")}
	// Only the server stores earlier plans.
	earlierPlan = map[string]result{"server": refused("an earlier plan"), "poller": refused("no plan here has"), "job": refused("no plan here has")}
	// The server reads a comment at once. The others may read it after a push, so they go by what the note showed.
	lateApproval = map[string]result{"server": refused(""), "poller": counted("no longer the head"), "job": counted("no longer the head")}
	// A plan job may run again after the merge, so it leaves the apply's status alone.
	beforeMerge = map[string]string{"server": "success", "poller": "", "job": ""}
	// Only the server has the plan after its job has ended.
	explain    = map[string]result{"server": counted("wave 1"), "poller": counted("waits for approval"), "job": counted("waits for approval")}
	approved   = map[string]string{"server": "planned: 1 root, 1 resource to change", "poller": "is approved", "job": "is approved"}
	firstOfTwo = map[string]string{"server": "So far: `alice`", "poller": "waits for", "job": "waits for"}
	// Only the server remembers the statuses of earlier commits.
	overtakenState = map[string]string{"server": "success", "poller": "pending", "job": "pending"}
)

var (
	planFlag    = regexp.MustCompile(`--plan \S+`)
	sourcesFlag = regexp.MustCompile(`--sources \S+`)
	greenOp     = regexp.MustCompile(`green-\w+`)
	otherHash   = "jcs1-sha256:" + strings.Repeat("1", 64)
)

type scenario struct {
	name, hosts string
	envs        []string                        // name and further fields of each environment
	edit        func(*world, map[string]string) // of the first commit; may be nil
	play        func(w *world)
}

// racedScenarios have the most concurrent work.
var racedScenarios = []scenario{
	{"commands on an open pull request", "server job poller", []string{`"prod", "blockMerge": true, "requireReview": true`}, nil, func(w *world) {
		p := w.propose("a", "second")
		earlier, oldHead := w.line(p, "prod", "pr-1"), p.Head()
		forgetest.Must(p.Push(root("a", "third"), w.forge.User("bob")))
		w.pushed(p)
		w.status(p, "chant/plan", "pending", "waits for approval")
		line := w.line(p, "prod", "pr-1")
		current := refused(line)
		if w.host != "server" { // only the note has the plan
			current = refused("The note has the line for the current plan.")
		}
		quotedNote := w.write("alice", p, "<!-- chant-pr:other -->\n"+line)
		w.say(p, []remark{
			{"reader", line, refused("write permission")},
			{"reader", "chant revoke", refused("write permission")},
			{"reader", "chant unlock", refused("write permission")},
			{"bob", line, refused("wrote part of this change")},
			{"alice", line, refused("approving review")},
			{"alice", earlier, earlierPlan[w.host]},
			{"alice", "chant approve", current},
			{"alice", strings.Replace(line, "pr-1", "pr-9", 1), current},
			{"alice", planFlag.ReplaceAllString(line, "--plan "+otherHash), current},
			{"alice", sourcesFlag.ReplaceAllString(line, "--sources "+otherHash), current},
			{"alice", "> " + line, refused("Not run")},
			{"alice", "chant revoke pr-1 pr-aply", refused("no such gate")},
			{"alice", "chant unlock", refused("administrators")},
			{"robot-admin", "chant unlock", counted("No apply held the lease")},
			{"alice", "chant plan " + oldHead, otherHead[w.host]},
			{"alice", "chant cancel", cancel[w.host]},
			{"reader", "chant help", counted("chant revoke [<op> <gate>]")},
			{"reader", "chant explain", explain[w.host]},
		}...)
		w.ignored(p, quotedNote)

		// The review does not revive the refused approval.
		forgetest.Must(w.forge.As(w.forge.User("alice")).Review(p, "APPROVE", ""))
		w.say(p, remark{"alice", "chant plan", planAgain[w.host]})
		w.status(p, "chant/plan", "pending", "waits for approval")

		w.say(p, remark{"alice", line, counted("")})
		w.noted(p, "prod", ": approved by `alice`")
		w.status(p, "chant/plan", "success", approved[w.host])
		w.say(p, remark{"bob", "@chant revoke", counted("")})
		w.noted(p, "prod", line)
		w.status(p, "chant/plan", "pending", "waits for approval")
		w.status(p, "chant/apply", beforeMerge[w.host], "")

		forgetest.Must(p.Push(root("a", "fourth"), w.forge.User("bob")))
		w.say(p, remark{"alice", line, lateApproval[w.host]})
	}},
	{"an unapproved merge beside an approved one", "server", []string{`"prod"`}, nil, func(w *world) {
		first, second := w.propose("a", "second"), w.propose("b", "second")
		w.say(first, remark{"alice", w.line(first, "prod", "pr-1"), counted("")})
		pullLine := w.line(second, "prod", "pr-2")
		w.merge(first, second)
		line := w.line(second, "prod", "green-")
		w.status(second, "chant/apply", "pending", "1 of 1 root not covered")
		w.status(first, "chant/apply", "pending", "waits for another change in b")
		w.noted(first, "prod", "**Inherited from #2 (no valid approval)**, and approved with this plan")
		w.noted(second, "prod", "Needs 1 from anyone")
		w.holds("a", "first")

		w.say(second, remark{"alice", pullLine, refused(line)})
		w.say(second, remark{"alice", greenOp.ReplaceAllString(line, "pr-2"), counted("")})
		for _, p := range []*forgetest.Pull{first, second} {
			w.status(p, "chant/apply", "success", "applied")
		}
		w.holds("a", "second")
		w.holds("b", "second")
	}},
	{"one Approve on a busy day", "only server", []string{byRoot + `, "approveOnReview": true, "requireReview": true`}, bReadsA, func(w *world) {
		first := w.propose("b", "second")
		w.isShort(w.noted(first, "prod", "Press **Approve**"))
		w.review("alice", first, "APPROVE")
		w.isShort(w.noted(first, "prod", "Merge when ready"))
		w.say(first, remark{"alice", "chant freeze prod b --reason release", counted("")})
		w.merge(first)
		w.noted(first, "prod", "is frozen by")

		second := w.propose("a", "second")
		w.noted(second, "prod", "**Inherited from #1**")
		w.say(first, remark{"alice", "chant unfreeze prod b", counted("")})
		w.isShort(w.noted(first, "prod", ": applied"))
		w.lacks(w.noted(second, "prod", "Earlier plans of this pull request"), "**Inherited")
		w.review("alice", second, "APPROVE")
		w.noted(second, "prod", ": approved by `alice`")

		w.review("robot-admin", second, "REQUEST_CHANGES")
		w.lacks(w.noted(second, "prod", "Resolve the changes that `@robot-admin` requested"), "Merge when ready")
		w.status(second, "chant/plan", "success", "changes requested by robot-admin")
		w.review("robot-admin", second, "APPROVE")
		w.noted(second, "prod", "Merge when ready")
	}},
}

var scenarios = []scenario{
	{"a revocation by the pull request's name after the merge", "soak", []string{`"prod", "minApprovals": 2`}, nil, func(w *world) {
		p := w.propose("a", "second")
		w.line(p, "prod", "pr-1")
		w.merge(p)
		line := w.line(p, "prod", "green-")
		w.say(p, remark{"alice", line, counted("")})
		w.noted(p, "prod", firstOfTwo[w.host])
		w.say(p, remark{"alice", "chant revoke pr-1 pr-apply", counted("")})
		w.revoked(strings.Fields(line)[2])
		w.say(p, remark{"robot-admin", line, counted("")})
		w.say(p, remark{"reader", "chant explain", counted("waits")})
		w.holds("a", "first")
	}},
	{"a failed apply waits for a person", "server", []string{`"prod"`}, nil, func(w *world) {
		p := w.propose("a", "second")
		w.say(p, remark{"alice", w.line(p, "prod", "pr-1"), counted("")})
		repair := w.failApplies("a")
		w.merge(p)
		w.status(p, "chant/apply", "failure", "1 of 1 root failed")
		w.noted(p, "prod", "It is not retried automatically")
		repair()
		w.say(p, remark{"reader", "chant apply", refused("write permission")})
		w.holds("a", "first")

		w.say(p, remark{"bob", "chant revoke", counted("")})
		w.say(p, remark{"alice", "chant apply", counted("Resuming")})
		w.say(p, remark{"alice", w.line(p, "prod", "green-"), counted("")})
		w.status(p, "chant/apply", "success", "applied")
		w.holds("a", "second")
	}},
	{"pull requests of bots", "soak", []string{`"prod"`}, nil, func(w *world) {
		web := w.open(w.forge.Bot("dependabot[bot]"), "web", map[string]string{"web/package.json": "{}"})
		w.status(web, "chant/plan", "success", "no root is affected")
		w.line(w.open(w.forge.Bot("renovate[bot]"), "trusted", root("a", "second")), "prod", "pr-2")
		held := w.open(w.forge.Bot("dependabot[bot]"), "held", root("b", "second"))
		w.status(held, "chant/plan", otherBot[w.host], "")
	}},
	{"two environments with one digest", "job", []string{`"dev", "gate": "dev-apply"`, `"prod"`}, nil, func(w *world) {
		p := w.propose("a", "second")
		line := w.line(p, "dev", "pr-1")
		w.line(p, "prod", "pr-1")
		w.say(p, remark{"alice", "chant approve " + planFlag.FindString(line), refused("more than one gate")}, remark{"alice", line, counted("")})
		w.noted(p, "dev", ": approved by `alice`")
		w.noted(p, "prod", ": waits for 1 approval")

		forgetest.Must(p.Push(map[string]string{"roots/a/main.tf": "terraform {\n  backend \"local\" {}\n}\n"}, w.forge.User("bob")))
		w.react(pushed, p)
		w.status(p, "chant/plan", "failure", "in dev, failed: 1 of 1 root did not plan")
		forgetest.Must(p.Push(root("a", "first"), w.forge.User("bob")))
		w.react(pushed, p)
		w.noted(p, "prod", ": nothing to plan")
	}},
	{"a revert before the apply", "job", []string{`"prod"`}, nil, func(w *world) {
		files := root("a", "second")
		files["dev/notes.md"] = "not reverted"
		p, hotfix := w.open(w.forge.User("bob"), "both", files), w.propose("b", "second")
		w.line(p, "prod", "pr-1")
		w.say(hotfix, remark{"alice", w.line(hotfix, "prod", "pr-2"), counted("")})
		docs := w.open(w.forge.User("bob"), "docs", map[string]string{"README.md": "text"})
		w.merge(p)
		w.line(p, "prod", "green-")
		overtaken := forgetest.Must(w.repo.Head("main"))
		w.await("its commit to wait", func() bool { return w.repo.Status(overtaken, "chant/apply").State == "pending" })
		w.merge(docs, hotfix)
		w.line(hotfix, "prod", "green-")
		revert := w.propose("a", "first")
		w.noted(revert, "prod", "no approval needed")
		w.merge(revert)
		w.noted(hotfix, "prod", ": applied, approved by `alice`")
		w.noted(p, "prod", ": superseded: reverted")
		w.status(p, "chant/apply", "success", "superseded")
		w.noted(revert, "prod", ": nothing to apply\n")
		w.await("the status of the overtaken commit", func() bool { return w.repo.Status(overtaken, "chant/apply").State == overtakenState[w.host] })
		w.holds("a", "first")
	}},
	{"a retry after a root failed part-way", "job", []string{`"prod"`}, nil, func(w *world) {
		p := w.proposeBoth()
		w.say(p, remark{"alice", w.line(p, "prod", "pr-1"), counted("")})
		w.failApplies("a")
		repair := w.failApplies("b")
		w.merge(p)
		w.status(p, "chant/apply", "failure", "2 of 2 roots failed")
		w.check(os.WriteFile(w.state("a"), []byte(`"second"`), 0o600)) // it failed after its change
		repair()
		w.retry(p, "b")
		w.status(p, "chant/apply", "success", "applied: 2 roots, 2 resources changed")
	}},
}

func TestScenarios(t *testing.T) {
	t.Parallel()
	playAll(t, slices.Concat(scenarios, stories, withdrawals, besideTheServer))
}

// CI runs this test under the race detector.
func TestRacedScenarios(t *testing.T) {
	t.Parallel()
	playAll(t, racedScenarios)
}

func playAll(t *testing.T, all []scenario) {
	t.Helper()
	for _, s := range all {
		runCase(t, s.name, s.hosts, func(t *testing.T, host string) {
			t.Helper()
			w := newWorld(t, host, s.envs, s.edit)
			w.watchNotes()
			w.react = hosts[host](w)
			s.play(w)
			w.checkProperties()
		})
	}
}
