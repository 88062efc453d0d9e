package terraform

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	osexec "os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// UnitsRunAlone is why a Terragrunt unit joins no group.
const UnitsRunAlone = "it is a Terragrunt unit, which Terragrunt plans and applies by itself"

// ErrExcluded is returned for a unit that Terragrunt refuses to run.
var ErrExcluded = errors.New("its Terragrunt configuration excludes it; remove the exclude block to run it")

// A unit takes two runs of Terragrunt. The first downloads the source, generates files and is
// stopped when it calls init. Its working directory is then an ordinary root, which the driver
// initialises and checks. The second run plans or applies there, with the unit's hooks.
type unit struct {
	tf *runner
	// lockFile returns the working copy of the lock file.
	lockFile func() []byte

	terragrunt  string
	rel         string   // the unit's directory, relative to the worktree
	download    string   // the copy of its source, likewise
	env         []string // for Terragrunt
	backendArgs []string
	upstream    map[string]string // output -json of dependencies, by directory
}

//go:embed terragrunt.sh
var shimScript []byte

// hookScript is the tool on PATH. Terragrunt asks for its version at every start.
const hookScript = `#!/bin/sh
[ "$*" != -version ] || exec echo "$CHANT_VERSION"
[ "$1" != workspace ] || [ -z "$TG_CTX_HOOK_NAME" ] || exec "$TG_TF_PATH" "$@"
exec "$CHANT_BINARY" "$@"
`

const (
	shimDir      = "terragrunt" // in the scratch directory
	unitCache    = ".terragrunt-cache"
	upstreamFile = "upstream.json" // in the run directory
)

// cachePath matches the part of a path that Terragrunt's cache adds.
var cachePath = regexp.MustCompile(`/\.terragrunt-cache/[\w-]+/[\w-]+`)

func isUnit(tree fs.FS, dir string) bool { return exists(tree, path.Join(dir, "terragrunt.hcl")) }

// enterUnit lets Terragrunt prepare a unit, and moves the runner to the resulting directory. saved is set for
// the apply of a saved plan.
func enterUnit(ctx context.Context, tf *runner, saved bool, lockFile func() []byte) (*unit, error) {
	u := &unit{tf: tf, lockFile: lockFile}
	if err := u.prepare(ctx, saved); err != nil {
		return nil, err
	}
	return u, nil
}

func (u *unit) prepare(ctx context.Context, saved bool) error {
	root := u.tf.target.Root
	if len(u.tf.target.Apart) > 0 {
		return engine.Tell(fmt.Errorf("%s:%d: root %s is a Terragrunt unit, which cannot deploy a separate copy for a pull request; use a declared environment", root.File, root.Line, root.Name))
	}
	program, err := osexec.LookPath("terragrunt")
	if err == nil {
		program, err = filepath.EvalSymlinks(program)
	}
	if err != nil {
		return engine.Tell(fmt.Errorf("%s:%d: root %s is a Terragrunt unit, and terragrunt is not on PATH; install version 1.0 or later", root.File, root.Line, root.Name))
	}
	if err := u.tf.fixPath(ctx); err != nil {
		return err
	}
	u.terragrunt = program
	u.rel = path.Dir(u.tf.realDataDir())
	u.tf.wrapper = u
	u.tf.env.readable = append(u.tf.env.readable, program)
	if err := errors.Join(u.writeShim(), u.writeUpstream(saved), u.prepareCheckout()); err != nil {
		return fmt.Errorf("preparing root %s: %w", root.Name, err)
	}
	if !isUnit(u.tf.tree.FS(), u.rel) {
		if _, err := u.tf.succeed(ctx, call{args: []string{"stack", "generate"}}); err != nil {
			return err
		}
	}
	if u.tf.target.SelectsWorkspace && root.Workspace == "" {
		u.env = append(u.env, "CHANT_FIND_WORKSPACE=1")
	}
	c := call{args: []string{"plan"}} // mock_outputs are often allowed for no other command
	res, err := u.tf.run(ctx, c)
	if err != nil {
		return err
	}
	args, err := u.recorded("call")
	switch {
	case errors.Is(err, fs.ErrNotExist) && res.ExitCode == 0:
		return engine.Tell(fmt.Errorf("%s:%d: root %s: %w", root.File, root.Line, root.Name, ErrExcluded))
	case errors.Is(err, fs.ErrNotExist):
		return u.tf.failure(c, res)
	case err == nil:
		err = errors.Join(u.adopt(args[0], args[1:]), u.adoptWorkspace())
	}
	if err != nil {
		return engine.Tell(fmt.Errorf("preparing root %s with Terragrunt: %w", root.Name, err))
	}
	return nil
}

func (u *unit) shimFile(name string) string { return filepath.Join(u.tf.scratch, shimDir, name) }

// writeShim installs the script that Terragrunt calls, and the real programs for hooks.
func (u *unit) writeShim() error {
	product := "OpenTofu"
	if u.tf.planner == "terraform" {
		product = "Terraform"
	}
	for i, pair := range u.tf.env.pairs {
		if dirs, ok := strings.CutPrefix(pair, "PATH="); ok {
			u.tf.env.pairs[i] = "PATH=" + u.shimFile("bin") + ":" + dirs
		}
	}
	u.tf.env.pairs = append(u.tf.env.pairs, "CHANT_BINARY="+u.tf.binary, "CHANT_VERSION="+product+" v"+strings.TrimPrefix(u.tf.engine, u.tf.planner+" "))
	u.env = append(slices.Clone(u.tf.env.pairs),
		"TG_TF_PATH="+u.shimFile(u.tf.planner), "TG_NON_INTERACTIVE=true", "TG_NO_COLOR=true", "TG_TF_FORWARD_STDOUT=true",
		"TG_LOG_LEVEL=error", "TG_LOG_CUSTOM_FORMAT=%msg(path=relative)", "TG_NO_TIPS=true",
		"TG_PROVIDER_CACHE=false", "TG_NO_AUTO_PROVIDER_CACHE_DIR=true", "TG_NO_AUTO_INIT=false",
		"CHANT_TOP="+u.tf.top(), "CHANT_UNIT="+strings.TrimSuffix("/"+u.rel, "/."))
	bin := filepath.Join(shimDir, "bin")
	return errors.Join(
		u.tf.private.MkdirAll(bin, 0o700),
		u.tf.private.WriteFile(filepath.Join(shimDir, u.tf.planner), shimScript, 0o700),
		u.tf.private.WriteFile(filepath.Join(shimDir, cliConfigFile), cliConfig(u.tf.cfg.Mirror, "", nil), 0o600),
		u.tf.private.WriteFile(filepath.Join(bin, u.tf.planner), []byte(hookScript), 0o700),
		u.tf.private.Symlink(u.terragrunt, filepath.Join(bin, "terragrunt")),
	)
}

// writeUpstream gives the shim its answers about dependencies. An apply gets those of its plan.
func (u *unit) writeUpstream(saved bool) error {
	u.upstream = map[string]string{}
	for dir, outputs := range u.tf.target.Upstream {
		all := map[string]digest.Value{}
		for name, o := range outputs {
			if !o.Type.IsAbsent() {
				all[name] = digest.ObjectOf(map[string]digest.Value{"value": o.Value, "type": o.Type})
			}
		}
		if len(all) == len(outputs) {
			u.upstream[dir] = digest.ObjectOf(all).String()
		}
	}
	if saved {
		text, err := u.tf.runDir.ReadFile(upstreamFile)
		if err == nil {
			err = json.Unmarshal(text, &u.upstream)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	var err error
	for dir, text := range u.upstream {
		dir = filepath.Join(shimDir, "upstream", dir)
		err = errors.Join(err, u.tf.private.MkdirAll(dir, 0o700), u.tf.private.WriteFile(filepath.Join(dir, "outputs.json"), []byte(text), 0o600))
	}
	return err
}

func (u *unit) saveUpstream() error {
	text, err := json.Marshal(u.upstream)
	return errors.Join(err, u.tf.runDir.WriteFile(upstreamFile, text, 0o600))
}

// prepareCheckout makes Terragrunt call init.
// The rest of an existing cache stays, because a failed apply may have left its state there.
func (u *unit) prepareCheckout() error {
	return fs.WalkDir(u.tf.tree.FS(), path.Join(u.rel, unitCache), func(name string, e fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil || e.Name() != dataDir || !e.IsDir():
			return err
		}
		if err := u.tf.tree.RemoveAll(name); err != nil {
			return err
		}
		return fs.SkipDir
	})
}

// recorded reads a list that the shim wrote.
func (u *unit) recorded(name string) ([]string, error) {
	f, err := openRegular(u.tf.private, filepath.Join(shimDir, name))
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	text, err := readAtMost(f, 16*existingBytes)
	return strings.Split(strings.TrimSuffix(string(text), "\x00"), "\x00"), err
}

var (
	// sameInit matches the options that do not change the result of init in a new directory.
	sameInit      = regexp.MustCompile(`^--?(no-color|input|lock|lock-timeout|reconfigure|compact-warnings)(=|$)`)
	variableFlag  = regexp.MustCompile(`^--?var(-file)?(=|$)`)
	workspaceName = regexp.MustCompile(`^\w[\w.-]*$`)
	roleSecrets   = []string{"AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"}
)

// adopt takes over the directory, backend settings and environment of Terragrunt's init.
func (u *unit) adopt(dir string, args []string) error {
	at := cachePath.FindStringIndex("/" + dir)
	if at == nil || path.Clean(dir) != dir || !within("/"+path.Join(u.rel, unitCache), "/"+dir) || len(args) == 0 || args[0] != "init" {
		return errors.New("it did not call init in the unit's cache; use version 1.0 or later")
	}
	u.tf.rel, u.tf.dir, u.download = dir, filepath.Join(u.tf.target.Worktree, dir), dir[:at[1]-1]
	for i, arg := range args[1:] {
		switch {
		case strings.HasPrefix(strings.TrimLeft(arg, "-"), "backend-config"), strings.TrimLeft(args[i], "-") == "backend-config":
			u.backendArgs = append(u.backendArgs, arg)
		case variableFlag.MatchString(arg), variableFlag.MatchString(args[i]) && !strings.Contains(args[i], "="):
			u.tf.earlyVars = append(u.tf.earlyVars, arg)
		case !sameInit.MatchString(arg):
			option, _, _ := strings.Cut(arg, "=")
			u.tf.warnings = append(u.tf.warnings, warning{text: fmt.Sprintf("chant runs init without %s, which the Terragrunt configuration adds.", option)})
		}
	}
	env, err := u.recorded("env")
	for _, pair := range env {
		switch key, value, _ := strings.Cut(pair, "="); {
		case slices.Contains(u.env, pair), key == "PWD":
		case key == "TF_WORKSPACE", key == "TF_DATA_DIR":
			return fmt.Errorf(`its configuration sets %s; remove that, and name a workspace with the root's "workspace"`, key)
		case checkPairs([]string{pair}) == nil:
			if u.tf.env.pairs = append(u.tf.env.pairs, pair); slices.Contains(roleSecrets, key) {
				u.tf.secrets.add([]string{value})
			}
		}
	}
	return err
}

// adoptWorkspace treats a workspace that a hook selected as declared, so that commands without hooks use it too.
func (u *unit) adoptWorkspace() error {
	names, err := u.recorded("workspace")
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case u.tf.target.Root.Workspace != "" || !workspaceName.MatchString(names[0]):
		return errors.New(`a hook selects another workspace than the root's "workspace", or an invalid one; correct one of them`)
	}
	u.tf.target.Root.Workspace = names[0]
	u.tf.env.pairs, u.env = append(u.tf.env.pairs, "TF_WORKSPACE="+names[0]), append(u.env, "TF_WORKSPACE="+names[0])
	return nil
}

func (u *unit) dir() string { return u.rel }

func (u *unit) withoutCache(text string) string { return cachePath.ReplaceAllString(text, "") }

// wrap sends applies, plans and stack commands through Terragrunt. All others run Terraform directly.
func (u *unit) wrap(args []string, cmd *exec.Cmd) (rel string, err error) {
	t := u.tf.target
	switch {
	case u.needsTerragrunt(args[0]):
		return u.rel, u.throughTerragrunt(cmd)
	case args[0] == "stack":
		cmd.Args[0] = u.terragrunt
		cmd.Dir = filepath.Join(t.Worktree, t.Stack)
		cmd.Env = slices.Clone(u.env)
		return t.Stack, nil
	}
	return u.tf.rel, nil
}

// needsTerragrunt is false for the plan of a plain unit, once Terragrunt has prepared its directory.
func (u *unit) needsTerragrunt(command string) bool {
	if command == "plan" {
		return u.download == "" || !u.tf.target.PlainUnit
	}
	return command == "apply"
}

// throughTerragrunt turns a command of the tool into one of Terragrunt.
func (u *unit) throughTerragrunt(cmd *exec.Cmd) error {
	cmd.Args = append([]string{u.shimFile(u.tf.planner), "--launch", u.terragrunt, "run", "--"}, cmd.Args[1:]...)
	cmd.Dir, cmd.Env = filepath.Join(u.tf.target.Worktree, u.rel), slices.Clone(u.env)
	if u.download == "" {
		return nil
	}
	// With the marker Terragrunt calls init again, and so runs the hooks that follow it.
	return errors.Join(replaceFile(u.tf.private, filepath.Join(shimDir, "lock"), u.lockFile()), replaceFile(u.tf.tree, filepath.Join(u.tf.rel, ".terragrunt-init-required"), nil))
}

// varFiles returns the root's variable files, relative to the directory that Terraform runs in.
func (r *runner) varFiles() []string {
	files := slices.Clone(r.target.Root.VarFiles)
	if !r.isUnit() {
		return files
	}
	for i, file := range files {
		files[i], _ = filepath.Rel(r.rel, filepath.Join(r.wrapper.dir(), file)) // both are in the worktree
	}
	return files
}

// loadedByTerragrunt matches the files that Terragrunt reads or copies when it applies.
func loadedByTerragrunt(name string) bool {
	base := path.Base(name)
	return path.Ext(base) == ".hcl" || strings.HasPrefix(base, ".terragrunt") || loadedFile.MatchString(base) || strings.HasPrefix(name, ".git/")
}

// underPlannedNames calls restore while the source is where it was in the plan. Its directory
// is named after absolute paths, which differ between runs in a sandbox without mounts.
func (u *unit) underPlannedNames(planned string, restore func() error) error {
	if u == nil || planned == u.download {
		return restore()
	}
	if err := errors.Join(u.tf.tree.MkdirAll(path.Dir(planned), 0o755), u.tf.tree.Rename(u.download, planned)); err != nil {
		return err
	}
	return errors.Join(restore(), u.tf.tree.Rename(planned, u.download))
}
