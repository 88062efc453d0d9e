//go:build e2e || soak

package cli

import (
	"context"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/forges/forgetest"
)

// downloadingDriver plans with an unpinned module.
type downloadingDriver struct {
	kinds.Driver

	module *atomic.Value
}

func (d downloadingDriver) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
	p, err := d.Driver.Plan(ctx, t, sink)
	content, _ := d.module.Load().(string)
	p.Evidence = &terraform.Evidence{Downloads: []terraform.Download{{Name: "module.m", Content: content}}}
	return p, err
}

// withModule returns a function that changes the module, and with it the hash but not the digest.
func (w *workspace) withModule() (move func(content string)) {
	var module atomic.Value
	open := w.kind.Open
	w.kind.Open = func(r kinds.Runtime) (kinds.Driver, error) {
		d, err := open(r)
		return downloadingDriver{d, &module}, err
	}
	module.Store("first")
	return func(content string) { module.Store(content) }
}

var sourcesFlag = regexp.MustCompile(` --sources \S+`)

// printed returns the arguments of the approve command that the last command printed.
func (w *workspace) printed() string {
	w.t.Helper()
	line := approveCommand.FindStringSubmatch(w.stdout + w.stderr)
	if line == nil || !sourcesFlag.MatchString(line[1]) {
		w.t.Fatalf("no approve line with a hash in:\n%s%s", w.stdout, w.stderr)
	}
	return line[1]
}

// approveAs approves from a clone that has no report.
func (w *workspace) approveAs(want int, who, line string) {
	w.t.Helper()
	w.expect(want, call(w, Approve, line+" --from none --approver "+who))
}

func (w *workspace) said(text string) {
	w.t.Helper()
	if !strings.Contains(w.stdout+w.stderr, text) {
		w.t.Fatalf("%q is not in:\n%s%s", text, w.stdout, w.stderr)
	}
}

func (w *hosted) account(user string) string {
	return "github@" + regexp.MustCompile(`^http://`).ReplaceAllString(w.forge.URL(), "") + ":" + user
}

func (w *hosted) applyJob(want int) {
	w.t.Helper()
	w.expect(Done, call(w.workspace, Tick, ""))
	w.expect(want, call(w.workspace, JobApply, w.stageFlags("")))
}

func TestAnOvertakenGateCountsUntilItsCommitIsApplied(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, twoComponents())
	w.expect(Refused, w.run("apply", ""))
	overtaken := w.printed()
	w.push(map[string]string{"README.md": "more"})
	w.expect(Refused, w.run("apply", ""))
	newer := w.printed()
	w.approveAs(Done, "github:alice", overtaken)
	w.said(newer)
	w.expect(Done, w.run("apply", ""))

	w.approveAs(Failed, "github:alice", newer)
	w.said("no newer commit waits")
	w.push(map[string]string{"a.txt": "a2"})
	w.expect(Refused, w.run("apply", ""))
	w.approveAs(Failed, "github:alice", overtaken)
	w.said("already applied")
	w.approveAs(Done, "github:alice", w.printed())
	w.expect(Done, w.run("apply", ""))
	w.has("a", "a2")
}

// replied returns the approve command in the one reply that contains text.
func (w *hosted) replied(p *forgetest.Pull, text string) string {
	w.t.Helper()
	return regexp.MustCompile(`(?m)^chant approve .* --sources .*`).FindString(w.shows(p, text))
}

func TestACommentIsForTheSourcesThatItNames(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", nil)
	move := w.withModule()
	p := w.propose("a.txt", "a2")
	w.planJob(p, "")
	first := w.approveLine(p)
	w.say("alice", p, first)
	move("second")
	w.planJob(p, "")
	w.commentJob(p, "", "") // records an approval of the first module, which the note must not show
	w.say("alice", p, first)
	w.commentJob(p, "", "")
	if offered := w.replied(p, "The note has the line for the current plan"); offered != "" {
		t.Fatalf("the reply offers %q without its plan", offered)
	}
	w.shows(p, "are not those that")
	current := w.approveLine(p)
	if current == first {
		t.Fatalf("the note still has %q", current)
	}
	w.approveAs(Failed, w.account("alice"), strings.TrimPrefix(first, "chant approve ")+w.flags)
	w.said("approve it with the line in the note")

	w.say("alice", p, sourcesFlag.ReplaceAllString(current, "")) // takes the hash from the note
	w.commentJob(p, "", "")
	w.shows(p, ": approved by `alice`")
	w.merge(p)
	w.applyJob(Done)
	w.has("a", "a2")
}

func TestApprovalsGivenInDifferentWaysAddUp(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", `, "minApprovals": 3`, nil)
	w.withModule()
	p := w.propose("a.txt", "a2")
	w.planJob(p, "")
	line := w.printed()
	w.approveAs(Failed, w.account("bob"), strings.Replace(line, p.Head(), strings.Repeat("a", 40), 1))
	w.said("is not in this clone")
	w.approveAs(Done, w.account("bob"), sourcesFlag.ReplaceAllString(line, ""))
	w.said("not pinned")
	w.approveAs(Done, w.account("robot"), line)
	w.said("2 of 3 approvals")
	w.approveAs(Done, w.account("bob"), line) // bob's first approval did not cover the module
	w.said("2 of 3 approvals")
	w.say("alice", p, w.approveLine(p))
	w.merge(p)
	w.applyJob(Done)
	w.has("a", "a2")
}
