//go:build e2e || soak

package stages_test

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/install/scaffold"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/deploying"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/graph"
)

// initialise replaces the declaration with what chant init writes, and adds settings to its environment and to x-bot.
func initialise(e *estate, env, bot string, files map[string][]byte) {
	e.t.Helper()
	dir := e.t.TempDir()
	gittest.Run(e.t, dir, "init", "-q", "-b", "main")
	e.check(os.Mkdir(filepath.Join(dir, "c"), 0o755))
	e.check(os.WriteFile(filepath.Join(dir, "c", "main.tf"), []byte("terraform {\n  backend \"s3\" {}\n}\nresource \"a\" \"c\" {}\n"), 0o644))
	gittest.Run(e.t, dir, "add", ".")
	survey, err := git.SurveyOf(e.t.Context(), dir, os.Environ())
	e.check(err)
	result, err := scaffold.Infer(scaffold.Options{Dir: dir, Survey: survey, Branch: "main", Forge: "github"})
	e.check(err)
	e.check(result.Write(dir))
	written, err := os.ReadFile(filepath.Join(dir, workspaceFile))
	e.check(err)
	text := strings.NewReplacer(`"name": "prod"`, env+`"name": "prod"`, `"envs": [`, cmp.Or(bot, `"envs": [`)).Replace(string(written))
	all := map[string][]byte{workspaceFile: []byte(text)}
	maps.Copy(all, files)
	e.tip = gittest.Write(e.t, e.remote, gittest.Commit{Branch: "main", Files: all})
	e.Drivers = queuedPlanner{e.planner, func() {}}
}

// gateRow reaches one kind of gate with pull request 1, in which bob changes b and c.
type gateRow struct {
	kind applygates.Kind
	name string
	// env is added to the environment, and bot replaces the start of the list of environments.
	env, bot  string
	component string // the component file of c
	approved  bool   // the pull request is approved
	run       func(c *cell) *guards.GateAnswer
}

func waitsAt(_ bool, at *guards.GateAnswer) *guards.GateAnswer { return at }

// applyTo returns the gate of a kind that a green apply asks or offers for c.
func applyTo(kind applygates.Kind) func(*cell) *guards.GateAnswer {
	return func(c *cell) *guards.GateAnswer {
		a := c.applyAt(c.tip)
		if offers := a.Report.Green.Hotfixes; kind == applygates.Hotfix && len(offers) > 0 {
			return &guards.GateAnswer{Op: a.Op, Gate: offers[0].Gate, Digest: offers[0].Digest, Sources: offers[0].Sources}
		}
		for _, g := range applying.ClosedGates(a) {
			if applygates.KindOf(g.Name, a.Policy.Env.Gate) == kind && g.Plan.Members["c"] != nil {
				return &guards.GateAnswer{Op: g.Op, Gate: g.Name, Digest: g.Digest, Sources: g.Plan.Side().Hash()}
			}
		}
		return nil
	}
}

func releaseAt(gateName, waveGate string) func(*cell) *guards.GateAnswer {
	return func(c *cell) *guards.GateAnswer {
		c.git("update-ref", "refs/tags/ci/green/"+c.tip, c.tip)
		in := applying.ApplyInput{Client: c.client(), Branch: "main", Env: "prod", Gate: gateName, WaveGate: waveGate, Dir: c.t.TempDir(), Journal: noJournal{}}
		in.Progress = func(line string) { c.said = append(c.said, line) }
		return waitsAt(c.outcome(applying.Promote(c.t.Context(), c.Stage, applying.PromoteInput{ApplyInput: in, Head: c.tip})))
	}
}

func fanOut(in deploying.RolloutInput) func(*cell) *guards.GateAnswer {
	return func(c *cell) *guards.GateAnswer {
		d := c.openDeployment("")
		selection, err := d.SelectChanged(c.t.Context(), c.git("rev-parse", c.tip+"^"))
		c.check(err)
		return waitsAt(c.rollOutOf(d, selection, in))
	}
}

func runC(c *cell) *guards.GateAnswer {
	return waitsAt(c.rollOutOf(c.openDeployment(""), graph.Selection{Changed: []string{"c"}, Waves: [][]string{{"c"}}}, deploying.RolloutInput{}))
}

func runReleaseOp(c *cell) *guards.GateAnswer {
	result, err := deploying.RunOp(c.t.Context(), c.openDeployment("release"), deploying.OpHost{Show: func(*changeset.Document) {}})
	c.check(err)
	return result.Gate
}

const (
	ownersOfC    = `"owners": [{"name": "o", "roots": ["c"], "approvers": ["github:alice", "github:bob"]}], "envs": [`
	devWithB     = `"envs": [{"name": "dev", "branch": "main", "gate": "dev", "applyOnMerge": true, "components": ["b"]}, `
	prodAfterDev = `"after": "dev", "components": ["c", "app"], `
	cAfterB      = `{"name": "c", "dependsOn": ["b"], "deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": "c"}]}]}`
)

// changeCWithB makes the plan of c change once b has applied.
func (e *estate) changeCWithB() {
	e.planner.before = func(root string) error {
		if root == "b" {
			e.planner.state["c"] = "0"
		}
		return nil
	}
}

var gateRows = []gateRow{
	{kind: applygates.Main, name: "apply", run: applyTo(applygates.Main)},
	{kind: applygates.Main, name: "release", approved: true, run: releaseAt("ship", "")},
	{kind: applygates.Root, name: "apply", run: applyTo(applygates.Root)},
	{kind: applygates.Hotfix, name: "apply", env: prodAfterDev, bot: devWithB, run: applyTo(applygates.Hotfix)},
	{kind: applygates.Round, name: "apply", approved: true, run: func(c *cell) *guards.GateAnswer {
		c.writes(func(value string) string { return value + "w" })
		return applyTo(applygates.Round)(c)
	}},
	{kind: applygates.Wave, name: "apply", env: `"waveGate": "ship", `, component: cAfterB, approved: true, run: func(c *cell) *guards.GateAnswer {
		c.changeCWithB()
		return applyTo(applygates.Wave)(c)
	}},
	{kind: applygates.Wave, name: "release", run: releaseAt("", "ship")},
	{kind: applygates.Wave, name: "fan-out", run: fanOut(deploying.RolloutInput{WaveGate: "ship"})},
	{kind: applygates.Component, name: "apply", component: gatedComponent, approved: true, run: applyTo(applygates.Component)},
	{kind: applygates.Component, name: "release", component: gatedComponent, run: releaseAt("", "")},
	{kind: applygates.Component, name: "run", component: gatedComponent, run: runC},
	{kind: applygates.Owners, name: "release", bot: ownersOfC, run: releaseAt("", "")},
	{kind: applygates.Owners, name: "run", bot: ownersOfC, run: runC},
	{kind: applygates.Other, name: "fan-out", run: fanOut(deploying.RolloutInput{Gate: "ship"})},
	{kind: applygates.Other, name: "op", run: runReleaseOp},
}

func (row gateRow) prepare(t *testing.T) *cell {
	t.Helper()
	c := &cell{guardedRun: &guardedRun{estate: newEstate(t, "b", "c")}}
	files := map[string][]byte{"release.op.json": []byte(releaseOp)}
	if row.component != "" {
		files["c.component.json"] = []byte(row.component)
	}
	initialise(c.estate, row.env, row.bot, files)
	c.edit(1, rootB, "1", "2")
	c.edit(1, rootC, "1", "2")
	if row.approved {
		c.check(c.approvePull("alice", 1))
	}
	c.merge(1)
	return c
}

// approveFrom runs the approve command of a gate. A client without a forge records the approval of an author too.
func (e *estate) approveFrom(client *repository.Client, login string, at *guards.GateAnswer) (err error) {
	e.t.Helper()
	if at == nil {
		e.t.Fatal("no gate waits")
	}
	act := gate.Act{Op: at.Op, Gate: at.Gate, By: "github:" + login, Note: "outage"}
	in := approving.HandApproval{Client: client, Approval: gate.Approval{Act: act, Digest: at.Digest, Sources: at.Sources}}
	in.Declaration, err = client.Declaration(e.t.Context(), e.tip)
	e.check(err)
	_, err = approving.Approve(e.t.Context(), e.Stage, in)
	return err
}

func (e *estate) withoutForge() *repository.Client {
	client := e.client()
	client.Forge = nil
	return client
}

func TestEveryKindOfGateHasARow(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("../../../../engine/applygates/kind.go")
	kinds := regexp.MustCompile(`Kind = "(.+?)"`).FindAllSubmatch(source, -1)
	if len(kinds) == 0 {
		t.Fatalf("found no kinds: %v", err)
	}
	for _, kind := range kinds {
		if !slices.ContainsFunc(gateRows, func(row gateRow) bool { return row.kind == applygates.Kind(kind[1]) }) {
			t.Errorf("gateRows has no gate of the kind %s", kind[1])
		}
	}
}

func TestEveryKindOfGateOpensAfterInit(t *testing.T) {
	t.Parallel()
	for i, row := range gateRows {
		if i > 0 && gateRows[i-1].kind == row.kind && !testenv.Soak { // CI plays the first row of each kind
			continue
		}
		t.Run(string(row.kind)+"/"+row.name, func(t *testing.T) {
			t.Parallel()
			c := row.prepare(t)
			applied := func() bool { return strings.HasPrefix(c.planner.state["c"], "2") }
			at := row.run(c)
			c.contains(fmt.Sprint(c.approveFrom(c.client(), "bob", at)), "github:bob wrote part of the change")
			c.check(c.approveFrom(c.withoutForge(), "bob", at))
			at = cmp.Or(row.run(c), at)
			if applied() {
				t.Fatal("the author opened the gate")
			}
			c.check(c.approveFrom(c.client(), "alice", at))
			if at = row.run(c); !applied() {
				t.Fatalf("the gate stays closed: %+v", at)
			}
			if gaps := c.audit().Gaps; len(gaps) > 0 {
				t.Errorf("gaps: %+v", gaps)
			}
		})
	}
}
