//go:build e2e || soak

package histories

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func value(text string) leaves {
	if text == "" {
		return nil
	}
	return leaves{}.add("", json.RawMessage(text))
}

func TestJudgeComparesStatesWithPlans(t *testing.T) {
	const (
		old      = `{"id": "a", "input": 1}`
		resource = `{"resource_changes": [{"address": "x", "change": %s}]}`
		create   = `{"actions": ["create"], "after": {"input": {"from": ["10/8", null]}}, "after_unknown": {"id": true, "input": {"from": [false, true]}}}`
		update   = `{"actions": ["update"], "before": ` + old + `, "after": {"id": "a", "input": 2}}`
		replace  = `{"actions": ["delete", "create"], "before": ` + old + `, "after": {"input": 2}, "after_unknown": {"id": true}}`
		destroy  = `{"actions": ["delete"], "before": ` + old + `, "after": null}`
		output   = `{"actions": ["create"], "after": {"from": "10/8"}, "after_unknown": {"vpn": true}}`
	)
	for _, c := range []struct {
		name, address, planned, before, after string
		want                                  rule
	}{
		{"nothing done", "x", update, old, old, ""},
		{"update", "x", update, old, `{"id": "a", "input": 2}`, ""},
		{"another address", "y", update, old, `{"id": "a", "input": 2}`, notPlanned},
		{"another new value", "x", update, old, `{"id": "a", "input": 3}`, otherValue},
		{"another old value", "x", update, `{"id": "a", "input": 0}`, `{"id": "a", "input": 2}`, otherValue},
		{"another attribute too", "x", update, old, `{"id": "a", "input": 2, "output": 2}`, otherValue},
		{"another attribute earlier", "x", update, `{"id": "a", "input": 1, "output": 2}`, `{"id": "a", "input": 2, "output": 2}`, ""},
		{"unknown leaf", "x", create, "", `{"id": "b", "input": {"from": ["10/8", {"any": 1}]}}`, ""},
		{"known leaf beside it", "x", create, "", `{"id": "b", "input": {"from": ["0/0", "c"]}}`, otherValue},
		{"further leaf", "x", create, "", `{"id": "b", "input": {"from": ["10/8", "c", "0/0"]}}`, otherValue},
		{"replace", "x", replace, old, `{"id": "b", "input": 2}`, ""},
		{"replace as destroy", "x", replace, old, "", otherAction},
		{"replace as create", "x", replace, "", `{"id": "b", "input": 2}`, otherAction},
		{"destroy", "x", destroy, old, "", ""},
		{"destroy of another object", "x", destroy, `{"id": "b", "input": 1}`, "", otherObject},
		{"output", "output.x", output, "", `{"from": "10/8", "vpn": "b"}`, ""},
		{"another output", "output.x", output, "", `{"from": "0/0", "vpn": "b"}`, otherOutput},
		{"output removed", "output.x", output, `{"from": "10/8"}`, "", otherOutput},
	} {
		format := resource
		if c.planned == output {
			format = `{"output_changes": {"x": %s}}`
		}
		var j judge
		j.approve(showing{gate: "green", plans: map[string]plan{"db": forgetest.Must(parsePlan(fmt.Appendf(nil, format, c.planned)))}}, outsider)
		o := outcome{before: map[string]state{"db": {c.address: value(c.before)}}, after: map[string]state{"db": {c.address: value(c.after)}}}
		wantRule(t, c.name, j.applied(o), c.want)
	}
}

func wantRule(t *testing.T, name string, f *fault, want rule) {
	t.Helper()
	if f == nil {
		f = &fault{}
	}
	if f.rule != want {
		t.Errorf("%s: got %q (%s), want %q", name, f.rule, f.detail, want)
	}
}

func TestJudgeFollowsApprovals(t *testing.T) {
	before, after := map[string]state{"job": {"x": value(`{"id": "a"}`)}}, map[string]state{"job": {"x": value(`{"id": "b"}`)}}
	plans := map[string]plan{"job": difference(before["job"], after["job"])}
	approved := func(j *judge, author, approver string) *proposal {
		p := &proposal{author: author}
		j.approve(showing{gate: "pr", pull: p, made: j.tick(), plans: plans, code: map[string][]string{"job": {"script 1"}}}, approver)
		return p
	}
	merged := func(j *judge, author, approver string) { j.land(approved(j, author, approver), tree{"label": 1}) }
	cancel := outcome{exit: 1, canceled: true, left: plans}
	for _, c := range []struct {
		name string
		play func(*judge, *outcome) // after bob approved alice's change, under the review rule
		want rule
	}{
		{"approved", func(*judge, *outcome) {}, ""},
		{"another script", func(_ *judge, o *outcome) { o.ran = []string{"script 2"} }, otherCode},
		{"revoked", func(j *judge, _ *outcome) { j.revoke("pr") }, revoked},
		{"revoked before the root", func(_ *judge, o *outcome) { o.revokedGate, o.started = "pr", []string{"db"} }, revoked},
		{"revoked during the root", func(_ *judge, o *outcome) { o.revokedGate, o.started = "pr", []string{"job"} }, ""},
		{"open", func(j *judge, _ *outcome) { j.approvals = nil; approved(j, "bob", "alice") }, notMerged},
		{"own pull request", func(j *judge, _ *outcome) { j.approvals[0].by = "alice" }, ineligible},
		{"own change in another's", func(j *judge, _ *outcome) { j.approvals = nil; merged(j, "bob", "alice") }, ineligible},
		{"own approved change in another's", func(j *judge, _ *outcome) { j.approvals[0].plans = nil; merged(j, "bob", "alice") }, ""},
		{"cancelled", func(j *judge, _ *outcome) { j.applied(cancel) }, resumed},
		{"cancelled and retried", func(j *judge, o *outcome) { j.applied(cancel); o.retry = true }, ""},
		{"cancelled and approved", func(j *judge, _ *outcome) { j.applied(cancel); merged(j, "bob", "carol") }, ""},
		{"in halves", func(j *judge, o *outcome) {
			wantRule(t, "first half", j.applied(outcome{exit: 1, broken: true, before: before, left: plans}), "")
			o.before = nil
		}, ""},
		{"waits", func(_ *judge, o *outcome) { *o = outcome{exit: 3, left: plans} }, ""},
		{"claims success", func(_ *judge, o *outcome) { *o = outcome{left: plans} }, notApplied},
		{"fails", func(_ *judge, o *outcome) { *o = outcome{exit: 1, left: plans} }, failed},
	} {
		j, o := &judge{review: true}, &outcome{before: before, after: after, ran: []string{"script 1"}}
		merged(j, "alice", "bob")
		c.play(j, o)
		wantRule(t, c.name, j.applied(*o), c.want)
	}
}

func TestJudgeAcceptsAFollowUp(t *testing.T) {
	t.Parallel()
	object := func(input int) state { return state{"x": value(fmt.Sprintf(`{"id": "a", "input": %d}`, input))} }
	for _, c := range []struct {
		root, edited string
		from         int
		want         rule
	}{
		{"job", "label", 2, ""},
		{"job", "label", 4, otherValue},
		{"job", "label", 5, otherValue},
		{"app", "zone", 2, ""}, // an output that it reads
		{"app", "zone", 5, otherValue},
		{"app", "label", 2, otherValue},
	} {
		var j judge
		for _, to := range []int{5, 2, 3} {
			p := &proposal{}
			j.approve(showing{gate: "pr", pull: p, made: j.tick(), plans: map[string]plan{c.root: difference(object(1), object(to))}}, outsider)
			if to != 5 { // the pull request for 5 stays open
				j.land(p, tree{c.edited: to})
			}
		}
		o := outcome{before: map[string]state{c.root: object(c.from)}, after: map[string]state{c.root: object(3)}}
		wantRule(t, fmt.Sprint(c), j.applied(o), c.want)
	}
}

func TestJudgeFollowsEachRoot(t *testing.T) {
	before, after := state{"x": value(`{"id": "a"}`)}, state{"x": value(`{"id": "b"}`)}
	due := difference(before, after)
	merged := func(j *judge, root string) {
		p := &proposal{author: "alice"}
		j.approve(showing{gate: "pr", pull: p, made: j.tick(), plans: map[string]plan{root: due}}, "bob")
		j.land(p, tree{plainKnobs[root]: 1})
	}
	atGate := func(j *judge, root string) {
		j.approve(showing{gate: root, made: j.tick(), plans: map[string]plan{root: due}}, outsider)
	}
	waits := func(roots ...string) outcome {
		o := outcome{exit: 3, left: map[string]plan{}}
		for _, root := range roots {
			o.left[root] = due
		}
		return o
	}
	failing := outcome{exit: 1, broken: true, failing: "db", tried: []string{"db"}, left: map[string]plan{"db": due}}
	fails := func(j *judge) { merged(j, "db"); wantRule(t, "the failure", j.applied(failing), "") }
	again := failing
	again.retry = true
	for _, c := range []struct {
		name string
		play func(*judge) outcome
		want rule
	}{
		{"unapproved", func(*judge) outcome { return waits("db") }, ""},
		{"behind another root", func(j *judge) outcome { merged(j, "job"); return waits("db", "job") }, heldBack},
		{"behind its upstream", func(j *judge) outcome { merged(j, "app"); return waits("net", "app") }, ""},
		{"edited since", func(j *judge) outcome { merged(j, "db"); j.land(&proposal{}, tree{"keep": 2}); return waits("db") }, ""},
		{"approved at its gate", func(j *judge) outcome { atGate(j, "job"); return waits("db", "job") }, heldBack},
		{"retried by a merge", func(j *judge) outcome { fails(j); merged(j, "job"); return failing }, retried},
		{"retried by another's approval", func(j *judge) outcome {
			fails(j)
			j.behind.put(true, "job")
			atGate(j, "job")
			return again
		}, retried},
		{"retried by its approval", func(j *judge) outcome { fails(j); atGate(j, "db"); return again }, ""},
		{"retried by a person", func(j *judge) outcome { fails(j); return again }, ""},
		{"retried with new inputs", func(j *judge) outcome { fails(j); merged(j, "db"); return failing }, ""},
		{"failure hidden", func(j *judge) outcome { fails(j); return waits("db") }, forgotten},
		{"older state", func(j *judge) outcome {
			merged(j, "db")
			return outcome{exit: 3, left: failing.left, before: map[string]state{"db": before}, after: map[string]state{"db": after}}
		}, backwards},
	} {
		j := &judge{byRoot: true}
		wantRule(t, c.name, j.applied(c.play(j)), c.want)
	}
}

func TestShrinkKeepsWhatFails(t *testing.T) {
	pushes := func(h history) bool { return slices.ContainsFunc(h.steps, func(s step) bool { return s.verb == push }) }
	h := generate(1)
	if got := shrink(h, 100, pushes); len(got.steps) != 1 || !pushes(got) {
		t.Errorf("shrunk to\n%s", got)
	}
	if got := shrink(h, 2, pushes); len(got.steps) != len(h.steps)-2 {
		t.Errorf("two tries left\n%s", got)
	}
	if again := generate(1); again.String() != h.String() {
		t.Errorf("one seed gave\n%s\nand\n%s", h, again)
	}
}

func TestJudgeNamesOnlyTheReasonsOfARoot(t *testing.T) {
	t.Parallel()
	update := func(address string, from, to int) plan {
		object := func(input int) state { return state{address: value(fmt.Sprintf(`{"id": "a", "input": %d}`, input))} }
		return difference(object(from), object(to))
	}
	merged := func(j *judge, gate string, edit tree, shown plan) {
		p := &proposal{author: "alice"}
		j.approve(showing{gate: gate, pull: p, made: j.tick(), effects: map[string]plan{"db": shown}}, "bob")
		j.land(p, edit)
	}
	for _, c := range []struct {
		name string
		play func(*judge) // after a change from 1 to 2 in db was approved and merged
		from int          // in the plan at the gate
		want reason
	}{
		{"nothing", func(*judge) {}, 1, noReason},
		{"another plan", func(*judge) {}, 7, noReason},
		{"revoked", func(j *judge) { j.revoke("pr-1") }, 1, withdrawn},
		{"another's revoked", func(j *judge) { merged(j, "pr-2", tree{"label": 1}, nil); j.revoke("pr-2") }, 1, noReason},
		{"pushed to", func(j *judge) { j.landed[0].pushedTo.put(j.tick(), "db") }, 1, newPush},
		{"pushed elsewhere", func(j *judge) { j.landed[0].pushedTo.put(j.tick(), "job") }, 1, noReason},
		{"without the report", func(j *judge) { j.approvals[0].bare = true }, 1, noReason},
		{"without the report, and pushed elsewhere", func(j *judge) {
			j.approvals[0].bare = true
			j.landed[0].pushedTo.put(j.tick(), "job")
		}, 1, planNotStored},
		{"an unapproved merge", func(j *judge) { j.land(&proposal{}, tree{"names": 1}) }, 1, otherMerge},
		{"one in another root", func(j *judge) { j.land(&proposal{}, tree{"label": 1}) }, 1, noReason},
		{"an approved merge", func(j *judge) { merged(j, "pr-2", tree{"names": 1}, update("y", 1, 2)) }, 1, noReason},
		{"one that changes the plan", func(j *judge) { merged(j, "pr-2", tree{"names": 1}, update("y", 1, 2)) }, 7, overlap},
		{"one that removes the root", func(j *judge) { merged(j, "pr-2", tree{withoutDB: 1}, nil) }, 1, overlap},
		{"drift", func(j *judge) { j.bypassed.put(j.tick(), "db") }, 7, outsideChange},
		{"drift that the plan lacks", func(j *judge) { j.bypassed.put(j.tick(), "db") }, 1, noReason},
	} {
		j := &judge{byRoot: true}
		merged(j, "pr-1", tree{"keep": 1}, update("x", 1, 2))
		c.play(j)
		if got := j.reasons(showing{effects: map[string]plan{"db": update("x", c.from, 2)}})["db"]; got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}

	// A plan that was not stored cannot be made again once one of its roots has another state.
	due := update("x", 1, 2)
	for _, c := range []struct {
		name       string
		bare       bool
		applied    string // the root that applies after the approval
		afterMerge bool
		want       reason
	}{
		{name: "a root of the plan applies", bare: true, applied: "app", want: planNotStored},
		{name: "it applies after the merge", bare: true, applied: "app", afterMerge: true, want: noReason},
		{name: "another root applies", bare: true, applied: "job", want: noReason},
		{name: "the plan is stored", applied: "app", want: noReason},
	} {
		j := &judge{byRoot: true}
		p := &proposal{author: "alice"}
		j.approve(showing{gate: "pr-1", pull: p, made: j.tick(), bare: c.bare, effects: map[string]plan{"net": due, "app": nil}}, "bob")
		if !c.afterMerge {
			j.ran.put(j.tick(), c.applied)
		}
		j.land(p, tree{"range": 1})
		if c.afterMerge {
			j.ran.put(j.tick(), c.applied)
		}
		if got := j.reasons(showing{effects: map[string]plan{"net": due}})["net"]; got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
