package simulation

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// judgeBoard checks the state that Derive gives each merge, and returns the merges that wait.
func (w *world) judgeBoard() (waits []mergestatus.Entry) {
	facts, board := w.board()
	for _, entry := range board.Merges {
		e := w.env(entry.Env)
		if why := w.untrue(e, entry); why != "" {
			w.fault(fmt.Sprintf("%s in %s is %s (%s, %+v: %s), but %s", entry.Merge, e.Name, entry.State, entry.Reason, entry.Cause, entry.Summary, why))
		}
		if entry.Done() {
			e.final[entry.Merge] = true
		} else {
			waits = append(waits, entry)
		}
	}
	for i, s := range board.Roots {
		root := facts.Roots[i]
		if why := w.untrueOfRoot(w.env(root.Place.Env), root.Name, s); why != "" {
			w.fault(fmt.Sprintf("%s is %s (%s), but %s", root.Name, s.State, s.Reason, why))
		}
	}
	return waits
}

func (w *world) env(name string) *environment {
	return w.envs[slices.IndexFunc(w.envs, func(e *environment) bool { return e.Name == name })]
}

// behind returns the roots that have yet to get what a commit has changed in them, or in an output that they read.
func (w *world) behind(e *environment, c *commit) []string {
	roots := e.changedBy(c)
	if len(roots) > 0 && c.changesOutput {
		roots = withReaders(roots)
	}
	return slices.DeleteFunc(roots, func(root string) bool {
		_, reached := e.reached[root][c.id]
		has := func(later *commit) bool { return w.cloud[root][resourceOf(c, root)] == later.files[c.changed] }
		return reached || c.changed == "hook" || slices.ContainsFunc(w.commits[w.index(c.id):], has)
	})
}

func resourceOf(c *commit, root string) string {
	if slices.Contains(inputs[root], c.changed) {
		return c.changed
	}
	return output
}

// untrue says why the state shown for a merge is wrong, or returns "".
func (w *world) untrue(e *environment, s mergestatus.Entry) string {
	c := w.commits[w.index(s.Merge)]
	behind := w.behind(e, c)
	_, applied := e.applied[c.id]
	root := s.Cause.Root
	switch {
	case s.Done() && len(behind) > 0:
		return fmt.Sprint(behind, " lack its change")
	case s.Done() != (s.Outcome == note.Success):
		return "its status is " + s.Outcome
	case s.Done():
		return ""
	case s.Outcome == note.Failure && s.Next == mergestatus.NextWait:
		return "a failure does not end by itself"
	case strings.HasPrefix(s.Summary, "waits for approval") && s.Next != mergestatus.NextApprove:
		return "its next step is " + string(s.Next)
	case applied && len(e.running) == 0:
		return "it has applied"
	case s.Reason == mergestatus.ReasonApplying && len(e.running) == 0 && !w.isDue(e):
		return "no apply is running or due"
	case s.Reason == mergestatus.ReasonFrozen && !e.frozen[root]:
		return root + " is not frozen"
	case s.Reason == mergestatus.ReasonFailed && !w.hasFailed(e, root):
		return "nothing has failed there"
	case s.Cause.Failed && !w.hasFailed(w.env(s.Cause.Env), root):
		return "nothing has failed in " + s.Cause.Env
	case s.Cause.Env == "" && root != "" && !w.mayHold(e, c, root):
		return root + " has nothing to do with it"
	case s.Reason == mergestatus.ReasonEarlier:
		return w.untrueOfEarlier(e, s)
	}
	return ""
}

// hasFailed reports whether a root, or the apply as a whole, has failed or was cancelled.
func (w *world) hasFailed(e *environment, root string) bool {
	cancelled := slices.ContainsFunc(e.runs, func(r *storedRun) bool { return r.execution != nil && r.execution.end.Cancelled != "" })
	if root == "" {
		return cancelled || slices.ContainsFunc(e.roots, func(name string) bool { return e.failed[name] })
	}
	return cancelled || e.failed[root]
}

// mayHold reports whether a root can keep a merge from applying.
func (w *world) mayHold(e *environment, c *commit, root string) bool {
	related := func(own string) bool {
		return own == root || slices.Contains(group, own) && slices.Contains(group, root)
	}
	return !e.runWith(c.id).facts.ByRoot || slices.ContainsFunc(e.changedBy(c), related)
}

// untrueOfEarlier checks that a merge which waits for a failure in an earlier environment names that failure.
func (w *world) untrueOfEarlier(e *environment, s mergestatus.Entry) string {
	if s.Cause.Failed {
		w.counts["failed earlier"]++
		return ""
	}
	for _, own := range w.behind(e, w.commits[w.index(s.Merge)]) {
		stop := e.Root(own).Stop
		if stop.Cause != record.After || !stop.Until.IsZero() || len(e.running) > 0 {
			continue
		}
		if root := w.failedAmong(w.env(stop.By), stop.Merges); root != "" {
			return root + " has failed"
		}
	}
	return ""
}

// failedAmong returns a root that has failed with one of some merges, unless an apply is about to try it again or
// asks for an approval to do so.
func (w *world) failedAmong(e *environment, commits []string) string {
	if len(e.running) > 0 || w.isDue(e) || len(e.runs) > 0 && e.runs[len(e.runs)-1].refused {
		return ""
	}
	for _, id := range commits {
		for _, root := range w.behind(e, w.commits[w.index(id)]) {
			if e.Root(root).Stop.Cause == record.Failed {
				return root
			}
		}
	}
	return ""
}

func (w *world) untrueOfRoot(e *environment, root string, s mergestatus.RootStanding) string {
	switch {
	case (s.State == rootstate.Frozen) != e.frozen[root]:
		return fmt.Sprint("frozen is ", e.frozen[root])
	case s.State == rootstate.UpToDate && !w.isUpToDate(root, w.tip()):
		return "it lacks a change"
	case s.State == rootstate.Failed && !w.hasFailed(e, root):
		return "it has not failed"
	}
	return ""
}

// judgeCredit checks that a resource change is attributed to a pull request that could have caused it.
func (w *world) judgeCredit(c record.ResourceChange) {
	file := c.Address
	if file == output {
		file = "net"
		w.counts["credited output"] += len(c.Pulls)
	}
	edited := func(number int) bool {
		pull := w.commits[number]
		return pull.changed == file || slices.Contains(pull.mayCause, c.Address) && w.isUnlisted(file, number)
	}
	if len(c.Pulls) > 0 && !slices.ContainsFunc(c.Pulls, edited) {
		w.fault(fmt.Sprintf("the change of %s is credited to %v", c.Address, c.Pulls))
	}
}

// isUnlisted reports whether the last edit of a file before commit number before had no visible effect in its plan.
// That is so if the file feeds an output, or if the edit restored an earlier value.
func (w *world) isUnlisted(file string, before int) bool {
	for i, c := range slices.Backward(w.commits[:before]) {
		if c.changed == file {
			return file == "net" || c.files[file] != i
		}
	}
	return true
}

// settle stops injecting faults, and runs until no merge waits. Users take only the next steps that chant shows, and
// jobs run only when due.
func (w *world) settle() {
	w.endApplies()
	for range 20 {
		for _, e := range w.envs {
			w.job(e)
			w.job(e) // the records of the first job can make one more job due
			if w.job(e) {
				w.fault("jobs in " + e.Name + " stay due although nothing changes")
			}
			w.judgeRecords(e)
		}
		waits := w.judgeBoard()
		if len(w.faults) > 0 {
			return
		}
		if len(waits) == 0 {
			w.judgeCloud()
			return
		}
		w.follow(waits)
	}
	w.fault("following the next steps does not end")
}

func (w *world) endApplies() {
	w.calm = true
	for _, e := range w.envs {
		for len(e.running) > 0 {
			w.proceed(e.running[0])
		}
	}
}

// follow takes each next step once.
func (w *world) follow(waits []mergestatus.Entry) {
	taken := map[string]bool{}
	for _, s := range waits {
		e := w.env(s.Env)
		step := fmt.Sprint(s.Next, s.Env, s.Cause.Env, s.Cause.Root)
		if taken[step] {
			continue
		}
		taken[step] = true
		w.counts["next "+string(s.Next)]++
		w.note(fmt.Sprintf("%s in %s says %s: %s", s.Merge, s.Env, s.Next, s.Summary))
		switch s.Next {
		case mergestatus.NextApprove:
			w.approveGate(e, e.runWith(s.Merge).gateOf(s.Cause.Root)...)
		case mergestatus.NextRetry:
			w.request(e)
		case mergestatus.NextUnfreeze:
			w.freeze(e, s.Cause.Root, false)
		case mergestatus.NextFix:
			if !w.tip().green {
				w.merge("readme")
			}
		case mergestatus.NextWait:
			w.await(s.Cause)
		default:
			w.fault(fmt.Sprintf("nobody can take the next step of %+v", s))
		}
	}
}

// await lets an hour pass. If the merge waits for a failed apply of a whole environment, it also retries that apply,
// because no other note may ask for the retry.
func (w *world) await(cause mergestatus.Cause) {
	w.now = w.now.Add(time.Hour)
	if cause.Whole && cause.Failed {
		w.request(w.env(cause.Env))
	}
}

// judgeCloud checks that every root has the tip's content once no merge waits.
func (w *world) judgeCloud() {
	for _, e := range w.envs {
		for _, root := range e.roots {
			if !w.isUpToDate(root, w.tip()) {
				w.fault(fmt.Sprintf("no merge waits, but %s has not reached the tip: %+v", root, e.Root(root).Stop))
			}
		}
	}
}
