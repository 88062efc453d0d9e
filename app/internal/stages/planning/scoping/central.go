package scoping

import (
	"fmt"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// checkCentralRules returns a refusal if moving a root's state to another environment would free it from a central
// rule. Only the server's operator can allow that.
func (s *Scope) checkCentralRules(root, owner, to string) error {
	rule, lost := s.central.In(owner).Lost(s.central.In(to))
	if !lost {
		return nil
	}
	return repository.Refusef("the state of root %s is under the server's rule %s in environment %s, and environment %s is not; leave it in %[3]s alone, or ask %[5]s to add %[4]s to that rule",
		root, rule.Name, owner, to, rule.Contact)
}

// refuseMoveOutOfRules keeps an environment from approving a move that would take a state out of a central rule.
func (s *Scope) refuseMoveOutOfRules(c *project.Component, root, owner string) {
	if owner != s.Env.Name {
		return
	}
	declared := EnvsWith(s.Checkout.Workspace.Declaration.Envs(owner), c) // s.Envs lacks one that the pull request adds
	for _, to := range lists.Union(EnvsWith(s.Envs, c), declared) {
		if escape := s.checkCentralRules(root, owner, to); escape != nil {
			s.ApplyBlocked = escape
			s.Conflicts[c.Name] = escape
		}
	}
}

// refuseShared keeps this environment from applying a state that it shares with one under stricter central rules.
func (s *Scope) refuseShared(c *project.Component, root, other string) {
	if escape := s.checkCentralRules(root, other, s.Env.Name); escape != nil {
		s.Conflicts[c.Name] = escape
	}
}

// CentralWarnings tells a pull request that deletes or renames this environment that its states stay under their
// central rules.
func (s *Scope) CentralWarnings() (warnings []string) {
	for _, rule := range s.central.In(s.Env.Name).Enforced() {
		warnings = append(warnings, fmt.Sprintf("the states of %s stay under the server's rule %s, so an environment without that rule cannot apply them; ask %s", s.Env.Name, rule.Name, rule.Contact))
	}
	return warnings
}
