//go:build e2e || soak

package stages_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/deploying"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// cell is one test of the table: one guard against one way to apply. That tries to change the root c, which pull
// request 1 has edited.
type cell struct {
	*guardedRun

	// env and bot are added to the declaration. inDev makes the pull request change dev too.
	env, bot string
	inDev    bool
	// unapproved means that nobody approves at any gate. meanwhile runs when c waits for a worker.
	unapproved bool
	meanwhile  func()

	// These are for a rule of the server. reason is why the last attempt stopped.
	guard    centralGuard
	scans    stagetest.Scans
	accepted stagetest.Accepted
	changed  bool
	reason   string
}

// guardTable has, for each guard, the function that makes it block an apply. The control and the rule change that is
// met block nothing.
var guardTable = map[string]func(c *cell){
	"control":         func(*cell) {},
	"freeze":          func(c *cell) { c.meanwhile = func() { c.freeze("c") } },
	"owners":          func(c *cell) { c.bot = `"owners": [{"name": "o", "roots": ["c"], "approvers": ["github:carol"]}], ` },
	"policies":        func(c *cell) { c.bot, c.planner.denied = `"policies": [{"name": "p", "command": "true"}], `, "c" },
	"approval":        func(c *cell) { c.unapproved = true },
	"passed gate":     func(c *cell) { c.meanwhile = func() { c.revokeIfGiven(c.ofRun) } },
	"component gate":  func(c *cell) { c.meanwhile = func() { c.revokeIfGiven(c.ofComponent) } },
	"green":           func(c *cell) { c.meanwhile = func() { c.git("update-ref", "refs/tags/ci/revoked/"+c.tip, c.tip) } },
	"after":           func(c *cell) { c.env, c.inDev = `, "after": "dev"`, true },
	"rule change":     func(c *cell) { c.meanwhile = func() { c.pushApprovers("carol") } },
	"met rule change": func(c *cell) { c.meanwhile = func() { c.pushApprovers("alice") } },
	"revert":          func(c *cell) { c.meanwhile = func() { c.push(rootC, "2", "1") } },
	"new owner": func(c *cell) {
		c.meanwhile = func() {
			c.push(workspaceFile, `"envs"`, `"owners": [{"name": "o", "approvers": ["github:carol"]}], "envs"`)
		}
	},
	"revoked request": func(c *cell) {
		c.meanwhile = func() { c.revokeAt(gate.Act{Op: "pr-1", Gate: "pr-apply", Env: "prod", By: "github:alice"}) }
	},
}

func (c *cell) pushApprovers(login string) {
	c.push(workspaceFile, `"name": "prod"`, `"name": "prod", "approvers": ["github:`+login+`"]`)
}

// The reasons why a guard does not concern some way to apply.
var (
	ofDeployed  = map[string]string{"after": "its commit is deployed already", "revoked request": "it carries no merge", "revert": "it carries no merge"}
	ofAnyCommit = withoutServer(map[string]string{
		"green": "it deploys any commit", "after": "it deploys any commit", "revoked request": "approvals of merges do not authorise it",
		"revert": "it deploys any commit",
	})
)

func with(reasons map[string]string, more map[string]string) map[string]string {
	all := maps.Clone(reasons)
	maps.Copy(all, more)
	return all
}

// applyingPath is a way to change a root. It must list each guard as one that stops it, or say why it does not.
type applyingPath struct {
	prepare func(c *cell) attempt
	stops   string
	exempt  map[string]string
}

// withoutServer adds the central guards to the exemptions of a path that only the command line runs.
func withoutServer(reasons map[string]string) map[string]string {
	all := maps.Clone(reasons)
	for guard := range centralGuards {
		all[guard] = noServer
	}
	return all
}

const (
	ofEveryPath  = "freeze, owners, policies, approval, component gate, rule change, new owner"
	ofGreenApply = ofEveryPath + ", passed gate, green, after, revoked request, revert, " + ofServer
	ofCorrection = ofEveryPath + ", passed gate, green, " + ofServer
	ofServer     = "central quorum, central review, central owner, central policy, unconfirmed name, edited record, record edited meanwhile"

	noServer = "it has no server"
)

var applyingPaths = map[string]applyingPath{
	"apply":         {stops: ofGreenApply, prepare: func(c *cell) attempt { c.mergeChange(""); return c.greenApply }},
	"apply by root": {stops: ofGreenApply, prepare: func(c *cell) attempt { c.mergeChange(`, "applyBy": "root"`); return c.greenApply }},
	"promote": {
		stops: ofEveryPath + ", passed gate, green, revoked request, revert", exempt: withoutServer(map[string]string{"after": "a person chooses when to promote"}),
		prepare: func(c *cell) attempt { c.mergeChange(""); return c.promote },
	},
	"drift correction": {stops: ofCorrection, exempt: ofDeployed, prepare: func(c *cell) attempt {
		c.deployChange()
		c.planner.state["c"] = "1"
		return func() (bool, *guards.GateAnswer) {
			return c.outcome(c.tryApply(applying.ApplyInput{Env: "prod", Correct: []string{"c"}}))
		}
	}},
	"replacement": {stops: ofCorrection, exempt: ofDeployed, prepare: func(c *cell) attempt {
		c.deployChange()
		return c.repair(record.Repair{Replace: []string{"a.c"}})
	}},
	"requested correction": {stops: ofCorrection, exempt: ofDeployed, prepare: func(c *cell) attempt {
		c.deployChange()
		c.planner.state["c"] = "1"
		return c.repair(record.Repair{Drift: true})
	}},
	"fan-out": {stops: ofEveryPath + ", passed gate", exempt: ofAnyCommit, prepare: func(c *cell) attempt { return c.deployment(deploying.RolloutInput{Gate: "ship"}) }},
	"fan-out by wave": {
		stops: ofEveryPath + ", passed gate", exempt: ofAnyCommit, prepare: func(c *cell) attempt { return c.deployment(deploying.RolloutInput{WaveGate: "ship"}) },
	},
	"run": {
		stops: ofEveryPath, exempt: with(ofAnyCommit, map[string]string{"passed gate": "it has only the gates of components"}),
		prepare: func(c *cell) attempt { return c.deployment(deploying.RolloutInput{}) },
	},
	"op": {stops: ofEveryPath + ", passed gate", exempt: ofAnyCommit, prepare: (*cell).op},
	"pr-env": {stops: "policies", prepare: (*cell).pullEnv, exempt: with(ofAnyCommit, map[string]string{
		"freeze": "it has states of its own", "owners": "it has no gates", "approval": "it has no gates", "passed gate": "it has no gates", "component gate": "it has no gates",
		"rule change": "it has no gates", "new owner": "it has no gates",
	})},
}

// playsCell reports whether this run tests a guard against a way to apply. The soak tests all pairs. CI tests every
// guard on the green applies, the control and the main guards on the other ways, and the central quorum on some.
func playsCell(path, guard string) bool {
	switch {
	case testenv.Soak:
		return true
	case guard == centralQuorum:
		return slices.Contains([]string{"apply by root", "drift correction", "hotfix", "round", "release of a lock"}, path)
	case path == "apply" || path == "apply by root":
		return true
	case path == "pr-env":
		return guard == "control" || guard == "policies"
	}
	return slices.Contains([]string{"control", "approval", "passed gate", "freeze"}, guard)
}

func TestEveryGuardOnEveryPath(t *testing.T) {
	t.Parallel()
	for name, path := range applyingPaths {
		for guard, closeGuard := range guardTable {
			stops := path.isStoppedBy(t, name, guard)
			if !playsCell(name, guard) {
				continue
			}
			t.Run(name+"/"+guard, func(t *testing.T) {
				t.Parallel()
				c := &cell{guardedRun: &guardedRun{estate: newEstate(t, "c")}, meanwhile: func() {}}
				closeGuard(c)
				c.run = path.prepare(c)
				if c.changesC() == stops {
					t.Errorf("stopped is %v, want %v", !stops, stops)
				}
			})
		}
	}
	tryCentralColumn(t, centralQuorum)
}

const centralQuorum = "central quorum"

func tryCentralColumn(t *testing.T, guard string) {
	t.Helper()
	all := maps.Clone(applyingPaths)
	maps.Copy(all, serverPaths)
	for name, path := range all {
		stops := path.isStoppedBy(t, name, guard)
		if path.exempt[guard] == noServer || !playsCell(name, guard) {
			continue
		}
		t.Run(name+"/"+guard, func(t *testing.T) {
			t.Parallel()
			c := &cell{guardedRun: &guardedRun{estate: newEstate(t, "b", "c")}, meanwhile: func() {}}
			if c.tryCentral(path, centralGuards[guard]) != stops {
				t.Errorf("stopped is %v, want %v", !stops, stops)
			}
		})
	}
}

func (p applyingPath) isStoppedBy(t *testing.T, name, guard string) bool {
	t.Helper()
	stops := slices.Contains(strings.Split(p.stops, ", "), guard)
	exempt := p.exempt[guard] != "" || slices.Contains([]string{"control", "met rule change", centralControl}, guard)
	if stops == exempt {
		t.Errorf("%s must either be stopped by the guard %q, or say why not", name, guard)
	}
	return stops
}

// outcome also accepts a refusal under a central guard, and stores the reason.
func (c *cell) outcome(a *applying.Apply, err error) (bool, *guards.GateAnswer) {
	if refusal, refused := errors.AsType[*repository.Refusal](err); refused && c.guard.meet != nil {
		c.reason = refusal.Message
		return false, nil
	}
	done, waits := c.estate.outcome(a, err)
	c.reason = a.Report.Message
	return done, waits
}

func (c *cell) greenApply() (bool, *guards.GateAnswer) {
	return c.outcome(c.tryApply(applying.ApplyInput{Env: "prod"}))
}

// changesC runs the path, and approves its gates as alice, until it has reached c once or asks for nothing new.
func (c *cell) changesC() (changed bool) {
	reached := false
	c.Drivers = queuedPlanner{c.planner, func() { reached = true; c.meanwhile() }}
	c.planner.before = func(root string) error { changed = changed || root == "c"; return nil }
	var approved []gate.Act
	for {
		_, waits := c.run()
		if reached || waits == nil || c.unapproved || slices.ContainsFunc(approved, func(act gate.Act) bool { return act.Gate == waits.Gate }) {
			return changed
		}
		act := c.approveAnswer(*waits)
		if approved = append(approved, act); act.Gate == "go" || strings.HasPrefix(act.Gate, "c.go") {
			c.ofComponent = act
		} else {
			c.ofRun = act
		}
	}
}

func (c *cell) revokeIfGiven(act gate.Act) {
	if act.Op != "" {
		c.revokeAt(act)
	}
}

const (
	gatedComponent = `{"name": "c", "dependsOn": [], "deploy": [{"phase": "Apply", "steps": [{"kind": "gate", "gate": "go"}, {"kind": "terraform-apply", "root": "c"}]}]}`
	releaseOp      = `{"name": "release", "overview": "Apply c.", "phases": [{"phase": "All", "steps": [{"id": "c", "kind": "terraformPlan", "root": "c"},
		{"kind": "gate", "gate": "ship", "plan": "@c.planDigest"}, {"kind": "terraformApply", "root": "c", "planFile": "@c.planFile"}]}]}`
)

// openChange declares the environments, and opens the pull request.
func (c *cell) openChange(settings string) {
	envs := `"envs": [{"name": "dev", "gate": "dev", "components": ["app"]}, {"name": "prod", "components": ["c"]` + settings + c.env + `, `
	declaration := strings.Replace(estateDeclaration, `"envs": [{"name": "prod", `, c.bot+envs, 1)
	c.tip = gittest.Write(c.t, c.remote, gittest.Commit{Branch: "main", Files: map[string][]byte{
		workspaceFile: []byte(declaration), "c.component.json": []byte(gatedComponent), "release.op.json": []byte(releaseOp),
	}})
	if c.edit(1, rootC, "1", "2"); c.inDev {
		c.edit(1, estateTF, "x = 1", "x = 2")
	}
}

func (c *cell) mergeChange(settings string) {
	c.openChange(settings)
	c.merge(1)
	c.git("update-ref", "refs/tags/ci/green/"+c.tip, c.tip)
}

// deployChange makes the merge the applied commit, without an approval.
func (c *cell) deployChange() {
	c.mergeChange("")
	c.planner.state["c"] = "2"
	c.applyIn("prod", report.Nothing)
}

func (c *cell) promote() (bool, *guards.GateAnswer) {
	in := applying.ApplyInput{Client: c.client(), Branch: "main", Env: "prod", Gate: "ship", Dir: c.t.TempDir(), Journal: noJournal{}}
	return c.outcome(applying.Promote(c.t.Context(), c.Stage, applying.PromoteInput{ApplyInput: in, Head: c.tip}))
}

func (c *cell) repair(request record.Repair) attempt {
	request.Root, request.By = "c", "github:bob"
	c.askFor(request)
	ended := false
	return func() (bool, *guards.GateAnswer) {
		if ended { // a repair that has failed does not resume
			c.askFor(request)
		}
		r, err := c.nextRepair()
		if c.check(err); r == nil {
			c.t.Fatal("no repair is due")
		}
		ended = r.Status == record.RepairFailed
		if r.Apply == nil && c.guard.rule.Name != "" {
			c.reason = r.Problem
			return r.Status == record.RepairDone, nil
		} else if r.Apply == nil {
			c.t.Fatal(r.Problem)
		}
		return c.outcome(r.Apply, nil)
	}
}

func (c *cell) openDeployment(op string) *deploying.Deployment {
	client := c.client()
	c.check(client.FetchBranch(c.t.Context(), "main"))
	binds, err := client.Declaration(c.t.Context(), c.tip)
	c.check(err)
	in := deploying.DeployInput{Client: client, Commit: c.tip, Env: "prod", Op: op, Binds: binds, Dir: c.t.TempDir()}
	var mu sync.Mutex
	in.Progress = func(line string) {
		mu.Lock()
		defer mu.Unlock()
		c.said = append(c.said, line)
	}
	d, err := deploying.OpenDeployment(c.t.Context(), c.Stage, in)
	c.check(err)
	deploying.FollowRules(d, "main")
	return d
}

func (c *cell) deployment(in deploying.RolloutInput) attempt {
	c.mergeChange("")
	return func() (bool, *guards.GateAnswer) {
		d := c.openDeployment("")
		selection, err := d.SelectChanged(c.t.Context(), c.git("rev-parse", c.tip+"^"))
		c.check(err)
		return c.rollOutOf(d, selection, in)
	}
}

func (c *cell) op() attempt {
	c.mergeChange("")
	return func() (bool, *guards.GateAnswer) {
		result, err := deploying.RunOp(c.t.Context(), c.openDeployment("release"), deploying.OpHost{Show: func(*changeset.Document) {}})
		c.check(err)
		return result.Status == fanout.OK, result.Gate
	}
}

func (c *cell) pullEnv() attempt {
	c.openChange("")
	c.Credentials = stage.OneSet([]string{"ACCOUNT=preview"})
	return func() (bool, *guards.GateAnswer) {
		client, head := c.client(), c.forge.pulls[1].Head
		c.check(client.FetchBranch(c.t.Context(), "main"))
		c.check(client.FetchHead(c.t.Context(), 1, head))
		d, selection, err := deploying.OpenPullEnv(c.t.Context(), c.Stage, deploying.PullEnvInput{Client: client, Number: 1, Head: head, BaseTip: c.tip, Dir: c.t.TempDir()})
		c.check(err)
		return c.rollOutOf(d, selection, deploying.RolloutInput{})
	}
}
