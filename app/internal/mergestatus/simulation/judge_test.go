package simulation

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/rootstate"
)

// The checks in this file compare the records with the simulated cloud, and with what users really did.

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
	x.started[root] = true
	e.started = max(e.started, x.index(x.commit.id))
	now := x.lookup
	x.lookup = x.planned // a saved plan applies the value that it read
	x.judgeChange(e, root, x.commit)
	x.lookup = now
}

func (w *world) judgeChange(e *environment, root string, c *commit) {
	if e.frozen[root] || !c.green {
		w.fault(root + " starts although it is frozen, or its commit is not green")
	}
	for _, file := range resourcesOf(root) {
		before := w.cloud[root][file]
		after := c.files[file]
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

// wasTried reports whether commit m gave a file a value, and the earlier environments applied m at least e.wait ago.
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

// judgeHook checks that a root which has deployed an unapproved version of the hook is recorded as unreviewed.
func (w *world) judgeHook(e *environment, root string) {
	hook := w.commits[w.index(e.Root(root).Deployed)].files["hook"]
	approved := slices.ContainsFunc(e.approvals, func(m *approval) bool { return m.hasHook(root, hook) })
	if inputs[root][0] != "hook" || hook == 0 || approved {
		return
	}
	if w.counts["unreviewed"]++; len(rootstate.Range{}.Unreviewed(e.States.Idle, []string{root})) == 0 {
		w.fault(fmt.Sprintf("%s has deployed version %d of the hook, which nobody approved, and its record does not say so", root, hook))
	}
}
