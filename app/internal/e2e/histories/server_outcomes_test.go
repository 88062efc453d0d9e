//go:build e2e || soak

package histories

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// An outcomeJudge judges what statuses and lists say has become of a merge.
type outcomeJudge struct{ *serverWorld }

const uselessStep rule = "step that cannot end the wait"

var (
	saysIncluded  = regexp.MustCompile(`included in|^applied`)
	appliedRoots  = regexp.MustCompile(`^applied: (\d+) roots`)
	asksForPeople = regexp.MustCompile(`waive it|denial waived|waits for (an |\d+ )?(approval|owner|a waiver)|needs an approval`)
)

func (w outcomeJudge) judgeOutcome(p *serverPull) *fault {
	for _, s := range w.statuses(p.Head(), planStatus) {
		if awaitedApprovals.MatchString(s.Description) {
			return &fault{untrue, fmt.Sprintf("it is merged, and %s says %q", s.Context, s.Description)}
		}
	}
	if len(w.judge.unowned) > 0 {
		return nil
	}
	for _, s := range w.sights(p, applyStatus) {
		if s.says("outside the recorded history") {
			return &fault{falseResult, "the server has seen it merge, and says that it is outside the recorded history"}
		}
	}
	return cmp.Or(w.judgeUndone(p), w.judgeDenial(p))
}

// judgeUndone checks that no status counts a change that was reverted before it applied.
func (w outcomeJudge) judgeUndone(p *serverPull) *fault {
	j := w.judge
	for _, i := range p.inputs {
		env := w.envOf(i.root())
		_, own := w.stateIn(p, env)
		_, commit := w.statusIn(p.MergeCommit(), env)
		if strings.HasPrefix(string(own), "superseded") && saysIncluded.MatchString(string(commit)) && !commit.says("superseded") {
			return &fault{falseCommit, fmt.Sprintf("it says %q, and its commit %q", own, commit)}
		}
		_, status := w.statusIn(p.Head(), env)
		match := appliedRoots.FindStringSubmatch(string(status))
		changed := slices.ContainsFunc(inputsOf(i.root(), j.applied), func(other input) bool { return j.appliedAt[other] > p.landed })
		if match == nil || changed || slices.Contains(j.tip().inputs, i) || len(inputsOf(i.root(), j.failed)) > 0 {
			continue
		}
		if counted, _ := strconv.Atoi(match[1]); counted >= len(p.roots()) {
			return &fault{falseResult, fmt.Sprintf("%s has not changed since the merge, and the status says %q", i.root(), status)}
		}
	}
	return nil
}

// judgeDenial checks that nothing asks for an approval or a waiver of a change that nobody can waive.
func (w outcomeJudge) judgeDenial(p *serverPull) *fault {
	if !slices.ContainsFunc(w.judge.waiting(p.request), w.judge.isForbidden) {
		return nil
	}
	var said []string
	for _, s := range slices.Concat(w.statuses(p.Head(), applyStatus), w.statuses(p.MergeCommit(), applyStatus)) {
		said = append(said, s.Description)
	}
	for _, root := range w.listedRoots() {
		said = append(said, root.Reason)
	}
	for _, c := range w.repo.Comments(p.Number) {
		said = append(said, c.Body)
	}
	for _, text := range said {
		if asksForPeople.MatchString(text) {
			return &fault{uselessStep, fmt.Sprintf("nobody can waive its denial, and chant says %q", text)}
		}
	}
	return nil
}

// isForbidden reports whether a policy that nobody can waive denies an input.
func (j *serverJudge) isForbidden(i input) bool {
	return j.history.has(withCentralPolicy) && i.resource() == deniedResource
}

// judgeRootMerges checks that a root is listed only with the pull requests that can change it.
func (w outcomeJudge) judgeRootMerges(root listedRoot) *fault {
	for n, m := range append(root.Pending, root.Applied) {
		i := slices.IndexFunc(w.pulls, func(p *serverPull) bool { return p.Number == m.Pull.Number })
		if i < 0 || m.Unsure || len(w.judge.unowned) > 0 || !slices.Contains(serverRoots, root.Name) {
			continue
		}
		p := w.pulls[i]
		// Until a reader has been planned again, any change to its upstream may change it.
		mayFeed := n < len(root.Pending) && root.Name == readerRoot && slices.Contains(p.roots(), upstreamRoot)
		edited := slices.Concat(p.inputs, p.fixedInputs)
		own := len(inputsOf(root.Name, edited)) > 0 || slices.Contains(tenants, root.Name)
		if !own && !mayFeed && !p.declares && !p.configures && len(edited) > 0 {
			return &fault{falseRoot, fmt.Sprintf("%s is listed with %s, which changed only %v", root.Name, p.name, edited)}
		}
	}
	return nil
}
