//go:build e2e || soak

package histories

import "slices"

// This file has what can block a root, apart from missing approvals.

// isHeld reports whether a root is frozen or stopped, or waits for another root or for a newer commit.
func (j *serverJudge) isHeld(root string) bool {
	return j.frozen[root] || j.stopped[root] > 0 || !j.onMerge[root] || j.awaitsTip(root) || j.awaitsDev(root) ||
		root == readerRoot && (!j.agrees(upstreamRoot) || j.awaitsDev(upstreamRoot))
}

// awaitsTip reports whether a commit that is not green yet rewrites the branch, changes the rules or undoes a change of a root.
func (j *serverJudge) awaitsTip(root string) bool {
	green := j.upToGreen()
	last := green[len(green)-1]
	due := j.waitOf(root, green).due
	return j.isReset() || slices.ContainsFunc(j.revisions[len(green):], func(v revision) bool {
		undoes := slices.ContainsFunc(without(inputsOf(root, v.inputs), last.inputs), func(i input) bool {
			return isAmong(i, due) && slices.ContainsFunc(green, func(old revision) bool { return slices.Contains(old.inputs, i) })
		})
		return v.request == nil || v.declaration != last.declaration || undoes
	})
}

// awaitsDev reports whether a root has yet to apply a merge that dev has not finished.
func (j *serverJudge) awaitsDev(root string) bool {
	if root == "dev-app" || !j.history.has(withDev) {
		return false
	}
	return j.isRewritten("dev-app") || !j.agrees("dev-app") && slices.ContainsFunc(j.waitOf(root, j.upToGreen()).carried(), func(m landing) bool {
		return slices.ContainsFunc(j.waitOf("dev-app", j.revisions).carried(), func(trial landing) bool { return trial.request == m.request })
	})
}

// stop notes that the applies of some roots have failed or were cancelled.
func (j *serverJudge) stop(roots ...string) {
	for _, root := range roots {
		j.stopped[root] = j.tick()
	}
}

// observeFailures takes the inputs whose apply has failed, each as often as it has.
func (j *serverJudge) observeFailures(failed []input) {
	for _, root := range serverRoots {
		if len(inputsOf(root, failed)) > len(inputsOf(root, j.failed)) {
			j.stop(root)
			j.failedAt[root] = j.now
		}
	}
	j.failed = failed
}

// hasFailedAhead reports whether a root with some inputs lacks one that is due and has failed. An apply of several
// merges can fail just where the state agrees with the older one.
func (j *serverJudge) hasFailedAhead(root string, deployed []input) bool {
	green := j.upToGreen()
	due := without(inputsOf(root, green[len(green)-1].inputs), deployed)
	return len(without(due, j.failed)) < len(due)
}

// rewrite records that a force push has replaced the branch's tip. If the old tip was never green, only its own roots
// lose their approval.
func (j *serverJudge) rewrite(old, next revision) {
	j.unowned = append(j.unowned, old.inputs...)
	switch {
	case j.green[old.commit]:
		j.rewritten.put(true, serverRoots...)
	case !old.request.dropped:
		j.rewritten.put(true, old.request.roots()...)
	}
	j.rewrittenAt = next.landed
}

func (j *serverJudge) isRewritten(root string) bool { return j.rewritten[root] }

// passGate records an approve command after the merge. It ends the effect of a rewrite, once the environment's roots
// match the branch.
func (j *serverJudge) passGate(env string) {
	if j.informed > j.rewrittenAt && j.green[j.tip().commit] {
		j.gatePassed.put(true, env)
	}
}

// inform notes that the server is idle and has had every event, so that its notes are current.
func (j *serverJudge) inform() {
	j.informed = j.tick()
	j.known = j.deployed
	for env := range j.gatePassed {
		roots := slices.DeleteFunc(slices.Clone(serverRoots), func(root string) bool { return j.tip().envs[root].Name != env })
		if !slices.ContainsFunc(roots, func(root string) bool { return !j.agrees(root) }) {
			j.rewritten.put(false, roots...)
		}
	}
	j.gatePassed = nil
}

// credited returns the reviewers that the note of an applied pull request must name, because no other approval can have
// covered it.
func (j *serverJudge) credited(r *request, root string) []string {
	return j.reviewers(r, root, j.now)
}

// reviewers returns those whose reviews were enough for a pull request, if no merge up to some time has outdated them.
func (j *serverJudge) reviewers(r *request, root string, until int) (names []string) {
	for _, c := range j.consents {
		disturbed := slices.ContainsFunc(j.revisions[1:], func(v revision) bool {
			return v.landed > c.given && v.landed <= until && v.request != r && (v.request == nil || v.declaration != j.tip().declaration || v.request.declares ||
				slices.ContainsFunc(v.request.roots(), func(root string) bool { return slices.Contains(r.roots(), root) }))
		})
		if c.request == r && c.alone && c.given > max(r.pushed, r.moved, r.revoked, r.dismissed) && c.void() == "" && !disturbed && !slices.Contains(names, c.by) {
			names = append(names, c.by)
		}
	}
	if r.askedAgain || len(names) < j.quorum(root) {
		return nil
	}
	return names
}

// isAlone reports whether a person's review is all that a pull request needs of them, and its roots have nothing else to apply.
func (j *serverJudge) isAlone(r *request, by string) bool {
	needsMore := func(i input) bool {
		return j.isDenied(i) || j.isForbidden(i) || j.isOwned(i) && !slices.Contains(guardians, by)
	}
	return !slices.ContainsFunc(r.inputs, needsMore) && !slices.ContainsFunc(r.roots(), func(root string) bool { return !j.onMerge[root] || !j.agrees(root) })
}
