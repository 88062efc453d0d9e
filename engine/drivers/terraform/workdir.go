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

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/providers"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// workdir is one target opened for a few runs of the tool: its directory is
// locked and it has a scratch directory.
type workdir struct {
	d       *Driver
	t       engine.Target
	tree    *os.Root // the worktree: nothing of it is reached through links out
	base    *os.Root // what is read of it beyond the target's own directories
	rel     string   // the root's directory, relative to the worktree
	dir     string   // the same, absolute
	scratch string   // a directory for the runs' own files
	private *os.Root // the scratch directory, whatever its path leads to later
	runDir  *os.Root
	env     []string
	unlock  func()
	more    []string // further directories that its runs may write to
	secrets []string // further values masked in what its runs say
	masker  masker

	engine       string // name and version of the root's binary
	config       rootconfig.Root
	readable     []string // programs, and files that input variables name
	files        exec.CredentialFiles
	temp         *exec.TempDir // the scratch directory
	fixed        *fixedPath
	maySpare     bool               // see planIn
	pins         providers.Lock     // the selected providers with their checksums; nil before init
	committed    providers.Lock     // the repository's lock file
	linked       providers.Packages // the cached packages that the directory may use
	proxied      proxies            // what the last command had in their place
	types        usedTypes          // of the saved plan
	lockText     []byte             // the working copy of the lock file
	stepVars     string             // text of the step's variable file
	earlyVars    []string           // variable flags for commands other than plan
	generated    []plans.Download   // the configuration that hooks wrote
	warnings     []warning
	handover     handover // from the plan, when applying
	remotes      remoteStates
	reuse        *reuser // nil unless the plan shares its refresh
	unit         *unit   // nil unless the root is a Terragrunt unit
	defaultTofu  bool    // only the operator's default chose OpenTofu
	grouped      bool    // a member of a group
	newWorkspace bool    // the backend does not have the workspace yet
	// writesStates lets its runs change Config.Writable. Only what follows an approval sets it, and only
	// after opening, so that hooks have the same rights in an apply as in its plan.
	writesStates bool
}

// open validates the target. The caller must close the workdir.
func (d *Driver) open(ctx context.Context, t engine.Target) (*workdir, error) {
	return d.openWith(ctx, t, "")
}

// openWith is open with the engine of a saved plan.
func (d *Driver) openWith(ctx context.Context, t engine.Target, planned string) (*workdir, error) {
	return d.openFor(ctx, engine.Planned{Target: t, Engine: planned}, nil)
}

// openFor opens the target of a plan that is to be made or applied. sink gets the output of hooks.
func (d *Driver) openFor(ctx context.Context, p engine.Planned, sink engine.Sink) (*workdir, error) {
	return (&workdir{d: d, t: p.Target}).openFor(ctx, p, sink)
}

func (w *workdir) openFor(ctx context.Context, p engine.Planned, sink engine.Sink) (*workdir, error) {
	d, t := w.d, w.t
	w.files = w.newFiles()
	for _, secret := range t.Secrets {
		w.secrets = append(w.secrets, textsIn(secret)...)
	}
	w.addSecrets(repeatsFor(t))
	if err := w.locate(); err != nil {
		w.close()
		return nil, err
	}
	unlock, err := d.dirs.lock(ctx, w.dir)
	if err != nil {
		w.close()
		return nil, fmt.Errorf("waiting for the directory of root %s: %w", t.Root.Name, err)
	}
	w.unlock = unlock
	if err := w.prepare(ctx, p, sink); err != nil {
		w.close()
		return nil, err
	}
	return w, nil
}

// locate finds the root's directory and its var files inside the worktree.
func (w *workdir) locate() error {
	root := w.t.Root
	tree, err := os.OpenRoot(w.t.Worktree)
	if err != nil {
		return fmt.Errorf("opening the checkout of root %s: %w", root.Name, err)
	}
	w.tree = tree
	if w.base, err = os.OpenRoot(cmp.Or(w.t.Base, w.t.Worktree)); err != nil {
		return fmt.Errorf("opening the checkout of root %s: %w", root.Name, err)
	}
	if w.rel, err = filepath.Rel(w.t.Worktree, filepath.Join(w.t.ProjectDir, filepath.FromSlash(root.Dir))); err != nil {
		return fmt.Errorf("finding the directory of root %s: %w", root.Name, err)
	}
	w.dir = filepath.Join(w.t.Worktree, w.rel)
	if w.t.Stack != "" || root.Hooks.Any() { // they may generate the whole root
		_ = makeDirs(tree, w.rel) // a failure is reported below
	}
	info, err := tree.Stat(w.rel)
	if err != nil || !info.IsDir() {
		return engine.Tell(fmt.Errorf("%s:%d: the directory %q of root %s is not a directory of the checkout; correct \"dir\", or delete the root's entry to remove it", root.File, root.Line, root.Dir, root.Name))
	}
	if root.Hooks.Any() { // they may write the var files
		return nil
	}
	return w.checkVarFiles()
}

func (w *workdir) checkVarFiles() error {
	root := w.t.Root
	for _, file := range root.VarFiles {
		if _, err := w.base.Stat(filepath.Join(w.rel, filepath.FromSlash(file))); err != nil || filepath.IsAbs(file) {
			return engine.Tell(fmt.Errorf("%s:%d: the var file %q of root %s is not in the checkout; correct \"varFiles\"", root.File, root.Line, file, root.Name))
		}
	}
	return nil
}

// Much of a run's time is garbage collection. The soft limit bounds the memory that
// collecting less often costs. An operator's own values come later and win.
var collector = []string{"GOGC=400", "GOMEMLIMIT=2GiB"}

func (w *workdir) prepare(ctx context.Context, p engine.Planned, sink engine.Sink) error {
	fail := func(err error) error { return fmt.Errorf("preparing root %s: %w", w.t.Root.Name, err) }
	if err := checkPairs(w.d.cfg.Env); err != nil {
		return engine.Tell(fail(err))
	}
	if err := checkPairs(w.t.Credentials); err != nil {
		return engine.Tell(fail(err))
	}
	if err := w.openDirs(); err != nil {
		return fail(err)
	}
	if err := w.chooseBinary(ctx, p.Engine); err != nil {
		return err
	}
	w.env = exec.BaseEnv(filepath.Join(w.scratch, "home"), filepath.Join(w.scratch, "tmp"),
		"TF_CLI_CONFIG_FILE="+filepath.Join(w.scratch, cliConfigFile), "TF_IN_AUTOMATION=1", "TF_INPUT=0", "CHECKPOINT_DISABLE=1")
	w.env = append(w.env, collector...)
	w.addPrograms()
	if w.t.Root.Workspace != "" {
		w.env = append(w.env, "TF_WORKSPACE="+w.t.Root.Workspace)
	}
	if err := w.addEnv(slices.Concat(w.d.cfg.Env, w.t.Credentials)); err != nil {
		return err
	}
	if err := cmp.Or(w.addRootEnv(), w.writeProfiles()); err != nil {
		return err
	}
	unit := w.t.Root.File != composeDir && (w.t.Stack != "" || isUnit(w.base.FS(), filepath.ToSlash(w.rel)))
	if unit || w.t.Git != nil { // get_repo_root needs a repository
		if err := w.writeGitDir(); err != nil {
			return fail(err)
		}
	}
	if err := w.runHooks(ctx, p, unit, sink); err != nil {
		return err
	}
	if unit {
		return w.enterUnit(ctx, p.Engine != "")
	}
	return w.readConfig()
}

// readConfig refuses a directory that is not a root, and masks its secret variables.
func (w *workdir) readConfig() error {
	root := w.t.Root
	if root.File == composeDir { // generated later
		return nil
	}
	for _, name := range []string{"terragrunt.hcl.json", "terragrunt.stack.hcl"} {
		if _, err := w.base.Lstat(filepath.Join(w.rel, name)); err == nil && w.unit == nil {
			return engine.Tell(fmt.Errorf("%s:%d: root %s uses %s, which chant does not support as a root; point \"dir\" at a unit with a terragrunt.hcl, or at one that the stack generates", root.File, root.Line, root.Name, filepath.Join(w.rel, name)))
		}
	}
	w.config = rootconfig.Read(w.base.FS(), filepath.ToSlash(w.rel), w.d.planner, w.varFiles(), w.env)
	if w.config.OverLimit != "" {
		return engine.Tell(errors.New(w.config.OverLimit))
	}
	if w.config.Files == 0 {
		return engine.Tell(fmt.Errorf("%s:%d: the directory %q of root %s has no configuration files that %s reads; correct \"dir\"", root.File, root.Line, root.Dir, root.Name, w.d.planner))
	}
	w.addSecrets(w.config.Secrets)
	for name, value := range w.t.Vars {
		if w.config.Variables[name].Secret() {
			w.addSecrets(scalarsIn(value))
		}
	}
	if w.rereadsVariables() && w.config.Early || len(w.config.Const) > 0 {
		flags, _ := w.variables() // the plan reports a wrong one
		w.earlyVars = append(w.earlyVars, flags...)
	}
	return nil
}

// openDirs makes the run's and the scratch directory and holds on to both
// before any code of a checkout runs.
func (w *workdir) openDirs() error {
	// Others may pass through, for isolation by user, but not look in.
	err := os.MkdirAll(w.t.RunDir, 0o711) //nolint:gosec // a directory
	if err != nil {
		return err
	}
	if w.runDir, err = os.OpenRoot(w.t.RunDir); err != nil {
		return err
	}
	if w.temp, err = exec.NewTempDir(w.d.cfg.TempDir, "run"); err != nil {
		return err
	}
	if w.scratch, err = filepath.EvalSymlinks(w.temp.Path); err != nil {
		return err
	}
	if w.private, err = os.OpenRoot(w.scratch); err != nil {
		return err
	}
	return errors.Join(w.private.Mkdir("home", 0o700), w.private.Mkdir("tmp", 0o700), w.offer(nil))
}

const cliConfigFile = "cli.tfrc"

func (w *workdir) close() {
	inUse := w.scratch == ""
	if len(w.lockText) > 0 && !inUse {
		_ = w.writeLock(w.pins.Text(nil)) // the next run in this directory needs the checksums
	}
	if w.fixed != nil {
		w.fixed.release(inUse)
	}
	if w.unlock != nil {
		w.unlock()
	}
	if !inUse {
		w.temp.Remove()
		w.files.Remove()
	}
	for _, dir := range []*os.Root{w.tree, w.base, w.private, w.runDir} {
		if dir != nil {
			_ = dir.Close()
		}
	}
}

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
func (w *workdir) command(c call) (exec.Cmd, error) {
	cmd := exec.Cmd{Args: append([]string{w.d.binary}, w.withEarlyVariables(c.args)...), Dir: w.dir, Env: slices.Clone(w.env)}
	rel := w.rel
	if w.needsTerragrunt(c) {
		if err := w.throughTerragrunt(&cmd); err != nil {
			return exec.Cmd{}, fmt.Errorf("preparing root %s: %w", w.t.Root.Name, err)
		}
		rel = w.unit.rel
	} else if c.args[0] == "stack" {
		cmd.Args[0], cmd.Dir, cmd.Env, rel = w.unit.terragrunt, filepath.Join(w.t.Worktree, w.t.Stack), slices.Clone(w.unit.env), w.t.Stack
	}
	if c.hook != "" {
		cmd.Args, cmd.Env = c.args, append(cmd.Env, w.hookEnv()...)
	}
	switch {
	case c.exact:
	case c.json:
		cmd.Scrub = documentSecrets(w.t.Credentials)
	default:
		cmd.Scrub = w.maskedValues()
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
	programs, err := w.useProxies(c.proxies)
	if err != nil {
		return exec.Cmd{}, fmt.Errorf("linking the providers of root %s: %w", w.t.Root.Name, err)
	}
	cfg := w.d.cfg
	view := exec.View{
		ReadWrite: append(append(w.own(), w.scratch), w.more...),
		ReadOnly:  slices.Concat([]string{w.d.binary}, programs, c.reads, w.readable),
		Shared:    cfg.Writable, SharedReadOnly: !w.writesStates,
		Limits: cfg.Limits, Detached: c.detached,
	}
	if w.t.Base != "" {
		view.Base = exec.Mount{From: w.t.Base, At: w.t.Worktree}
	}
	view.ReadOnly = append(view.ReadOnly, cfg.ReadOnly...)
	for _, dir := range []string{cfg.CacheDir, cfg.Mirror} {
		if dir != "" {
			view.ReadOnly = append(view.ReadOnly, dir)
		}
	}
	w.showFixed(&cmd, &view, rel)
	cmd, err = w.files.Wrap(cmd, view)
	if err != nil {
		return exec.Cmd{}, fmt.Errorf("isolating root %s: %w", w.t.Root.Name, err)
	}
	cmd.TempDirs = append(cmd.TempDirs, w.temp)
	return cmd, nil
}

// own are the directories of the worktree that its code may write to.
func (w *workdir) own() []string {
	if w.t.Base == "" {
		return []string{w.t.Worktree}
	}
	own := make([]string, 0, len(w.t.Own))
	for _, dir := range w.t.Own {
		own = append(own, filepath.Join(w.t.Worktree, filepath.FromSlash(dir)))
	}
	return own
}

// run runs the tool once in a slot of the pool. The exit code is the caller's
// to judge.
func (w *workdir) run(ctx context.Context, c call) (exec.Result, error) {
	cmd, err := w.command(c)
	if err != nil {
		return exec.Result{}, err
	}
	var res exec.Result
	err = w.d.cfg.Pool.Do(ctx, func() error {
		res, err = exec.Run(ctx, cmd)
		return err
	})
	if err != nil {
		return res, fmt.Errorf("%s of root %s: %w", w.name(c), w.t.Root.Name, err)
	}
	return res, nil
}

// succeed is run for a call that must exit with 0.
func (w *workdir) succeed(ctx context.Context, c call) (exec.Result, error) {
	res, err := w.run(ctx, c)
	if err == nil && res.ExitCode != 0 {
		err = w.failure(c, res)
	}
	return res, err
}

// readOnly is what the system says of a write outside a member's own directories.
const readOnly = "read-only file system"

const statesAreReadOnly = "Plans and hooks can only read the directories of writablePaths and --writable. " +
	"Write to $TMPDIR or the root's directory, or move the write to a resource or a command step."

// wasDeniedStates reports whether an error is about a write to Config.Writable that the sandbox refused.
func (w *workdir) wasDeniedStates(text string) bool {
	denied := says(text, readOnly) || says(text, "permission denied")
	named := slices.ContainsFunc(w.d.cfg.Writable, func(dir string) bool { return strings.Contains(text, dir) })
	return denied && named && !w.writesStates
}

// failure is a run that did not exit as wanted, in the tool's own words. Where
// the checkout and the scratch directory are is nobody's business.
func (w *workdir) failure(c call, res exec.Result) error {
	res.Stderr = []byte(w.mask(string(withoutState(res.Stderr))))
	if w.name(c) == w.d.planner+" init" {
		res.Stderr = w.withCheckoutPaths(res.Stderr)
	}
	err := res.Err(w.name(c))
	// Without who holds it, it is a backend that gives nobody the lock.
	if text := err.Error(); says(text, "acquiring the state lock") && says(text, "lock info:") {
		err = fmt.Errorf("its state is locked by another process, so this run did not start; try again later. An interrupted apply can leave its lock: release that with the comment `%s` or with %s force-unlock: %w", unlockComment(w.t, lockIDIn(text)), w.d.planner, err)
	}
	err = fmt.Errorf("root %s: %w", w.t.Root.Name, err)
	text := w.explainHCP(w.withoutPaths(err.Error()))
	if w.wasDeniedStates(text) {
		text = report.WithAdvice(text, statesAreReadOnly)
	} else if w.t.Base != "" && says(text, readOnly) {
		text = report.WithAdvice(text, fmt.Sprintf(`In the checkout, code of root %s may write below %s only: its own directory and those of the local modules it calls. To write elsewhere, name that path with "../" in its configuration.`, w.t.Root.Name, strings.Join(w.t.Own, ", ")))
	}
	if res.ExitCode == killedCode+int(syscall.SIGKILL) {
		text = report.WithAdvice(text, ifKilled)
	}
	if advice, applies := socketAdvice(text, w.fixed.tmp()); applies {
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

func (w *workdir) withoutPaths(text string) string {
	if w.unit != nil {
		text = cachePath.ReplaceAllString(text, "")
	}
	for _, dir := range []string{w.t.Worktree, w.scratch, w.t.RunDir} {
		if dir != "" {
			text = strings.ReplaceAll(strings.ReplaceAll(text, dir+string(filepath.Separator), ""), dir, ".")
		}
	}
	return text
}

func (w *workdir) name(c call) string {
	if w.unit != nil {
		return "terragrunt " + c.args[0]
	}
	return cmp.Or(c.hook, w.d.planner+" "+c.args[0])
}

// existingBytes bounds the small files of ours and the tool's that are read
// back from a worktree.
const existingBytes = 1 << 20

// readSmall reads a small regular file of the worktree; found is false when it
// is absent.
func (w *workdir) readSmall(rel string) (data []byte, found bool, err error) {
	f, err := openRegular(w.tree, rel)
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
