package github

import (
	"regexp"
	"slices"
	"strings"
)

// rule is one rule of a ruleset.
type rule struct {
	Type       string `json:"type"`
	Parameters struct {
		Reviews  int    `json:"required_approving_review_count"`
		Operator string `json:"operator"`
		Pattern  string `json:"pattern"`
		Negate   bool   `json:"negate"`
	} `json:"parameters"`
}

// blockingRules reject each of chant's pushes.
var blockingRules = []string{"creation", "update", "pull_request", "required_signatures", "required_status_checks", "required_deployments", "merge_queue", "workflows"}

// rejects reports whether the rule refuses chant's push of a ref, unless chant may bypass it.
func (r rule) rejects(ref string) bool {
	switch r.Type {
	case "branch_name_pattern":
		return !r.allows(strings.TrimPrefix(ref, "refs/heads/"))
	case "tag_name_pattern":
		return !r.allows(strings.TrimPrefix(ref, "refs/tags/"))
	}
	return slices.Contains(blockingRules, r.Type)
}

// allows evaluates a rule on names. One that it cannot read allows the name, and the push will tell.
func (r rule) allows(name string) bool {
	pattern := r.Parameters.Pattern
	var matches bool
	switch r.Parameters.Operator {
	case "starts_with":
		matches = strings.HasPrefix(name, pattern)
	case "ends_with":
		matches = strings.HasSuffix(name, pattern)
	case "contains":
		matches = strings.Contains(name, pattern)
	case "regex":
		expression, err := regexp.Compile(pattern)
		if err != nil {
			return true
		}
		matches = expression.MatchString(name)
	default:
		return true
	}
	return matches != r.Parameters.Negate
}
