package project

import (
	"time"

	"github.com/chant-bot/chant/engine/digest"
)

// Reader is the version of the workspace format that this program reads. A declaration with a newer minReader is
// refused.
const Reader = "0.124.0"

// Declaration is chant.workspace.json or .jsonc.
type Declaration struct {
	Name           string
	Schema         int
	MinReader      string
	ListedProjects []WorkspaceProject
	Green          *Green    // ci.green; nil when not declared
	Identity       *Identity // nil when not declared
	ReviewRules    bool      // security: ["review-rules"]
	Bot            *Bot      // x-bot; nil when not declared
	File           string
	// DefaultBranch is the repository's default branch, for environments that name none. It is not in the file: the caller
	// fills it in if it is known.
	DefaultBranch string
	// OnServer reports that a server has read the declaration.
	OnServer bool
	// Commit is the commit that the declaration was read from, if any. Policies and owner rules are enforced only if it is
	// set.
	Commit string
}

// WorkspaceProject is an entry of the workspace file's "members". Dir is slash-separated and relative to the workspace,
// and is "." for the top directory.
type WorkspaceProject struct {
	Name    string
	Dir     string
	Kind    string // chant, workspace, other, or a plugin's kind
	Because string // why a member of the kind "other" is not a chant project
	Line    int
}

// Green is ci.green: the checks that a commit must pass before it is applied.
type Green struct {
	Branch  string
	Window  time.Duration
	Phases  map[string]Phase
	Require []string // phase names, each declared, in order
	// OnMerge is x-bot.greenOnMerge: every commit of Branch is green, and there are no phases.
	OnMerge bool
}

// Phase is a set of check-run name patterns that pass together. A pattern
// matches the whole name; "*" is any run of characters.
type Phase struct {
	Runs        []string
	SkippedPass bool // a skipped run passes
}

// Identity is the identity block, which says how approvers must prove who they are.
type Identity struct {
	Attribution string              `json:"attribution"` // "any" or "identified"
	Gates       map[string]GateRule `json:"gates"`
	// Signers are the keys listed in SignersFile. Named are the principals that have a key or a role.
	Signers     []Signer `json:"signers,omitempty"`
	SignersFile string   `json:"signersFile,omitempty"`
	Named       []string `json:"named,omitempty"`
}

// GateRule is an entry of identity.gates. At that gate, only approvals signed by a signer of the class count. An empty
// class allows any listed signer.
type GateRule struct {
	Class string `json:"class,omitempty"`
	// CommandLine says that the gate is not declared anywhere, and that only a --gate or --wave-gate flag names it.
	CommandLine bool `json:"commandLine,omitempty"`
}

// Bot is the x-bot block, with defaults filled in.
type Bot struct {
	Envs       []Env
	Tick       bool
	Plan       PlanPolicy
	Components []string // globs relative to the workspace
	// GreenOnMerge makes every merge green, for repositories without CI.
	GreenOnMerge bool
	// GitLabTagPipelines says whether ci tags start pipelines on GitLab. Nil means not declared.
	GitLabTagPipelines *bool
	// GreenTagRetention is how long green tags stay. Zero keeps them all.
	GreenTagRetention time.Duration
	// Rules are the owner rules and the policies.
	Rules []Rule
	// Authors maps lower-case commit addresses to a principal or ToolAuthor.
	Authors map[string]string
	// HasDefaults reports that x-bot.defaults is declared. Its values are already merged into Envs.
	HasDefaults bool
	// CombinedNote reports that x-bot.note is "combined": a pull request gets one note for all environments.
	CombinedNote bool
}

// Combined says whether a server posts one comment, and one set of statuses, for a whole pull request instead of one
// for each environment and workspace project.
type Combined struct {
	Note bool `json:"note,omitempty"`
	// Statuses is false if an environment runs in CI, because its jobs read the separate statuses of the other
	// environments.
	Statuses bool `json:"statuses,omitempty"`
}

// PlanPolicy says which pull requests are planned without being asked.
type PlanPolicy struct {
	Drafts bool
	Forks  string   // "never" or "on-command"
	Paths  []string // globs; empty means every path
	// TrustedBots are lower-case logins that are planned even as bots or first-time authors.
	TrustedBots []string
}

// Env is one environment, with defaults filled in. Branch is empty only without ci.green and a known default branch,
// and then matches any target branch.
type Env struct {
	Name            string `json:"name"`
	Branch          string `json:"branch"`
	ApplyOnMerge    bool   `json:"applyOnMerge"`
	WaveGate        string `json:"waveGate"` // empty: waves are not gated
	Gate            string `json:"gate"`
	RequireReview   bool   `json:"requireReview"`
	Execution       string `json:"execution"` // "server" or "ci"
	BlockMerge      bool   `json:"blockMerge"`
	ApproveOnReview bool   `json:"approveOnReview"`
	// Approvers is who may approve: principals ("github:alice") and teams
	// ("github:@org/team"), lower-case. Nil is anyone with write permission.
	Approvers []string `json:"approvers"`
	// AlsoApprovers are further lists that an approver must be on too. They come from earlier declarations that are still
	// in force.
	AlsoApprovers [][]string              `json:"alsoApprovers"`
	MinApprovals  int                     `json:"minApprovals"`
	Vars          map[string]digest.Value `json:"vars"` // what $env.<name> reads
	Line          int                     `json:"line"`
	// Components lists the names or globs of the environment's components. Nil means all.
	Components []string `json:"components,omitempty"`
	// ByRoot is "applyBy": "root", under which roots advance separately.
	ByRoot bool `json:"byRoot,omitempty"`
	// After names the environments that must apply each change first. Wait is how long this one then waits before it
	// applies the change.
	After EnvNames      `json:"after,omitempty"`
	Wait  time.Duration `json:"wait,omitempty"`
	// MergeApproves is "minApprovals": 0, under which merging a pull request approves its plan. Without it, a MinApprovals
	// of 0 means 1.
	MergeApproves bool `json:"mergeApproves,omitempty"`
	// DeclaredAt is the commit of the declaration that has the environment's policies and owner rules.
	DeclaredAt string `json:"declaredAt,omitempty"`
	// OnServer reports that a server decides the environment's gates. There, adding a signing key lets someone approve who
	// could not before.
	OnServer bool `json:"onServer,omitempty"`
	// Rules are the declared owner rules and policies. A gate decides by a Rulebook, which also has earlier ones that are
	// still in force.
	Rules []Rule `json:"-"`
	// DeclaredIn is the name of the declaration's file. It is lost when an environment is stored.
	DeclaredIn string `json:"-"`
	// Combined is the same in every environment of a declaration.
	Combined Combined `json:"-"`
	// Central are the central rules that apply here. The other fields already include what they require.
	Central []CentralRule `json:"central,omitempty"`
}
