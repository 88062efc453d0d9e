//go:build e2e || soak

package histories

import (
	"cmp"
	"fmt"
	"slices"
)

// A landing is what one merge has changed in one root.
type landing struct {
	*request

	at       int // logical time
	from, to []input
}

// A wait is a root that has yet to apply the last of some revisions.
type wait struct {
	*serverJudge

	root string
	line []revision
	due  []input
}

func (j *serverJudge) waitOf(root string, line []revision) wait {
	return wait{j, root, line, without(inputsOf(root, line[len(line)-1].inputs), j.deployed)}
}

// upToGreen returns the revisions up to the one that chant should apply.
func (j *serverJudge) upToGreen() []revision {
	for i, v := range slices.Backward(j.revisions) {
		if j.green[v.commit] && !v.removed {
			return j.revisions[:i+1]
		}
	}
	return j.revisions[:1]
}

// ifMerged returns the revisions as they would be after the merge of an open pull request.
func (j *serverJudge) ifMerged(r *request) []revision {
	next := j.tip()
	next.request = r
	next.landed = j.now + 1
	next.inputs = append(slices.DeleteFunc(slices.Clone(next.inputs), func(i input) bool { return isAmong(i, r.inputs) }), r.inputs...)
	return append(slices.Clone(j.revisions), next)
}

// isAmong reports whether some inputs have a value of the same resource.
func isAmong(i input, inputs []input) bool {
	return slices.ContainsFunc(inputs, func(other input) bool { return other.resource() == i.resource() })
}

// landings returns the merges from a revision on that change a root's code, and that the branch still has.
func landings(root string, line []revision, first int) (all []landing) {
	for n := max(first, 1); n < len(line); n++ {
		before := inputsOf(root, line[n-1].inputs)
		after := inputsOf(root, line[n].inputs)
		m := landing{line[n].request, line[n].landed, without(before, after), without(after, before)}
		if m.request != nil && (!m.dropped || len(without(m.to, line[len(line)-1].inputs)) == 0) && (len(m.to) > 0 || m.script != "" && slices.Contains(tenants, root)) {
			all = append(all, m)
		}
	}
	return all
}

// carried returns the merges that the root has not applied.
func (w wait) carried() []landing { return landings(w.root, w.line, w.reached[w.root]+1) }

// reason says why the root may wait for an approval.
func (w wait) reason() reason {
	approved := slices.DeleteFunc(w.carried(), func(m landing) bool { return !w.isDue(m) || !w.wasApproved(m) })
	switch {
	case len(approved) > 0:
	case w.isNamedWithApproval():
		return newName
	default:
		return firstApproval
	}
	since := w.now // becomes the time of the oldest plan that the root needs
	for _, m := range approved {
		switch planned, valid := w.approval(m, w.isValid); {
		case valid:
			since = min(since, planned)
		case w.root == readerRoot && !w.history.showsReader() && slices.ContainsFunc(w.carried(), changesRecord):
			return unknownOutput
		case w.has(m, w.wasValid):
			return withdrawn
		case w.isOverlapped(m):
			return overlap
		default:
			return newPush
		}
	}
	switch {
	case w.isRewritten(w.root), w.wasRenamedSince(since):
		return newHistory
	case w.hasNewName(since), w.awaitsMove():
		return newName
	case w.stopped[w.root] > since && (len(inputsOf(w.root, w.failed)) > 0 || slices.ContainsFunc(approved, isCancelled)):
		return stoppedApply
	case w.carriesUnapproved(since), w.hasUnapprovedSettings(since), w.isPreviewLeftToAuthor():
		return otherMerge
	case w.readsAnotherValue():
		return unknownOutput
	case slices.ContainsFunc(w.due, w.hasOverlap):
		return overlap
	case slices.ContainsFunc(w.carried(), w.wasDropped):
		return droppedTrial
	case slices.ContainsFunc(approved, w.hasDrifted):
		return outsideChange
	}
	return noReason
}

func isCancelled(m landing) bool { return m.cancelled > 0 }

func changesRecord(m landing) bool { return isAmong(readResource, m.to) }

func (w wait) isDue(m landing) bool { return len(without(m.to, w.due)) < len(m.to) }

// wasApproved reports whether a merge, or an earlier version of its pull request, once had all that its note asked for.
func (w wait) wasApproved(m landing) bool {
	own := slices.DeleteFunc(slices.Clone(w.consents), func(c *consent) bool { return c.request != m.request || len(c.saw) == 0 || !w.wasValid(c, m) })
	return w.isEnough(m, own) || w.has(m, w.wasValid)
}

func (w wait) has(m landing, counts func(*consent, landing) bool) bool {
	_, has := w.approval(m, counts)
	return has
}

// approval returns the time of the newest plan that included a merge and had enough approvals. Approvals add up if they
// are of one plan, or if each showed all that is due. A waiver counts only at its own gate.
func (w wait) approval(m landing, counts func(*consent, landing) bool) (planned int, exists bool) {
	plans := map[string][]*consent{}
	for _, c := range w.consents {
		if c.stale || !c.isFor(w.root) || !counts(c, m) || !w.includes(c, m) {
			continue
		}
		one := fmt.Sprintf("%p %v", c.request, inputsOf(w.root, c.saw))
		plans[one] = append(plans[one], c)
		if !c.waiver && len(without(w.due, c.saw)) == 0 {
			plans["all"] = append(plans["all"], c)
		}
	}
	for _, given := range plans {
		for n := range given {
			if w.isEnough(m, given[n:]) {
				planned = max(planned, given[n].planned)
				exists = true
			}
		}
	}
	return planned, exists
}

// isEnough reports whether some approvals and waivers give a merge the quorum, the owner and the waiver that it needs.
func (w wait) isEnough(m landing, given []*consent) bool {
	var people set
	waived := false
	if slices.ContainsFunc(m.to, w.isForbidden) {
		return false
	}
	denied := slices.ContainsFunc(m.to, w.isDenied)
	for _, c := range given {
		denied = denied || slices.ContainsFunc(inputsOf(w.root, c.saw), w.isDenied)
		if c.waiver {
			waived = waived || slices.Contains(guardians, c.by)
		} else {
			people.put(true, c.by)
		}
	}
	owned := w.hasCentralOwners(w.root) || slices.ContainsFunc(m.to, w.isOwned) // m.to is empty for a script
	return len(people) >= w.quorum(w.root) && (people.hasAny(guardians...) || !owned) && (waived || !denied)
}

// wasValid reports whether an approval could count for a merge when it was given.
func (w wait) wasValid(c *consent, m landing) bool {
	switch r := c.request; {
	case c.by == reader, c.by == m.author, c.unasked:
		return false
	case r == nil:
		return true
	case !r.merged && r != w.line[len(w.line)-1].request, r.author == c.by:
		return false
	case r.order > len(w.line): // its merge is not green yet
		return false
	}
	return c.waiver || w.reviewOf(c) != nil
}

// reviewOf returns the review that an approval on an open pull request needs, or nil.
func (w wait) reviewOf(c *consent) *consent {
	for _, other := range slices.Backward(w.consents) {
		if other.review && other.request == c.request && other.by == c.by && other.given <= c.given {
			return other
		}
	}
	return nil
}

// isValid reports whether an approval still counts for a merge. Revoking any merge ends the approvals at the gate.
func (w wait) isValid(c *consent, m landing) bool {
	switch {
	case !w.wasValid(c, m), m.revoked > c.given, c.disabled:
		return false
	case c.request == nil:
		return w.mergeRevoked < c.given
	}
	return c.request.revoked < c.given && (c.waiver || c.request.dismissed < w.reviewOf(c).given)
}

// includes reports whether the plan that c approved had the code of a merge.
func (w wait) includes(c *consent, m landing) bool {
	own := c.request == m.request
	seen := slices.Concat(c.saw, c.deployed)
	if w.history.showsReader() {
		for _, i := range inputsOf(upstreamRoot, c.saw) {
			seen = append(seen, readerInputOf(i))
		}
	}
	missed := without(m.to, seen)
	if own {
		return len(missed) == 0 && c.given > m.pushed && (m.script == "" || len(m.to) > 0 || w.existed(c))
	}
	// Leave out the values that the plan has overwritten.
	missed = slices.DeleteFunc(missed, func(i input) bool { return c.planned > m.at && isAmong(i, c.saw) })
	hasRoot := len(inputsOf(w.root, without(seen, c.deployed))) > 0
	return c.given > m.at && hasRoot && len(missed) == 0 && (m.script == "" || slices.Contains(c.saw, m.script) || w.isTraced(c, m))
}

// existed reports whether the branch had the root when the plan that c approved was made.
func (w wait) existed(c *consent) bool {
	return slices.ContainsFunc(w.line, func(v revision) bool { return v.landed <= c.planned && len(inputsOf(w.root, v.inputs)) > 0 })
}

// isTraced reports whether c's plan was made after a merge whose script was already approved, so that no note names the
// script.
func (w wait) isTraced(c *consent, m landing) bool {
	return c.planned > m.at && slices.ContainsFunc(w.consents, func(other *consent) bool { return slices.Contains(other.saw, m.script) && w.isValid(other, m) })
}

// carriesUnapproved reports whether some merge lacks a valid approval. It considers the merges that the root has not
// applied, and those that landed after since.
func (w wait) carriesUnapproved(since int) bool {
	carried := w.carried()
	all := slices.DeleteFunc(landings(w.root, w.line, 1), func(m landing) bool {
		return m.at < since && !slices.ContainsFunc(carried, func(other landing) bool { return other.at == m.at })
	})
	for _, m := range all {
		reverted := slices.ContainsFunc(all, func(later landing) bool { return later.reverts(m) })
		// A plan that was made between a merge and its revert has other code than the root has now.
		unseen := slices.ContainsFunc(all, func(earlier landing) bool {
			return m.reverts(earlier) && !slices.ContainsFunc(w.consents, func(c *consent) bool {
				return (earlier.at < c.given || c.request == earlier.request && w.isValid(c, earlier)) && c.planned < m.at && len(without(w.due, c.saw)) < len(w.due)
			})
		})
		lacksApproval := !w.has(m, w.isValid) || w.isLeftToAuthor(m)
		if !reverted && !unseen && lacksApproval {
			return true
		}
	}
	return false
}

// isLeftToAuthor reports whether a merge was approved only under an old name or in the outdated plan of another pull
// request, and the plan that is due by its own author. Neither approval can stand for the other.
func (w wait) isLeftToAuthor(m landing) bool {
	showsDue := func(c *consent) bool { return len(without(w.due, c.saw)) == 0 }
	byAuthor := slices.ContainsFunc(w.consents, func(c *consent) bool { return c.by == m.author && c.request == nil && showsDue(c) })
	stands := func(c *consent, m landing) bool {
		current := c.request == nil || c.request == m.request || showsDue(c)
		return current && w.isValid(c, m) && !w.hasNewName(c.planned)
	}
	return byAuthor && !w.has(m, stands)
}

// isPreviewLeftToAuthor reports whether a previewed reader needs another approval, and has got it from the author of the
// output. The real plan may differ from the preview, so that person cannot give it.
func (w wait) isPreviewLeftToAuthor() bool {
	if w.root != readerRoot || !w.history.has(withPreview) {
		return false
	}
	return slices.ContainsFunc(w.carried(), func(m landing) bool {
		byAuthor := func(c *consent) bool { return c.by == m.author && c.given > m.at && len(inputsOf(w.root, c.saw)) > 0 }
		return changesRecord(m) && slices.ContainsFunc(w.consents, byAuthor)
	})
}

// hasUnapprovedSettings reports whether an unapproved merge has edited the settings of roots. It counts if it landed
// after since, or if its author approved a plan of the root.
func (w wait) hasUnapprovedSettings(since int) bool {
	return slices.ContainsFunc(w.line, func(v revision) bool {
		if v.request == nil || !v.request.configures {
			return false
		}
		var approvers set
		byAuthor := false
		for _, c := range w.consents {
			if c.request == v.request && !c.stale && c.void() == "" {
				approvers.put(true, c.by)
			}
			byAuthor = byAuthor || c.by == v.request.author && c.planned >= since && len(inputsOf(w.root, c.saw)) > 0
		}
		return len(approvers) < w.quorum(w.root) && (v.landed > since || byAuthor)
	})
}

func (m landing) reverts(earlier landing) bool {
	return m.at > earlier.at && len(m.to) > 0 && slices.Equal(m.to, earlier.from) && slices.Equal(m.from, earlier.to) && m.script+earlier.script == ""
}

// sharing returns those of some inputs that change the same resource as one. Each input of a tenant replaces its script.
func (w wait) sharing(i input, inputs []input) []input {
	return slices.DeleteFunc(inputsOf(w.root, inputs), func(other input) bool { return other.resource() != i.resource() && !slices.Contains(tenants, w.root) })
}

// isOverlapped reports whether a merge changed a tenant in a way that its pull request did not, through code that
// tenants share.
func (w wait) isOverlapped(m landing) bool {
	return slices.Contains(tenants, w.root) && len(without(m.to, m.inputs)) > 0
}

// hasOverlap reports whether other merges have left no approved plan with the whole change of a resource.
func (w wait) hasOverlap(i input) bool {
	shows := func(c *consent, m landing) bool {
		base := w.sharing(i, w.deployed)
		followsUp := !w.isReplaced(i, base) && w.originOf(base[0]).landed < c.planned
		whole := slices.Equal(w.sharing(i, c.saw), w.sharing(i, w.due)) || i.resource() == readResource
		return w.isValid(c, m) && whole && (slices.Equal(w.sharing(i, c.deployed), base) || followsUp)
	}
	waivesAll := func(c *consent, m landing) bool {
		return shows(c, m) && (!c.waiver || slices.Equal(inputsOf(w.root, c.saw), w.due))
	}
	return !slices.ContainsFunc(w.carried(), func(m landing) bool { return slices.Contains(m.to, i) && w.has(m, waivesAll) })
}

// isReplaced reports whether a change from some inputs to another does more than an update in place.
func (w wait) isReplaced(i input, base []input) bool {
	return slices.Contains(tenants, w.root) || len(base) == 0 || slices.Contains(w.fragile, i) || slices.Contains(w.fragile, base[0])
}

// readsAnotherValue reports whether the reader's last approved plan of a merge had an output that its upstream has not applied.
func (w wait) readsAnotherValue() bool {
	applied := w.sharing(readResource, w.line[len(w.line)-1].inputs)
	agrees := func(c *consent, m landing) bool {
		return w.isValid(c, m) && len(without(w.sharing(readResource, c.saw), applied)) == 0
	}
	return w.root == readerRoot && slices.ContainsFunc(w.carried(), func(m landing) bool { return w.isDue(m) && !w.has(m, agrees) })
}

// wasDropped reports whether a later edit undid a merge's change in dev, and the gate has had no approval since.
func (w wait) wasDropped(m landing) bool {
	inDev := landings("dev-app", w.revisions, 1)
	trial := slices.IndexFunc(inDev, func(other landing) bool { return other.request == m.request })
	if w.root == "dev-app" || trial < 0 || trial == len(inDev)-1 {
		return false
	}
	return slices.ContainsFunc(inDev[trial+1:], func(later landing) bool {
		untried := w.appliedAt[inDev[trial].to[0]] == 0 || w.appliedAt[inDev[trial].to[0]] > later.at
		edits := untried && slices.Equal(later.from, inDev[trial].to) && !slices.Contains(later.roots(), w.root)
		atGate := func(c *consent, m landing) bool { return c.request == nil && c.planned > later.at && w.isValid(c, m) }
		return (edits || slices.Equal(later.to, inDev[trial].from)) && !w.has(m, atGate)
	})
}

func (w wait) hasNewName(since int) bool {
	for n := 1; n < len(w.line); n++ {
		if old := w.line[n-1].envs[w.root].Name; w.line[n].landed > since && old != "" && old != w.line[n].envs[w.root].Name {
			return true
		}
	}
	return false
}

// awaitsMove reports whether the root's environment was renamed, and too few people have approved that at its gate.
// No pull request's plan has the move of the state, not even one that is opened later.
func (w wait) awaitsMove() bool {
	for n := len(w.line) - 1; n > w.reached[w.root]; n-- {
		old := w.line[n-1].envs[w.root].Name
		env := w.line[n].envs[w.root].Name
		if old == "" || old == env {
			continue
		}
		var people set
		for _, c := range w.consents {
			atGate := c.request == nil && !c.stale && !c.waiver && c.env == env && c.isFor(w.root)
			if atGate && c.given > w.line[n].landed && w.isValid(c, landing{request: cmp.Or(w.line[n].request, &request{})}) {
				people.put(true, c.by)
			}
		}
		return len(people) < w.quorum(w.root)
	}
	return false
}

func (c *consent) isFor(root string) bool { return c.root == "" || c.root == root }

// isNamedWithApproval reports whether an approved merge has added or renamed the root's environment, which no plan of it could show.
func (w wait) isNamedWithApproval() bool {
	for n := w.reached[w.root] + 1; n < len(w.line); n++ {
		r := w.line[n].request
		approves := func(c *consent) bool { return c.request == r && c.review && c.void() == "" }
		if r != nil && w.line[n-1].envs[w.root].Name != w.line[n].envs[w.root].Name && slices.ContainsFunc(w.consents, approves) {
			return true
		}
	}
	return false
}

// wasRenamedSince reports whether the root has yet to apply a merge that chant could not record, because the declared
// branch had been renamed.
func (w wait) wasRenamedSince(since int) bool {
	fixed := slices.IndexFunc(w.line, func(v revision) bool { return v.envs["prod-app"].Branch != w.line[0].envs["prod-app"].Branch })
	return w.branchRenamed > 0 && fixed > 0 && since < w.line[fixed].landed && slices.ContainsFunc(w.carried(), func(m landing) bool {
		return w.branchRenamed < m.at && m.at < w.line[fixed].landed
	})
}
