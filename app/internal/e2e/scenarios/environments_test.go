//go:build e2e || soak

package scenarios_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

const (
	prodWithA = `"prod", "components": ["a"], "applyOnMerge": true, "applyBy": "root"`
	testWithB = `"test", "gate": "test", "components": ["b"], "applyOnMerge": true, "applyBy": "root"`
	prodOff   = `"prod", "applyBy": "root"`
	prodOn    = prodOff + `, "applyOnMerge": true`
	reviewed  = `, "requireReview": true`
)

// declaration declares environments by their names and further fields.
func declaration(envs ...string) map[string]string {
	var declared []string
	for _, env := range envs {
		declared = append(declared, `{"branch": "main", "name": `+env+`}`)
	}
	return map[string]string{"chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true, "envs": [` + strings.Join(declared, ",") + `]}}`}
}

// declare opens a pull request that replaces the environments.
func (w *world) declare(branch string, envs ...string) *forgetest.Pull {
	return w.open(w.forge.User("bob"), branch, declaration(envs...))
}

// approve reviews a pull request, and posts the approve command of its note.
func (w *world) approve(p *forgetest.Pull, env, op string) {
	w.t.Helper()
	if op == "pr-" {
		forgetest.Must(w.forge.As(w.forge.User("alice")).Review(p, "APPROVE", ""))
	}
	w.say(p, remark{"alice", w.line(p, env, op), counted("")})
}

// ship takes a change through one approval, and expects it to apply.
func (w *world) ship(env, name, value string) *forgetest.Pull {
	w.t.Helper()
	p := w.propose(name, value)
	w.approve(p, env, "pr-")
	w.merge(p)
	w.noted(p, env, ": applied")
	w.holds(name, value)
	return p
}

var environmentScenarios = []struct {
	name, hosts string
	envs        []string
	play        func(w *world)
}{
	{"an added environment plans roots that are older than it", "soak", []string{prodWithA}, func(w *world) {
		earlier := w.ship("prod", "a", "second")
		w.merge(w.propose("b", "second")) // it belongs to no environment yet
		p := w.declare("add", prodWithA, testWithB+reviewed)
		w.envs = append(w.envs, "test")
		w.merge(p)
		w.say(p, remark{"bob", w.line(p, "test", "green-"), refused("wrote")})
		w.holds("b", "first")
		if w.host == "server" { // the name that its status had before the merge
			w.status(p, "chant/apply", "pending", "in test, ")
			defer w.status(p, "chant/apply", "success", "")
		}
		w.approve(p, "test", "green-")
		w.noted(p, "test", ": applied")
		w.holds("b", "second")
		w.ship("test", "b", "third")
		w.status(earlier, "chant/apply@test", "", "")
		w.audited("test")
	}},
	{"a renamed environment takes over what has not applied", "only server", []string{prodOn + reviewed}, func(w *world) {
		applied, waiting := w.ship("prod", "a", "second"), w.open(w.forge.User("robot-admin"), "waiting", root("b", "second"))
		w.line(waiting, "prod", "pr-")
		w.merge(waiting)
		w.line(waiting, "prod", "green-")
		docs := w.open(w.forge.User("bob"), "docs", map[string]string{"README.md": "text"})
		w.merge(docs)
		w.status(docs, "chant/apply", "success", "")
		p := w.declare("rename", strings.Replace(prodOn, "prod", "live", 1)+reviewed)
		w.envs = []string{"live"}
		w.merge(p)
		line := w.line(p, "live", "green-")
		w.status(waiting, "chant/apply", "pending", "")
		w.say(p, remark{"robot-admin", line, counted("")})
		w.holds("b", "first") // its author alone has approved
		w.say(waiting, remark{"alice", w.line(waiting, "live", "green-"), counted("")})
		w.holds("b", "second")
		w.ship("live", "a", "third")
		w.say(applied, remark{"reader", "chant help", counted("")})
		w.status(applied, "chant/apply", "success", "applied")
		w.status(applied, "chant/plan", "success", "planned: 1 root")
	}},
	{"an environment is deleted while a merge waits, and restored", "only server soak", []string{prodWithA, testWithB}, func(w *world) {
		left := w.propose("b", "second")
		w.merge(left)
		w.line(left, "test", "green-")
		p := w.declare("delete", prodWithA)
		w.status(p, "chant/plan", "success", "")
		w.merge(p)
		w.status(left, "chant/apply@test", "failure", "not applied: environment test is no longer declared")
		w.noted(left, "test", "declare `test` again")
		w.waitsFor(left, "")
		for _, name := range []string{"chant/apply", "chant/apply@prod", "chant/apply@test"} {
			w.status(p, name, "success", "")
		}
		w.merge(w.declare("restore", prodWithA, testWithB))
		w.approve(left, "test", "green-")
		w.status(left, "chant/apply@test", "success", "applied")
		w.holds("b", "second")
	}},
	{"an environment that gets its name back keeps its rules", "soak", []string{prodOn}, func(w *world) {
		w.ship("prod", "a", "second")
		rename := w.declare("rename", strings.Replace(prodOn, "prod", "live", 1)+reviewed)
		w.envs = []string{"live"}
		w.merge(rename)
		w.approve(rename, "live", "green-")
		w.status(rename, "chant/apply", "success", "")
		back := w.declare("back", prodOn+" ")
		w.envs = []string{"prod"}
		w.merge(back)
		w.noted(back, "prod", "keeps the approval rules of environment")
	}},
	{"applyOnMerge is turned on after a trial", "only server soak", []string{prodOff}, func(w *world) {
		approved, ignored := w.propose("a", "second"), w.propose("b", "second")
		w.approve(approved, "prod", "pr-")
		w.merge(approved, ignored)
		w.status(ignored, "chant/apply", "success", "does not apply on merge")
		p := w.declare("on", prodOn)
		w.noted(p, "prod", "applyOnMerge")
		w.approve(p, "prod", "pr-")
		w.merge(p)
		w.status(approved, "chant/apply", "success", "applied")
		w.holds("b", "first")
		w.approve(ignored, "prod", "green-")
		w.holds("b", "second")
		w.status(p, "chant/apply", "success", "")
		w.ship("prod", "a", "third")
	}},
	{"applyOnMerge is turned on without an approval", "only server soak", []string{prodOff}, func(w *world) {
		const step = "approve and merge a pull request with any edit to "
		on, p := w.declare("on", prodOn), w.propose("a", "second")
		w.approve(p, "prod", "pr-")
		w.merge(on, p)
		w.status(on, "chant/apply", "pending", step)
		w.noted(p, "prod", step)
		w.say(p, remark{"alice", "chant apply prod", refused(step)})
		w.holds("a", "first")

		accept := w.declare("accept", prodOn+" ")
		w.approve(accept, "prod", "pr-")
		w.merge(accept)
		w.status(p, "chant/apply", "success", "applied")
		w.status(on, "chant/apply", "success", "")
		w.holds("a", "second")
	}},
	{"the first declared environment replaces the default one", "only server soak", nil, func(w *world) {
		p := w.declare("first", prodOn)
		w.envs = []string{"prod"}
		w.merge(p)
		w.ship("prod", "a", "second")
	}},
	{"an environment without a second person is added with an approval", "soak", []string{prodWithA}, func(w *world) {
		p := w.declare("add", testWithB+`, "minApprovals": 0`, prodWithA)
		w.noted(p, "prod", "minApprovals of test")
		w.approve(p, "prod", "pr-")
		w.envs = append(w.envs, "test")
		w.merge(p)
		w.status(p, "chant/apply@test", "success", "")
		next := w.propose("b", "second")
		w.noted(next, "test", next.Head())
		w.merge(next)
		w.noted(next, "test", ": applied")
		w.holds("b", "second")
	}},
	{"an environment without a second person is added without an approval", "job", []string{prodWithA}, func(w *world) {
		p := w.declare("add", prodWithA, testWithB+`, "minApprovals": 0`)
		w.envs = append(w.envs, "test")
		w.merge(p)
		w.status(p, "chant/apply@test", "success", "")
		next := w.propose("b", "second")
		w.noted(next, "test", "was changed without the approval")
		w.merge(next)
		w.line(next, "test", "green-")
		w.holds("b", "first")
		w.approve(next, "test", "green-")
		w.holds("b", "second")
	}},
	{"a reused name keeps its last rules", "soak", []string{prodWithA, testWithB + `, "minApprovals": 2`}, func(w *world) {
		first := w.propose("b", "second")
		w.approve(first, "test", "pr-")
		w.say(first, remark{"robot-admin", w.line(first, "test", "pr-"), counted("")})
		w.merge(first)
		w.noted(first, "test", ": applied")
		deleted := w.declare("delete", prodWithA)
		w.envs = []string{"prod"}
		w.merge(deleted)
		w.ship("prod", "a", "second")
		back := w.declare("back", prodWithA, testWithB)
		w.envs = []string{"prod", "test"}
		w.merge(back)
		w.status(back, "chant/apply@test", "success", "")
		p := w.propose("b", "third")
		w.approve(p, "test", "pr-")
		w.noted(p, "test", "So far: `alice`")
		w.say(p, remark{"robot-admin", w.line(p, "test", "pr-"), counted("")})
		w.merge(p)
		w.noted(p, "test", ": applied")
	}},
}

func TestEnvironmentsChange(t *testing.T) {
	t.Parallel()
	for _, s := range environmentScenarios {
		runCase(t, s.name, s.hosts, func(t *testing.T, host string) {
			t.Helper()
			w := newWorld(t, host, s.envs, func(_ *world, files map[string]string) {
				files["chant.workspace.json"] = strings.Replace(declaration(s.envs...)["chant.workspace.json"], `, "envs": []`, "", 1)
			})
			w.react = hosts[host](w)
			s.play(w)
		})
	}
}
