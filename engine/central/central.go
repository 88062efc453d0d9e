// Package central decides what the rules in the server's settings add to those of a repository. It does no I/O.
//
// The rules become parts of the policy and the rulebook that every gate already reads: see Tighten and Set.Rules.
package central

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/pools"
	"github.com/chant-bot/chant/engine/project"
)

// Prefix starts the name of a server's rule among owners and policies. No declared name has a colon.
const Prefix = "server:"

// PolicyDir is the directory of a policy's files, in the working directory of its check.
const PolicyDir = "policy"

// Rule is an entry of the server's rules, with the files that it names.
type Rule struct {
	project.CentralRule

	// Envs are globs. Without any, the rule selects every environment.
	Envs []string
	// Authors maps lower-case commit addresses to a principal or project.ToolAuthor.
	Authors map[string]string
	// Check runs the policy, and Files are by their path below PolicyDir. Both are zero without a policy.
	Check project.Check
	Files map[string][]byte `json:"-"`
}

// Set is the rules that select one repository.
type Set []Rule

func (s Set) where(wanted func(Rule) bool) Set {
	return slices.DeleteFunc(slices.Clone(s), func(r Rule) bool { return !wanted(r) })
}

// In returns the rules that select an environment. Case is ignored, so that Prod is no way around prod.
func (s Set) In(env string) Set {
	return s.where(func(r Rule) bool {
		return len(r.Envs) == 0 || slices.ContainsFunc(r.Envs, func(glob string) bool { return pools.Matches(strings.ToLower(glob), strings.ToLower(env)) })
	})
}

// Enforced leaves out the rules that only warn.
func (s Set) Enforced() Set { return s.where(func(r Rule) bool { return !r.WarnOnly }) }

// OnTrial returns the rules that only warn.
func (s Set) OnTrial() Set { return s.where(func(r Rule) bool { return r.WarnOnly }) }

// Enforcing returns the set as if a rule, or every rule if name is "", did not only warn.
func (s Set) Enforcing(name string) Set {
	s = slices.Clone(s)
	for i := range s {
		if name == "" || s[i].Name == name {
			s[i].WarnOnly = false
			s[i].Check.WarnOnly = false
		}
	}
	return s
}

// Requirements returns the rules in the form that gates, notes and records have.
func (s Set) Requirements() (all []project.CentralRule) {
	for _, r := range s {
		all = append(all, r.CentralRule)
	}
	return all
}

// Key changes with the rules. It is "" without any.
func (s Set) Key() string {
	if len(s) == 0 {
		return ""
	}
	text, _ := json.Marshal(s) //nolint:errchkjson // only text and integers
	return fmt.Sprintf("%.16x", sha256.Sum256(text))
}

// Rules returns the owners and policies of the rules of one environment.
func (s Set) Rules() []project.Rule {
	rules := Owners(s.Enforced().Requirements())
	for _, r := range s {
		if r.Policy == "" {
			continue
		}
		waivers := r.WaivedBy
		if len(waivers) == 0 { // an empty list would mean the environment's approvers, whom the repository chooses
			waivers = []string{project.Nobody}
		}
		rules = append(rules, project.Rule{Name: Prefix + r.Name, Approvers: waivers, MinApprovals: 1, Check: r.Check})
	}
	return rules
}

// PolicyFiles returns the files of a policy that Rules has returned, or nil for any other.
func (s Set) PolicyFiles(policy project.Rule) map[string][]byte {
	for _, r := range s {
		if Prefix+r.Name == policy.Name {
			return r.Files
		}
	}
	return nil
}

// Authors returns the mappings of the enforced rules. alone reports that the repository's own do not count.
func (s Set) Authors() (authors map[string]string, alone bool) {
	authors = map[string]string{}
	for _, r := range s.Enforced() {
		maps.Copy(authors, r.Authors)
		alone = alone || r.RequireReview
	}
	return authors, alone
}

// Owners returns the approvals that some rules require from people and teams.
func Owners(rules []project.CentralRule) (owners []project.Rule) {
	for _, r := range rules {
		if len(r.ApprovalFrom) > 0 {
			owners = append(owners, project.Rule{Name: Prefix + r.Name, Approvers: r.ApprovalFrom, MinApprovals: 1})
		}
	}
	return owners
}

// Tighten returns an environment in which some enforced rules hold beside its own.
func Tighten(env project.Env, rules []project.CentralRule) project.Env {
	env.Central = rules
	for _, r := range rules {
		if needed := quorum(r); needed > 0 {
			env.MinApprovals = max(env.MinApprovals, needed)
			env.MergeApproves = false
		}
		env.RequireReview = env.RequireReview || r.RequireReview
		env.BlockMerge = env.BlockMerge || r.BlockMerge
	}
	return env
}

// quorum returns how many people a rule needs. With 0, a merge may still approve its own plan.
func quorum(r project.CentralRule) int {
	if r.RequireReview || r.RequireSignatures {
		return max(1, r.MinApprovals)
	}
	return r.MinApprovals
}

// Lost returns the first enforced rule that demands more of an apply than some others do together.
func (s Set) Lost(others Set) (lost Rule, found bool) {
	others = others.Enforced()
	for _, r := range s.Enforced() {
		if !others.imply(r) {
			return r, true
		}
	}
	return Rule{}, false
}

func (s Set) imply(r Rule) bool {
	has := func(required bool, meets func(Rule) bool) bool { return !required || slices.ContainsFunc(s, meets) }
	return has(quorum(r.CentralRule) > 0, func(o Rule) bool { return quorum(o.CentralRule) >= quorum(r.CentralRule) }) &&
		has(r.RequireReview, func(o Rule) bool { return o.RequireReview }) &&
		has(r.RequireSignatures, func(o Rule) bool { return o.RequireSignatures }) &&
		has(len(r.ApprovalFrom) > 0, func(o Rule) bool { return slices.Equal(o.ApprovalFrom, r.ApprovalFrom) }) &&
		has(r.Policy != "", func(o Rule) bool { return o.Policy == r.Policy && slices.Equal(o.WaivedBy, r.WaivedBy) })
}

// Differ reports whether two lists of rules could decide a gate differently.
func Differ(a, b []project.CentralRule) bool {
	key := func(rules []project.CentralRule) string {
		var s Set
		for _, r := range rules {
			r.Contact = ""
			s = append(s, Rule{CentralRule: r})
		}
		return s.Key()
	}
	return key(a) != key(b)
}
