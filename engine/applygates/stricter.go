package applygates

import (
	"reflect"
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// Stricter lists the approval requirements that a later commit adds to those that a run started with.
type Stricter struct {
	// Settings names the stricter settings of the environment.
	Settings []string
	// Rules are the owner rules and policies that are new or changed.
	Rules []project.Rule
}

// Compare returns the requirements that later has and own lacks. Which roots the two commits declare does not matter.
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
	if raisesQuorum(own.Env, later.Env) {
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

// raisesQuorum reports whether later needs more approvals than own. Either is nil if the environment is not declared.
func raisesQuorum(own, later *project.Env) bool {
	if later == nil || later.MinApprovals <= 1 {
		return false
	}
	return own == nil || later.MinApprovals > own.MinApprovals
}

// Any reports whether anything is stricter.
func (s Stricter) Any() bool { return len(s.Settings)+len(s.Rules) > 0 }

// countingSettings are the settings that only decide which approvals count, and how many are enough.
var countingSettings = []string{"approvers", "minApprovals", "signers", "identity.attribution"}

// NeedsPlan names a stricter requirement that only a new plan of the roots can check, or returns "". For the others it
// is enough to count the approvals again.
func (s Stricter) NeedsPlan(roots []string) string {
	for _, name := range s.Settings {
		if !slices.Contains(countingSettings, name) {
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
