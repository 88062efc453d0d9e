package forgetest

import (
	"encoding/json"
	"slices"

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
}

// rulesetRefuses reports whether a ruleset with a bypass list covers the ref and does not list the pusher.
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
		return set.Enforcement == "active" && set.Bypass != nil &&
			slices.ContainsFunc(set.Conditions.RefName.Include, func(pattern string) bool { return refglob.GitHub(pattern, ref) })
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
