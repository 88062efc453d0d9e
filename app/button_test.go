//go:build e2e || soak

package app_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestTheApproveButtonFollowsTheRulesOfAComment(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.edit("chant.workspace.json", `"applyOnMerge"`, `"requireReview": true, "minApprovals": 2, "applyOnMerge"`)
	carol := w.Forge.User("carol")
	w.Repo.SetPermission(carol, "write")
	w.Repo.SetPermission(w.Forge.User("reader"), "read")
	defer w.serve()()
	pr := w.propose("wider", "app", "listens in", "serves")
	c := command.Parse(w.approveLineOf(pr, "pr-1"), "").Commands[0]
	shown := report.Line{Op: c.Op, Gate: c.Gate, Digest: c.Digest, Sources: c.Sources}
	press := func(login string, line report.Line, want string) {
		t.Helper()
		refusal, err := w.server.Press(w.ctx, commands.Press{Login: login, Approve: line, Number: 1, URL: "/plans/1"})
		if err != nil || !strings.Contains(refusal, want) || want == "" && refusal != "" {
			t.Fatalf("%s got %q, %v; want %q", login, refusal, err, want)
		}
	}
	press("reader", shown, "write permission")
	press("bob", shown, "wrote part of this change")
	press("alice", shown, "approving review")
	forgetest.Must(w.Forge.As(w.Alice).Review(pr, "APPROVE", ""))
	forgetest.Must(w.Forge.As(carol).Review(pr, "APPROVE", ""))
	otherPlan, otherSources := shown, shown
	otherPlan.Digest, otherSources.Sources = forgetest.Must(digest.Parse(shown.Sources)), shown.Digest.String()
	press("alice", otherPlan, "no plan here has")
	press("alice", otherSources, "Not counted")

	press("alice", shown, "")
	press("alice", shown, "")
	w.await("one of two approvals", func() bool { return strings.Contains(w.notes(), "waits for 1 ") })
	press("carol", shown, "")
	w.await("both approvals", func() bool { return strings.Contains(w.notes(), ": approved by `alice`, `carol`") })
}
