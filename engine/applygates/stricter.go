package applygates

import (
	"reflect"
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// Stricter is what the rules of a later commit add to those of a run.
type Stricter struct {
	// Settings names the stricter settings of the environment.
	Settings []string
	// Rules are the owners and policies that are new or changed.
	Rules []project.Rule
}

// Compare returns what later has and own lacks. Which roots the two commits declare does not matter.
func Compare(own, later project.RuleSet) (s Stricter) {
	if later.Declaration == nil {
		return s
	}
	settings := func(set project.RuleSet) project.RuleSet {
		return project.RuleSet{EnvName: set.EnvName, Declaration: set.Declaration}
	}
	for _, c := range settings(later).Changes(settings(own)) {
		s.Settings = append(s.Settings, c.Old.Name)
	}
	if later.Env != nil && later.Env.MinApprovals > 1 && (own.Env == nil || later.Env.MinApprovals > own.Env.MinApprovals) {
		s.Settings = append(s.Settings, "minApprovals")
	}
	for _, r := range later.Rules {
		same := func(known project.Rule) bool {
			return known.Key() == r.Key() && reflect.DeepEqual(known.CodeOwners, r.CodeOwners)
		}
		if !slices.ContainsFunc(own.Rules, same) {
			s.Rules = append(s.Rules, r)
		}
	}
	return s
}

// Any reports whether anything is stricter.
func (s Stricter) Any() bool { return len(s.Settings)+len(s.Rules) > 0 }

// counting are the settings that only decide which approvals count, and how many are enough.
var counting = []string{"approvers", "minApprovals", "signers", "identity.attribution"}

// NeedsPlan names a rule that only a new plan of some roots can check, or returns "". For the other
// rules it is enough to count the approvals again.
func (s Stricter) NeedsPlan(roots []string) string {
	for _, name := range s.Settings {
		if !slices.Contains(counting, name) {
			return name
		}
	}
	for _, r := range s.Rules {
		if slices.ContainsFunc(roots, r.Selects) {
			return r.Name
		}
	}
	return ""
}
