package simulation

import (
	"encoding/json"
	"slices"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// execution is an apply that has started. The real state machine says which root is next.
type execution struct {
	*world
	*storedRun

	env     *environment
	commit  *commit
	end     rootstate.End
	token   string
	state   run.State
	planned int // the value of world.lookup when the apply planned
	// started and died are what really happened. Only the test's checks read them.
	started          map[string]bool
	died, superseded bool
	// done has the resources that the apply has changed, by root. position is the index of its record in env.changes.
	done     map[string][]string
	position int
	// applying are the roots of its running step. pause lets the world move on, and resume continues it.
	applying []string
	pause    func(again bool) bool
	resume   func() (again, ended bool)
}

// run reports whether the commit must be planned again.
func (x *execution) run(roots []string, beside []*execution) (again bool) {
	e := x.env
	a := x.facts
	if err := e.Claim(rootstate.GreenApply, record.Attempt{Commit: a.Commit, Base: a.Base, Token: x.token}, e.token(), x.line(), tokensOf(beside)...); err != nil {
		x.fault("the attempt was refused: " + err.Error())
		return false
	}
	for _, other := range e.running {
		other.superseded = other.superseded || other != x && !slices.Contains(beside, other)
	}
	e.newest = x
	x.started = map[string]bool{}
	x.done = map[string][]string{}
	x.schedule(roots)
	x.position = len(e.changes)
	e.changes = append(e.changes, x.changes(false))
	for next := x.state.Next(); len(next) > 0 && x.end.Cancelled == ""; next = x.state.Next() {
		root := x.pick(next)
		x.linger()
		if x.interfere(root); x.end.Cancelled == "" && !x.step(root) {
			return false
		}
	}
	if !e.Owns(x.token) && !e.Continues(x.token) {
		return false
	}
	x.note("the apply of " + a.Commit + " ends")
	e.changes[x.position] = x.changes(true)
	end := x.soFar()
	left := a.Left(end)
	if len(left) == 0 && !e.Continues(x.token) {
		end.Record = &record.Apply{Commit: a.Commit}
	}
	own := e.Own(a, x.token)
	for _, root := range roots {
		e.failed[root] = e.failed[root] && (left[root].Cause != "" || !own(root))
		if x.end.Cancelled != "" || x.started[root] && e.failed[root] && a.ByRoot {
			e.stopped[root] = gate.Timestamp(x.now)
		}
		if x.started[root] && !e.failed[root] && (a.ByRoot || len(left) == 0) {
			e.ranAt[root] = x.index(x.commit.id)
		}
	}
	e.After(a, end)
	x.logApplied(left)
	return x.mustRestart()
}

func (x *execution) mustRestart() bool {
	return x.state.Halted != "" || slices.ContainsFunc(x.roots, func(root string) bool { return x.state.Members[root].Status == run.Unknown })
}

func (x *execution) soFar() rootstate.End {
	end := x.end
	end.Token = x.token
	end.EndedAt = gate.Timestamp(x.now)
	end.Results = map[string]rootstate.Result{}
	for root, m := range x.state.Members {
		result := rootstate.Result{Status: m.Status, Started: m.Started > 0 && m.Status != run.NoChanges, BlockedBy: m.BlockedBy}
		if x.round != nil && root == "app" {
			result.WaitsAt = rootstate.RoundGate
		}
		end.Results[root] = result
	}
	return end
}

func (x *execution) must(err error) {
	if err != nil {
		x.fault(err.Error())
		x.state.Halt(err.Error())
	}
}

func (x *execution) schedule(roots []string) {
	config := run.Config{Waves: [][]string{nil}, DependsOn: upstream}
	if x.facts.ByRoot {
		config.Commit = x.commit.id
		config.Links = map[string]run.Links{}
	}
	for _, root := range roots {
		if x.facts.ByRoot {
			config.Links[root] = run.Links{Upstream: upstream[root], State: root}
		}
		unit := run.Unit{Member: root, Component: root}
		if x.facts.Plans[root].Group != nil {
			unit.Group = "group"
		} else if len(upstream[root]) > 0 {
			config.Waves = append(config.Waves, nil)
		}
		config.Units = append(config.Units, unit)
		config.Waves[len(config.Waves)-1] = append(config.Waves[len(config.Waves)-1], root)
	}
	config.Waves = slices.DeleteFunc(config.Waves, func(wave []string) bool { return wave == nil })
	var err error
	x.state, err = run.New(config)
	x.must(err)
	for _, root := range roots {
		if cause := x.end.Stops[root].Cause; cause != "" && cause != record.Dependency && x.state.Members[root].Status == run.Pending {
			x.must(x.state.HoldBack(root, nil))
		}
	}
	for _, root := range roots {
		if cause := x.end.Stops[root].Cause; cause == record.Failed || cause == record.Cancelled {
			run.Passes{&x.state}.FailHeld(root, string(cause))
		}
	}
}

// logApplied marks as applied the commits that none of the roots in left still has to apply.
func (x *execution) logApplied(left rootstate.Stops) {
	var behind []string
	for root := range left {
		behind = append(behind, root)
	}
	pending := x.facts.Carried(behind...)
	for _, id := range x.facts.Commits {
		if _, known := x.env.applied[id]; !known && !slices.Contains(pending, id) && (x.facts.ByRoot || len(left) == 0) {
			x.env.applied[id] = x.now
			x.env.appliedBy[id] = x.commit.id
		}
	}
}

func (w *world) unlucky(oneIn int) bool { return !w.calm && w.chance(oneIn) }

// interfere simulates a random action between two steps, such as a freeze, a revocation or a cancel.
func (x *execution) interfere(root string) {
	if x.calm {
		return
	}
	switch x.rand.IntN(30) {
	case 0, 1:
		x.freeze(x.env, root, true)
	case 2, 3:
		x.revoke(x.env)
	case 4:
		x.commit.green = false
		x.note("the commit is no longer green")
	case 5:
		x.end.Cancelled = "cancelled by carol"
		x.note(x.end.Cancelled)
	case 6:
		if x.chance(2) {
			x.merge(x.pick(files))
		}
		x.note("another job takes the lease")
		x.applyTip(x.env, nil)
	}
}

// step applies a root with its group, and reports whether the job lives on.
func (x *execution) step(root string) bool {
	roots := x.state.Group(root)
	hole := x.facts.Plans[root].Hole
	if hole && !x.isUpToDate(root, x.commit) {
		x.note(root + " waits for a round")
		x.counts["round"]++
		x.judgeRound(root)
		x.round = x.plan(x.commit.files, roots).Doc
		x.must(x.state.HoldBack(root, nil))
		return true
	}
	if hole || x.facts.Plans[root].Empty {
		x.must(x.state.Start(root))
		x.must(x.state.Settle(root, run.Outcome{NoChanges: true}))
		x.reach(x.env, root, x.commit)
		return true
	}
	if refusal := x.env.MayStart(x.stepFacts(roots)); refusal.Effect != 0 {
		x.state.Halt(refusal.Message)
		x.counts["guard "+string(refusal.Guard)]++
		return true
	}
	x.must(x.state.Start(root))
	if len(roots) > 1 {
		x.counts["group"]++
	}
	failure := ""
	for _, name := range roots {
		x.env.failed[name] = true // until its result is recorded
		if failure == "" {
			failure = x.change(name)
		}
	}
	x.applying = roots
	x.linger()
	x.applying = nil
	if x.unlucky(12) {
		return x.crash()
	}
	for _, name := range roots {
		x.must(x.state.Settle(name, run.Outcome{Error: failure}))
		if failure == "" {
			x.end.Ran = append(x.end.Ran, name)
		}
	}
	return true
}

// change simulates terraform apply for a root. It returns an error message or "".
func (x *execution) change(root string) string {
	x.judgeStep(root)
	for _, file := range resourcesOf(root) {
		x.cloud[root][file] = x.commit.files[file]
		x.done[root] = append(x.done[root], file)
		if x.unlucky(8) {
			x.note(root + " fails")
			return root + " failed"
		}
	}
	x.note(root + " applies")
	x.counts["applied"]++
	x.reach(x.env, root, x.commit)
	return ""
}

// crash loses the result of the running step, and reports whether a server resumes from the stored state.
func (x *execution) crash() bool {
	x.note("the job dies")
	x.counts["crash"]++
	x.died = x.chance(2) && len(x.env.running) == 1
	if x.died {
		return false
	}
	stored, err := json.Marshal(x.state)
	x.must(err)
	x.state = run.State{}
	x.must(json.Unmarshal(stored, &x.state))
	x.state.Recover()
	x.note("it resumes")
	x.counts["resumed"]++
	return true
}

func (x *execution) stepFacts(roots []string) rootstate.Step {
	passed := rootstate.Checked("")
	step := rootstate.Step{Path: rootstate.GreenApply, Roots: roots, Commit: x.commit.id, Token: x.token, Line: x.line(), Green: passed, Approvals: passed, Wanted: passed, Gates: passed, Rules: passed}
	if !x.commit.green {
		step.Green = rootstate.Checked("not green")
	}
	for commit, r := range x.env.revoked {
		if r.Timestamp >= x.end.StartedAt && slices.Contains(x.facts.Carried(roots...), commit) {
			step.Approvals = rootstate.Checked("revoked")
		}
	}
	for _, v := range x.covered.Members {
		for _, used := range append([]*cover.Merge{v.By, v.CodeBy}, x.covered.Also[v.Member]...) {
			revoked := func(m *approval) bool { return m.Op == used.Op && m.Revoked }
			if used != nil && slices.Contains(roots, v.Member) && slices.ContainsFunc(x.env.approvals, revoked) {
				step.Approvals = rootstate.Checked("revoked")
			}
		}
	}
	return step
}
