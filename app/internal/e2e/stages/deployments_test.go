//go:build e2e || soak

package stages_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/auditing"
	"github.com/chant-bot/chant/app/internal/stages/deploying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// commitForge knows the author of some commits. "" stands for an address without an account.
type commitForge struct {
	*memoryForge

	logins map[string]string
}

func (f commitForge) CommitAuthors(_ context.Context, _ engine.Repo, sha string) (authors forges.Authors, _ error) {
	login, pushed := f.logins[sha]
	if !pushed {
		return authors, forges.ErrNotFound
	}
	authors.Add("someone@example.com", login)
	return authors, nil
}

// alicesMerge merges pull request 2, which sets c to 3.
func (c *cell) alicesMerge() {
	c.edit(2, rootC, "= 2", "= 3")
	c.forge.pulls[2].Author.Login = "alice"
	c.merge(2)
}

// opensWith checks that a command needs the approvals of all logins, and then sets c to a value.
func (c *cell) opensWith(command func(*cell) *guards.GateAnswer, value string, logins ...string) {
	c.t.Helper()
	for _, login := range logins {
		c.check(c.approveFrom(c.withoutForge(), login, command(c)))
	}
	if at := command(c); at != nil || c.planner.state["c"] != value {
		c.t.Fatalf("c is at %s, and the run waits at %+v", c.planner.state["c"], at)
	}
	if gaps := c.audit().Gaps; len(gaps) > 0 {
		c.t.Errorf("gaps: %+v", gaps)
	}
}

func TestAuthorsOfADeployment(t *testing.T) {
	t.Parallel()
	ship := releaseAt("ship", "")
	gated := gateRow{component: gatedComponent}
	for name, tt := range map[string]struct {
		gateRow
		play func(c *cell)
	}{
		"two authors approve each other's merges": {gateRow{}, func(c *cell) {
			c.alicesMerge()
			c.opensWith(ship, "3", "bob", "alice")
		}},
		"an approved merge needs no second approver": {gateRow{approved: true}, func(c *cell) {
			c.edit(2, rootB, "= 2", "= 3")
			c.alicesMerge()
			c.opensWith(ship, "3", "bob")
			c.contains(strings.Join(c.said, "\n"), "#1, approved by github:alice")
		}},
		"a revoked merge does, and is shown as revoked": {gateRow{approved: true}, func(c *cell) {
			c.edit(2, rootB, "= 2", "= 3")
			c.alicesMerge()
			c.revoke("pr-1")
			c.opensWith(ship, "3", "bob", "alice")
			c.contains(strings.Join(c.said, "\n"), "#1, not approved: the approval was revoked by github:alice")
		}},
		"a run counts from the last run, and only for its roots": {gated, func(c *cell) {
			c.opensWith(runC, "2", "alice")
			c.alicesMerge()
			c.edit(3, rootB, "= 2", "= 4")
			c.merge(3)
			c.opensWith(runC, "3", "alice", "bob")
		}},
		"an undone merge counts": {gated, func(c *cell) {
			old := c.tip
			c.alicesMerge()
			c.opensWith(runC, "3", "bob")
			c.tip = old
			c.opensWith(runC, "2", "alice", "carol")
		}},
		"an empty range is the head": {gateRow{}, func(c *cell) {
			c.opensWith(runC, "2")
			c.planner.state["c"] = "1"
			c.opensWith(runReleaseOp, "2", "bob", "alice")
		}},
		"without a forge": {gated, func(c *cell) {
			c.check(c.approveFrom(c.client(), "alice", runC(c)))
			c.base.Forge = nil
			for _, at := range []*guards.GateAnswer{runC(c), ship(c)} {
				c.contains(at.Reason, "no forge to name them")
				if !at.Shut {
					c.t.Errorf("%s asks for an approval", at.Gate)
				}
			}
		}},
		"a commit of another branch": {gated, func(c *cell) {
			logins := map[string]string{}
			c.base.Forge = commitForge{c.forge, logins}
			c.edit(2, rootC, "= 2", "= 3")
			c.tip = c.forge.pulls[2].Head
			c.check(c.client().FetchHead(c.t.Context(), 2, c.tip))
			c.contains(runC(c).Reason, "push it")
			logins[c.tip] = ""
			c.check(c.approveFrom(c.withoutForge(), "alice", runC(c)))
			c.contains(runC(c).Reason, "someone@example.com")
			logins[c.tip] = "alice"
			c.opensWith(runC, "3", "bob")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tt.play(tt.prepare(t))
		})
	}
}

// dismissingForge has the review 7 of every pull request until it is dismissed.
type dismissingForge struct {
	*memoryForge

	dismissed *atomic.Bool
}

func (f dismissingForge) ApprovingReviews(context.Context, engine.Repo, int) ([]forges.Review, error) {
	if f.dismissed.Load() {
		return nil, nil
	}
	return []forges.Review{{ID: "7"}}, nil
}

// mergeReviewed merges a change to b that alice approves with a review, and returns what dismisses that.
func (c *cell) mergeReviewed(number int) (dismiss func()) {
	forge := dismissingForge{c.forge, &atomic.Bool{}}
	c.base.Forge = forge
	c.edit(number, rootB, "= 2", "= 5")
	p := c.plan(number)
	review := gate.Act{Origin: "forge", Note: gate.ReviewNote("7")}
	_, err := c.tryApprove(p.Report.Op, p.Report.Digest, approving.HandApproval{Document: p.Set.Document, Shown: p.Set.Shown(), Approval: gate.Approval{Act: review}})
	c.check(err)
	c.merge(number)
	return func() { forge.dismissed.Store(true) }
}

func TestDeploymentsAreAudited(t *testing.T) {
	t.Parallel()
	c := gateRow{component: gatedComponent}.prepare(t)
	command := fanOut(deploying.RolloutInput{})
	c.check(c.approveFrom(c.client(), "alice", command(c)))
	var during auditing.Report
	c.planner.before = func(string) error {
		during = c.audit()
		return errors.New("no quota")
	}
	command(c)
	c.contains(fmt.Sprint(during.Deployments), "{c unknown}")
	c.contains(during.Deployments[1].Changed.String(), "may have changed c (1 updated); approved by github:alice")
	c.planner.before = nil
	c.opensWith(command, "2")

	audit := c.audit()
	var got []string
	for _, d := range audit.Deployments {
		got = append(got, fmt.Sprintln(d.Command, d.Roots, d.Ungated, len(d.Approvals)))
	}
	want := []string{"fan-out [{b applied}] [b] 0\n", "fan-out [{c failed}] [] 1\n", "fan-out [{c applied}] [] 1\n"}
	audit.RequireGates()
	if !slices.Equal(got, want) || len(audit.Gaps) != 1 || len(audit.Applies) > 0 {
		t.Errorf("deployments %q, gaps %+v, applies %+v", got, audit.Gaps, audit.Applies)
	}
	why, err := auditing.Changes(t.Context(), c.client(), &project.Declaration{}, auditing.Filter{Address: "a.c"})
	c.check(err)
	c.contains(fmt.Sprint(why.Changes), "[github:alice]")

	gittest.Write(t, c.remote, gittest.Commit{Branch: ledger.Branch, Files: map[string][]byte{gate.Path("", "c"): []byte("\n")}})
	_, err = c.client().Snapshot(t.Context())
	c.check(err)
	c.contains(fmt.Sprint(c.audit().Gaps), "c go: not approved")
}

func TestAHotfixNeedsNoStoredPlan(t *testing.T) {
	t.Parallel()
	c := gateRow{env: prodAfterDev, bot: devWithB}.prepare(t)
	c.planner.state["c"] = "postgres://app:dummy-Pw-81736450@db.example.invalid/app"
	hotfix := applyTo(applygates.Hotfix)
	c.check(c.approveFrom(c.client(), "alice", hotfix(c)))
	c.edit(2, rootC, "= 2", "= 2\n# other code with the same plan")
	c.merge(2)
	c.opensWith(hotfix, "2", "bob", "alice")
	if strings.Contains(c.git("log", "-p", ledger.Branch), "dummy-Pw") {
		t.Error("the plan was stored")
	}
}

func TestADeploymentRunsWithoutItsRecord(t *testing.T) {
	t.Parallel()
	c := gateRow{}.prepare(t)
	gittest.Hook(t, c.remote, "pre-receive", "! grep -q "+ledger.Branch)
	c.opensWith(runC, "2")
	c.contains(strings.Join(c.said, "\n"), "warning: this deployment could not be recorded")
	if recorded := c.audit().Deployments; len(recorded) > 0 {
		t.Errorf("recorded: %+v", recorded)
	}
}
