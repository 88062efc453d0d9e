package project

// Config is chant.config.json or .yaml; only its terraform block is ours, keys
// of other lexicons are left alone.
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
	// Exclude has globs of paths that are no roots.
	Exclude []string
	// Rules add to Roots when they are expanded.
	Rules []RootRule
	// Expansion is nil until they are.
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
	// DependsOn lists the components that a plain root applies after.
	DependsOn []string `json:"dependsOn,omitempty"`
	// Order makes the root wait for those of a lower order in the same run. It selects nothing.
	Order int `json:"order,omitempty"`
	// Parallelism is Terraform's -parallelism for its plans and applies; 0 is the default.
	Parallelism int `json:"parallelism,omitempty"`
	// Hooks prepare the root's files. Each call of a driver then needs a fresh worktree.
	Hooks Hooks `json:"hooks,omitzero"`
	// Plain says that the root's component is implied by PlainRoots.
	Plain bool `json:"plain,omitempty"`
	// Env is the root's only environment. If it is empty, the environments' components decide.
	Env string `json:"env,omitempty"`
	// Vars is the object of a plain root's Terraform variables, or nil.
	Vars *Node `json:"-"`
	// EnvVars are set for each of the root's programs. They are not secret.
	EnvVars map[string]string `json:"envVars,omitempty"`
	// Guess lists the settings that nobody has confirmed.
	Guess  []string `json:"guess,omitempty"`
	Origin Origin   `json:"origin,omitzero"`
}
