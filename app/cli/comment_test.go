//go:build e2e || soak

package cli

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func TestCommentJobOnAnOpenPullRequest(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", `, "blockMerge": true`, nil)
	p := w.propose("a.txt", "a2")
	w.planJob(p, "--require-review")
	line, waiting := w.approveLine(p), w.shows(p, "waits for 1 approval")
	read := func(state, shown string) {
		t.Helper()
		w.commentJob(p, "--require-review", "")
		w.shows(p, shown)
		if got := w.repo.Status(p.Head(), "chant/plan").State; got != state {
			t.Fatalf("the status is %s, want %s", got, state)
		}
	}
	for _, user := range []string{"reader", "bob", "alice"} {
		w.say(user, p, line)
	}
	w.say("alice", p, strings.Replace(line, "pr-1", "pr-9", 1))
	read("pending", waiting)
	forgetest.Must(w.forge.As(w.forge.User("alice")).Review(p, "APPROVE", ""))
	read("pending", waiting) // a refused comment never counts
	for _, why := range []string{"requires write permission", "wrote part of this change", "your current approving review", "no approval is pending at that gate"} {
		w.shows(p, why)
	}

	w.say("alice", p, line)
	read("success", ": approved by `alice`")
	w.say("bob", p, "chant revoke")
	waiting = strings.Replace(waiting, "(wrote the change).", "(wrote the change). Not counted: the approval was revoked by bob.", 1)
	read("pending", waiting)

	// The approval is for the head that the note showed, even if the next has the same digest.
	w.say("alice", p, line)
	forgetest.Must(p.Push(map[string]string{"README.md": "more"}, w.forge.User("bob")))
	read("", waiting)
	w.shows(p, "no longer the head")
}

func TestASecondTokenRetiresTheFirstNote(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", nil)
	p := w.propose("a.txt", "a2")
	w.planJob(p, "")
	line := w.approveLine(p)
	w.repo.SetPermission(w.forge.User("deployer"), "write")
	w.environ = append(w.environ, "CHANT_FORGE_TOKEN="+w.forge.Token(w.forge.User("deployer")))
	w.planJob(p, "")
	w.shows(p, "**Outdated.**")
	w.say("alice", p, line)
	w.commentJob(p, "", "")
	w.shows(p, ": approved by `alice`")

	// Until a plan job runs, a second comment with the note's marker closes the gate, and the reply says how to open
	// it.
	w.say("bob", p, "<!-- chant-pr:prod -->")
	w.say("bob", p, line)
	w.commentJob(p, "", "")
	w.shows(p, "Delete all but the current one")
}

func TestScheduledApplyRunsOncePerApproval(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", nil)
	apply := func(want int, flags string) {
		t.Helper()
		w.expect(want, call(w.workspace, JobApply, w.stageFlags(flags)))
	}
	skipped := func() { t.Helper(); w.withoutPlans("due=false\n", func() { apply(Done, "--if-due") }) }
	skipped()
	p := w.propose("b.txt", "b2")
	w.merge(p)
	w.expect(Done, call(w.workspace, Tick, ""))
	apply(Refused, "--if-due") // no record job has run
	skipped()
	w.commentJob(p, "", "")

	w.say("alice", p, regexp.MustCompile(`green-\w+`).ReplaceAllString(w.approveLine(p), "pr-1"))
	w.commentJob(p, "", "apply=true\n")
	w.failing.Store(true)
	apply(Failed, "--if-due")
	w.failing.Store(false)
	skipped()

	w.say("reader", p, "chant apply")
	w.commentJob(p, "", "")
	w.say("alice", p, "chant apply")
	w.commentJob(p, "", "apply=true\n")
	apply(Done, "--if-due")
	w.has("b", "b2")
	skipped()
}

func TestProjectsRecordSeparately(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", map[string]string{
		"chant.workspace.json":  `{"name": "w", "schema": 1, "members": [{"name": "net", "dir": "net", "kind": "chant"}]}`,
		"net/chant.config.json": `{"lexicons": ["terraform"]}`, "net/c.txt": "c", "net/c.component.yaml": component("c", "", "{kind: file-put, source: c.txt}"),
	})
	w.merge(w.propose("net/c.txt", "c2"))
	record := func() { w.expect(Done, call(w.workspace, JobRecord, w.stageFlags("--only-project"))) }
	w.withoutPlans("", record)
	w.dir = filepath.Join(w.dir, "net")
	if record(); !strings.Contains(w.stdout, "in net: planned, merged by #1") {
		t.Errorf("the member was not recorded: %s%s", w.stdout, w.stderr)
	}
}
