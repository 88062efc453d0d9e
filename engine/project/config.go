package project

// Config is chant.config.json or .yaml. Only its terraform block is read. Other keys belong to other tools.
type Config struct {
	Terraform *Terraform // nil when not declared
	File      string
}

// Terraform is the terraform block.
type Terraform struct {
	Binary         string // terraform, tofu or choudoufu
	CallModuleType string // local or none
	Compose        string // auto or off
	Roots          map[string]Root
	// PlainRoots gives each root that no component deploys a component of the same name.
	PlainRoots bool
	// Abandon lists removed roots whose resources stay in place.
	Abandon []string
	// Exclude has globs of paths that must not be taken for roots.
	Exclude []string
	// Rules are the root rules: patterns that Config.Expand turns into further Roots.
	Rules []RootRule
	// Expansion is nil until Config.Expand has run.
	Expansion *Expansion
}

// Root is one terraform root. Dir is relative to the project; var files are
// relative to Dir, in order.
type Root struct {
	Name          string            `json:"name"`
	Dir           string            `json:"dir"`
	Workspace     string            `json:"workspace"`
	VarFiles      []string          `json:"varFiles"`
	BackendConfig map[string]string `json:"backendConfig"`
	Delete        string            `json:"delete"` // never, owned-only or gated; choudoufu only
	Estate        string            `json:"estate"` // choudoufu only
	File          string            `json:"file"`
	Line          int               `json:"line"`

	// Binary is terraform or tofu; empty means the project's.
	Binary string `json:"binary,omitempty"`
	// Version is an exact version of the binary; empty leaves it to the root's files.
	Version string `json:"version,omitempty"`
	// Watch lists globs of further inputs, relative to the project.
	Watch []string `json:"watch,omitempty"`
	// Volatile lists globs of attributes and outputs that differ in every plan.
	Volatile []string `json:"volatile,omitempty"`
	// BackendFiles are relative to Dir. Loading merges them into BackendConfig.
	BackendFiles []string `json:"backendFiles,omitempty"`
	// DependsOn lists the components that this root applies after, if it has no component file.
	DependsOn []string `json:"dependsOn,omitempty"`
	// Order makes the root wait for the roots with a lower Order in the same run. Unlike DependsOn, it adds no root to a
	// plan.
	Order int `json:"order,omitempty"`
	// Parallelism is Terraform's -parallelism for its plans and applies; 0 is the default.
	Parallelism int `json:"parallelism,omitempty"`
	// Hooks prepare the root's files. Each call of a driver then needs a fresh worktree.
	Hooks Hooks `json:"hooks,omitzero"`
	// Plain reports that the root has no component file, and gets an implied component.
	Plain bool `json:"plain,omitempty"`
	// Env is the root's only environment. If it is empty, the environments' components decide.
	Env string `json:"env,omitempty"`
	// Vars is the object with the Terraform variables of a root without a component file, or nil.
	Vars *Node `json:"-"`
	// EnvVars are set for each of the root's programs. They are not secret.
	EnvVars map[string]string `json:"envVars,omitempty"`
	// Guess lists the settings that `chant init` guessed, and that nobody has confirmed yet.
	Guess  []string `json:"guess,omitempty"`
	Origin Origin   `json:"origin,omitzero"`
}
