package project

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
)

const (
	maxRules            = 200
	defaultCheckTimeout = 5 * time.Minute
)

// rules reads x-bot.owners and x-bot.policies.
func (r *reader) rules(bot object, envs []Env) (rules []Rule) {
	add := func(o object, read func(object, *Rule)) {
		rule := readSelectors(o, envs)
		if slices.ContainsFunc(rules, func(other Rule) bool { return other.Name == rule.Name }) {
			o.fail("name", "rename one of them", "two rules are named %q", rule.Name)
		}
		if read(o, &rule); (Env{Approvers: rule.Approvers, MinApprovals: rule.MinApprovals}).QuorumUnreachable() {
			o.fail("minApprovals", "list more people, or lower it", "is more than the %d who are listed", len(rule.Approvers))
		}
		rules = append(rules, rule)
	}
	for i, item := range bot.fewer("owners", maxRules) {
		if o, ok := r.object(item, fmt.Sprintf("x-bot.owners[%d]", i), false,
			"name", "envs", "roots", "minApprovals", "approvers", "types", "actions", "codeowners", "syntax"); ok {
			add(o, readOwners)
		}
	}
	for i, item := range bot.fewer("policies", maxRules) {
		if o, ok := r.object(item, fmt.Sprintf("x-bot.policies[%d]", i), false,
			"name", "envs", "roots", "minApprovals", "owners", "policy", "args", "command", "files", "timeout", "input"); ok {
			add(o, readPolicy)
		}
	}
	return rules
}

// set reads a list whose order means nothing.
func (o object) set(name string, check func(string) string) []string {
	o.nonEmpty(name, "list at least one, or leave the field out")
	return slices.Compact(slices.Sorted(slices.Values(o.words(name, check))))
}

func (o object) people(name string) []string {
	o.nonEmpty(name, "list at least one, or leave the field out")
	return slices.Sorted(slices.Values(o.r.principals(o, name)))
}

func readSelectors(o object, envs []Env) Rule {
	return Rule{
		Name: o.requiredName("name", gatePattern, gateWords), MinApprovals: o.count("minApprovals", 1, 1), Roots: o.set("roots", badSelector),
		Envs: o.set("envs", func(glob string) string {
			if glob == "pr-*" || slices.ContainsFunc(envs, func(e Env) bool { return matchesAny([]string{glob}, e.Name) }) {
				return ""
			}
			return "name an environment of x-bot.envs"
		}),
	}
}

func badSelector(glob string) string {
	if glob == "" || strings.ContainsAny(glob, " ,[]{}!|^$\\") {
		return "write one name; * and ? are the only wildcards"
	}
	return ""
}

func badRulePath(p string) string {
	if path.Clean(p) == "." || strings.ContainsAny(p, "*?") {
		return "name a file or a directory below the top of the repository"
	}
	return badDir(p, false)
}

func readOwners(o object, rule *Rule) {
	rule.Approvers, rule.Types = o.people("approvers"), o.set("types", badSelector)
	actions := []string{"create", "update", "replace", "destroy", "import", "forget"}
	rule.Actions = o.set("actions", func(action string) string {
		if slices.Contains(actions, action) {
			return ""
		}
		return "use " + strings.Join(actions, ", ")
	})
	switch file := o.text("codeowners"); {
	case !o.has("codeowners") && o.has("syntax"):
		o.fail("syntax", "remove it", "is only for codeowners")
	case !o.has("codeowners") && !o.has("approvers") && !o.has("minApprovals"):
		o.fail("approvers", "add approvers, codeowners or minApprovals", "the rule asks for nothing")
	case !o.has("codeowners"):
	case o.has("approvers"):
		o.fail("approvers", "use a separate rule for them", "cannot be combined with codeowners")
	case badRulePath(file) != "":
		o.fail("codeowners", badRulePath(file), "%q is not allowed", file)
	default:
		ofForgejo := !o.has("syntax") && (path.Dir(file) == ".gitea" || path.Dir(file) == ".forgejo")
		syntax := o.oneOf("syntax", "glob", "gitlab", "regexp")
		rule.CodeOwners = &CodeOwners{File: path.Clean(file), Regexp: syntax == "regexp" || ofForgejo, gitLab: syntax == "gitlab" || path.Dir(file) == ".gitlab"}
	}
}

func readPolicy(o object, rule *Rule) {
	c := Check{Policy: o.set("policy", badRulePath), Files: o.set("files", badRulePath), Command: strings.TrimSpace(o.text("command"))}
	for _, paths := range [][]string{c.Policy, c.Files} {
		for i, p := range paths {
			paths[i] = path.Clean(p)
		}
	}
	for i, arg := range o.list("args") {
		if o.r.is(arg, String, fmt.Sprintf("%s[%d]", o.field("args"), i)) {
			c.Args = append(c.Args, arg.Text)
		}
	}
	timeout, valid := ParseDuration(o.text("timeout"))
	switch {
	case o.has("policy") == (c.Command != ""):
		o.fail("policy", "list conftest's policy directories, or give a command", "exactly one of policy and command is required")
	case c.Command != "" && o.has("args"):
		o.fail("args", "put them into the command", "is only for conftest")
	case o.has("timeout") && (!valid || timeout <= 0):
		o.fail("timeout", "write it as 90s or 10m", "is not a duration")
	}
	c.ChangeSet = o.oneOf("input", "terraform", "change-set") == "change-set"
	c.Timeout = cmp.Or(timeout, defaultCheckTimeout)
	rule.Approvers, rule.Check = o.people("owners"), c
}

// checkMergeApproves refuses "minApprovals": 0 together with a setting that only a person can meet.
func (r *reader) checkMergeApproves(d *Declaration) {
	next := "use 1, or drop that rule for this environment"
	if d.ReviewRules {
		next = `use 1, or replace "security" with "requireReview": true in each other environment`
	}
	for i, e := range d.Envs("") {
		if e.MergeApproves && (e.RequireReview || e.Rule(d.Identity, e.Gate).Signed()) {
			r.fail(e.Line, fmt.Sprintf("x-bot.envs[%d].minApprovals", i), next, "0 cannot be combined with the review rule or with signed approvals")
		}
	}
}
