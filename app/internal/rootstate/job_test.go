package rootstate

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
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
	if !e.Due(news, e.mark).Due() {
		return false
	}
	e.mark = new(news.Mark())
	for halted := true; halted && c.green; { // a halted apply is planned again
		halted = w.apply(e, c)
	}
	return true
}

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

// apply reports whether a guard halted it.
func (w *world) apply(e *environment, c *commit) (halted bool) {
	w.note("apply " + c.id + " in " + e.Name)
	a, selected := w.facts(e, c)
	plan, empty := w.plan(c.files, selected), map[string]bool{}
	for _, root := range selected {
		empty[root] = w.isUpToDate(root, c)
		a.Plans[root] = Plan{Empty: empty[root], Runs: !empty[root], Source: plan.Sources[root]}
	}
	var approved []cover.Merge
	for i, m := range slices.Backward(e.approvals) {
		if slices.Contains(a.Commits, m.Commit) {
			approved = append(approved, *m)
			approved[len(approved)-1].Op = strconv.Itoa(i)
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
	x := &execution{world: w, env: e, facts: a, commit: c, covered: covered, end: end, token: strconv.Itoa(len(w.log))}
	return x.run(selected)
}

type execution struct {
	*world

	env     *environment
	facts   Apply
	commit  *commit
	covered cover.Report
	end     End
	token   string
	halted  bool
}

func (x *execution) run(roots []string) (halted bool) {
	e, a := x.env, x.facts
	if err := e.Claim(GreenApply, record.Attempt{Commit: a.Commit, Base: a.Base, Token: x.token}, cmp.Or(e.Attempt, &record.Attempt{}).Token, x.line()); err != nil {
		x.fault("the attempt was refused: " + err.Error())
		return false
	}
	x.end.Results = map[string]Result{}
	for _, root := range roots {
		x.interfere(root)
		x.end.Results[root] = x.step(root)
		if x.end.Results[root].Started && x.unlucky(12) {
			x.note("the job dies")
			x.counts["crash"]++
			return false
		}
	}
	x.note("the apply ends")
	x.end.EndedAt = gate.Timestamp(x.now)
	left := a.Left(x.end)
	if len(left) == 0 {
		x.end.Record = &record.Apply{Commit: a.Commit}
	}
	e.After(a, x.end)
	x.logApplied(left)
	return x.halted
}

// logApplied notes the commits of which no root has anything left.
func (x *execution) logApplied(left Stops) {
	var behind []string
	for root := range left {
		behind = append(behind, root)
	}
	pending := x.facts.Carried(behind...)
	for _, id := range x.facts.Commits {
		if _, known := x.env.applied[id]; !known && !slices.Contains(pending, id) && (x.facts.ByRoot || len(left) == 0) {
			x.env.applied[id] = x.now
		}
	}
}

func (w *world) unlucky(oneIn int) bool { return !w.calm && w.chance(oneIn) }

// interfere is what people do between two steps.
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
	}
}

func (x *execution) step(root string) Result {
	for _, name := range upstream[root] {
		if r, planned := x.end.Results[name]; planned && r.Status != run.Applied && r.Status != run.NoChanges {
			return Result{Status: run.Blocked, BlockedBy: name}
		}
	}
	switch {
	case x.end.Stops[root].Cause != "":
		return Result{Status: run.Held}
	case x.halted || x.end.Cancelled != "":
		return Result{Status: run.Pending}
	case x.facts.Plans[root].Empty:
		x.reach(x.env, root, x.commit)
		return Result{Status: run.NoChanges}
	}
	if refusal := x.env.MayStart(x.stepFacts(root)); refusal.Effect != 0 {
		x.halted = true
		x.counts["guard "+string(refusal.Guard)]++
		return Result{Status: run.Pending}
	}
	x.judgeStep(x.env, root, x.commit)
	for _, file := range inputs[root] {
		if x.cloud[root][file] = x.commit.files[file]; x.unlucky(12) {
			x.note(root + " fails")
			return Result{Status: run.Failed, Started: true}
		}
	}
	x.note(root + " applies")
	x.end.Ran = append(x.end.Ran, root)
	x.counts["applied"]++
	x.reach(x.env, root, x.commit)
	return Result{Status: run.Applied, Started: true}
}

func (x *execution) stepFacts(root string) Step {
	passed := Checked("")
	step := Step{Path: GreenApply, Roots: []string{root}, Commit: x.commit.id, Token: x.token, Line: x.line(), Green: passed, Approvals: passed, Gates: passed}
	if !x.commit.green {
		step.Green = Checked("not green")
	}
	for commit, r := range x.env.revoked {
		if r.Timestamp >= x.end.StartedAt && slices.Contains(x.facts.Carried(root), commit) {
			step.Approvals = Checked("revoked")
		}
	}
	for _, v := range x.covered.Members {
		for _, used := range append([]*cover.Merge{v.By, v.CodeBy}, x.covered.Also[v.Member]...) {
			if v.Member != root || used == nil {
				continue
			}
			if i, _ := strconv.Atoi(used.Op); x.env.approvals[i].Revoked {
				step.Approvals = Checked("revoked")
			}
		}
	}
	return step
}
