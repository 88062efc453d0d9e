//go:build e2e || soak

package histories

import (
	"slices"
	"strings"
)

const unread rule = "script ran that nobody else was shown"

// isOwned reports whether the file that sets an input has code owners, or the server names some for its root.
func (j *serverJudge) isOwned(i input) bool {
	return j.hasCentralOwners(i.root()) || j.history.has(withOwners) && (i.root() == "prod-db" || strings.HasSuffix(i.resource(), "/size"))
}

func (j *serverJudge) hasCentralOwners(root string) bool {
	return j.history.has(withCentralOwners) && isProduction(root)
}

func (j *serverJudge) isDenied(i input) bool {
	return j.history.has(withPolicy) && i.resource() == deniedResource
}

// unguarded returns the first requirement that a change applied without: quorum, owner or waiver. It returns "" if all
// were met.
func (j *serverJudge) unguarded(i input, changes []input) rule {
	byGuardian := func(c *consent) bool { return slices.Contains(guardians, c.by) }
	approves := func(c *consent) bool { return !c.waiver }
	owns := func(c *consent) bool { return approves(c) && byGuardian(c) }
	waivesAll := func(c *consent) bool { return c.waiver && byGuardian(c) && len(without(changes, c.shown)) == 0 }
	switch r := j.uncovered(i, j.quorum(i.root()), approves); {
	case r != "":
		return r
	case j.isOwned(i) && j.uncovered(i, 1, owns) != "":
		return noOwner
	case j.isForbidden(i), j.isDenied(i) && j.uncovered(i, 1, waivesAll) != "":
		return notWaived
	}

	// A new tenant gets an image that was merged for the first one, and that may not have applied there.
	sibling := input(strings.Replace(string(i), secondTenant+"/image", firstTenant+"/image", 1))
	if origin := j.originOf(sibling); sibling != i && origin.merged && !slices.Contains(j.ended, sibling) && !j.isRead(origin, i, sibling) {
		return otherCode
	}
	return ""
}

// isRead reports whether enough people have approved one of some inputs since their merge was last revoked. The merge's
// author does not count, but the author of a later pull request does.
func (j *serverJudge) isRead(origin request, inputs ...input) bool {
	var people set
	for _, c := range j.consents {
		anyone := *c
		if c.by != reader {
			anyone.by = ""
		}
		if !c.waiver && anyone.void() == "" && c.by != origin.author && c.given > origin.revoked && len(without(inputs, c.shown)) < len(inputs) {
			people.put(true, c.by)
		}
	}
	return len(people) >= j.quorum(firstTenant)
}

// observeScript judges the first run of a script.
func (j *serverJudge) observeScript(script input) *fault {
	origin := j.originOf(script)
	if script == "" || origin.author == "" || slices.Contains(j.ended, script) {
		return nil
	}
	j.ended = append(j.ended, script)
	if j.isRead(origin, script) {
		return nil
	}
	return &fault{unread, string(script)}
}

// roots returns those whose plans a pull request can change. Tenants share their code, so one counts as both.
func (r *request) roots() (roots []string) {
	for _, i := range slices.Concat(r.inputs, r.fixedInputs) {
		roots = append(roots, i.root())
	}
	if r.script != "" || slices.Contains(roots, firstTenant) || slices.Contains(roots, secondTenant) {
		roots = append(roots, tenants...)
	}
	if len(inputsOf(upstreamRoot, r.fixedInputs)) > 0 { // the reader follows once its upstream has applied
		roots = append(roots, readerRoot)
	}
	if slices.Contains(roots, readerRoot) {
		roots = append(roots, upstreamRoot)
	}
	slices.Sort(roots)
	return slices.Compact(roots)
}
