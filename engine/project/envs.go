package project

import (
	"slices"
	"strings"
)

// EnvsOf returns the envs whose pull requests target a branch, in the order
// declared, defaults filled; security's review rules show as RequireReview.
// Without any declared env there is one, named defaultEnv, that only records. An
// env that names no branch is on ci.green's or, without ci.green, on the
// repository's default branch: nobody merged what stands on any other.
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

// Envs returns every env, as EnvsOf does; a Branch stays empty where any branch
// will do.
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

// owns tells whether a gate of this name can be asked for a change in the env: its own,
// its wave gate, or a round or wave of one of them.
func (e Env) owns(gate string) bool {
	return sameGate(gate, e.Gate) || sameGate(gate, e.WaveGate)
}

// sameGate tells that a rule for one of two gates binds the other: a rule for a gate
// holds for its rounds and waves, and one for a round or a wave for the whole of it
// (the stricter of the two).
func sameGate(a, b string) bool { return a != "" && b != "" && BaseGate(a) == BaseGate(b) }

// QuorumUnreachable reports that fewer people are listed than must approve. The size of a team is not known.
func (e Env) QuorumUnreachable() bool {
	isTeam := func(who string) bool { return strings.Contains(who, ":@") }
	return len(e.Approvers) > 0 && e.MinApprovals > len(e.Approvers) && !slices.ContainsFunc(e.Approvers, isTeam)
}
