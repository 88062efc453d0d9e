//go:build e2e || soak

package histories

import (
	"fmt"
	"strings"
)

// judgeDrift compares the cloud of an idle server with what was approved, and with the notes.
func (w *serverWorld) judgeDrift() *fault {
	if !w.history.has(withDrift) {
		return nil
	}
	var values []input
	for _, name := range cloudResources {
		values = append(values, w.object(name).Value)
	}
	if f := w.judge.observeCloud(values); f != nil {
		return f
	}
	for _, p := range w.pulls {
		for _, note := range w.notes(p) {
			if f := w.judgeShownDrift(p, note); f != nil {
				return &fault{f.rule, p.name + ": " + f.detail}
			}
		}
	}
	return nil
}

// judgeShownDrift checks the roots that a note shows. People change the cloud only while the server
// is idle, so the present drift existed for every plan since it was last idle.
func (w *serverWorld) judgeShownDrift(p *serverPull, note sight) *fault {
	open := p.State() == "open" && !p.elsewhere
	atGate := p.merged && note.line() != "" && !note.says("### chant plan")
	run := linkedRun.FindString(string(note))
	for _, root := range serverRoots {
		if len(inputsOf(root, note.shown())) == 0 {
			continue
		}
		isNew := !p.runsSeen[root+run]
		p.runsSeen.put(true, root+run)
		excused := w.wholeNotes(p).readEarlier(root)
		if isNew && excused {
			fmt.Fprintf(&w.log, "%s relies on an earlier read of %s\n", p.name, root)
		}
		omitted := without(inputsOf(root, w.judge.drift()), note.overwritten())
		switch {
		case len(omitted) == 0:
		case open && run == "":
			return &fault{hiddenDrift, "its note links to no run, so the judge cannot tell when it was planned"}
		case isNew && (atGate || open && !excused):
			return &fault{hiddenDrift, fmt.Sprintf("the cloud had %v for the plan of %s", omitted, run)}
		case open && w.isInformed() && len(without(omitted, p.mustShow)) < len(omitted):
			return &fault{hiddenDrift, fmt.Sprintf("the cloud has %v, and someone has asked for a plan", omitted)}
		}
	}
	return nil
}

// wholeNotes also has the lines of a combined note that name roots instead of environments.
func (w *serverWorld) wholeNotes(p *serverPull) (all sight) {
	for _, c := range w.repo.Comments(p.Number) {
		if strings.HasPrefix(c.Body, "<!-- chant-pr:") {
			all += sight(c.Body + "\n")
		}
	}
	return all
}
