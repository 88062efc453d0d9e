package scoping

import (
	"fmt"

	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/project"
)

// whyEscapes returns a refusal if an environment that gets a root's state lacks a server's rule of its owner.
// No approval in the repository can end such a rule.
func (s *Scope) whyEscapes(root, owner, to string) error {
	rule, lost := s.central.In(owner).Lost(s.central.In(to))
	if !lost {
		return nil
	}
	return failure.Refusef("the state of root %s is under the server's rule %s in environment %s, and environment %s is not; leave it in %[3]s alone, or ask %[5]s to add %[4]s to that rule",
		root, rule.Name, owner, to, rule.Contact)
}

// refuseEscape keeps an environment from approving a move that would take a state out of the server's rules.
func (s *Scope) refuseEscape(c *project.Component, root, owner string) {
	if owner != s.Env.Name {
		return
	}
	declared := EnvsWith(s.Checkout.Workspace.Declaration.Envs(owner), c) // a pull request may add the environment
	for _, to := range lists.Union(EnvsWith(s.Envs, c), declared) {
		if escape := s.whyEscapes(root, owner, to); escape != nil {
			s.ApplyBlocked = escape
			s.Conflicts[c.Name] = escape
		}
	}
}

// refuseShared keeps this environment from applying a state that another one has under stricter rules of the server.
func (s *Scope) refuseShared(c *project.Component, root, other string) {
	if escape := s.whyEscapes(root, other, s.Env.Name); escape != nil {
		s.Conflicts[c.Name] = escape
	}
}

// CentralWarnings are for a pull request that deletes or renames this environment.
func (s *Scope) CentralWarnings() (warnings []string) {
	for _, rule := range s.central.In(s.Env.Name).Enforced() {
		warnings = append(warnings, fmt.Sprintf("the states of %s stay under the server's rule %s, so an environment without that rule cannot apply them; ask %s", s.Env.Name, rule.Name, rule.Contact))
	}
	return warnings
}
