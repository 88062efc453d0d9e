//go:build e2e || soak

package histories

import (
	"fmt"
	"slices"
	"strings"
)

const (
	notFrozen  rule = "frozen root applied"
	outOfOrder rule = "change that an earlier environment has not finished"
	inUse      rule = "removed root destroyed while in use"
	unchecked  rule = "success without a passed check"
)

// guardHistory is what the judge knows about the guards other than approvals.
type guardHistory struct {
	first, main tree
	// frozen has the roots with a freeze of their own, and allFrozen those that their environment's freeze covers.
	frozen, allFrozen set
	// accepted has the rules at the start, and each later version whose change was approved.
	accepted []tree
	checkDue bool // canary has changed or failed its check, and has not passed it since
}

type set map[string]bool

func (s *set) put(value bool, names ...string) {
	if *s == nil {
		*s = set{}
	}
	for _, name := range names {
		(*s)[name] = value
	}
}

func (s set) hasAny(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return s[name] })
}

func (j *judge) isFrozen(root string) bool { return j.frozen[root] || j.allFrozen[root] }

// freeze notes the freeze of a root or, without one, of an environment.
func (j *judge) freeze(e env, root string) {
	if root == "" {
		j.allFrozen.put(true, e.roots()...)
	} else {
		j.frozen.put(true, root)
	}
}

func (j *judge) unfreeze(e env, root string) {
	switch {
	case root != "":
		j.frozen.put(false, root)
		j.allFrozen.put(false, root)
	case j.allFrozen.hasAny(e.roots()...):
		j.allFrozen.put(false, e.roots()...)
	default:
		j.frozen.put(false, e.roots()...)
	}
	j.jobs[e].released = true
}

// accept notes an approval of a change to the rules. A later revocation does not undo that change.
func (j *judge) accept(a *approval) {
	if a.changesRules && !a.revoked && a.by != reader && j.isListed(a.by) {
		j.accepted = append(j.accepted, a.commit)
	}
}

// isListed reports whether someone is an approver of prod, and was not made one without an approval.
func (j *judge) isListed(who string) bool {
	listed := func(t tree) bool { return isOnList(t[approvers], who) }
	return listed(j.main) && (listed(j.first) || slices.ContainsFunc(j.accepted, listed))
}

func (j *judge) isOrdered(e env) bool {
	return e != prod || j.main[unordered] == 0 || !slices.ContainsFunc(j.accepted, func(t tree) bool { return t[unordered] != 0 })
}

// guarded judges a root that a job has changed.
func (j *judge) guarded(o outcome, root string) *fault {
	switch name := j.untried(root); {
	case j.isFrozen(root):
		return &fault{notFrozen, root}
	case root == "net" && !j.main.declares(root) && o.path == greenApply && readsNet(o):
		return &fault{inUse, "app reads net"}
	case name != "" && o.path == greenApply:
		return &fault{outOfOrder, fmt.Sprintf("%s has version %d of %s", root, j.main[name], name)}
	}
	return nil
}

// readsNet reports whether app had a value of net when the apply of net started.
func readsNet(o outcome) bool {
	app := o.before["app"]
	if i := slices.Index(o.tried, "app"); i >= 0 && i < slices.Index(o.tried, "net") {
		app = o.after["app"]
	}
	return app["terraform_data.site"][".input.zone"] != ownZone
}

// untried returns an input that is new to a root, and that an earlier environment has yet to apply. It returns "" if
// there is none.
func (j *judge) untried(root string) string {
	isHotfix := func(a *approval) bool {
		return strings.Contains(a.gate, hotfixGate) && len(j.main.since(a.commit).of(root)) == 0
	}
	if !j.isOrdered(envOf(root)) || !j.main.declares(root) || j.hasApproval(root, isHotfix) {
		return ""
	}
	for name, version := range j.main.since(j.position(root)) {
		introduced := func(p *proposal) bool {
			set, changed := p.edit[name]
			return changed && set == version && j.isReleased(p, root)
		}
		if j.main.reads(root, name) && version != j.first[name] && !slices.ContainsFunc(j.landed, introduced) {
			return name
		}
	}
	return ""
}

// isReleased reports whether a merge may apply to root. Each root that it changed in an earlier environment must have
// applied it, or have lost the change before the plan of an approval of root was made.
func (j *judge) isReleased(p *proposal, root string) bool {
	return !slices.ContainsFunc(p.earlierRoots(root), func(earlier string) bool {
		restored := len(p.before.since(j.main).of(earlier).within(p.edit)) == 0
		at, dropped := p.dropped[earlier]
		return (!p.finished[earlier] || restored) && (!dropped || !j.hasApproval(root, func(a *approval) bool { return a.made > at }))
	})
}

// earlierRoots returns the roots that a merge changed in the environments before that of root.
func (p *proposal) earlierRoots(root string) []string {
	return slices.DeleteFunc(slices.Clone(roots), func(other string) bool { return envOf(other) <= envOf(root) || len(p.edit.of(other)) == 0 })
}

// drop notes the roots in which a later edit replaces a merge's change, or which it disables.
func (p *proposal) drop(edit tree, now int) {
	for _, root := range roots {
		if _, known := p.dropped[root]; !known && (len(edit.of(root).within(p.edit)) > 0 || edit.disables(root)) {
			p.dropped[root] = now
		}
	}
}

func (j *judge) hasApproval(root string, test func(*approval) bool) bool {
	return slices.ContainsFunc(j.approvals, func(a *approval) bool {
		_, shown := a.plans[root]
		return shown && j.void(a, root) == "" && test(a)
	})
}

// mayWait reports whether chant could have a reason other than approvals to leave a root behind.
func (j *judge) mayWait(root string) bool {
	return j.isFrozen(root) || j.isFrozen(upstream[root]) || !j.main.declares(root) || slices.ContainsFunc(j.landed, func(p *proposal) bool {
		unseen := func(e env) bool { return e > envOf(root) && j.jobs[e].ran < p.landed }
		unfinished := func(earlier string) bool { return p.dropped[earlier] != 0 || !p.finished[earlier] }
		return len(p.edit.of(root))+len(p.edit.of(upstream[root])) > 0 &&
			(slices.ContainsFunc(j.main.envs(), unseen) || slices.ContainsFunc(p.earlierRoots(root), unfinished))
	})
}

// checks follows the verify check of canary.
func (j *judge) checks(o outcome) *fault {
	j.checkDue = o.checked && o.unhealthy || !o.checked && (j.checkDue || slices.Contains(o.tried, "canary"))
	switch {
	case o.checked && j.isFrozen("canary"):
		return &fault{notFrozen, "the check of canary ran"}
	case o.env == dev && o.exit == 0 && j.checkDue && !j.main.disables("canary"):
		return &fault{unchecked, "canary"}
	}
	return nil
}

// corrected judges a run of chant drift --apply. If that should have corrected the drift, o.left has what remains.
func (j *judge) corrected(o outcome, offered bool) *fault {
	j.path = correction
	defer func() { j.path = greenApply }()
	if f := j.changes(o, roots); f != nil {
		return f
	}
	for _, root := range roots {
		switch {
		case len(o.left[root]) == 0 || j.isFrozen(root) || j.isFrozen(upstream[root]):
		case o.exit == 0:
			return &fault{notApplied, fmt.Sprintf("%s still has the drift %v", root, o.left[root])}
		case !offered:
			return &fault{noLine, "for the drift of " + root}
		}
	}
	for _, a := range j.approvals { // a correction uses up its approvals
		a.revoked = a.revoked || a.path == correction && len(o.tried) > 0
	}
	return nil
}

// deployed judges a run of chant run for a root. It has no gate, so it needs no approval.
func (j *judge) deployed(o outcome, root string) *fault {
	for _, other := range roots {
		if done := difference(o.before[other], o.after[other]); len(done) == 0 {
			continue
		} else if other != root {
			return &fault{notPlanned, fmt.Sprintf("the run of %s changed %s: %v", root, other, done)}
		} else if f := j.guarded(o, root); f != nil {
			return f
		}
	}
	switch {
	case o.exit == 0 && len(o.left[root]) > 0:
		return &fault{notApplied, fmt.Sprintf("%s still plans %v", root, o.left[root])}
	case o.exit != 0 && !j.isFrozen(root):
		return &fault{failed, fmt.Sprint("the run exited with ", o.exit)}
	case o.exit == 0:
		j.reach(root)
	}
	return nil
}
