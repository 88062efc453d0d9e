package terraform

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/versions"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// sandboxConfig has the settings of terraform.Config that decide how a command runs. They are described there.
type sandboxConfig struct {
	Wall   exec.Wall
	Pool   *exec.Pool
	Limits exec.Limits

	Scope, ProjectBinary string
	StateDir, TempDir    string
	CacheDir, Mirror     string
	Private              []string
	ReadOnly, Writable   []string

	Env           []string
	Path          string
	PolicyNetwork bool

	LockTimeout, ApplyGrace time.Duration
}

// parallel is the number of roots to work on at once, or 0 for no limit. While the command of one root
// runs, another can prepare its files or read its plan.
func (c *sandboxConfig) parallel() int { return 2 * c.Pool.Size() }

// host opens the directories of roots on this machine. It is safe for concurrent use.
type host struct {
	config   *sandboxConfig
	versions *versions.Chooser
	dirs     *keyedLock
}

func newHost(cfg *sandboxConfig, binaries *versions.Chooser) host {
	return host{config: cfg, versions: binaries, dirs: &keyedLock{}}
}

// withoutPool returns a host whose commands do not wait for a slot.
func (h host) withoutPool() host {
	cfg := *h.config
	cfg.Pool = nil
	h.config = &cfg
	return h
}

// runner runs commands in the directory of one root. It holds a lock on that directory, and owns a scratch directory.
type runner struct {
	cfg     *sandboxConfig
	target  engine.Target
	env     *environment
	secrets *secretSet

	binary  string // path
	planner string // terraform, tofu or choudoufu
	engine  string // planner and version, such as "tofu 1.9.0"
	// defaultTofu reports that OpenTofu is used only because it is the operator's default.
	defaultTofu bool

	tree    *os.Root // the worktree
	base    *os.Root // the whole checkout, if the worktree has only the root's own directories
	rel     string   // the directory that commands run in, relative to the worktree
	dir     string   // the same, absolute
	scratch string   // a temporary directory for files that chant passes to commands
	private *os.Root // the same, opened before untrusted code could replace its path
	runDir  *os.Root // holds the saved plan, and outlives the runner

	// config is what the root's files declare. It is set by readConfig.
	config    rootconfig.Root
	stepVars  string   // the text of the step's variable file
	earlyVars []string // variable flags for commands other than plan
	// warnings are shown to the reviewer with the plan.
	warnings []warning

	// wrapper is nil unless the root is a Terragrunt unit.
	wrapper commandWrapper
	// installProxies is called before each command. It returns the programs that the sandbox must show.
	installProxies func(wanted proxies) (programs []string, err error)
	// more are other paths that commands may write to.
	more []string
	// writesStates lets commands change Config.Writable. It is set only after an approval, and only after
	// the hooks have run, so that they have the same rights in an apply as in its plan.
	writesStates bool
	// maySpare lets a plan run under a second path while an apply has the root's fixed path.
	maySpare bool

	temp   *exec.TempDir
	fixed  *fixedPath
	unlock func()
}

// commandWrapper runs some of a root's commands through Terragrunt.
type commandWrapper interface {
	// dir returns the root's declared directory, relative to the worktree.
	dir() string
	// wrap may rewrite cmd, which would run Terraform with args. It returns the directory that cmd then
	// runs in, relative to the worktree.
	wrap(args []string, cmd *exec.Cmd) (rel string, err error)
	// withoutCache removes the wrapper's own directories from the paths in a message.
	withoutCache(text string) string
}

// isUnit reports whether Terragrunt runs the root.
func (r *runner) isUnit() bool { return r.wrapper != nil }

// open locks a root's directory and prepares the environment of its commands. planned is the engine of a saved
// plan, or empty. The caller must close the runner.
func (h host) open(ctx context.Context, t engine.Target, planned string) (*runner, error) {
	r := &runner{cfg: h.config, target: t, secrets: newSecretSet(h.config, t)}
	for _, secret := range t.Secrets {
		r.secrets.values = append(r.secrets.values, textsIn(secret)...)
	}
	r.secrets.add(repeatsFor(t))
	if err := h.prepare(ctx, r, planned); err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

func (h host) prepare(ctx context.Context, r *runner, planned string) error {
	if err := r.locate(); err != nil {
		return err
	}
	unlock, err := h.dirs.lock(ctx, r.dir)
	if err != nil {
		return fmt.Errorf("waiting for the directory of root %s: %w", r.target.Root.Name, err)
	}
	r.unlock = unlock
	if err := cmp.Or(checkPairs(r.cfg.Env), checkPairs(r.target.Credentials)); err != nil {
		return engine.Tell(fmt.Errorf("preparing root %s: %w", r.target.Root.Name, err))
	}
	if err := r.openDirs(); err != nil {
		return fmt.Errorf("preparing root %s: %w", r.target.Root.Name, err)
	}
	if err := r.chooseBinary(ctx, h.versions, planned); err != nil {
		return err
	}
	return r.buildEnv()
}

// buildEnv gives commands chant's variables, the operator's, the credentials and the root's own, in that order.
func (r *runner) buildEnv() error {
	pairs := exec.BaseEnv(filepath.Join(r.scratch, "home"), filepath.Join(r.scratch, "tmp"),
		"TF_CLI_CONFIG_FILE="+filepath.Join(r.scratch, cliConfigFile), "TF_IN_AUTOMATION=1", "TF_INPUT=0", "CHECKPOINT_DISABLE=1")
	r.env = newEnvironment(r.cfg, r.target, r.private, pairs)
	if workspace := r.target.Root.Workspace; workspace != "" {
		r.env.pairs = append(r.env.pairs, "TF_WORKSPACE="+workspace)
	}
	if err := r.env.addEnv(slices.Concat(r.cfg.Env, r.target.Credentials)); err != nil {
		return err
	}
	return cmp.Or(r.env.addRootEnv(), r.env.writeProfiles())
}

// modules returns a reader of the modules that init has installed.
func (r *runner) modules() installedModules {
	return installedModules{tree: r.tree, base: r.base, rel: r.rel, planner: r.planner, rootName: r.target.Root.Name}
}

// abandon leaves the scratch directory to a command that is still running.
func (r *runner) abandon() { r.scratch = "" }

// inUse reports whether abandon was called.
func (r *runner) inUse() bool { return r.scratch == "" }

// close unlocks the root's directory, and removes the temporary files unless a command still uses them.
func (r *runner) close() {
	if r.fixed != nil {
		r.fixed.release(r.inUse())
	}
	if r.unlock != nil {
		r.unlock()
	}
	if !r.inUse() {
		r.temp.Remove()
		if r.env != nil {
			r.env.files.Remove()
		}
	}
	for _, dir := range []*os.Root{r.tree, r.base, r.private, r.runDir} {
		if dir != nil {
			_ = dir.Close()
		}
	}
}

// opener opens the working directories of one driver. It is safe for concurrent use.
type opener struct {
	host      host
	providers installerConfig
	// planner is that of the default binary.
	planner string
}

// store returns this machine's unpushed states.
func (o *opener) store() stateStore {
	return stateStore{dir: o.host.config.StateDir, scope: o.host.config.Scope, planner: o.planner}
}

// workdir is the open directory of one root, with the parts that work in it.
type workdir struct {
	opener    *opener
	tf        *runner
	providers *installer
	backend   *stateBackend
	remotes   *remoteReader
	planner   *planner
	handover  *handoverFiles

	unit  *unit   // nil unless the root is a Terragrunt unit
	reuse *reuser // nil unless the plan shares its refresh
	// generated identifies the configuration that hooks wrote.
	generated []plans.Download
}

// open prepares a root's directory and runs its hooks. The caller must close the result.
func (o *opener) open(ctx context.Context, t engine.Target) (*workdir, error) {
	return o.openWith(ctx, t, "")
}

// openWith is open with the engine of a saved plan.
func (o *opener) openWith(ctx context.Context, t engine.Target, planned string) (*workdir, error) {
	return o.openFor(ctx, engine.Planned{Target: t, Engine: planned}, false, nil)
}

// openFor is open for a plan that is to be made or applied. With maySpare, it does not wait for an apply that
// has the root's fixed path. sink gets the output of hooks.
func (o *opener) openFor(ctx context.Context, p engine.Planned, maySpare bool, sink engine.Sink) (*workdir, error) {
	tf, err := o.host.open(ctx, p.Target, p.Engine)
	if err != nil {
		return nil, err
	}
	tf.maySpare = maySpare
	w := &workdir{opener: o, tf: tf, providers: newInstaller(o.providers, tf), remotes: newRemoteReader(tf)}
	w.backend = newBackend(tf, w.providers)
	w.planner = &planner{tf: tf, providers: w.providers, backend: w.backend, remotes: w.remotes}
	if err := w.generateConfig(ctx, p, sink); err != nil {
		w.close()
		return nil, err
	}
	w.handover = newHandover(tf, w.providers, w.backend, w.unit)
	return w, nil
}

// generateConfig lets hooks and Terragrunt write their files, and then reads the root's configuration.
func (w *workdir) generateConfig(ctx context.Context, p engine.Planned, sink engine.Sink) error {
	t := p.Target
	hasUnit := t.Stack != "" || isUnit(w.tf.base.FS(), filepath.ToSlash(w.tf.rel))
	hasUnit = hasUnit && t.Root.File != composeDir
	if hasUnit || t.Git != nil { // get_repo_root needs a repository
		if err := w.tf.writeGitDir(); err != nil {
			return fmt.Errorf("preparing root %s: %w", t.Root.Name, err)
		}
	}
	generated, err := runHooks(ctx, w.tf, p, hasUnit, sink)
	if err != nil {
		return err
	}
	w.generated = generated
	if hasUnit {
		w.unit, err = enterUnit(ctx, w.tf, p.Engine != "", func() []byte { return w.providers.lockText })
		if err != nil {
			return err
		}
		w.backend.unitArgs = w.unit.backendArgs
	}
	return w.tf.readConfig()
}

// close releases the directory.
func (w *workdir) close() {
	w.providers.close()
	w.tf.close()
}

// locks returns the state lock of an initialised root.
func (w *workdir) locks() locker { return locker{tf: w.tf, backend: w.backend} }

// guard returns the checks for unpushed states of an initialised root.
func (w *workdir) guard() stateGuard {
	return stateGuard{store: w.store(), tf: w.tf, backend: w.backend}
}

// store returns this machine's unpushed states, with advice that names the root's own binary.
func (w *workdir) store() stateStore {
	store := w.opener.store()
	store.planner = w.tf.planner
	return store
}

func (w *workdir) checker() checker {
	return checker{cfg: w.tf.cfg, target: w.tf.target, secrets: w.tf.secrets}
}

// locate finds the root's directory and its var files inside the worktree.
func (r *runner) locate() error {
	root := r.target.Root
	tree, err := os.OpenRoot(r.target.Worktree)
	if err != nil {
		return fmt.Errorf("opening the checkout of root %s: %w", root.Name, err)
	}
	r.tree = tree
	if r.base, err = os.OpenRoot(cmp.Or(r.target.Base, r.target.Worktree)); err != nil {
		return fmt.Errorf("opening the checkout of root %s: %w", root.Name, err)
	}
	if r.rel, err = filepath.Rel(r.target.Worktree, filepath.Join(r.target.ProjectDir, filepath.FromSlash(root.Dir))); err != nil {
		return fmt.Errorf("finding the directory of root %s: %w", root.Name, err)
	}
	r.dir = filepath.Join(r.target.Worktree, r.rel)
	if r.target.Stack != "" || root.Hooks.Any() { // they may generate the whole root
		_ = makeDirs(tree, r.rel) // a failure is reported below
	}
	info, err := tree.Stat(r.rel)
	if err != nil || !info.IsDir() {
		return engine.Tell(fmt.Errorf("%s:%d: the directory %q of root %s is not a directory of the checkout; correct \"dir\", or delete the root's entry to remove it", root.File, root.Line, root.Dir, root.Name))
	}
	if root.Hooks.Any() { // they may write the var files
		return nil
	}
	return r.checkVarFiles()
}

func (r *runner) checkVarFiles() error {
	root := r.target.Root
	for _, file := range root.VarFiles {
		if _, err := r.base.Stat(filepath.Join(r.rel, filepath.FromSlash(file))); err != nil || filepath.IsAbs(file) {
			return engine.Tell(fmt.Errorf("%s:%d: the var file %q of root %s is not in the checkout; correct \"varFiles\"", root.File, root.Line, file, root.Name))
		}
	}
	return nil
}

// Much of a run's time is garbage collection. The soft limit bounds the memory that
// collecting less often costs. An operator's own values come later and win.
var collector = []string{"GOGC=400", "GOMEMLIMIT=2GiB"}

// readConfig refuses a directory that is not a root, and masks its secret variables.
func (r *runner) readConfig() error {
	root := r.target.Root
	if root.File == composeDir { // generated later
		return nil
	}
	for _, name := range []string{"terragrunt.hcl.json", "terragrunt.stack.hcl"} {
		if _, err := r.base.Lstat(filepath.Join(r.rel, name)); err == nil && !r.isUnit() {
			return engine.Tell(fmt.Errorf("%s:%d: root %s uses %s, which chant does not support as a root; point \"dir\" at a unit with a terragrunt.hcl, or at one that the stack generates", root.File, root.Line, root.Name, filepath.Join(r.rel, name)))
		}
	}
	r.config = rootconfig.Read(r.base.FS(), filepath.ToSlash(r.rel), r.planner, r.varFiles(), r.env.pairs)
	if r.config.OverLimit != "" {
		return engine.Tell(errors.New(r.config.OverLimit))
	}
	if r.config.Files == 0 {
		return engine.Tell(fmt.Errorf("%s:%d: the directory %q of root %s has no configuration files that %s reads; correct \"dir\"", root.File, root.Line, root.Dir, root.Name, r.planner))
	}
	r.secrets.add(r.config.Secrets)
	for name, value := range r.target.Vars {
		if r.config.Variables[name].Secret() {
			r.secrets.add(scalarsIn(value))
		}
	}
	if r.rereadsVariables() && r.config.Early || len(r.config.Const) > 0 {
		flags, _ := r.variables() // the plan reports a wrong one
		r.earlyVars = append(r.earlyVars, flags...)
	}
	return nil
}

// openDirs makes the run's and the scratch directory and holds on to both
// before any code of a checkout runs.
func (r *runner) openDirs() error {
	// Others may pass through, for isolation by user, but not look in.
	err := os.MkdirAll(r.target.RunDir, 0o711) //nolint:gosec // a directory
	if err != nil {
		return err
	}
	if r.runDir, err = os.OpenRoot(r.target.RunDir); err != nil {
		return err
	}
	if r.temp, err = exec.NewTempDir(r.cfg.TempDir, "run"); err != nil {
		return err
	}
	if r.scratch, err = filepath.EvalSymlinks(r.temp.Path); err != nil {
		return err
	}
	if r.private, err = os.OpenRoot(r.scratch); err != nil {
		return err
	}
	return errors.Join(r.private.Mkdir("home", 0o700), r.private.Mkdir("tmp", 0o700), replaceFile(r.private, cliConfigFile, cliConfig(r.cfg.Mirror, "", nil)))
}

const cliConfigFile = "cli.tfrc"

// call is one run of the tool.
type call struct {
	args     []string
	sink     engine.Sink // nil: nothing is shown
	json     bool        // the output is a document: only certain secrets are masked
	exact    bool        // the output is a state: it is stored again, so nothing is masked
	reads    []string    // further readable paths
	stdin    string      // a pipe that is held open and read from
	detached bool
	proxies  proxies
	env      []string // further variables
	// noWorkspace leaves TF_WORKSPACE out.
	noWorkspace bool
	// hook names a hook, whose args start with its own program.
	hook string
}

// command builds the walled command of a call.
func (r *runner) command(c call) (exec.Cmd, error) {
	cmd := exec.Cmd{Args: append([]string{r.binary}, r.withEarlyVariables(c.args)...), Dir: r.dir, Env: slices.Clone(r.env.pairs)}
	rel := r.rel
	if r.wrapper != nil {
		var err error
		rel, err = r.wrapper.wrap(c.args, &cmd)
		if err != nil {
			return exec.Cmd{}, fmt.Errorf("preparing root %s: %w", r.target.Root.Name, err)
		}
	}
	if c.hook != "" {
		cmd.Args = c.args
	}
	switch {
	case c.exact:
	case c.json:
		cmd.Scrub = documentSecrets(r.target.Credentials)
	default:
		cmd.Scrub = r.secrets.maskedValues()
	}
	if c.stdin != "" {
		// Opened for writing too, so that it never ends by itself.
		cmd.Args = append([]string{"/bin/sh", "-c", `pipe=$1; shift; exec "$@" <>"$pipe"`, "sh", c.stdin}, cmd.Args...)
	}
	cmd.Env = append(cmd.Env, c.env...)
	if c.noWorkspace {
		cmd.Env = append(cmd.Env, "TF_WORKSPACE=")
	}
	cmd.OnLine = shownLines(c.sink)
	programs, err := r.installProxies(c.proxies)
	if err != nil {
		return exec.Cmd{}, fmt.Errorf("linking the providers of root %s: %w", r.target.Root.Name, err)
	}
	cfg := r.cfg
	view := exec.View{
		ReadWrite: append(append(r.own(), r.scratch), r.more...),
		ReadOnly:  slices.Concat([]string{r.binary}, programs, c.reads, r.env.readable),
		Shared:    cfg.Writable, SharedReadOnly: !r.writesStates,
		Limits: cfg.Limits, Detached: c.detached,
	}
	if r.target.Base != "" {
		view.Base = exec.Mount{From: r.target.Base, At: r.target.Worktree}
	}
	view.ReadOnly = append(view.ReadOnly, cfg.ReadOnly...)
	for _, dir := range []string{cfg.CacheDir, cfg.Mirror} {
		if dir != "" {
			view.ReadOnly = append(view.ReadOnly, dir)
		}
	}
	r.showFixed(&cmd, &view, rel)
	cmd, err = r.env.files.Wrap(cmd, view)
	if err != nil {
		return exec.Cmd{}, fmt.Errorf("isolating root %s: %w", r.target.Root.Name, err)
	}
	cmd.TempDirs = append(cmd.TempDirs, r.temp)
	return cmd, nil
}

// own are the directories of the worktree that its code may write to.
func (r *runner) own() []string {
	if r.target.Base == "" {
		return []string{r.target.Worktree}
	}
	own := make([]string, 0, len(r.target.Own))
	for _, dir := range r.target.Own {
		own = append(own, filepath.Join(r.target.Worktree, filepath.FromSlash(dir)))
	}
	return own
}

// run runs the tool once in a slot of the pool. The exit code is the caller's
// to judge.
func (r *runner) run(ctx context.Context, c call) (exec.Result, error) {
	cmd, err := r.command(c)
	if err != nil {
		return exec.Result{}, err
	}
	var res exec.Result
	err = r.cfg.Pool.Do(ctx, func() error {
		res, err = exec.Run(ctx, cmd)
		return err
	})
	if err != nil {
		return res, fmt.Errorf("%s of root %s: %w", r.name(c), r.target.Root.Name, err)
	}
	return res, nil
}

// succeed is run for a call that must exit with 0.
func (r *runner) succeed(ctx context.Context, c call) (exec.Result, error) {
	res, err := r.run(ctx, c)
	if err == nil && res.ExitCode != 0 {
		err = r.failure(c, res)
	}
	return res, err
}

// readOnly is what the system says of a write outside a member's own directories.
const readOnly = "read-only file system"

const statesAreReadOnly = "Plans and hooks can only read the directories of writablePaths and --writable. " +
	"Write to $TMPDIR or the root's directory, or move the write to a resource or a command step."

// wasDeniedStates reports whether an error is about a write to Config.Writable that the sandbox refused.
func (r *runner) wasDeniedStates(text string) bool {
	denied := says(text, readOnly) || says(text, "permission denied")
	named := slices.ContainsFunc(r.cfg.Writable, func(dir string) bool { return strings.Contains(text, dir) })
	return denied && named && !r.writesStates
}

// failure is a run that did not exit as wanted, in the tool's own words. Where
// the checkout and the scratch directory are is nobody's business.
func (r *runner) failure(c call, res exec.Result) error {
	res.Stderr = []byte(r.secrets.mask(string(withoutState(res.Stderr))))
	if r.name(c) == r.planner+" init" {
		res.Stderr = r.withCheckoutPaths(res.Stderr)
	}
	err := res.Err(r.name(c))
	// Without who holds it, it is a backend that gives nobody the lock.
	if text := err.Error(); says(text, "acquiring the state lock") && says(text, "lock info:") {
		err = fmt.Errorf("its state is locked by another process, so this run did not start; try again later. An interrupted apply can leave its lock: release that with the comment `%s` or with %s force-unlock: %w", unlockComment(r.target, lockIDIn(text)), r.planner, err)
	}
	err = fmt.Errorf("root %s: %w", r.target.Root.Name, err)
	text := r.explainHCP(r.withoutPaths(err.Error()))
	if r.wasDeniedStates(text) {
		text = report.WithAdvice(text, statesAreReadOnly)
	} else if r.target.Base != "" && says(text, readOnly) {
		text = report.WithAdvice(text, fmt.Sprintf(`In the checkout, code of root %s may write below %s only: its own directory and those of the local modules it calls. To write elsewhere, name that path with "../" in its configuration.`, r.target.Root.Name, strings.Join(r.target.Own, ", ")))
	}
	if res.ExitCode == killedCode+int(syscall.SIGKILL) {
		text = report.WithAdvice(text, ifKilled)
	}
	if advice, applies := socketAdvice(text, r.fixed.tmp()); applies {
		text = report.WithAdvice(text, advice)
	}
	for _, advice := range adviceFor(text) {
		text = report.WithAdvice(text, advice)
	}
	if text != err.Error() {
		err = errors.New(text)
	}
	return engine.Tell(err)
}

func (r *runner) withoutPaths(text string) string {
	if r.isUnit() {
		text = r.wrapper.withoutCache(text)
	}
	for _, dir := range []string{r.target.Worktree, r.scratch, r.target.RunDir} {
		if dir != "" {
			text = strings.ReplaceAll(strings.ReplaceAll(text, dir+string(filepath.Separator), ""), dir, ".")
		}
	}
	return text
}

func (r *runner) name(c call) string {
	if r.isUnit() {
		return "terragrunt " + c.args[0]
	}
	return cmp.Or(c.hook, r.planner+" "+c.args[0])
}

// existingBytes bounds the small files of ours and the tool's that are read
// back from a worktree.
const existingBytes = 1 << 20

// readSmall reads a small regular file of the worktree; found is false when it
// is absent.
func readSmall(tree *os.Root, rel string) (data []byte, found bool, err error) {
	f, err := openRegular(tree, rel)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	defer func() { _ = f.Close() }()
	data, err = readAtMost(f, existingBytes)
	return data, true, err
}
