package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// This file stands in for package applying. It reads facts from the world and acts on it, and leaves
// every decision to the package under test.

// job applies the tip if that is due, and reports whether it was.
func (w *world) job(e *environment) bool {
	c := w.tip()
	if !c.green || e.IsApplied(c.id) {
		return false
	}
	news := w.news(e)
	if !w.isDue(e) && len(e.running) == 0 || !w.handOver(e) {
		return false
	}
	e.mark = new(news.Mark())
	e.leftBusy = false
	w.applyTip(e, slices.Clone(e.running))
	return true
}

func (w *world) isDue(e *environment) bool {
	return w.tip().green && !e.IsApplied(w.tip().id) && (e.leftBusy || e.Due(w.news(e), e.mark).Due())
}

func (w *world) applyTip(e *environment, beside []*execution) {
	c := w.tip()
	for range 20 {
		if !c.green || c != w.tip() || e.IsApplied(c.id) || !w.apply(e, c, beside) {
			return
		}
		if len(beside) > 0 {
			e.leftBusy = true
			return
		}
	}
	w.fault("the apply of " + e.Name + " is planned again without end")
}

// oldJob asks whether the job of an earlier commit could start again.
func (w *world) oldJob(e *environment) {
	i := w.rand.IntN(len(w.commits))
	records := e.Env
	if records.Claim(rootstate.GreenApply, record.Attempt{Commit: w.commits[i].id, Token: "old"}, e.token(), w.line()) == nil && i < e.started {
		w.fault(fmt.Sprintf("%s could apply c%d after c%d", e.Name, i, e.started))
	}
}

func (e *environment) token() string { return cmp.Or(e.Attempt, &record.Attempt{}).Token }

func (w *world) news(e *environment) rootstate.News { return w.newsOf(e, e.Env) }

func (w *world) newsOf(e *environment, records rootstate.Env) rootstate.News {
	var approvals []rootstate.Approval
	for i, m := range e.approvals {
		if w.index(m.Commit) > w.index(e.Base()) {
			approvals = append(approvals, rootstate.Approval{ID: strconv.Itoa(i), Timestamp: m.Timestamp})
		}
	}
	return records.News(w.tip().id, approvals, w.earlier(e), w.now)
}

func (w *world) earlier(e *environment) (chain rootstate.Chain) {
	for _, first := range e.after {
		earlier := rootstate.Earlier{Name: first.Name, Wait: e.wait, Applied: map[string]time.Time{}}
		for _, c := range w.commits {
			if at, applied := first.applied[c.id]; len(first.changedBy(c)) == 0 {
				earlier.Applied[c.id] = time.Time{}
			} else if applied {
				earlier.Applied[c.id] = at
			}
		}
		chain = append(chain, earlier)
	}
	return chain
}

// past returns the history with every merge. Recent lists those that still wait for an earlier environment.
func (w *world) past(e *environment, a rootstate.Apply, approved []cover.Merge) rootstate.Past {
	past := rootstate.Past{Revoked: e.revoked, Idle: e.States.Idle, Approved: approved, Code: w.code()}
	for _, c := range slices.Backward(w.commits[1:]) {
		past.Merges = append(past.Merges, e.merges[c.id])
		if slices.ContainsFunc(a.Earlier, func(first rootstate.Earlier) bool { return w.isHeldBy(first, c) }) {
			past.Recent = append(past.Recent, c.id)
		}
	}
	return past
}

func (w *world) isHeldBy(first rootstate.Earlier, c *commit) bool {
	at, applied := first.Applied[c.id]
	return !applied || w.now.Before(at.Add(first.Wait))
}

// applyFacts plans the roots that a merge changed since their own commits, those that may have started, and their readers.
func (w *world) applyFacts(e *environment, c *commit) (rootstate.Apply, []string) {
	a := rootstate.Apply{Path: rootstate.GreenApply, Commit: c.id, Base: e.Base(), ByRoot: e.byRoot, Roots: e.roots, Plans: map[string]rootstate.Plan{}, Earlier: w.earlier(e)}
	a.Ahead = e.Commits().Ahead
	a.Upstream = upstream
	a.Holds = e.Holds
	a.Unfinished = cmp.Or(e.Unfinished(w.line()), &record.Attempt{}).Commit
	for _, m := range slices.Backward(w.commits[w.index(a.Base)+1:]) {
		a.Commits = append(a.Commits, m.id)
		a.Merges = append(a.Merges, e.merges[m.id])
	}
	selected := slices.DeleteFunc(slices.Clone(e.roots), func(root string) bool { return len(a.Carried(root)) == 0 && a.StartedAt(root) == "" })
	return a, selected
}

// apply reports whether the commit must be planned again, because a guard halted it or a step's result was lost.
func (w *world) apply(e *environment, c *commit, beside []*execution) (again bool) {
	w.note("apply " + c.id + " in " + e.Name)
	a, selected := w.applyFacts(e, c)
	a.Busy = w.busy(e, selected, beside)
	if len(a.Busy) > 0 {
		e.leftBusy = true
		if len(a.Busy) == len(selected) {
			return false
		}
		w.counts["beside"]++
	}
	plan := w.plan(c.files, selected)
	empty := map[string]bool{}
	for _, root := range selected {
		empty[root] = w.isUpToDate(root, c) && !a.Busy[root].Busy() && !isHole(plan, root)
		a.Plans[root] = rootstate.Plan{Empty: empty[root], Runs: !empty[root], Source: plan.Sources[root], Hole: isHole(plan, root)}
	}
	if !empty["net"] && !empty["app"] && !isHole(plan, "app") && len(lists.Among(group, selected)) == len(group) && !a.Busy["net"].Busy() && !a.Busy["app"].Busy() && w.chance(2) {
		for _, root := range group {
			p := a.Plans[root]
			p.Group = group
			a.Plans[root] = p
		}
	}
	var approved []cover.Merge
	for _, m := range slices.Backward(e.approvals) {
		if slices.Contains(a.Commits, m.Commit) {
			approved = append(approved, m.Merge)
		}
	}
	a.Histories = a.Trace(w.past(e, a, approved))
	covered := a.Cover(approved, plan, empty)
	refused := !a.ByRoot && slices.ContainsFunc(covered.Members, func(v cover.Verdict) bool { return v.Status == cover.Uncovered && !isHole(plan, v.Member) })
	a.Approved = !a.ByRoot && !refused
	end := rootstate.End{Stops: a.Decide(covered, w.now), Seen: w.news(e).Approvals, StartedAt: gate.Timestamp(w.now), Idle: map[string]record.Idle{}}
	for root, h := range a.Histories {
		end.Idle[root] = record.Idle{Merges: h.Idle}
	}
	for _, stop := range end.Stops {
		w.counts[string(stop.Cause)]++
	}
	stored := &storedRun{facts: a, roots: selected, side: plan, covered: covered, stops: end.Stops, refused: refused}
	e.runs = append(e.runs, stored)
	w.judgeAsks(e, c, stored)
	if !a.ByRoot && len(end.Stops) > 0 {
		e.After(a, end)
		return false
	}
	x := &execution{world: w, env: e, storedRun: stored, commit: c, end: end, planned: w.lookup, token: strconv.Itoa(len(w.log))}
	stored.execution = x
	return x.begin(selected, beside)
}
