// Package green decides whether a commit is green: whether it has passed the checks that ci.green requires, which are
// grouped into phases. chant applies only green commits. A git tag records that a commit became green, and another
// revokes that if a check fails later. The package says which tag is due and which tags count. It does no I/O.
package green

import (
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// CheckRun is one run of a check. On a forge without check runs, it is a job or a commit status.
type CheckRun struct {
	ID         int64  // larger is later, among runs of one name
	Name       string // what the patterns of ci.green match
	Status     string // "completed" once it has ended
	Conclusion string // such as "success", "skipped" or "failure"; empty while running
	URL        string // its web page
	Source     string // the app or account that reported it, if the forge says
	Workflow   string // distinguishes checks that have the same name and source
	Ref        string // short name of the branch or tag that started the run, if known
	Scheduled  bool   // started by a schedule
	// PushID is set if a push of an unknown ref started the run. It is the lowest ID
	// in the same workflow run.
	PushID int64
}

// State is the verdict on a run, a phase or a commit.
type State string

// The verdicts.
const (
	Pass    State = "pass"
	Fail    State = "fail"
	Pending State = "pending"
)

// Verdict is what the checks say of a commit.
type Verdict struct {
	State State
	Phase string    // first failing required phase; set only when State is Fail
	Run   *CheckRun // first failing run of Phase; set only when State is Fail
	// Phases holds the latest runs of each required phase, in the order of the
	// phase's patterns, then by name.
	Phases map[string][]CheckRun
}

// Judge returns the verdict on one commit's runs. The latest attempt of each check counts separately for each source,
// so that someone who can post a status under a check's name cannot hide its failure. If no phase is required, the
// commit never passes, unless greenOnMerge is set.
func Judge(g project.Green, runs []CheckRun) Verdict {
	latest := latestByName(runs)
	v := Verdict{State: Pass, Phases: make(map[string][]CheckRun, len(g.Require))}
	if len(g.Require) == 0 && !g.OnMerge {
		v.State = Pending
	}
	for _, name := range g.Require {
		state, matched, failing := judgePhase(g.Phases[name], latest)
		v.Phases[name] = matched
		switch {
		case state == Fail && v.State != Fail:
			v.State = Fail
			v.Phase = name
			v.Run = failing
		case state == Pending && v.State == Pass:
			v.State = Pending
		}
	}
	return v
}

// judgePhase is fail if any run fails, else pending if any is pending or a
// pattern has no run yet, else pass. A phase without patterns is pending.
func judgePhase(p project.Phase, latest []CheckRun) (State, []CheckRun, *CheckRun) {
	state := Pass
	if len(p.Runs) == 0 {
		state = Pending
	}
	var matched []CheckRun
	var failing *CheckRun
	seen := make(map[checkKey]bool)
	for _, pattern := range p.Runs {
		met := false
		for _, r := range matching(pattern, latest) {
			met = true
			if seen[keyOf(r)] {
				continue
			}
			seen[keyOf(r)] = true
			matched = append(matched, r)
			switch judgeRun(r, p.SkippedPass) {
			case Fail:
				if failing == nil {
					failing = &r
				}
			case Pending:
				state = Pending
			}
		}
		if !met {
			state = Pending
		}
	}
	if failing != nil {
		state = Fail
	}
	return state, matched, failing
}

func judgeRun(r CheckRun, skippedPass bool) State {
	switch {
	case r.Status != "completed":
		return Pending
	case r.Conclusion == "success":
		return Pass
	case skipped(r) && skippedPass:
		return Pass
	}
	return Fail
}

// matches compares the whole name with a pattern in which * is any run of
// characters and nothing else is special.
func matches(pattern, name string) bool {
	parts := strings.Split(pattern, "*")
	if len(parts) == 1 {
		return pattern == name
	}
	first := parts[0]
	last := parts[len(parts)-1]
	if len(name) < len(first)+len(last) || !strings.HasPrefix(name, first) || !strings.HasSuffix(name, last) {
		return false
	}
	middle := name[len(first) : len(name)-len(last)]
	for _, part := range parts[1 : len(parts)-1] {
		i := strings.Index(middle, part)
		if i < 0 {
			return false
		}
		middle = middle[i+len(part):]
	}
	return true
}
