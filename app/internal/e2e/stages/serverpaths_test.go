//go:build e2e || soak

package stages_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/record"
)

// serverPaths are further rows for the central guards. Their other guards are those of an apply or a repair.
var serverPaths = map[string]applyingPath{
	"round":                 {stops: ofServer, prepare: (*cell).round},
	"wave":                  {stops: ofServer, prepare: (*cell).wave},
	"hotfix":                {stops: ofServer, prepare: func(c *cell) attempt { return c.hotfix("", everyone...) }},
	"hotfix by root":        {stops: ofServer, prepare: func(c *cell) attempt { return c.hotfix(`, "applyBy": "root"`) }},
	"resumed apply":         resumedPath(""),
	"resumed apply by root": resumedPath(`, "applyBy": "root"`),
	"release of a lock": {
		stops: "edited record", prepare: (*cell).lockRelease,
		exempt: map[string]string{
			"central quorum": "it has no gates", "central review": "it has no gates", "central owner": "it has no gates", "unconfirmed name": "it has no gates",
			"central policy": "it has no plan", "record edited meanwhile": "it waits for no worker",
		},
	},
}

func resumedPath(settings string) applyingPath {
	return applyingPath{
		stops:   strings.Replace(ofServer, "unconfirmed name, ", "", 1),
		exempt:  map[string]string{"unconfirmed name": "no apply starts with one, even without a rule"},
		prepare: func(c *cell) attempt { return c.resumedApply(settings) },
	}
}

// mergeBAndC merges a green change of b and of c, which has no gate of its own. The reviewers approve the pull request.
func (c *cell) mergeBAndC(envs string, reviewers ...string) {
	c.declare(envs)
	c.edit(1, rootB, "1", "2")
	c.edit(1, rootC, "1", "2")
	p := c.plan(1)
	for _, login := range reviewers {
		c.comment(login, guards.GateAnswer{Op: p.Report.Op, Gate: "pr-apply", Digest: p.Report.Digest}, approving.ForgeApproval{Document: p.Set.Document, Shown: p.Set.Shown()})
	}
	c.merge(1)
	c.git("update-ref", "refs/tags/ci/green/"+c.tip, c.tip)
}

// everyone meets the rules of every central guard.
var everyone = []string{"alice", "carol", "dave"}

// onlyAt fails if an apply changes c without having waited at a kind of gate.
func (c *cell) onlyAt(kind applygates.Kind) attempt {
	waited := false
	return func() (bool, *guards.GateAnswer) {
		done, waits := c.greenApply()
		waited = waited || waits != nil && applygates.KindOf(waits.Gate, "pr-apply") == kind
		if c.changed && !waited {
			c.t.Fatalf("c changed without a gate of the kind %s", kind)
		}
		return done, waits
	}
}

// replanner makes another plan for c when that applies.
type replanner struct {
	tokenPlanner

	c *cell
}

func (p replanner) For(engine.Repo, string, string, stage.CredentialKind) (engine.Driver, error) {
	return p, nil
}

func (p replanner) Apply(ctx context.Context, plan engine.Planned, sink engine.Sink) (engine.Outcome, error) {
	if plan.Target.Member != "c" {
		return p.valuePlanner.Apply(ctx, plan, sink)
	}
	p.c.meanwhile()
	if err := plan.Target.Ready(); err != nil {
		return engine.Outcome{}, err
	}
	outcome, err := p.tokenPlanner.Apply(ctx, plan, sink)
	p.c.changed = p.state["c"] != "1"
	return outcome, err
}

func (c *cell) round() attempt {
	c.mergeBAndC(`{"name": "prod", "applyOnMerge": true}`, everyone...)
	c.Drivers = replanner{tokenPlanner{c.planner, func(value string) string { return value + "w" }}, c}
	return c.onlyAt(applygates.Round)
}

func (c *cell) wave() attempt {
	c.tip = gittest.Write(c.t, c.remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"c.component.json": []byte(cAfterB)}})
	c.mergeBAndC(`{"name": "prod", "applyOnMerge": true, "waveGate": "ship"}`, everyone...)
	watch := c.planner.before
	c.changeCWithB()
	change := c.planner.before
	c.planner.before = func(root string) error { return errors.Join(watch(root), change(root)) }
	return c.onlyAt(applygates.Wave)
}

// hotfix prefers the gate of a hotfix. b never applies in dev, so nothing else lets c go ahead.
func (c *cell) hotfix(settings string, reviewers ...string) attempt {
	const dev = `{"name": "dev", "gate": "dev", "applyOnMerge": true, "components": ["b"]}`
	c.mergeBAndC(`{"name": "prod", `+prodAfterDev+`"applyOnMerge": true`+settings+`}, `+dev, reviewers...)
	return func() (bool, *guards.GateAnswer) {
		a, err := c.tryApply(applying.ApplyInput{Env: "prod"})
		done, waits := c.outcome(a, err)
		if err != nil || len(a.Report.Green.Hotfixes) == 0 {
			return done, waits
		}
		offer := a.Report.Green.Hotfixes[0]
		return done, &guards.GateAnswer{Op: a.Op, Gate: offer.Gate, Digest: offer.Digest, Sources: offer.Sources}
	}
}

// storedJournal has the apply as the server's database would.
type storedJournal struct{ data []byte }

func (j *storedJournal) Save(_ context.Context, a *applying.Apply) (err error) {
	j.data, err = json.Marshal(a)
	return err
}

// resumedApply interrupts an approved apply before its first step. The server then restarts with the guard's rule.
func (c *cell) resumedApply(settings string) attempt {
	if c.serve(); c.guard.earlier != nil {
		c.serve(*c.guard.earlier)
	}
	c.mergeBAndC(`{"name": "prod", "applyOnMerge": true` + settings + `}`)
	a, err := c.tryApply(applying.ApplyInput{Env: "prod"})
	c.check(err)
	approve := (*cell).meetDeclared
	if c.guard.starts != nil {
		approve = c.guard.starts
	}
	approve(c, guards.GateAnswer{Op: a.Op, Gate: a.Report.Gate, Digest: a.Report.Digest, Sources: a.Set.Shown().Hash()})

	stop := errors.New("the server stops")
	journal := &storedJournal{}
	in := applying.ApplyInput{Client: c.client(), Branch: "main", Env: "prod", Dir: c.t.TempDir(), Journal: journal}
	stopping := in
	stopping.Held = func(context.Context, []int) (string, error) { return "", stop }
	if _, err := applying.Run(c.t.Context(), c.Stage, stopping); !errors.Is(err, stop) || c.changed {
		c.t.Fatalf("the apply was not interrupted: %v", err)
	}
	c.serve(c.guard.rule)
	resumed := false
	return func() (bool, *guards.GateAnswer) {
		if resumed {
			return c.greenApply()
		}
		resumed = true
		stored := &applying.Apply{}
		c.check(json.Unmarshal(journal.data, stored))
		in.Client = c.client()
		done, _ := c.outcome(applying.Resume(c.t.Context(), c.Stage, in, stored))
		if c.changed || strings.Contains(c.reason, foreignEdit) {
			return done, nil
		}
		return c.greenApply() // a new apply asks for what the new rule needs
	}
}

// unlocker counts the release of a lock as a change.
type unlocker struct {
	*valuePlanner

	c *cell
}

func (p unlocker) For(engine.Repo, string, string, stage.CredentialKind) (engine.Driver, error) {
	return p, nil
}

func (p unlocker) ReleaseLock(context.Context, engine.Target, string) error {
	p.c.changed = true
	return nil
}

func (c *cell) lockRelease() attempt {
	c.deployChange()
	c.Drivers = unlocker{c.planner, c}
	return c.repair(record.Repair{LockID: "lock"})
}
