package planning

import (
	"fmt"

	"github.com/chant-bot/chant/app/internal/rules/impact"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/project"
)

// whyEscapes returns a refusal if an environment that gets a root's state lacks a server's rule of its owner.
// No approval in the repository can end such a rule.
func (s *scope) whyEscapes(root, owner, to string) error {
	rule, lost := s.central.In(owner).Lost(s.central.In(to))
	if !lost {
		return nil
	}
	return failure.Refusef("the state of root %s is under the server's rule %s in environment %s, and environment %s is not; leave it in %[3]s alone, or ask %[5]s to add %[4]s to that rule",
		root, rule.Name, owner, to, rule.Contact)
}

// refuseEscape keeps an environment from approving a move that would take a state out of the server's rules.
func (s *scope) refuseEscape(c *project.Component, root, owner string) {
	if owner != s.env.Name {
		return
	}
	declared := envsWith(s.checkout.Workspace.Declaration.Envs(owner), c) // a pull request may add the environment
	for _, to := range lists.Union(envsWith(s.envs, c), declared) {
		if escape := s.whyEscapes(root, owner, to); escape != nil {
			s.held = escape
			s.conflicts[c.Name] = escape
		}
	}
}

// refuseShared keeps this environment from applying a state that another one has under stricter rules of the server.
func (s *scope) refuseShared(c *project.Component, root, other string) {
	if escape := s.whyEscapes(root, other, s.env.Name); escape != nil {
		s.conflicts[c.Name] = escape
	}
}

// centralWarnings are for a pull request that deletes or renames this environment.
func (s *scope) centralWarnings() (warnings []string) {
	for _, rule := range s.central.In(s.env.Name).Enforced() {
		warnings = append(warnings, fmt.Sprintf("the states of %s stay under the server's rule %s, so an environment without that rule cannot apply them; ask %s", s.env.Name, rule.Name, rule.Contact))
	}
	return warnings
}

// refuseObstacles refuses a pull request after which an environment could not apply under the server's rules. base may be nil.
func refuseObstacles(site *repository.Site, base, head *project.Declaration) error {
	for _, env := range head.Envs("") {
		rules := repository.Enforced(site, env.Name)
		switch added := impact.Added(base, head, env, rules); {
		case len(added) == 0:
		case added[0].Code == impact.InCI:
			return failure.Refusef("%s:%d: %s", head.File, env.Line, waiting.ForCI(env.Name, rules[0]).Description)
		default:
			return failure.Refusef("%s:%d: under the server's rules, %s; change the declaration, or ask %s", head.File, env.Line, added[0].Message, rules[0].Contact)
		}
	}
	return nil
}
