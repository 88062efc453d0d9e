//go:build e2e || soak

package stages_test

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// centralGuard is one of the server's rules, to be tested against every way to apply. The declaration asks for one
// approval by anyone.
type centralGuard struct {
	rule central.Rule
	// earlier is the rule under which an interrupted apply started, if any.
	earlier *central.Rule
	// declared meets the declaration's rules at a gate. The default is a comment by alice.
	declared func(c *cell, at guards.GateAnswer)
	// starts approves the apply that will be interrupted. It is set only if declared cannot do that.
	starts func(c *cell, at guards.GateAnswer)
	// arm runs once the apply is set up, before it starts.
	arm func(c *cell)
	// meet satisfies the server's rule at a gate. everyGate says that each gate of the apply needs that.
	meet      func(c *cell, at guards.GateAnswer)
	everyGate bool
}

func ruleOf(r project.CentralRule) central.Rule {
	r.Name = "floor"
	r.Contact = "the platform team"
	return central.Rule{CentralRule: r, Envs: []string{"prod"}}
}

func commentBy(login string) func(*cell, guards.GateAnswer) {
	return func(c *cell, at guards.GateAnswer) { c.comment(login, at, approving.ForgeApproval{}) }
}

var oneApproval = ruleOf(project.CentralRule{MinApprovals: 1})

// centralControl names a rule that only warns, and that would otherwise stop every apply.
const centralControl = "central rule on trial"

var centralGuards = map[string]centralGuard{
	centralControl:   {rule: ruleOf(project.CentralRule{WarnOnly: true, MinApprovals: 2, ApprovalFrom: []string{"github:dave"}}), arm: (*cell).editRecord},
	"central quorum": {rule: ruleOf(project.CentralRule{MinApprovals: 2}), earlier: &oneApproval, meet: commentBy("carol"), everyGate: true},
	"central review": {rule: ruleOf(project.CentralRule{RequireReview: true}), declared: commentBy("bob"), meet: commentBy("alice"), everyGate: true},
	"central owner":  {rule: ruleOf(project.CentralRule{ApprovalFrom: []string{"github:dave"}}), meet: commentBy("dave")},
	"central policy": {
		rule: withPolicy(ruleOf(project.CentralRule{WaivedBy: []string{"github:dave"}})),
		arm:  func(c *cell) { c.planner.denied = "c" },
		declared: func(c *cell, at guards.GateAnswer) {
			commentBy("alice")(c, at)
			c.waive("alice", at)
		},
		meet: func(c *cell, at guards.GateAnswer) { c.waive("dave", at) },
	},
	"unconfirmed name": {rule: oneApproval, declared: (*cell).writeName, starts: commentBy("alice"), meet: commentBy("alice"), everyGate: true},
	"edited record":    {rule: oneApproval, earlier: &oneApproval, arm: (*cell).editRecord, meet: (*cell).acceptLedger},
	"record edited meanwhile": {
		rule: oneApproval, earlier: &oneApproval, meet: (*cell).acceptLedger,
		arm: func(c *cell) { c.meanwhile = sync.OnceFunc(c.editRecord) },
	},
}

func withPolicy(r central.Rule) central.Rule {
	r.Policy = "hash"
	r.Check = project.Check{Policy: []string{central.PolicyDir}, Content: r.Policy}
	r.Files = map[string][]byte{"main.rego": []byte("package main\n")}
	return r
}

// serve makes the cell's client that of a server with some rules.
func (c *cell) serve(rules ...central.Rule) {
	key := []byte("the key of the server")
	c.base = repository.OnServer(c.base, repository.Server{Rules: rules, Key: key, Scans: &c.scans})
	c.base.Ledger = ledger.OpenSealed(c.base.Clone, time.Now, key, &c.accepted)
	snap, err := c.base.Ledger.Snapshot(c.t.Context())
	c.check(err)
	c.check(repository.Claim(c.t.Context(), c.client(), snap, "main", []project.Env{{Name: "prod", ApplyOnMerge: true}}))
}

// elsewhere returns the client of someone who can push to the ledger, and is not the server.
func (c *cell) elsewhere() *repository.Client {
	client := stagetest.NewClient(c.t, c.remote)
	client.Repo = c.base.Repo
	return client
}

// comment records an approval as the server does when it reads one from the forge.
func (c *cell) comment(login string, at guards.GateAnswer, in approving.ForgeApproval) {
	c.t.Helper()
	c.check(approving.FromForge(c.t.Context(), c.Stage, c.client(), c.forgeApproval(login, at, in)))
}

// waive waives every denial of the plan that waits at a gate.
func (c *cell) waive(login string, at guards.GateAnswer) {
	snap, err := c.client().Snapshot(c.t.Context())
	c.check(err)
	for _, need := range guards.Objections(snap, "", at.Sources, guards.Shown{}) {
		in := c.forgeApproval(login, at, approving.ForgeApproval{})
		in.Waives = need.Finding
		c.check(approving.FromForge(c.t.Context(), c.Stage, c.client(), in))
	}
}

// writeName forges an approval by alice on the ledger, as if from a comment that the server has not read.
func (c *cell) writeName(at guards.GateAnswer) {
	c.check(approving.FromForge(c.t.Context(), c.Stage, c.elsewhere(), c.forgeApproval("alice", at, approving.ForgeApproval{})))
}

func (c *cell) forgeApproval(login string, at guards.GateAnswer, in approving.ForgeApproval) approving.ForgeApproval {
	if at.Gate == "" {
		c.t.Fatalf("no gate waits: %s", c.reason)
	}
	act := gate.Act{Op: at.Op, Gate: at.Gate, Env: "prod", By: "github:" + login, Note: "outage", Origin: "forge", URL: "https://forge.test/comments/" + c.NewID()}
	in.Approval = gate.Approval{Act: act, Digest: at.Digest, Sources: at.Sources}
	in.ShownSources = at.Sources
	return in
}

// editRecord changes the record of the merge behind the server's back. It stays valid.
func (c *cell) editRecord() {
	snap, err := c.client().Snapshot(c.t.Context())
	c.check(err)
	_, err = repository.ScanLedger(c.t.Context(), c.client(), snap) // a server trusts what it finds at its first look
	c.check(err)
	path := record.MergePath("", "prod", c.tip)
	edited := c.git("show", "chant/lifecycle:"+path) + " \n"
	c.check(repository.Pushed(c.elsewhere().Ledger.Update(c.t.Context(), "Edit", func(*ledger.Snapshot) ([]ledger.File, error) {
		return []ledger.File{{Path: path, Content: []byte(edited)}}, nil
	})))
}

const foreignEdit = "someone else edited the ledger"

// acceptLedger runs chant ledger accept, after the apply has refused because of the edit.
func (c *cell) acceptLedger(guards.GateAnswer) {
	c.t.Helper()
	c.contains(c.reason, foreignEdit)
	c.check(c.scans.Start(c.t.Context(), c.git("rev-parse", "chant/lifecycle")))
}

// tryCentral runs one way to apply to its end. At each gate it meets the declaration's rules first, and the server's
// only after a refusal. It reports whether the server's rule stopped it.
func (c *cell) tryCentral(path applyingPath, g centralGuard) (stopped bool) {
	c.t.Helper()
	c.guard = g
	c.serve(g.rule)
	c.Drivers = queuedPlanner{c.planner, func() { c.meanwhile() }}
	c.planner.before = func(root string) error { c.changed = c.changed || root == "c"; return nil }
	c.run = path.prepare(c)
	if g.arm != nil {
		g.arm(c)
	}
	var declared, met []guards.GateAnswer
	for {
		_, waits := c.run()
		at := *cmp.Or(waits, &guards.GateAnswer{})
		same := func(other guards.GateAnswer) bool {
			return other.Op == at.Op && other.Gate == at.Gate && other.Digest == at.Digest
		}
		switch {
		case c.changed && g.everyGate && len(met) < len(declared):
			c.t.Fatalf("the declaration's rules were enough at one of %+v; the server's were met only at %+v", declared, met)
		case c.changed:
			return len(met) > 0
		case waits != nil && !slices.ContainsFunc(declared, same):
			declared = append(declared, at)
			c.meetDeclared(at)
		case g.meet != nil && !slices.ContainsFunc(met, same):
			met = append(met, at)
			g.meet(c, at)
		default:
			c.t.Fatalf("every rule is met, and the path stops at %q: %s", at.Gate, c.reason)
		}
	}
}

func (c *cell) meetDeclared(at guards.GateAnswer) {
	if c.guard.declared == nil {
		commentBy("alice")(c, at)
		return
	}
	c.guard.declared(c, at)
}
