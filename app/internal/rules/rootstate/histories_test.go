package rootstate

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// The judge in this file knows the cloud and what people did. It reads the records only to check them.
func TestRandomHistories(t *testing.T) {
	t.Parallel()
	counts := map[string]int{}
	for seed := range uint64(10_000) {
		w := newWorld(seed, counts)
		for range 50 {
			w.move()
			for _, e := range w.envs {
				w.judgeRecords(e)
			}
		}
		if w.settle(); len(w.faults) > 0 {
			t.Fatalf("seed %d: %s\n%s", seed, w.faults[0], strings.Join(w.log, "\n"))
		}
	}
	for _, event := range []string{
		"applied", "crash", "not-approved", "frozen", "after", "failed", "cancelled", "dependency", "not-started", "guard green", "guard freezes", "guard approvals",
		"guard attempt", "revert", "unreviewed", "group", "resumed", "beside", "applying", "queued", "started beside",
	} {
		if counts[event] < 100 {
			t.Errorf("%q happened only %d times", event, counts[event])
		}
	}
	t.Log(counts)
}

func (w *world) fault(what string) {
	w.note("FAULT: " + what)
	w.faults = append(w.faults, what)
}

// reach notes that a root is up to date with a commit and all before it.
func (w *world) reach(e *environment, root string, c *commit) {
	for _, earlier := range w.commits[:w.index(c.id)+1] {
		if _, known := e.reached[root][earlier.id]; !known {
			e.reached[root][earlier.id] = w.now
		}
	}
}

// judgeStep checks a root that is about to apply.
func (x *execution) judgeStep(root string) {
	e := x.env
	if x.started[root] || x.superseded {
		x.fault(root + " starts its plan again, or after another job has taken over")
	}
	x.judgeOverlap(root)
	x.started[root], e.started = true, max(e.started, x.index(x.commit.id))
	now := x.lookup
	x.lookup = x.planned // a saved plan keeps what it read
	x.judgeChange(e, root, x.commit)
	x.lookup = now
}

func (w *world) judgeChange(e *environment, root string, c *commit) {
	if e.frozen[root] || !c.green {
		w.fault(root + " starts although it is frozen, or its commit is not green")
	}
	for _, file := range inputs[root] {
		before, after := w.cloud[root][file], c.files[file]
		if before != after && !slices.ContainsFunc(e.approvals, func(m *approval) bool { return w.shows(m, root, file, before, after) }) {
			w.fault(fmt.Sprintf("%s changes %s from %d to %d without a valid approval", root, file, before, after))
		}
	}
	for _, name := range upstream[root] {
		if !w.isUpToDate(name, c) {
			w.fault(root + " starts before " + name)
		}
	}
	for _, file := range inputs[root] {
		if w.cloud[root][file] != c.files[file] && !slices.ContainsFunc(w.commits[:w.index(c.id)+1], func(m *commit) bool { return w.wasTried(e, m, file, c.files[file]) }) {
			w.fault(fmt.Sprintf("%s runs version %d of %s before it has had its time in every earlier environment", root, c.files[file], file))
		}
	}
}

// wasTried reports whether a commit gave a file a value, and has been in the earlier environments for long enough.
func (w *world) wasTried(e *environment, m *commit, file string, value int) bool {
	if m.files[file] != value || m.changed != file && m != w.commits[0] {
		return false
	}
	for _, first := range e.after {
		for _, root := range first.changedBy(m) {
			if at, has := first.reached[root][m.id]; !has || w.now.Before(at.Add(e.wait)) {
				return false
			}
		}
	}
	return true
}

func (w *world) shows(m *approval, root, file string, before, after int) bool {
	if file == "hook" {
		return m.valid && m.hasHook(root, after)
	}
	return m.valid && slices.ContainsFunc(m.Doc.EntriesOf(root), func(e changeset.Entry) bool {
		value := e.Attributes[0]
		return e.Address == file && value.Before.Equal(digest.StringOf(strconv.Itoa(before))) && value.After.Equal(digest.StringOf(w.newValue(file, after)))
	})
}

func (m *approval) hasHook(root string, version int) bool {
	return strings.HasPrefix(m.Sources[root], strconv.Itoa(version)+" ")
}

// judgeRecords checks that a root has the content of its deployed commit, unless its record says that an
// apply may have changed it since.
func (w *world) judgeRecords(e *environment) {
	if e.Unfinished(w.line()) != nil {
		return
	}
	for _, name := range e.roots {
		if root := e.Root(name); root.Stop.Started == "" && !w.isUpToDate(name, w.commits[w.index(root.Deployed)]) {
			w.fault(name + " is recorded at " + root.Deployed + ", but has other content")
		}
		w.judgeHook(e, name)
	}
}

// judgeHook checks that a root's record names a hook that it has deployed, unless someone has approved that version.
func (w *world) judgeHook(e *environment, root string) {
	hook := w.commits[w.index(e.Root(root).Deployed)].files["hook"]
	approved := slices.ContainsFunc(e.approvals, func(m *approval) bool { return m.hasHook(root, hook) })
	if inputs[root][0] != "hook" || hook == 0 || approved {
		return
	}
	if w.counts["unreviewed"]++; len(Range{}.Unreviewed(e.States.Idle, []string{root})) == 0 {
		w.fault(fmt.Sprintf("%s has deployed version %d of the hook, which nobody approved, and its record does not say so", root, hook))
	}
}

// settle ends the faults. People then do only what the records ask of them, and jobs run only when due.
func (w *world) settle() {
	w.calm = true
	for _, e := range w.envs {
		for len(e.running) > 0 {
			w.proceed(e.running[0])
		}
	}
	if !w.tip().green {
		w.merge()
	}
	for _, e := range w.envs {
		for _, root := range e.roots {
			w.freeze(e, root, false)
		}
		for round := 0; round < 6 && !e.IsApplied(w.tip().id); round++ {
			w.job(e)
			w.job(e) // the first has recorded what it read, which can change the news once
			if w.job(e) {
				w.fault("jobs in " + e.Name + " stay due although nothing changes")
			}
			w.help(e)
		}
		for _, root := range e.roots {
			if !e.IsApplied(w.tip().id) || !w.isUpToDate(root, w.tip()) {
				w.fault(fmt.Sprintf("%s never reaches the tip: %+v", root, e.Holds))
			}
		}
	}
}

func (w *world) help(e *environment) {
	if e.newest != nil && e.newest.died {
		w.request(e)
	}
	for _, root := range e.roots {
		switch stop := e.Root(root).Stop; {
		case stop.Cause == "":
		case StateOf(stop.Cause) == Waiting:
			w.approveGate(e, root)
		case StateOf(stop.Cause) == Failed:
			w.request(e)
		case !stop.Until.IsZero():
			w.now = w.now.Add(time.Hour)
		}
	}
}
