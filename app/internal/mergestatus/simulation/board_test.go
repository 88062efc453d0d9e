package simulation

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/story"
)

// This file collects the input of mergestatus.Derive, as packages gather and inventory do.

// board calls Derive for every root, and for each merge whose state can still change.
func (w *world) board() (mergestatus.Facts, mergestatus.Board) {
	var facts mergestatus.Facts
	for _, e := range w.envs {
		due := w.isDue(e)
		for _, c := range w.commits[1:] {
			if !e.final[c.id] {
				facts.Merges = append(facts.Merges, w.mergeFacts(e, c, due))
			}
		}
		facts.Roots = append(facts.Roots, w.rootFacts(e)...)
	}
	return facts, mergestatus.Derive(facts)
}

func (w *world) mergeFacts(e *environment, c *commit, due bool) mergestatus.Merge {
	merged := e.merges[c.id]
	m := mergestatus.Merge{Place: mergestatus.Place{Env: e.Name}, Commit: c.id, Pull: *merged.PR, Record: &merged}
	m.Progress = reconcile.Merge{ApplyOnMerge: true, Record: report.Status(merged.Status)}
	if m.Progress.State() == reconcile.NothingToApply {
		return m
	}
	r := e.runWith(c.id)
	if r != nil {
		m.Progress.Run = true
		m.Run = new(r.account(e, w.pastOf(e, c, r.facts.Commit)))
	}
	m.Due.Commit = w.tip().id
	if r == nil || !r.isRunning() {
		w.addLedger(e, c, &m)
		m.Progress.Starting = due
	} else if m.Run.Stopped() {
		m.Progress.Starting = w.isDueBeside(e, r)
	}
	m.Target = mergestatus.Wait{Reason: mergestatus.ReasonApplying, Description: "its apply is starting"}
	if !w.tip().green {
		m.Obstacles.Blocked = mergestatus.Wait{Reason: mergestatus.ReasonChecksFailed, Failure: true, Description: "a check has failed"}
	}
	if len(e.Awaited()) == 0 {
		return m
	}
	awaited := m.Awaited()
	for _, env := range slices.Sorted(maps.Keys(awaited)) {
		m.Earlier = append(m.Earlier, w.env(env).ahead(awaited[env]))
	}
	return m
}

// ahead returns the facts about an environment that a later one waits for.
func (e *environment) ahead(commits []string) mergestatus.Earlier {
	earlier := mergestatus.Earlier{Env: e.Name, Commits: slices.DeleteFunc(slices.Clone(commits), func(id string) bool {
		return e.appliedBy[id] != "" || len(e.merges[id].Changed) == 0
	})}
	if len(e.runs) == 0 || e.runs[len(e.runs)-1].facts.ByRoot {
		return earlier
	}
	if whole := e.runs[len(e.runs)-1].standingFacts(); !whole.Running && !whole.Succeeded() {
		whole.Shown.Report = whole.Report
		earlier.Whole = &whole
	}
	return earlier
}

// isDueBeside reports whether another apply could get further than a running one.
func (w *world) isDueBeside(e *environment, r *storedRun) bool {
	env := e.Env
	env.Holds.Stopped = r.stops
	env.Holds.Commit = r.facts.Commit
	env.Holds.Seen = r.execution.end.Seen
	return r.facts.Commit != w.tip().id || w.newsOf(e, env).Resumes(true)
}

func (w *world) addLedger(e *environment, c *commit, m *mergestatus.Merge) {
	by := e.appliedBy[c.id]
	if by == "" {
		return
	}
	s := w.pastOf(e, c, by).Result(by)
	m.Progress.Applied = true
	m.Applied = &record.Apply{Commit: by}
	m.Result = new(mergestatus.AccountOf(mergestatus.Run{Report: s.Report, Shown: note.Input{Report: s.Report}}, s))
}

// runWith returns the newest run that includes a merge, or nil if there is none or earlier runs have left it nothing.
func (e *environment) runWith(commit string) *storedRun {
	for _, r := range slices.Backward(e.runs) {
		if !slices.Contains(r.facts.Commits, commit) {
			continue
		}
		reached := slices.ContainsFunc(e.roots, func(root string) bool { return r.facts.HasApplied(root, commit) })
		if reached && !slices.Contains(r.facts.Carried(e.roots...), commit) {
			return nil
		}
		return r
	}
	return nil
}

func (w *world) pastOf(e *environment, c *commit, upTo string) story.Past {
	past := story.Past{Merge: e.merges[c.id]}
	commits := []string{c.id}
	for _, later := range slices.Backward(w.commits[w.index(c.id)+1 : w.index(upTo)+1]) {
		past.Later = append(past.Later, e.merges[later.id])
		commits = append(commits, later.id)
	}
	past.Runs = e.changesAt(commits)
	return past
}

func (w *world) rootFacts(e *environment) (roots []mergestatus.Root) {
	o := &rootstate.Overview{Env: e.Env, Line: rootstate.NewLine(w.line()), Settings: project.Env{Name: e.Name, ByRoot: e.byRoot, ApplyOnMerge: true}, Green: w.tip().id}
	if n := len(e.running); n > 0 {
		o.Run = rootstate.Run{Commit: e.running[n-1].commit.id, Status: rootstate.Running}
	}
	for _, name := range e.roots {
		root := mergestatus.Root{Place: mergestatus.Place{Env: e.Name}, Name: name, Env: o, Applied: o.Reached(name)}
		for _, c := range slices.Backward(w.commits[w.index(root.Applied)+1:]) {
			if rootstate.Concerns(e.merges[c.id], name, upstream[name]) > rootstate.Unconcerned {
				root.Pending = c.id
			}
		}
		roots = append(roots, root)
	}
	return roots
}
