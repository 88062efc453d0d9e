package project

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// RulesMember is the name under which a pull request's plan shows its changes to owner rules, policies and approval
// settings. No root can have this name.
const RulesMember = "(rules)"

// LostRulesName names the owner rule that stands in for those which a force push made unreadable. Its only owner is
// Nobody, so only an administrator's waiver meets it.
const (
	LostRulesName = "(lost in a force push)"
	Nobody        = "(nobody)"
)

// Rule is an owner rule (an entry of x-bot.owners) or, with a Check, a policy (an entry of x-bot.policies). A nil
// selector selects everything.
type Rule struct {
	Name    string   `json:"name"`
	Envs    []string `json:"-"`
	Roots   []string `json:"roots,omitempty"` // globs
	Types   []string `json:"types,omitempty"` // globs
	Actions []string `json:"actions,omitempty"`
	// Approvers approve, or waive a policy's denials. Nil means the environment's approvers.
	Approvers    []string `json:"approvers,omitempty"`
	MinApprovals int      `json:"minApprovals"`
	// CodeOwners, if set, supplies the Approvers of each root.
	CodeOwners *CodeOwners `json:"codeowners,omitempty"`
	Check      Check       `json:"check,omitzero"`

	also  []string // also selected: commands of selected roots, and possibly renamed roots
	files *Rule    // see forFiles
	// exact reports that chant filled in Roots itself, so that they are matched case-sensitively.
	exact bool
}

// Check is what a policy runs: conftest on the paths in Policy, or Command.
type Check struct {
	Policy  []string      `json:"policy,omitempty"`
	Args    []string      `json:"args,omitempty"`
	Command string        `json:"command,omitempty"`
	Files   []string      `json:"files,omitempty"`
	Timeout time.Duration `json:"timeout,omitempty"`
	// ChangeSet makes the check read chant's own description of a plan instead of Terraform's. It then checks every kind of
	// step.
	ChangeSet bool `json:"changeSet,omitempty"`
	// WarnOnly turns denials, and a check that cannot run, into warnings. Only central rules set it.
	WarnOnly bool `json:"warnOnly,omitempty"`
	// Content lists the git hashes of Paths, so that editing one of those files counts as changing the policy.
	Content string `json:"content,omitempty"`
	// Commit is the commit that the policy's files are read from. chant sets it and Content; users set neither.
	Commit   string   `json:"-"`
	Conftest Conftest `json:"-"`
}

// Conftest is what a check's arguments and conftest's settings file mean for its run.
type Conftest struct {
	// Reads has conftest's settings file, and the paths that this file or an argument names.
	Reads []string
	// Args are further arguments for conftest, which follow the check's own.
	Args                       []string
	FailOnWarn, HasRegoVersion bool
	// Problem says why the check cannot run, or is "".
	Problem string
}

// Paths returns the files and directories that the check may read.
func (c Check) Paths() []string {
	paths := slices.Concat(c.Policy, c.Files)
	for _, p := range c.Conftest.Reads {
		if !slices.Contains(paths, p) {
			paths = append(paths, p)
		}
	}
	return paths
}

// IsPolicy reports whether r is a policy, and not an owner rule.
func (r Rule) IsPolicy() bool { return r.Check.Command != "" || len(r.Check.Policy) > 0 }

// Selects reports whether r applies to a member of a plan.
func (r Rule) Selects(member string) bool {
	if member == RulesMember {
		return false
	}
	if slices.Contains(r.also, member) {
		return true
	}
	if r.exact {
		return slices.Contains(r.Roots, member)
	}
	return matchesAny(r.Roots, member)
}

// SelectsChange reports whether r applies to one of the actions on a resource type.
func (r Rule) SelectsChange(resourceType string, actions ...string) bool {
	return matchesAny(r.Types, resourceType) && slices.ContainsFunc(actions, func(action string) bool { return matchesAny(r.Actions, action) })
}

// matchesAny reports whether a glob matches name. It ignores case, so that an owner rule for Prod also guards prod.
func matchesAny(globs []string, name string) bool {
	return globs == nil || slices.ContainsFunc(globs, func(glob string) bool {
		return MatchName(strings.ToLower(glob), strings.ToLower(name))
	})
}

// MatchName reports whether a name matches a glob with * and ?. It is case-sensitive, as a pattern that grants access
// must be.
func MatchName(glob, name string) bool {
	return glob == name || matchSegment([]rune(glob), []rune(name))
}

// Key returns a text that is equal for equal owner rules or policies.
func (r Rule) Key() string {
	text, _ := json.Marshal(r) //nolint:errchkjson // only text and integers
	return fmt.Sprintf("%.16x", sha256.Sum256(text))
}

func hasRule(rules []Rule, r Rule) bool {
	return slices.ContainsFunc(rules, func(other Rule) bool { return other.Name == r.Name && other.Key() == r.Key() })
}

// RulesOf returns the owner rules and policies that are declared for an environment.
func (d *Declaration) RulesOf(env string) []Rule {
	if d.Bot == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(d.Bot.Rules), func(r Rule) bool { return !matchesAny(r.Envs, env) })
}
