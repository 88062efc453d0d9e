//go:build e2e || soak

package histories

import (
	"fmt"
	"reflect"
	"slices"
)

// upstream gives the root whose state another one reads.
var upstream = map[string]string{"app": "net"}

// rootHistory has the facts that matter only if roots apply separately. Its times are ticks of the judge's logical
// clock.
type rootHistory struct {
	edits     map[string][]int // when the inputs of a root changed on main
	failed    map[string]int   // when its apply failed
	behind    set              // the roots that their last job left with work to do
	current   map[string]int   // when each root last had no work to do
	revokedAt int
}

// edit notes that the inputs of roots changed at the current time.
func (j *judge) edit(roots ...string) {
	if j.edits == nil {
		j.edits = map[string][]int{}
	}
	for _, root := range roots {
		j.edits[root] = append(j.edits[root], j.now)
	}
}

// separately checks the guarantees that hold only if roots apply separately.
func (j *judge) separately(o outcome) *fault {
	if j.failed == nil {
		j.failed, j.current = map[string]int{}, map[string]int{}
	}
	for _, root := range o.env.roots() {
		left, changed := len(o.left[root]) > 0, len(difference(o.before[root], o.after[root])) > 0
		failsNow := o.broken && o.failing == root
		switch {
		case changed && left && !failsNow && !o.canceled:
			return &fault{backwards, fmt.Sprintf("%s was changed, but not to the newest commit: it still plans %v", root, o.left[root])}
		case j.hasFailed(root) && slices.Contains(o.tried, root):
			return &fault{retried, root}
		case j.hasFailed(root) && left && o.exit != 1:
			return &fault{forgotten, fmt.Sprint(root, ": the job exited with ", o.exit)}
		case left && !failsNow && !o.canceled && isFree(o, root) && !j.mayWait(root) && j.isApproved(o, root):
			return &fault{heldBack, root}
		}
		if !left || slices.Contains(o.tried, root) {
			delete(j.failed, root)
		}
		if left && failsNow {
			j.failed[root] = j.tick()
		}
		j.behind.put(left || len(o.left[upstream[root]]) > 0 || root == "canary" && j.checkDue, root)
		if !j.behind[root] && !o.canceled {
			j.current[root] = j.now
		}
	}
	return nil
}

// isAwaited reports whether a plan at an apply's gate has a root or a check that the last job did not finish.
func (j *judge) isAwaited(s showing) bool {
	if s.pull != nil || s.path != greenApply {
		return false
	}
	return s.env == dev && j.checkDue || slices.ContainsFunc(roots, func(root string) bool {
		_, shown := s.plans[root]
		return shown && (j.jobs[s.env].ran == 0 || j.behind[root])
	})
}

// hasFailed reports whether a root failed, and has had no new inputs and no approval since.
func (j *judge) hasFailed(root string) bool {
	since, failed := j.failed[root]
	return failed && !j.editedSince(root, since, nil) && !j.approvedSince(root, since)
}

// editedSince reports whether the inputs of a root or its upstream changed, other than by own, which may be nil.
func (j *judge) editedSince(root string, since int, own *proposal) bool {
	return slices.ContainsFunc(slices.Concat(j.edits[root], j.edits[upstream[root]]), func(at int) bool {
		return at > since && (own == nil || at != own.landed)
	})
}

// isFree reports whether a root's upstream was up to date before the job.
func isFree(o outcome, root string) bool {
	above := upstream[root]
	return len(o.left[above]) == 0 && !slices.Contains(o.tried, above)
}

// isApproved reports whether the newest approval of a root is certain to be enough. Its plan must show exactly what is
// left to do, and nothing may have happened since that could invalidate it.
func (j *judge) isApproved(o outcome, root string) bool {
	for _, a := range slices.Backward(j.approvals) {
		planned, shown := a.plans[root]
		if !shown || a.path != greenApply || a.pull != nil && a.pull.landed == 0 {
			continue
		}
		if _, checked := a.plans["net"]; j.rules && (a.by != owner || checked) || j.first[approvers] != 0 && a.by != outsider {
			return false
		}
		wrote := slices.ContainsFunc(j.landed, func(p *proposal) bool {
			return p.author == a.by && p.landed > j.current[root] && slices.Contains(slices.Concat(j.edits[root], j.edits[upstream[root]]), p.landed)
		})
		newer := j.editedSince(root, a.made, a.pull) || a.pull != nil && a.pull.pushed > a.made
		return j.void(a, root) == "" && !a.bare && (!j.review || !wrote) && !newer && reflect.DeepEqual(planned, o.left[root]) &&
			len(a.plans[upstream[root]]) == 0 && j.revokedAt < a.made && max(j.failed[root], j.held[root]) < a.given
	}
	return false
}
