//go:build soak

package app_test

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestARunOffersAWaiverUntilItIsGiven(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.restrict(`"requireReview": true, "applyBy": "root", `)
	w.edit("chant.workspace.json", `"envs"`, `"policies": [{"name": "cost", "command": "exit 1"}], "envs"`)
	defer w.serve()()
	pr := w.propose("wider", "app", "listens in", "serves")
	w.green(w.merge(pr))
	w.idle()
	p := commands.Press{Run: forgetest.Must(w.server.StoredRun(w.ctx, 1))}
	if g := w.offered("bob", p).Gates[0]; g.Refusal.Code == "" || len(g.Waivable) > 0 {
		t.Errorf("the author is offered %+v", g)
	}
	g := w.offered("alice", p).Gates[0]
	if g.Refusal.Code != "" || g.Given || len(g.Waivable) != 1 {
		t.Fatalf("the approver is offered %+v", g)
	}
	p.Approve = g.Line
	if !w.pressed("alice", p) {
		t.Fatal("the approval was refused")
	}
	if g = w.offered("alice", p).Gates[0]; !g.Given || len(g.Waivable) != 1 {
		t.Fatalf("after the approval: %+v", g)
	}
	p.Finding = g.Waivable[0]
	if !w.pressed("alice", p) {
		t.Fatal("the waiver was refused")
	}
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	if o := w.offered("alice", p); len(o.Gates) > 0 {
		t.Errorf("an outdated run offers %+v", o)
	}
}
