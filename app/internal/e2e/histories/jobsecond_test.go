//go:build e2e || soak

package histories

import (
	"maps"
	"reflect"
	"slices"
	"strings"
)

// askHistory has the facts that explain why a job asks for an approval. Its times are ticks of the judge's logical
// clock, by root.
type askHistory struct {
	synced    times // it had nothing left to apply
	ran       times // it completed an apply
	stoppedAt times // its apply failed or was cancelled
	cancelled times // its apply was cancelled; unlike judge.held, a retry does not clear this
	bypassed  times // something other than an apply job changed its state

	moduleMoved  int
	mergeRevoked [len(envs)]int // when a merge or a gate was last revoked
}

type times map[string]int

func (t *times) put(now int, roots ...string) {
	if *t == nil {
		*t = times{}
	}
	for _, root := range roots {
		(*t)[root] = now
	}
}

// remember notes what an apply job has done in each root.
func (j *judge) remember(o outcome) {
	for _, root := range o.env.roots() {
		tried := slices.Contains(o.tried, root)
		if tried && len(o.left[root]) > 0 || o.canceled {
			j.stoppedAt.put(j.tick(), root)
		}
		if o.canceled {
			j.cancelled.put(j.now, root)
		}
		if len(o.left[root])+len(o.left[upstream[root]]) > 0 {
			continue
		}
		j.synced.put(j.tick(), root)
		if tried {
			j.ran.put(j.now, root)
		}
	}
}

// stateChangedSince reports whether any root of a plan has changed its state since. A plan's digest
// also covers unchanged resources, so no later plan can have the same one.
func (j *judge) stateChangedSince(s showing) bool {
	for root := range s.effects {
		if max(j.ran[root], j.stoppedAt[root], j.bypassed[root]) > s.made {
			return true
		}
	}
	return false
}

func (j *judge) rememberRevocation(a *approval) {
	if a.pull != nil {
		a.pull.revoked[a.env] = j.now
	}
	if a.pull == nil || a.pull.landed != 0 {
		j.mergeRevoked[a.env] = j.now
	}
}

// concerning returns the part of an edit that can change what a root does.
func (t tree) concerning(root string) tree {
	part := t.of(root)
	for name, reader := range map[string]string{"script": "job", "zone": "app"} {
		if version, edited := t[name]; edited && root == reader {
			part[name] = version
		}
	}
	return part
}

// An ask is the plan of one root at a gate.
type ask struct {
	*judge

	gate showing
	root string
}

// reasons says why each root of a gate may wait there. If the environment applies as a whole, a root may wait just
// because another does.
func (j *judge) reasons(gate showing) map[string]reason {
	found := map[string]reason{}
	for root, due := range gate.effects {
		if len(due) > 0 {
			found[root] = ask{j, gate, root}.reason()
		}
	}
	together := !j.byRoot || strings.Contains(gate.gate, "-round-")
	explained := gate.changesRules || slices.ContainsFunc(slices.Collect(maps.Values(found)), func(why reason) bool { return why != noReason })
	for root, why := range found {
		if why == noReason && together && explained {
			found[root] = asAWhole
		}
	}
	return found
}

// merges returns those since some time that concern the root.
func (k ask) merges(since int) []*proposal {
	return slices.DeleteFunc(slices.Clone(k.landed), func(p *proposal) bool { return p.landed < since || len(k.edit(p)) == 0 })
}

func (k ask) edit(p *proposal) tree { return p.edit.concerning(k.root) }

func (k ask) reason() reason {
	approved := slices.DeleteFunc(k.merges(k.synced[k.root]), func(p *proposal) bool { return len(k.approvalsOf(p, k.wasValid)) == 0 })
	if len(approved) == 0 {
		return firstApproval
	}
	since := k.now // becomes the time of the oldest plan that the root needs
	var valid []*approval
	for _, p := range approved {
		its := k.approvalsOf(p, k.isValid)
		switch {
		case len(its) > 0:
			since = min(since, its[len(its)-1].made)
			valid = append(valid, its...)
		case k.isUndone(p):
		case len(k.approvalsOf(p, k.isCurrent)) == 0:
			return newPush
		case len(k.approvalsOf(p, k.isKept)) == 0:
			return withdrawn
		default:
			return newRules
		}
	}
	switch {
	case !k.byRoot && !slices.ContainsFunc(valid, func(a *approval) bool { return a.given > k.cancelled[k.root] }) && k.cancelled[k.root] > k.synced[k.root]:
		return stoppedApply
	case k.carriesUnapproved(since):
		return otherMerge
	case k.editedAfter(valid, dbRenamed, canaryRenamed):
		return newName
	case k.root == "job" && k.main["module"] != 0 && k.moduleMoved > since, k.revertsOverDrift():
		return outsideChange
	case slices.ContainsFunc(k.merges(k.ran[k.root]), k.wasDropped):
		return droppedTrial
	}
	return k.difference(valid, since)
}

// difference says why the plan at the gate has more than the valid approvals showed.
func (k ask) difference(valid []*approval, since int) reason {
	due := k.gate.effects[k.root]
	others := len(k.merges(min(since, k.synced[k.root]))) > 1
	stored := slices.DeleteFunc(slices.Clone(valid), func(a *approval) bool {
		return a.bare && (others || a.stale || a.predatesPush() || !reflect.DeepEqual(a.effects[k.root], due))
	})
	waived := k.root != "net" || !k.gate.denied || slices.ContainsFunc(k.waivers, func(a *approval) bool {
		return a.by == owner && !a.revoked && reflect.DeepEqual(a.effects[k.root], due) && !others
	})
	switch {
	case !waived || !k.areShown(due, valid):
	case others && !k.main.declares(k.root): // a destroy runs the deployed code, which another merge can change
		return overlap
	case !k.areShown(due, stored):
		return planNotStored
	case !k.byRoot && !k.isWhole(valid):
		return asAWhole
	default:
		return noReason
	}
	switch {
	case k.stoppedAt[k.root] > since:
		return stoppedApply
	case k.bypassed[k.root] > min(since, k.ran[k.root]):
		return outsideChange
	case others:
		return overlap
	}
	return noReason
}

// areShown reports whether, for each change, one of some approvals has shown all of it.
func (k ask) areShown(due plan, approvals []*approval) bool {
	for address, c := range due {
		shows := func(a *approval) bool {
			planned := a.effects[k.root][address]
			if strings.HasPrefix(address, outputPrefix) {
				return !slices.ContainsFunc(differing(c.before, c.after), func(path string) bool { return !planned.promises(path, c.after[path]) })
			}
			if k.isFollowUp(a, k.root, address, c) {
				planned.action = c.action
				planned.before = c.before
			}
			return mismatch(c, planned) == ""
		}
		if !slices.ContainsFunc(approvals, shows) {
			return false
		}
	}
	return true
}

// isWhole reports whether the newest approval has shown the root's whole plan. An approval at a gate must match the
// plans of all roots.
func (k ask) isWhole(valid []*approval) bool {
	newest := slices.MaxFunc(valid, func(a, b *approval) int { return a.effective() - b.effective() })
	wrote := func(p *proposal) bool {
		return k.review && p.author == newest.by && (len(p.roots) > 0 || p.landed > k.synced[k.root])
	}
	return k.areShown(k.gate.effects[k.root], []*approval{newest}) && !k.lacksOwnerElsewhere(newest) &&
		(newest.pull != nil || reflect.DeepEqual(newest.effects, k.gate.effects) && !slices.ContainsFunc(k.landed, wrote))
}

// lacksOwnerElsewhere reports whether the pull request of an approval lacked the owner or the waiver of another root in
// its plan. If the environment applies as a whole, none of that plan is then approved.
func (k ask) lacksOwnerElsewhere(a *approval) bool {
	for root, planned := range a.effects {
		other := ask{k.judge, k.gate, root}
		if a.pull != nil && len(planned) > 0 && !slices.Contains(other.approvalsOf(a.pull, other.wasValid), a) {
			return true
		}
	}
	return false
}

// predatesPush reports whether a push to the approval's pull request has changed any root since its plan.
func (a *approval) predatesPush() bool {
	return a.pull != nil && slices.ContainsFunc(roots, func(root string) bool { return a.pull.pushedTo[root] > a.made })
}

// effective returns when an approval began to count.
func (a *approval) effective() int {
	if a.pull != nil {
		return a.pull.landed
	}
	return a.given
}

// approvalsOf returns the approvals whose plan of the root included the merge p, and that have the owner's approval and
// the waiver if those are needed.
func (k ask) approvalsOf(p *proposal, counts func(*approval, *proposal) bool) []*approval {
	return slices.DeleteFunc(slices.Clone(k.approvals), func(a *approval) bool {
		planned, shown := a.effects[k.root]
		byOwner := func(b *approval) bool {
			return b.by == owner && b.gate == a.gate && reflect.DeepEqual(b.effects[k.root], planned) && counts(b, p)
		}
		owned := k.rules && (k.root == "job" || k.root == "db" && destroys(planned))
		return !shown || !a.includes(p) || a.pull != p && len(planned) == 0 || !counts(a, p) || k.missesScript(a, p) ||
			owned && !slices.ContainsFunc(k.approvals, byOwner) || k.root == "net" && a.denied && !slices.ContainsFunc(k.waivers, byOwner)
	})
}

// missesScript reports whether the root runs a script that p edited, but did not yet when the approval's plan was made.
func (k ask) missesScript(a *approval, p *proposal) bool {
	_, edited := k.edit(p)["script"]
	return edited && a.pull != p && !a.commit.reads(k.root, "script") && k.gate.commit.reads(k.root, "script")
}

func destroys(p plan) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(p)), func(c change) bool { return c.action == "delete" || c.action == "replace" })
}

// wasValid reports whether an approval could count for a merge when it was given.
func (k ask) wasValid(a *approval, p *proposal) bool {
	own := k.review && (a.by == p.author || a.pull != nil && a.by == a.pull.author)
	merged := a.pull == nil || len(a.pull.edit) > 0 // a merge that changes nothing has no plan
	return a.path == greenApply && merged && a.by != reader && !own && !a.unlisted
}

// isCurrent is wasValid, and also requires that the approval's pull request has not changed the root since.
func (k ask) isCurrent(a *approval, p *proposal) bool {
	return k.wasValid(a, p) && (a.pull == nil || a.pull.pushedTo[k.root] < a.made)
}

// isKept is isCurrent, and also requires that nobody has revoked the approval. Revoking any merge also ends an approval
// at a gate.
func (k ask) isKept(a *approval, p *proposal) bool {
	return k.isCurrent(a, p) && !a.revoked && p.revoked[a.env] < a.given && (a.pull != nil || k.mergeRevoked[a.env] < a.given)
}

func (k ask) isValid(a *approval, p *proposal) bool {
	return k.isKept(a, p) && (a.env != prod || k.isListed(a.by))
}

// isUndone reports whether a merge is one of an exact pair of a change and its revert, which the root has not run.
func (k ask) isUndone(p *proposal) bool {
	return slices.ContainsFunc(k.merges(k.ran[k.root]), func(other *proposal) bool { return k.reverts(other, p) })
}

// revertsOverDrift reports whether an unapproved merge was reverted in a root that someone has changed by hand. The
// revert's plan then has changes, just as if that merge had applied.
func (k ask) revertsOverDrift() bool {
	unapproved := func(p *proposal) bool { return k.isUndone(p) && len(k.approvalsOf(p, k.isValid)) == 0 }
	return k.bypassed[k.root] > k.ran[k.root] && slices.ContainsFunc(k.merges(k.ran[k.root]), unapproved)
}

func (k ask) reverts(later, p *proposal) bool {
	return later.landed > p.landed && maps.Equal(k.edit(later), p.before.since(p.before.with(p.edit)).concerning(k.root))
}

// carriesUnapproved reports whether some merge lacks a valid approval. It considers the merges that the root has not
// applied, and those that landed after since.
func (k ask) carriesUnapproved(since int) bool {
	all := k.merges(min(since, k.ran[k.root]))
	return slices.ContainsFunc(all, func(p *proposal) bool {
		// A plan that was made between a merge and its revert has other code than the root has now.
		unseen := slices.ContainsFunc(all, func(earlier *proposal) bool {
			return k.reverts(p, earlier) && !slices.ContainsFunc(k.approvals, func(a *approval) bool {
				return a.pull != p && a.made < p.landed && (earlier.landed < a.made || a.pull == earlier && !a.revoked)
			})
		})
		return !k.isUndone(p) && !unseen && len(k.approvalsOf(p, k.isValid)) == 0
	})
}

// editedAfter reports whether another merge has edited one of some names since the plan of an approval.
func (k ask) editedAfter(approvals []*approval, names ...string) bool {
	return slices.ContainsFunc(k.landed, func(p *proposal) bool {
		later := slices.ContainsFunc(approvals, func(a *approval) bool { return a.pull != p && a.made <= p.landed })
		return later && slices.ContainsFunc(names, func(name string) bool { _, edited := k.edit(p)[name]; return edited })
	})
}

// wasDropped reports whether a later edit undid a merge's change in an earlier environment, and the gate has had no
// approval since.
func (k ask) wasDropped(p *proposal) bool {
	return slices.ContainsFunc(p.earlierRoots(k.root), func(earlier string) bool {
		at, dropped := p.dropped[earlier]
		return dropped && !slices.ContainsFunc(k.approvalsOf(p, k.isValid), func(a *approval) bool { return a.pull == nil && a.made > at })
	})
}
