//go:build e2e || soak

package histories

import (
	"fmt"
	"slices"
	"strings"
)

// judgeAsks names the reason for each approval that a pull request waits for although it had one.
func (w *serverWorld) judgeAsks(p *serverPull) *fault {
	j := w.judge
	if w.isBranchGone() || p.dropped {
		return nil
	}
	if !p.merged {
		asks := slices.ContainsFunc(w.statuses(p.Head(), planStatus), asksAgain)
		if p.State() != "open" || p.elsewhere || !asks {
			return nil
		}
		return w.explain(p, p.roots(), j.ifMerged(p.request))
	}
	for _, i := range j.waiting(p.request) {
		if j.isGreen(p.request) && !j.isHeld(i.root()) {
			if f := w.explain(p, []string{i.root()}, j.upToGreen()); f != nil {
				return f
			}
		}
	}
	// A root that is blocked for another reason can ask too, and its approve command does not always name it.
	for _, note := range w.notes(p) {
		if note.line() == "" || note.says("### chant plan") {
			continue
		}
		roots := slices.DeleteFunc(slices.Clone(serverRoots), func(root string) bool {
			unfinished := !j.agrees(root) || j.stopped[root] > 0 // a failure can leave an object that no input shows
			own := slices.Contains(p.roots(), root) && unfinished
			return w.envOf(root) != note.env() || !own && !p.declares && !j.isRewritten(root)
		})
		if f := w.explain(p, roots, j.upToGreen()); f != nil {
			return f
		}
	}
	return nil
}

// explain requires that one of some roots has a reason to ask for an approval.
func (w *serverWorld) explain(p *serverPull, roots []string, line []revision) *fault {
	why := noReason
	for _, root := range roots {
		if its := w.judge.waitOf(root, line).reason(); its != noReason && (why == noReason || its == firstApproval && p.merged || why == firstApproval && !p.merged) {
			why = its
		}
	}
	what := p.name + " in " + strings.Join(roots, " and ")
	w.seconds.add(why, what)
	p.askedAgain = p.askedAgain || why != firstApproval
	if why != noReason {
		return nil
	}
	fmt.Fprintln(&w.log, what, "waits for", noReason)
	return faultIf(!w.onlyCounts, needless, fmt.Sprint(roots, " had the approval that the note asked for"))
}
