package forgetest

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/forges/internal/refglob"
)

type ruleset struct {
	Enforcement string `json:"enforcement"`
	Bypass      []struct {
		ID   int64  `json:"actor_id"`
		Type string `json:"actor_type"`
	} `json:"bypass_actors"`
	Conditions struct {
		RefName struct {
			Include []string `json:"include"`
		} `json:"ref_name"`
	} `json:"conditions"`
	Rules []rule `json:"rules"`
}

type rule struct {
	Type       string `json:"type"`
	Parameters struct {
		Operator string `json:"operator"`
		Pattern  string `json:"pattern"`
		Negate   bool   `json:"negate"`
	} `json:"parameters"`
}

// refusesName reports whether a rule on names refuses a ref.
func (r rule) refusesName(ref string) bool {
	prefix, onNames := map[string]string{"branch_name_pattern": "refs/heads/", "tag_name_pattern": "refs/tags/"}[r.Type]
	name, applies := strings.CutPrefix(ref, prefix)
	if !onNames || !applies {
		return false
	}
	text := regexp.QuoteMeta(r.Parameters.Pattern)
	expressions := map[string]string{"starts_with": "^" + text, "ends_with": text + "$", "contains": text, "regex": r.Parameters.Pattern}
	return regexp.MustCompile(expressions[r.Parameters.Operator]).MatchString(name) == r.Parameters.Negate
}

// rulesetRefuses reports whether a ruleset covers the ref and does not list the pusher. Without a bypass list, only
// its rules on names count.
func (r *Repo) rulesetRefuses(g *grant, ref string) bool {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	var sets []ruleset
	if json.Unmarshal(Must(json.Marshal(r.settings.protections["rulesets"])), &sets) != nil {
		return true
	}
	return slices.ContainsFunc(sets, func(set ruleset) bool {
		for _, actor := range set.Bypass {
			// GitHub does not accept Actions as a bypass actor.
			if in := g.installation; in != nil && actor.Type == "Integration" && actor.ID == in.app.ID && in.app.Slug != "github-actions" {
				return false
			}
		}
		covers := func(pattern string) bool { return pattern == "~ALL" || refglob.GitHub(pattern, ref) }
		if set.Enforcement != "active" || !slices.ContainsFunc(set.Conditions.RefName.Include, covers) {
			return false
		}
		return set.Bypass != nil || slices.ContainsFunc(set.Rules, func(r rule) bool { return r.refusesName(ref) })
	})
}

// branchRules reports which kinds of rule cover a branch. Classic ones are the list "branch_protection_rules",
// in which each has a "pattern". The caller holds the lock.
func (r *Repo) branchRules(branch string) (byRuleset, classic bool) {
	var sets []ruleset
	_ = json.Unmarshal(Must(json.Marshal(r.settings.protections["rulesets"])), &sets) // an invalid list covers nothing
	covers := func(pattern string) bool {
		return pattern == "~ALL" || pattern == "~DEFAULT_BRANCH" && branch == r.defaultBranch || refglob.GitHub(pattern, "refs/heads/"+branch)
	}
	byRuleset = slices.ContainsFunc(sets, func(set ruleset) bool {
		return set.Enforcement == "active" && slices.ContainsFunc(set.Conditions.RefName.Include, covers)
	})
	classic = slices.ContainsFunc(r.settings.protections["branch_protection_rules"], func(rule object) bool {
		pattern, _ := rule["pattern"].(string)
		return refglob.GitHub(pattern, branch)
	})
	return byRuleset, classic
}
