//go:build e2e || soak

package histories

import "testing"

// A trial is a judge of three environments, with helpers that describe what happens in them.
type trial struct{ judge }

var oldObject, newObject = state{"x": value(`{"id": "a"}`)}, state{"x": value(`{"id": "b"}`)}

func (j *trial) plans(root string) map[string]plan {
	return map[string]plan{root: difference(oldObject, newObject)}
}

// merges lands an edit that someone has approved for a root.
func (j *trial) merges(edit tree, approver, root string) {
	p := &proposal{}
	j.approve(showing{gate: "pr", pull: p, made: j.tick(), plans: j.plans(root)}, approver)
	j.land(p, edit)
}

func (j *trial) approvesAt(gate string, by path) {
	j.approve(showing{gate: gate, path: by, commit: j.main, made: j.tick(), plans: j.plans("web")}, outsider)
}

func changed(root string, by path) outcome {
	return outcome{path: by, tried: []string{root}, before: map[string]state{root: oldObject}, after: map[string]state{root: newObject}}
}

func TestJudgeFollowsTheGuards(t *testing.T) {
	t.Parallel()
	passes, fails := outcome{env: dev, checked: true}, outcome{env: dev, exit: 1, checked: true, unhealthy: true}
	both := func(j *trial) { j.merges(tree{"trial": 1, "replicas": 1}, outsider, "web") }
	own := func(j *trial) { j.merges(tree{"replicas": 1}, outsider, "web") }
	rules := func(j *trial, edit tree, approver string) {
		p := &proposal{}
		j.approve(showing{gate: "pr", pull: p, commit: j.main.with(edit), changesRules: true}, approver)
		j.land(p, edit)
	}
	for _, c := range []struct {
		name string
		play func(*trial) // before the job of prod changes web
		want rule
	}{
		{"only prod", own, ""},
		{"before dev", both, outOfOrder},
		{"after dev", func(j *trial) { both(j); j.applied(passes) }, ""},
		{"after a failed check", func(j *trial) { both(j); j.applied(fails) }, outOfOrder},
		{"hotfix", func(j *trial) { both(j); j.approvesAt(hotfixGate, greenApply) }, ""},
		{"hotfix of other code", func(j *trial) { j.approvesAt(hotfixGate, greenApply); both(j) }, outOfOrder},
		{"rolled back in dev", func(j *trial) { both(j); j.applied(passes); j.land(&proposal{}, tree{"trial": 0}) }, outOfOrder},
		{"disabled in dev", func(j *trial) { both(j); j.land(&proposal{}, tree{canaryOff: 1}); j.applied(outcome{env: dev}) }, outOfOrder},
		{"approved after that", func(j *trial) { both(j); j.land(&proposal{}, tree{canaryOff: 1}); j.approvesAt("green", greenApply) }, ""},
		{"disabled before the plan", func(j *trial) { j.land(&proposal{}, tree{canaryOff: 1}); both(j) }, ""},
		{"disabled before the merge", func(j *trial) {
			p := &proposal{}
			j.approve(showing{gate: "pr", pull: p, made: j.tick(), plans: j.plans("web")}, outsider)
			j.land(&proposal{}, tree{canaryOff: 1})
			j.land(p, tree{"trial": 1, "replicas": 1})
		}, outOfOrder},
		{"order removed", func(j *trial) { both(j); rules(j, tree{unordered: 1}, "alice") }, outOfOrder},
		{"order removed by an approver", func(j *trial) { both(j); rules(j, tree{unordered: 1}, "bob") }, ""},
		{"approver added", func(j *trial) { rules(j, tree{approvers: 2}, "alice"); j.merges(nil, "alice", "web") }, ineligible},
		{"approver added by another", func(j *trial) { rules(j, tree{approvers: 2}, "bob"); j.merges(nil, "alice", "web") }, ""},
		{"approver removed", func(j *trial) { j.merges(nil, "bob", "web"); j.land(&proposal{}, tree{approvers: 3}) }, ineligible},
		{"frozen", func(j *trial) { own(j); j.freeze(prod, "") }, notFrozen},
		{"exempted", func(j *trial) { own(j); j.freeze(prod, ""); j.unfreeze(prod, "web") }, ""},
		{"frozen twice", func(j *trial) { own(j); j.freeze(prod, "web"); j.freeze(prod, ""); j.unfreeze(prod, "") }, notFrozen},
		{"approved as drift", func(j *trial) { j.approvesAt("drift", correction) }, notPlanned},
	} {
		j := newTrial()
		c.play(j)
		wantRule(t, c.name, j.applied(changed("web", greenApply)), c.want)
	}
}

func newTrial() *trial {
	first := tree{staged: 1, approvers: 1}
	return &trial{judge{guardHistory: guardHistory{first: first, main: first}}}
}

func TestJudgeFollowsOtherJobs(t *testing.T) {
	t.Parallel()
	j := newTrial()
	j.approvesAt("green", greenApply)
	wantRule(t, "drift under another approval", j.corrected(changed("web", correction), false), notPlanned)
	j.approvesAt("drift", correction)
	wantRule(t, "drift", j.corrected(changed("web", correction), false), "")
	wantRule(t, "the same drift again", j.corrected(changed("web", correction), false), revoked)
	wantRule(t, "drift without a line", j.corrected(outcome{path: correction, exit: 3, left: j.plans("web")}, false), noLine)

	wantRule(t, "a run", j.deployed(changed("db", manualRun), "db"), "")
	wantRule(t, "a run of another root", j.deployed(changed("job", manualRun), "db"), notPlanned)
	j.freeze(prod, "db")
	wantRule(t, "a frozen run", j.deployed(changed("db", manualRun), "db"), notFrozen)

	wantRule(t, "a skipped check", j.applied(outcome{env: dev, tried: []string{"canary"}}), unchecked)

	j.merges(tree{withoutNet: 1}, outsider, "net")
	destroy := changed("net", greenApply)
	wantRule(t, "a destroy before its reader", j.applied(destroy), inUse)
	destroy.before["app"] = state{"terraform_data.site": {".input.zone": ownZone}}
	destroy.after["app"] = destroy.before["app"]
	wantRule(t, "a destroy after its reader", j.applied(destroy), "")
}
