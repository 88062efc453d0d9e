//go:build e2e || soak

package mutants

// deployed break what keeps a pull request's environment apart from a declared
// one, and what a release may apply.
var deployed = []mutant{
	{
		name: "pr-env: the state of any backend will do", function: "backendConfig",
		old: "	default:\n		return nil, b.notIsolated(", new: "	case false:\n		return nil, b.notIsolated(", killers: "./engine/drivers/terraform", run: "TestAState|TestAWorkspace",
	},
	{
		name: "pr-env: a key leads out of its folder", function: "workspaceLocation",
		old: "path.Join(key) == key &&", new: "path.Join(key) != \"\" &&", killers: "./engine/drivers/terraform", run: "TestAWorkspace",
	},
	{
		name: "pr-env: a declared root has the workspace", function: "isolatedLocation",
		old: "if other.Workspace == name {", new: "if false {", killers: "./engine/drivers/terraform", run: "TestAState",
	},
	{
		name: "pr-env: its code may write declared states", function: "isolatedLocation",
		old: "if isStatePath(other.Workspace, key) && b.tf.Config.MayWrite(value) {", new: "if false && isStatePath(other.Workspace, key) && b.tf.Config.MayWrite(value) {",
		killers: "./engine/drivers/terraform", run: "TestAState",
	},
	{
		name: "pr-env: a declared state has its name", function: "isolatedLocation",
		old: "if slices.Contains(strings.Split(filepath.ToSlash(value), \"/\"), name) {", new: "if false {", killers: "./engine/drivers/terraform", run: "TestAState",
	},
	{
		name: "pr-env: roots run in their declared workspaces", function: "inWorkspace",
		old: "root.Workspace = name", new: "_ = name", killers: "./cmd/chant", run: "TestScripts/pr_env$",
	},
	{
		name: "pr-env: no credentials are none too", function: "ownCredentials",
		old: "if len(pairs) == 0 {", new: "if len(pairs) < 0 {", killers: "./cmd/chant", run: "TestScripts/pr_env$",
	},
	{
		name: "pr-env: what exists is taken over", function: "admit",
		old: "if e.Importing {", new: "if false {", killers: "./cmd/chant", run: "TestScripts/pr_env$",
	},
	{
		name: "pr-env: two roots share a state", function: "accept",
		old: "case other == \"\":", new: `case other == "" || in.instance != nil:`, killers: "./cmd/chant", run: "TestScripts/pr_env$",
	},
	{
		name: "pr-env: what others need is destroyed", function: "run",
		old: "if needed(left, dependsOn, name) {", new: "if needed(nil, dependsOn, name) {", killers: "./cmd/chant", run: "TestScripts/pr_env$",
	},
	{
		name: "promote: another commit than the one checked out", function: "findRelease",
		old: "case t.Commit != p.head:", new: "case false:", killers: "./cmd/chant", run: "TestScripts/promote$",
	},
	{
		name: "promote: a commit that is not green", function: "findRelease",
		old: "case t.Refusal != \"\":", new: "case false:", killers: "./cmd/chant", run: "TestScripts/promote$",
	},
	{
		name: "promote: a closed gate is ignored", function: "opens",
		old: "answers[0].State == applygates.Open", new: "len(answers) > 0", killers: "./cmd/chant", run: "TestScripts/promote$",
	},
	{
		name: "promote: an earlier approval covers anything", function: "coveredByEarlier",
		old: "if ok, _ := cover.PlanCoveredBy(side, q.Plan.Side, m); !ok {", new: "if ok, _ := cover.PlanCoveredBy(side, q.Plan.Side, m); !ok && false {",
		killers: "./cmd/chant", run: "TestScripts/promote$",
	},
	{
		name: "promote: what was held back needs no round", function: "coverInRelease",
		old: "case held && !hasOpenRound(a, m.Member) && len(roundGate(a, m.Member)) > 0:", new: "case false && held:", killers: "./cmd/chant", run: "TestScripts/promote$",
	},
	{
		name: "promote: a part of a release is a release", function: "lastGates",
		old: "open = open && ok", new: "_ = ok", killers: "./cmd/chant", run: "TestScripts/promote_gates$",
	},
	{
		name: "a component's gate is asked once for all its steps", function: "gatesOpen",
		old: "if step.IsRollback() && !j.answers[g.Index].Approved {", new: "if !step.IsGate() {", killers: "./cmd/chant", run: "TestScripts/fan_out_gates$",
	},
	{
		name: "a group of a pull request's environment is ended in the states of the declared one", function: "begin",
		old: "interrupted.Reopen = d.mergedAt", new: "_ = d.mergedAt", killers: "./app/internal/stages/deploying", run: "TestPullEnvGroupIsRecoveredInItsWorkspace",
	},
	{
		name: "a group of a pull request's environment is applied before the ledger knows of it", function: "admit",
		old: "if j.own != nil {", new: "if j.own != nil && len(t.Set.Groups) == 0 {", killers: "./cmd/chant", run: "TestScripts/pr_env$",
	},
}
