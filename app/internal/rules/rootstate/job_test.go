package rootstate

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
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
	if !e.Due(news, e.mark).Due() && !e.leftBusy && len(e.running) == 0 || !w.handOver(e) {
		return false
	}
	e.mark, e.leftBusy = new(news.Mark()), false
	w.applyTip(e, slices.Clone(e.running))
	return true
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
	i, records := w.rand.IntN(len(w.commits)), e.Env
	if records.Claim(GreenApply, record.Attempt{Commit: w.commits[i].id, Token: "old"}, e.token(), w.line()) == nil && i < e.started {
		w.fault(fmt.Sprintf("%s could apply c%d after c%d", e.Name, i, e.started))
	}
}

func (e *environment) token() string { return cmp.Or(e.Attempt, &record.Attempt{}).Token }

func (w *world) news(e *environment) News {
	var approvals []Approval
	for i, m := range e.approvals {
		if w.index(m.Commit) > w.index(e.Base()) {
			approvals = append(approvals, Approval{ID: strconv.Itoa(i), Timestamp: m.Timestamp})
		}
	}
	return e.News(w.tip().id, approvals, w.earlier(e), w.now)
}

func (w *world) earlier(e *environment) (chain Chain) {
	for _, first := range e.after {
		earlier := Earlier{Name: first.Name, Wait: e.wait, Applied: map[string]time.Time{}}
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

// past has every merge, and calls those recent that an earlier environment holds up.
func (w *world) past(e *environment, a Apply, approved []cover.Merge) Past {
	past := Past{Revoked: e.revoked, Idle: e.States.Idle, Approved: approved, Code: w.code()}
	for _, c := range slices.Backward(w.commits[1:]) {
		if past.Merges = append(past.Merges, e.recordOf(c)); a.Earlier.stop([]string{c.id}, w.now).Cause != "" {
			past.Recent = append(past.Recent, c.id)
		}
	}
	return past
}

func (e *environment) recordOf(c *commit) record.Merge {
	merge := record.Merge{Commit: c.id, Status: "planned", Changed: e.changedBy(c), ApprovedSources: map[string]string{}}
	if len(merge.Changed) == 0 {
		merge.Status = "nothing"
	}
	for _, m := range e.approvals {
		if m.Commit == c.id && !m.AtGate {
			merge.ApprovedSources = m.Sources
		}
	}
	return merge
}

// facts plans the roots that a merge changed since their own commits, those that may have started, and their readers.
func (w *world) facts(e *environment, c *commit) (Apply, []string) {
	a := Apply{Path: GreenApply, Commit: c.id, Base: e.Base(), ByRoot: e.byRoot, Roots: e.roots, Plans: map[string]Plan{}, Earlier: w.earlier(e)}
	a.Ahead, a.Upstream, a.Holds = e.Commits().Ahead, upstream, e.Holds
	a.Unfinished = cmp.Or(e.Unfinished(w.line()), &record.Attempt{}).Commit
	for _, m := range slices.Backward(w.commits[w.index(a.Base)+1:]) {
		a.Commits, a.Merges = append(a.Commits, m.id), append(a.Merges, e.recordOf(m))
	}
	selected := slices.DeleteFunc(slices.Clone(e.roots), func(root string) bool { return len(a.Carried(root)) == 0 && a.StartedAt(root) == "" })
	return a, selected
}

// apply reports whether the commit must be planned again, because a guard halted it or a step's result was lost.
func (w *world) apply(e *environment, c *commit, beside []*execution) (again bool) {
	w.note("apply " + c.id + " in " + e.Name)
	a, selected := w.facts(e, c)
	if a.Busy = w.busy(e, selected, beside); len(a.Busy) > 0 {
		if e.leftBusy = true; len(a.Busy) == len(selected) {
			return false
		}
		w.counts["beside"]++
	}
	plan, empty := w.plan(c.files, selected), map[string]bool{}
	for _, root := range selected {
		empty[root] = w.isUpToDate(root, c) && !a.Busy[root].Busy()
		a.Plans[root] = Plan{Empty: empty[root], Runs: !empty[root], Source: plan.Sources[root]}
	}
	if !empty["net"] && !empty["app"] && len(lists.Among(group, selected)) == len(group) && !a.Busy["net"].Busy() && !a.Busy["app"].Busy() && w.chance(2) {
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
	a.Approved = !a.ByRoot && covered.Complete()
	end := End{Stops: a.Decide(covered, w.now), Seen: w.news(e).Approvals, StartedAt: gate.Timestamp(w.now), Idle: map[string]record.Idle{}}
	for root, h := range a.Histories {
		end.Idle[root] = record.Idle{Merges: h.Idle}
	}
	for _, stop := range end.Stops {
		w.counts[string(stop.Cause)]++
	}
	if !a.ByRoot && len(end.Stops) > 0 {
		e.After(a, end)
		return false
	}
	x := &execution{world: w, env: e, facts: a, commit: c, covered: covered, end: end, planned: w.lookup, token: strconv.Itoa(len(w.log))}
	return x.begin(selected, beside)
}
