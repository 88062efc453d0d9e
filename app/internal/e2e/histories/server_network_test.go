//go:build e2e || soak

package histories

import (
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/chant-bot/chant/forges/forgetest"
)

// A network tracks the events that the server has not received, and its state when it was last idle.
type network struct {
	missed  bool     // an event was lost, and only a sweep can find it
	held    []string // the GUIDs of delayed webhooks
	unheard bool     // a revocation's webhook was lost before a merge
	failing string   // the kind of a job that keeps failing

	wasInformed    bool // the server had every event when it was last idle, so the notes are current
	consentsAtRest int
}

// step plays a move with its faults, such as lost webhooks. It judges the result, unless the next move must not wait
// for the server.
func (w *serverWorld) step(m move) *fault {
	fmt.Fprintln(&w.log, "#", m)
	// People read before they approve. A withdrawal that races with an apply has no right outcome.
	withdraws := slices.Contains([]act{revokes, dismisses, freezes, unfreezes, cancels, isDisabled}, m.act)
	// A change by hand that races with a refresh has no right outcome either.
	if withdraws || slices.Contains(cloudActs, m.act) || slices.Contains([]act{approves, postsLine, postsHotfix, waives, kills, endsOutage, asksForPlan, typesLine, isRenamed}, m.act) {
		if f := w.settle(); f != nil {
			return f
		}
	}
	// A revocation also ends the later approvals that chant has read before it.
	if w.unheard && slices.Contains([]act{approves, postsLine, waives}, m.act) {
		if f := w.catchUp(); f != nil {
			return f
		}
	}
	w.pause()
	if m.act == follows {
		return w.follow()
	}
	if m.act == sweeps {
		if f := w.staysAsItIs(); f != nil {
			return f
		}
	}
	w.judge.offered = nil
	earlier := w.held
	sent := len(w.forge.Deliveries())
	w.held = nil
	w.disturb(m)
	w.do(m)
	w.forge.Faults.Clear()
	w.check(w.forge.Quiesce(w.t.Context()))
	for _, d := range w.forge.Deliveries()[sent:] {
		if d.Dropped && m.has(delayed) {
			w.held = append(w.held, d.GUID)
		}
	}
	w.deliver(earlier)
	if m.has(offline) {
		w.server.start()
	}
	switch p := w.pull(m.pull); {
	case m.act == revokes && m.has(overtaken) && p != nil && !p.merged: // chant must find it when it records the merge
		w.unheard = true
	// chant cannot act on an event that it has not received.
	case m.act == sweeps, m.act == isDisabled, withdraws && (m.has(lost) || m.has(overtaken) || m.has(delayed) || m.has(offline)):
		return w.catchUp()
	case m.has(hurried):
		return nil
	}
	return w.settle()
}

// pause orders two events, since the forge gives times to the second.
func (w *serverWorld) pause() { w.forge.Advance(2 * time.Second) }

func (w *serverWorld) disturb(m move) {
	switch {
	case m.has(lost), m.has(delayed), m.has(overtaken):
		w.forge.Faults.DropDeliveries("", 0)
	case m.has(repeated):
		w.forge.Faults.DuplicateDeliveries("", 0)
	}
	if m.has(late) && m.act == approves { // reviews are read more often than comments
		w.forge.LagReads(3)
	} else if m.has(late) {
		w.forge.LagReads(1)
	}
	if m.has(offline) {
		w.server.stop(syscall.SIGTERM)
	}
	w.missed = w.missed || m.has(lost) || m.has(late) || m.has(overtaken)
}

func (w *serverWorld) deliver(guids []string) {
	for _, guid := range slices.Backward(guids) {
		w.check(w.forge.Redeliver(guid))
	}
}

func (w *serverWorld) isInformed() bool { return !w.missed && len(w.held) == 0 }

// settle waits for the server and judges the states. It judges the notes too if the server has had every event.
func (w *serverWorld) settle() *fault {
	last := w.server.idle()
	if last.active != "" {
		return &fault{keepsBusy, "the server stays busy with the job " + last.active}
	}
	if f := w.server.trespass(); f != nil {
		return f
	}
	w.failing = last.failing
	w.wasInformed = w.isInformed()
	w.forge.LagReads(0)
	for _, root := range tenants {
		if f := w.judge.observeScript(input(w.read(scriptLog(root)))); f != nil {
			return f
		}
	}
	if f := w.judgePassingStatuses(); f != nil {
		return f
	}
	if f := w.judgeDrift(); f != nil {
		return f
	}
	w.judge.observeFailures(w.failedInputs())
	if f := w.judge.observe(w.deployed()); f != nil || !w.isInformed() {
		return f
	}
	w.judge.inform()
	if f := w.progress(); f != nil {
		return f
	}
	return w.surfaces()
}

// catchUp delivers the delayed webhooks and lets the server sweep. It sweeps when its installation changes.
func (w *serverWorld) catchUp() *fault {
	w.missed = true
	w.deliver(w.held)
	w.held = nil
	if f := w.settle(); f != nil {
		return f
	}
	w.installation.SetPermissions(forgetest.DefaultPermissions())
	w.missed = false
	w.unheard = false
	return w.settle()
}
