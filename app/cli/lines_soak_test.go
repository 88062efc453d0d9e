//go:build soak

package cli

import (
	"testing"
)

func TestAnOvertakenGateUnderTheReviewRule(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", `, "requireReview": true`, nil)
	w.merge(w.propose("b.txt", "b2"))
	w.applyJob(Refused)
	overtaken := w.printed()
	w.merge(w.propose("README.md", "more"))
	w.applyJob(Refused)
	w.approveAs(Done, w.account("alice"), w.printed()+w.flags)
	w.failing.Store(true)
	w.applyJob(Failed) // the newer commit has started

	w.approveAs(Failed, w.account("bob"), overtaken+w.flags)
	w.said("wrote part of the change")
	w.approveAs(Done, w.account("alice"), overtaken+w.flags)
}

func TestAnOvertakenComponentGateIsRefusedWithTheCurrentLine(t *testing.T) {
	t.Parallel()
	files := twoComponents()
	files["b.component.yaml"] = component("b", "a", "{kind: gate, gate: go}", "{kind: file-put, source: b.txt}")
	w := newWorkspace(t, files)
	w.expect(Refused, w.run("apply", ""))
	w.approve()
	w.expect(Refused, w.run("apply", ""))
	overtaken := w.printed()
	w.push(map[string]string{"README.md": "more"})
	w.expect(Refused, w.run("apply", ""))
	w.approveAs(Failed, "github:alice", overtaken)
	w.said("only for its own commit")
	w.approveAs(Done, "github:alice", w.printed())
	w.expect(Done, w.run("apply", ""))
	w.has("b", "b")
}

func TestACommentOnAnOutdatedGreenGateGetsTheCurrentLine(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", nil)
	move := w.withModule()
	p := w.propose("a.txt", "a2")
	w.merge(p)
	w.applyJob(Refused)
	overtaken := w.approveLine(p)
	w.merge(w.propose("README.md", "more"))
	w.applyJob(Refused)
	w.say("alice", p, overtaken)
	w.commentJob(p, "", "")
	newer := w.replied(p, "The waiting gate is")

	move("second")
	w.applyJob(Refused)
	w.say("alice", p, newer)
	w.commentJob(p, "", "")
	w.say("alice", p, w.replied(p, "are not those that"))
	w.commentJob(p, "", "apply=true\n")
	w.applyJob(Done)
	w.has("a", "a2")
}

func TestAMovedModuleGetsALineThatOpensTheGate(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, twoComponents())
	move := w.withModule()
	w.expect(Refused, w.run("apply", ""))
	first := w.printed()
	w.approveAs(Done, "github:alice", first)

	move("second")
	w.expect(Refused, w.run("apply", ""))
	w.said("other sources")
	second := w.printed()
	if second == first || sourcesFlag.ReplaceAllString(second, "") != sourcesFlag.ReplaceAllString(first, "") {
		t.Fatalf("want one digest with two hashes:\n%s\n%s", first, second)
	}
	w.expect(Done, call(w, Gates, ""))
	w.said(second)
	for _, outdated := range []string{first, sourcesFlag.ReplaceAllString(first, "")} {
		w.approveAs(Failed, "github:alice", outdated)
		w.said(second)
	}

	move("first")
	w.approveAs(Done, "github:alice", w.printed())
	w.expect(Refused, w.run("apply", ""))
	w.has("a", "")
	w.approveAs(Done, "github:alice", w.printed())
	w.expect(Done, w.run("apply", ""))
	w.has("a", "a")
}
