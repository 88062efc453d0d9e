package rootstate

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/lists"
)

// Path is the kind of run that starts a step.
type Path string

// The paths.
const (
	GreenApply Path = "green apply"
	Promote    Path = "promote"
	Correction Path = "correction" // of drift, or a requested replacement
	Manual     Path = "manual run" // fan-out, run and Ops
	PullEnv    Path = "pr-env"
)

// Guard is a condition for starting a step.
type Guard string

// The guards.
const (
	Green     Guard = "green"     // the commit is still green
	Attempt   Guard = "attempt"   // no other run has taken over the environment
	Freezes   Guard = "freezes"   // no root is frozen
	Approvals Guard = "approvals" // the approvals that let the run start are still valid
	Gates     Guard = "gates"     // the gates in front of the step are open, and its owners and policies allow it
	Wanted    Guard = "wanted"    // no change of the step has been cancelled, or undone on the branch
	Rules     Guard = "rules"     // the approval requirements at the branch's tip are met too
)

// Effect is what a refusal does to a run.
type Effect int

// The effects.
const (
	Halt Effect = iota + 1 // no further step starts
	Hold                   // the step waits, and so do its dependents
	Fail                   // the step fails
)

type requirement struct {
	guard  Guard
	effect Effect
}

// requirementsOf returns the guards of a path, in the order in which they are checked. A manual run can deploy
// any commit and records no attempt. A pull request's environment has states of its own, so no freeze
// concerns it.
func requirementsOf(path Path) []requirement {
	switch path {
	case Manual:
		return []requirement{{Approvals, Halt}, {Gates, Hold}, {Freezes, Fail}}
	case PullEnv:
		return []requirement{{Gates, Fail}}
	default:
		return []requirement{{Green, Halt}, {Attempt, Halt}, {Freezes, Halt}, {Approvals, Halt}, {Wanted, Hold}, {Gates, Hold}, {Rules, Halt}}
	}
}

// Check is the result of a check that needs I/O. The zero value has not passed, so a check that a
// caller omits refuses the step.
type Check struct {
	passed bool
	reason string
}

// Checked returns a check that has passed if reason is "".
func Checked(reason string) Check { return Check{passed: reason == "", reason: reason} }

// Step is the facts about a step that is about to start. They must have been read just now.
type Step struct {
	Path Path
	// Roots are those whose freeze stops the step.
	Roots []string
	// Commit and Token identify the run's attempt. Line is the branch, newest first.
	Commit, Token string
	Line          []string

	// ByRoot reports that other roots may continue without this step.
	ByRoot bool

	Green, Approvals, Wanted, Gates, Rules Check
}

// Refusal says why a step may not start. The zero value lets it start.
type Refusal struct {
	Guard   Guard
	Effect  Effect
	Message string
}

// MayStart decides whether a step may start. It returns the refusal of the first guard that does not pass,
// so a caller can leave a costly check until that guard is the one that refuses.
func (e Env) MayStart(s Step) Refusal {
	for _, r := range requirementsOf(s.Path) {
		if c := e.check(r.guard, s); !c.passed {
			if r.guard == Wanted && !s.ByRoot {
				r.effect = Halt
			}
			return Refusal{Guard: r.guard, Effect: r.effect, Message: cmp.Or(c.reason, fmt.Sprintf("the guard %q was not checked; this is a fault in chant, so please report it", r.guard))}
		}
	}
	return Refusal{}
}

func (e Env) check(guard Guard, s Step) Check {
	switch guard {
	case Green:
		return s.Green
	case Attempt:
		return e.checkAttempt(s)
	case Freezes:
		return e.checkFreezes(s)
	case Approvals:
		return s.Approvals
	case Wanted:
		return s.Wanted
	case Rules:
		return s.Rules
	default:
		return s.Gates
	}
}

func (e Env) checkAttempt(s Step) Check {
	if e.Continues(s.Token) {
		return e.checkReserved(s)
	}
	if err := e.Fence(s.Commit, s.Line, s.Token); err != nil {
		return Checked(err.Error())
	}
	return Check{passed: s.Token != ""} // Fence also accepts a run that has no attempt record yet
}

func (e Env) checkFreezes(s Step) Check {
	if lost := lists.Among(e.Lost(), s.Roots); s.Path == Manual && len(lost) > 0 { // the other paths check this in Decide
		return Checked(fmt.Sprintf("an earlier apply of %s has an unknown outcome; check that it has ended and what it has created, then comment `chant apply %s %[1]s` or run the apply again", lost[0], e.Name))
	}
	i := slices.IndexFunc(s.Roots, func(root string) bool { return e.Root(root).Freeze != nil })
	if i < 0 {
		return Checked("")
	}
	root := s.Roots[i]
	freeze := e.Root(root).Freeze
	if s.Path == Manual { // a manual run does not resume by itself
		return Checked(fmt.Sprintf("%s is frozen by %s (%q); run this again after `chant unfreeze %s %s`", root, freeze.By, freeze.Reason, e.Name, root))
	}
	return Checked(root + " was frozen by " + freeze.By)
}
