package central

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// Obstacle is why nothing could apply in an environment under the central rules.
type Obstacle struct {
	Code    string `json:"code"`
	Message string `json:"message"`
	Fix     string `json:"fix"`
}

// ObstacleInCI is the code of an environment whose applies run in CI.
const ObstacleInCI = "ci"

// AddedObstacles returns the obstacles that an environment has in the declaration head, but not in base. base may be nil.
func AddedObstacles(base, head *project.Declaration, env project.Env, rules []project.CentralRule) []Obstacle {
	var before []Obstacle
	if base != nil {
		for _, old := range base.Envs("") {
			if old.Name == env.Name {
				before = Obstacles(old, base.Identity, rules)
			}
		}
	}
	return slices.DeleteFunc(Obstacles(env, head.Identity, rules), func(o Obstacle) bool {
		return slices.ContainsFunc(before, func(old Obstacle) bool { return old.Code == o.Code })
	})
}

// Obstacles returns the obstacles of a declared environment under enforced central rules. identity is the
// declaration's, or nil.
func Obstacles(declared project.Env, identity *project.Identity, rules []project.CentralRule) (all []Obstacle) {
	if len(rules) == 0 {
		return nil
	}
	env := Tighten(declared, rules)
	if env.InCI() {
		all = append(all, Obstacle{ObstacleInCI, fmt.Sprintf("%s runs in CI, where the server cannot enforce its rule %s", env.Name, rules[0].Name),
			`remove "execution": "ci" from ` + env.Name + ", or leave that environment out of the rule"})
	}
	if env.QuorumUnreachable() {
		all = append(all, Obstacle{"quorum", fmt.Sprintf("%s needs %d approvals, but its declaration lists only %d under approvers", env.Name, env.MinApprovals, len(env.Approvers)),
			"add approvers to the declaration while the rule has warnOnly, or lower minApprovals"})
	}
	gate := env.Rule(identity, env.Gate, env.WaveGate)
	signers := countSigners(rules)
	needed := max(1, gate.MinApprovals)
	if gate.Signed() && !gate.MergeApproves && signers < needed {
		listed := "no signers"
		if signers > 0 {
			listed = fmt.Sprintf("the keys of only %d of the %d people who must sign", signers, needed)
		}
		all = append(all, Obstacle{"signers", fmt.Sprintf("%s requires signatures, but the server's rules list %s", env.Name, listed),
			"add the approvers' keys to the signers of the rule " + rules[0].Name + "; the repository's own keys do not count under a rule"})
	}
	return all
}

func countSigners(rules []project.CentralRule) int {
	var people []string
	for _, rule := range rules {
		for _, signer := range rule.Signers {
			people = append(people, signer.Principal)
		}
	}
	slices.Sort(people)
	return len(slices.Compact(people))
}
