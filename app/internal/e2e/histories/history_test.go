//go:build e2e || soak

package histories

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	outsider = "dave" // writes nothing, so may always approve
	reader   = "erin" // has no write permission
)

var authors = []string{"alice", "bob", "carol"}

type verb string

const (
	push        verb = "pushes to" // opens the pull request if it is new
	approve     verb = "approves"  // a new plan of the pull request
	approveBare verb = "approves, without the report,"
	revoke      verb = "revokes"
	merge       verb = "merges"
	squash      verb = "squashes"
	pushMain    verb = "pushes to main"
	approveGate verb = "approves the last gate that waited"
	approveRoot verb = "approves one root that waited"
	revokeGate  verb = "revokes the last gate that waited"
	moveModule  verb = "the module's branch moves to"
	applyOld    verb = "the apply job of the previous green commit runs again"
	record      verb = "the record job runs"

	approveHotfix verb = "approves the last hotfix that was offered"
	freeze        verb = "freeze" // a root or, without one, the environment
	unfreeze      verb = "unfreeze"
	breakCheck    verb = "the check of canary starts to fail"
	mendCheck     verb = "the check of canary passes again"
	tamper        verb = "plain Terraform changes"
	correctDrift  verb = "chant drift --apply runs"
	approveDrift  verb = "approves the last correction"
	deploy        verb = "chant run deploys"

	// These run the apply job for the tip of main. A second run for one commit is a retry, unless roots apply
	// separately and it follows a new approval at a gate.
	apply         verb = "the apply job runs"
	applyFailing  verb = "the apply job runs, and Terraform fails in"
	applyCanceled verb = "the apply job is cancelled in its first root"
	applyRevoked  verb = "the apply job runs, and during its first root the newest approval is revoked"
)

// A step is one action of a history. One that is not possible when its turn comes does nothing, so any step can be
// dropped.
type step struct {
	who     string
	verb    verb
	pull    string // a branch
	edit    tree
	root    string // for approveRoot, the first choice
	env     env
	version int
	// With an approval, the owner may approve too, and someone may waive the denial.
	withOwner bool
	waiver    string
}

func (s step) String() string {
	words := []string{s.who, string(s.verb), s.pull, s.root}
	for _, name := range slices.Sorted(maps.Keys(s.edit)) {
		words = append(words, fmt.Sprintf("%s=%d", name, s.edit[name]))
	}
	if s.env != prod {
		words = append(words, "in", s.env.String())
	}
	if s.withOwner {
		words = append(words, "with", owner)
	}
	if s.waiver != "" {
		words = append(words, "and", s.waiver, "waives")
	}
	if s.verb == moveModule {
		words = append(words, fmt.Sprint("version ", s.version))
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

type history struct {
	review bool // the review rule is on
	byRoot bool // "applyBy" is "root"
	rules  bool // there are owners and a policy
	first  tree // the first commit
	steps  []step
}

func (h history) String() string {
	lines := []string{fmt.Sprint("review rule: ", h.review, ", by root: ", h.byRoot, ", rules: ", h.rules, ", first commit: ", h.first)}
	for i, s := range h.steps {
		lines = append(lines, fmt.Sprintf("%2d. %s", i+1, s))
	}
	return strings.Join(lines, "\n")
}

func shrink(h history, budget int, fails func(history) bool) history {
	h.steps = dropSteps(h.steps, budget, func(fewer []step) bool {
		shorter := h
		shorter.steps = fewer
		return fails(shorter)
	})
	return h
}

// dropSteps drops steps for as long as the rest still fail, and tries at most budget times.
func dropSteps[S step | move](steps []S, budget int, fails func([]S) bool) []S {
	for length := 0; length != len(steps); {
		length = len(steps)
		for i := length - 1; i >= 0 && budget > 0; i, budget = i-1, budget-1 {
			if fewer := slices.Delete(slices.Clone(steps), i, i+1); fails(fewer) {
				steps = fewer
			}
		}
	}
	return steps
}
