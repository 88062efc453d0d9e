//go:build e2e || soak

package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// withPolicy declares a policy that denies any input with the word "bad".
func withPolicy(fields string) map[string]string {
	return map[string]string{"chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true,
		"envs": [{"name": "prod", "branch": "main", "applyOnMerge": true, "applyBy": "root"}],
		"policies": [{"name": "words", "command": "! grep -qw bad $PLAN_JSON"` + fields + `}]}}`}
}

func (w *hosted) waive(p *forgetest.Pull) {
	w.t.Helper()
	w.say("alice", p, regexp.MustCompile(`(?m)^chant waive .*`).FindString(w.shows(p, "\nchant waive ")))
}

// needing is a driver whose step b cannot plan until a has the text "ready".
type needing struct {
	kinds.Driver

	targets string
}

func (d needing) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
	if text, _ := os.ReadFile(filepath.Join(d.targets, "a")); t.Member == "b" && string(text) != "ready" {
		return engine.Planned{}, engine.Tell(fmt.Errorf("no namespace; %w", kinds.ErrNeedsUpstream))
	}
	return d.Driver.Plan(ctx, t, sink)
}

func (w *workspace) wrapDriver(wrap func(kinds.Driver) kinds.Driver) {
	open := w.kind.Open
	w.kind.Open = func(r kinds.Runtime) (kinds.Driver, error) {
		d, err := open(r)
		return wrap(d), err
	}
}

func TestPoliciesAndHolesOfOtherKinds(t *testing.T) {
	t.Parallel()
	const everyKind = `, "input": "change-set"`
	// deniedUntilWaived approves and merges a change. b has the text want only after the waiver.
	deniedUntilWaived := func(w *hosted, file, text, want string) {
		p := forgetest.Must(w.repo.OpenPullRequest(w.forge.User("bob"), w.branchWith(file, text), "main", "Change"))
		w.poll(Done, "")
		w.say("alice", p, w.approveLine(p))
		w.merge(p)
		w.poll(Refused, "--apply-on-merge")
		w.has("b", "b")
		w.say("alice", p, w.approveLine(p))
		w.waive(p)
		w.poll(Done, "--apply-on-merge")
		w.has("b", want)
	}
	t.Run("a Terraform policy leaves a step unchecked", func(t *testing.T) {
		t.Parallel()
		w := newHosted(t, "forgejo", "", withPolicy(""))
		p := w.propose("a.txt", "bad")
		w.poll(Done, "")
		w.shows(p, "**no policy checked** `a`\n")
	})
	t.Run("a step", func(t *testing.T) {
		t.Parallel()
		deniedUntilWaived(newHosted(t, "forgejo", "", withPolicy(everyKind)), "b.txt", "bad", "bad")
	})
	if !testenv.Soak {
		return
	}
	t.Run("a command", func(t *testing.T) {
		t.Parallel()
		text := component("b", "a", "{kind: command, run: echo bad}", "{kind: file-put, source: b.txt, value: x}")
		deniedUntilWaived(newHosted(t, "forgejo", "", withPolicy(everyKind)), "b.component.yaml", text, "bx")
	})
	t.Run("the real plan of a preview", func(t *testing.T) {
		t.Parallel()
		files := withPolicy(everyKind + `, "roots": ["b"]`)
		files["b.component.yaml"] = component("b", "", "{kind: file-put, source: b.txt, value: [{stackOutput: {stack: a, name: content}}]}")
		w := newHosted(t, "forgejo", "", files)
		w.wrapDriver(func(d kinds.Driver) kinds.Driver { return previewing{Driver: d} })
		deniedUntilWaived(w, "a.txt", "bad", `b["bad"]`)
	})
	t.Run("the round of a hole", func(t *testing.T) {
		t.Parallel()
		files := withPolicy(everyKind)
		files["b.txt"] = "bad"
		w := newHosted(t, "forgejo", "", files)
		w.wrapDriver(func(d kinds.Driver) kinds.Driver { return needing{d, w.targets} })
		deniedUntilWaived(w, "a.txt", "ready", "bad")
	})
	t.Run("a hole needs an upstream that is due", func(t *testing.T) {
		t.Parallel()
		w := newHosted(t, "forgejo", "", withPolicy(everyKind))
		w.wrapDriver(func(d kinds.Driver) kinds.Driver { return needing{d, w.targets} })
		early, upstream := w.propose("b.txt", "b2"), w.propose("a.txt", "ready")
		w.poll(Done, "")
		w.shows(early, "failed")
		w.merge(upstream)
		w.poll(Refused, "--apply-on-merge")
		late := w.propose("b.txt", "b3")
		w.poll(Done, "")
		w.shows(late, "inputs from `a`")
	})
}

func (w *hosted) branchWith(file, text string) string {
	forgetest.Must(w.repo.Commit("change", map[string]string{file: text}, w.forge.User("bob")))
	return "change"
}
