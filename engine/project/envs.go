package project

import (
	"slices"
	"strings"
)

// EnvsOf returns the environments whose pull requests target a branch, in the declared order and with defaults filled
// in. If none is declared, there is one named defaultEnv, which only records merges. An environment that names no
// branch is on that of ci.green or, without ci.green, on the repository's default branch.
func (d *Declaration) EnvsOf(branch, defaultEnv string) []Env {
	var envs []Env
	for _, e := range d.envs(defaultEnv) {
		if e.Branch != "" && e.Branch != branch {
			continue
		}
		e.Branch = branch
		envs = append(envs, e)
	}
	return envs
}

// Envs is EnvsOf for all branches. Branch stays empty in an environment that accepts any.
func (d *Declaration) Envs(defaultEnv string) []Env { return d.envs(defaultEnv) }

func (d *Declaration) envs(defaultEnv string) []Env {
	envs := []Env{{Name: defaultEnv, Gate: DefaultGate, Execution: "server", MinApprovals: 1}}
	if d.Bot != nil && len(d.Bot.Envs) > 0 {
		envs = slices.Clone(d.Bot.Envs)
	}
	combined := Combined{Note: d.Bot != nil && d.Bot.CombinedNote}
	combined.Statuses = combined.Note && !slices.ContainsFunc(envs, Env.InCI)
	for i := range envs {
		envs[i].Combined = combined
		envs[i].DeclaredIn = d.File
		envs[i].OnServer = d.OnServer && !envs[i].InCI()
		if envs[i].Branch == "" && d.Green != nil {
			envs[i].Branch = d.Green.Branch
		}
		if envs[i].Branch == "" {
			envs[i].Branch = d.DefaultBranch
		}
		envs[i].DeclaredAt, envs[i].Rules = d.Commit, d.RulesOf(envs[i].Name)
		envs[i].RequireReview = envs[i].RequireReview || d.ReviewRules
	}
	return envs
}

// ReviewApproves reports whether an approving review approves a plan. The server cannot tell which
// of a CI job's plans a reviewer saw, so those need an approve command.
func (e Env) ReviewApproves() bool { return e.ApproveOnReview && !e.InCI() }

// InCI reports whether a generated pipeline plans, records and applies instead of the server.
func (e Env) InCI() bool { return e.Execution == "ci" }

// owns reports whether a gate's name is the environment's gate or wave gate, or that of one of their rounds or waves.
func (e Env) owns(gate string) bool {
	return sameGate(gate, e.Gate) || sameGate(gate, e.WaveGate)
}

// sameGate reports whether two names have the same base gate. A signature requirement for a gate, or for one of its
// rounds or waves, holds for all of them.
func sameGate(a, b string) bool { return a != "" && b != "" && BaseGate(a) == BaseGate(b) }

// QuorumUnreachable reports whether fewer users are listed than must approve. It is false if a team is listed, whose
// size is not known.
func (e Env) QuorumUnreachable() bool {
	isTeam := func(who string) bool { return strings.Contains(who, ":@") }
	return len(e.Approvers) > 0 && e.MinApprovals > len(e.Approvers) && !slices.ContainsFunc(e.Approvers, isTeam)
}
