package sandbox

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/modules"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
)

// Runner runs commands in the directory of one root. It holds a lock on that directory, and owns a scratch directory.
type Runner struct {
	Config  *Config
	Target  engine.Target
	Env     *Environment
	Secrets *SecretSet

	Binary  string // path
	Planner string // terraform, tofu or choudoufu
	Engine  string // planner and version, such as "tofu 1.9.0"
	// DefaultTofu reports that OpenTofu is used only because it is the operator's default.
	DefaultTofu bool

	Tree    *os.Root // the worktree
	Base    *os.Root // the whole checkout, if the worktree has only the root's own directories
	Rel     string   // the directory that commands run in, relative to the worktree
	Dir     string   // the same, absolute
	Scratch string   // a temporary directory for files that chant passes to commands
	Private *os.Root // the same, opened before untrusted code could replace its path
	RunDir  *os.Root // holds the saved plan, and outlives the runner

	// RootConfig is what the root's files declare. It is set by ReadConfig.
	RootConfig rootconfig.Root
	StepVars   string   // the text of the step's variable file
	EarlyVars  []string // variable flags for commands other than plan
	// Warnings are shown to the reviewer with the plan.
	Warnings []Warning

	// Wrapper is nil unless the root is a Terragrunt unit.
	Wrapper Wrapper
	// InstallProxies is called before each command. It returns the programs that the sandbox must show.
	InstallProxies func(wanted Proxies) (programs []string, err error)
	// ExtraWritable has other paths that commands may write to.
	ExtraWritable []string
	// WritesStates lets commands change Config.Writable. It is set only after an approval, and only after
	// the hooks have run, so that they have the same rights in an apply as in its plan.
	WritesStates bool
	// MaySpare lets a plan run under a second path while an apply has the root's fixed path.
	MaySpare bool

	temp   *exec.TempDir
	fixed  *fixedPath
	unlock func()
}

// Wrapper runs some of a root's commands through Terragrunt.
type Wrapper interface {
	// Dir returns the root's declared directory, relative to the worktree.
	Dir() string
	// Wrap may rewrite cmd, which would run Terraform with args. It returns the directory that cmd then
	// runs in, relative to the worktree.
	Wrap(args []string, cmd *exec.Cmd) (rel string, err error)
	// WithoutCache removes the wrapper's own directories from the paths in a message.
	WithoutCache(text string) string
}

// IsUnit reports whether Terragrunt runs the root.
func (r *Runner) IsUnit() bool { return r.Wrapper != nil }

// locate finds the root's directory and its var files inside the worktree.
func (r *Runner) locate() error {
	root := r.Target.Root
	tree, err := os.OpenRoot(r.Target.Worktree)
	if err != nil {
		return fmt.Errorf("opening the checkout of root %s: %w", root.Name, err)
	}
	r.Tree = tree
	r.Base, err = os.OpenRoot(cmp.Or(r.Target.Base, r.Target.Worktree))
	if err != nil {
		return fmt.Errorf("opening the checkout of root %s: %w", root.Name, err)
	}
	r.Rel, err = filepath.Rel(r.Target.Worktree, filepath.Join(r.Target.ProjectDir, filepath.FromSlash(root.Dir)))
	if err != nil {
		return fmt.Errorf("finding the directory of root %s: %w", root.Name, err)
	}
	r.Dir = filepath.Join(r.Target.Worktree, r.Rel)
	if r.Target.Stack != "" || root.Hooks.Any() { // a stack or a hook may generate the whole root
		_ = safefile.MakeDirs(tree, r.Rel) // a failure is reported below
	}
	info, err := tree.Stat(r.Rel)
	if err != nil || !info.IsDir() {
		return engine.Tell(fmt.Errorf("%s:%d: the directory %q of root %s is not a directory of the checkout; correct \"dir\", or delete the root's entry to remove it", root.File, root.Line, root.Dir, root.Name))
	}
	if root.Hooks.Any() { // hooks may write the var files
		return nil
	}
	return r.CheckVarFiles()
}

// CheckVarFiles fails if one of the root's var files is not in the checkout.
func (r *Runner) CheckVarFiles() error {
	root := r.Target.Root
	for _, file := range root.VarFiles {
		if _, err := r.Base.Stat(filepath.Join(r.Rel, filepath.FromSlash(file))); err != nil || filepath.IsAbs(file) {
			return engine.Tell(fmt.Errorf("%s:%d: the var file %q of root %s is not in the checkout; correct \"varFiles\"", root.File, root.Line, file, root.Name))
		}
	}
	return nil
}

// openDirs creates the run directory and the scratch directory. It opens both before any code of the checkout
// runs.
func (r *Runner) openDirs() error {
	// A sandbox that switches users must reach files inside, but may not list them.
	err := os.MkdirAll(r.Target.RunDir, 0o711) //nolint:gosec // a directory
	if err != nil {
		return err
	}
	r.RunDir, err = os.OpenRoot(r.Target.RunDir)
	if err != nil {
		return err
	}
	r.temp, err = exec.NewTempDir(r.Config.TempDir, "run")
	if err != nil {
		return err
	}
	r.Scratch, err = filepath.EvalSymlinks(r.temp.Path)
	if err != nil {
		return err
	}
	r.Private, err = os.OpenRoot(r.Scratch)
	if err != nil {
		return err
	}
	return errors.Join(r.Private.Mkdir("home", 0o700), r.Private.Mkdir("tmp", 0o700), safefile.Replace(r.Private, CLIConfigFile, CLIConfig(r.Config.Mirror, "", nil)))
}

// buildEnv gives commands chant's variables, the operator's, the credentials and the root's own, in that order.
func (r *Runner) buildEnv() error {
	pairs := exec.BaseEnv(filepath.Join(r.Scratch, "home"), filepath.Join(r.Scratch, "tmp"),
		"TF_CLI_CONFIG_FILE="+filepath.Join(r.Scratch, CLIConfigFile), "TF_IN_AUTOMATION=1", "TF_INPUT=0", "CHECKPOINT_DISABLE=1")
	r.Env = NewEnvironment(r.Config, r.Target, r.Private, pairs)
	if workspace := r.Target.Root.Workspace; workspace != "" {
		r.Env.Pairs = append(r.Env.Pairs, "TF_WORKSPACE="+workspace)
	}
	if err := r.Env.Add(slices.Concat(r.Config.Env, r.Target.Credentials)); err != nil {
		return err
	}
	return cmp.Or(r.Env.addRootEnv(), r.Env.writeProfiles())
}

// ReadConfig refuses a directory that is not a root, and masks its secret variables.
func (r *Runner) ReadConfig() error {
	root := r.Target.Root
	if root.File == layout.ComposeDir { // a group's root has no files yet
		return nil
	}
	for _, name := range []string{"terragrunt.hcl.json", "terragrunt.stack.hcl"} {
		if _, err := r.Base.Lstat(filepath.Join(r.Rel, name)); err == nil && !r.IsUnit() {
			return engine.Tell(fmt.Errorf("%s:%d: root %s uses %s, which chant does not support as a root; point \"dir\" at a unit with a terragrunt.hcl, or at one that the stack generates", root.File, root.Line, root.Name, filepath.Join(r.Rel, name)))
		}
	}
	r.RootConfig = rootconfig.Read(r.Base.FS(), filepath.ToSlash(r.Rel), r.Planner, r.VarFiles(), r.Env.Pairs)
	if r.RootConfig.OverLimit != "" {
		return engine.Tell(errors.New(r.RootConfig.OverLimit))
	}
	if r.RootConfig.Files == 0 {
		return engine.Tell(fmt.Errorf("%s:%d: the directory %q of root %s has no configuration files that %s reads; correct \"dir\"", root.File, root.Line, root.Dir, root.Name, r.Planner))
	}
	r.Secrets.Add(r.RootConfig.Secrets)
	for name, value := range r.Target.Vars {
		if r.RootConfig.Variables[name].Secret() {
			r.Secrets.Add(tfjson.Scalars(value))
		}
	}
	evaluatesEarly := r.RereadsVariables() && r.RootConfig.Early
	if evaluatesEarly || len(r.RootConfig.Const) > 0 {
		flags, _ := r.VariableFlags() // the plan reports an invalid variable
		r.EarlyVars = append(r.EarlyVars, flags...)
	}
	return nil
}

// Modules returns a reader of the modules that init has installed.
func (r *Runner) Modules() modules.Installed {
	return modules.Installed{Tree: r.Tree, Base: r.Base, Rel: r.Rel, Planner: r.Planner, RootName: r.Target.Root.Name}
}

// InDefaultWorkspace reports whether the root uses Terraform's default workspace.
func (r *Runner) InDefaultWorkspace() bool {
	return r.Target.Root.Workspace == "" || r.Target.Root.Workspace == "default"
}

// RealDataDir returns the root's .terraform directory relative to the worktree, with links resolved.
func (r *Runner) RealDataDir() string {
	top, err1 := filepath.EvalSymlinks(r.Target.Worktree)
	dir, err2 := filepath.EvalSymlinks(r.Dir)
	rel, err3 := filepath.Rel(top, dir)
	if errors.Join(err1, err2, err3) != nil {
		rel = r.Rel
	}
	return path.Join(rel, layout.DataDir)
}

// IsDiscarded reports whether an absolute path leads into the run's checkout.
func (r *Runner) IsDiscarded(path string) bool {
	inFixedPath := r.fixed != nil && safefile.Within(r.fixed.dir, path)
	return inFixedPath || safefile.Within(r.Target.Worktree, path)
}

// Abandon leaves the scratch directory to a command that is still running.
func (r *Runner) Abandon() { r.Scratch = "" }

// InUse reports whether Abandon was called.
func (r *Runner) InUse() bool { return r.Scratch == "" }

// Close unlocks the root's directory, and removes the temporary files unless a command still uses them.
func (r *Runner) Close() {
	if r.fixed != nil {
		r.fixed.release(r.InUse())
	}
	if r.unlock != nil {
		r.unlock()
	}
	if !r.InUse() {
		r.temp.Remove()
		if r.Env != nil {
			r.Env.Files.Remove()
		}
	}
	for _, dir := range []*os.Root{r.Tree, r.Base, r.Private, r.RunDir} {
		if dir != nil {
			_ = dir.Close()
		}
	}
}
