// Package central decides what the central rules add to a repository's own approval settings. It does no I/O.
//
// A central rule is an entry of `rules` in the server's settings. It can require approvals, reviews, signatures, owners
// or a policy, and a repository cannot loosen it. [Tighten] and [Set.Rules] merge central rules into the settings that
// every gate (a point where a run waits for an approval) already reads.
//
// Gates trust the records on the ledger, the git branch where chant stores approvals, merges and applies. So this
// package also says which edits of others to the ledger make it untrustworthy.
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

// Prefix starts the name of a central rule where it is listed among owner rules and policies. No declared name has a
// colon.
const Prefix = "server:"

// PolicyDir is the directory of a policy's files, in the working directory of its check.
const PolicyDir = "policy"

// Rule is a central rule, with the contents of the files that it names.
type Rule struct {
	project.CentralRule

	// Envs are globs. Without any, the central rule selects every environment.
	Envs []string
	// Authors maps lower-case commit addresses to a principal or project.ToolAuthor.
	Authors map[string]string
	// Check runs the policy, and Files are by their path below PolicyDir. Both are zero without a policy.
	Check project.Check
	Files map[string][]byte `json:"-"`
}

// Set has the central rules that select one repository.
type Set []Rule

func (s Set) where(wanted func(Rule) bool) Set {
	return slices.DeleteFunc(slices.Clone(s), func(r Rule) bool { return !wanted(r) })
}

// In returns the central rules that select an environment. Case is ignored, so that naming it Prod does not evade a
// rule for prod.
func (s Set) In(env string) Set {
	return s.where(func(r Rule) bool {
		return len(r.Envs) == 0 || slices.ContainsFunc(r.Envs, func(glob string) bool { return pools.Matches(strings.ToLower(glob), strings.ToLower(env)) })
	})
}

// Enforced leaves out the central rules that only warn.
func (s Set) Enforced() Set { return s.where(func(r Rule) bool { return !r.WarnOnly }) }

// OnTrial returns the central rules that only warn.
func (s Set) OnTrial() Set { return s.where(func(r Rule) bool { return r.WarnOnly }) }

// Enforcing returns the set with warnOnly turned off for the named central rule, or for all if name is "".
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

// Requirements returns the central rules without their selectors and files, as gates, notes and records store them.
func (s Set) Requirements() (all []project.CentralRule) {
	for _, r := range s {
		all = append(all, r.CentralRule)
	}
	return all
}

// Key is a hash of the central rules. It is "" without any.
func (s Set) Key() string {
	if len(s) == 0 {
		return ""
	}
	text, _ := json.Marshal(s) //nolint:errchkjson // only text and integers
	return fmt.Sprintf("%.16x", sha256.Sum256(text))
}

// Rules converts the central rules of one environment to owner rules and policies.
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

// Authors returns the enforced central rules' mappings from email addresses to users. alone reports that the
// repository's own mappings do not count.
func (s Set) Authors() (authors map[string]string, alone bool) {
	authors = map[string]string{}
	for _, r := range s.Enforced() {
		maps.Copy(authors, r.Authors)
		alone = alone || r.RequireReview
	}
	return authors, alone
}

// Owners returns an owner rule for each central rule that sets approvalFrom.
func Owners(rules []project.CentralRule) (owners []project.Rule) {
	for _, r := range rules {
		if len(r.ApprovalFrom) > 0 {
			owners = append(owners, project.Rule{Name: Prefix + r.Name, Approvers: r.ApprovalFrom, MinApprovals: 1})
		}
	}
	return owners
}

// Tighten returns the environment with the requirements of enforced central rules added to its own.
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

// quorum returns how many approvers a central rule needs. With 0, merging may still count as the approval.
func quorum(r project.CentralRule) int {
	if r.RequireReview || r.RequireSignatures {
		return max(1, r.MinApprovals)
	}
	return r.MinApprovals
}

// Lost returns the first enforced central rule in s that requires more than the enforced rules in others do together.
func (s Set) Lost(others Set) (lost Rule, found bool) {
	others = others.Enforced()
	for _, r := range s.Enforced() {
		if !others.imply(r) {
			return r, true
		}
	}
	return Rule{}, false
}

// imply reports whether each requirement of r is also made by one of the set's central rules.
func (s Set) imply(r Rule) bool {
	has := func(required bool, meets func(Rule) bool) bool { return !required || slices.ContainsFunc(s, meets) }
	hasQuorum := has(quorum(r.CentralRule) > 0, func(o Rule) bool { return quorum(o.CentralRule) >= quorum(r.CentralRule) })
	hasReview := has(r.RequireReview, func(o Rule) bool { return o.RequireReview })
	hasSignatures := has(r.RequireSignatures, func(o Rule) bool { return o.RequireSignatures })
	hasOwners := has(len(r.ApprovalFrom) > 0, func(o Rule) bool { return slices.Equal(o.ApprovalFrom, r.ApprovalFrom) })
	hasPolicy := has(r.Policy != "", func(o Rule) bool { return o.Policy == r.Policy && slices.Equal(o.WaivedBy, r.WaivedBy) })
	hasApprovals := hasQuorum && hasReview && hasSignatures
	return hasApprovals && hasOwners && hasPolicy
}

// Differ reports whether two lists of central rules could decide a gate differently.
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
