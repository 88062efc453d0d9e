//go:build e2e || soak

package histories

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

const (
	unseenDrift rule = "value set by hand overwritten unseen"
	hiddenDrift rule = "note omits drift"

	targetType = "probe_target"
)

// cloudResources are the resources that histories with drift put in the test provider's cloud.
var cloudResources = serverResources[:4]

func targetName(resource string) string { return strings.Replace(resource, "/", "-", 1) }

func targetText(name string, version int) string {
	return fmt.Sprintf("resource %q %q {\n  name  = %q\n  value = \"%s=%d\"\n}\n", targetType, filepath.Base(name), targetName(name), name, version)
}

// A handEdit is a value that someone has set in the cloud, and that no commit has.
type handEdit struct {
	value input
	ended int // logical time, or 0 while the cloud has it
}

// drift returns the values set by hand that the cloud has now.
func (j *serverJudge) drift() (values []input) {
	for _, e := range j.byHand {
		if e.ended == 0 {
			values = append(values, e.value)
		}
	}
	return values
}

// setByHand notes a new value in the cloud. The one that the state has is no drift.
func (j *serverJudge) setByHand(value input) {
	for _, e := range j.byHand {
		if e.ended == 0 && e.value.resource() == value.resource() {
			e.ended = j.tick()
		}
	}
	if !slices.Contains(j.deployed, value) {
		j.byHand = append(j.byHand, &handEdit{value: value})
	}
}

// observeCloud judges the values set by hand that an apply has overwritten.
func (j *serverJudge) observeCloud(values []input) *fault {
	for _, e := range j.byHand {
		if e.ended > 0 || slices.Contains(values, e.value) {
			continue
		}
		e.ended = j.tick()
		var approvers set
		for _, c := range j.consents {
			if !c.waiver && c.void() == "" && slices.Contains(c.overwrites, e.value) {
				approvers.put(true, c.by)
			}
		}
		if len(approvers) < j.quorum(e.value.root()) {
			return &fault{unseenDrift, fmt.Sprintf("the cloud had %s, and has %v", e.value, inputsOf(e.value.root(), values))}
		}
	}
	return nil
}

// hasDrifted reports whether changes by hand have invalidated every approval of a merge's plan of the root.
func (w wait) hasDrifted(m landing) bool {
	return !w.has(m, func(c *consent, m landing) bool { return w.isValid(c, m) && !w.differsByHand(c) })
}

// differsByHand reports whether changes by hand can make the root's plan differ from the one that c approved. chant is
// not told when such a change is undone, so it counts until a merge makes the root plan again.
func (w wait) differsByHand(c *consent) bool {
	carried := w.carried()
	planned := c.given
	if last := carried[len(carried)-1]; last.merged {
		planned = last.at
	}
	return slices.ContainsFunc(w.byHand, func(e *handEdit) bool {
		switch {
		case e.value.root() != w.root:
			return false
		case slices.Contains(c.overwrites, e.value): // undone drift matters only if a due change edits that resource
			return e.ended > 0 && isAmong(e.value, w.due)
		}
		return e.ended == 0 || e.ended > planned
	})
}
