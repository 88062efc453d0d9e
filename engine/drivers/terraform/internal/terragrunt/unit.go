// Package terragrunt runs a Terragrunt unit as a root.
package terragrunt

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
)

// Enter lets Terragrunt prepare a unit, and moves the runner to the resulting directory. saved is set for
// the apply of a saved plan.
func Enter(ctx context.Context, tf *sandbox.Runner, saved bool, lockFile func() []byte) (*Unit, error) {
	u := &Unit{tf: tf, lockFile: lockFile}
	if err := u.prepare(ctx, saved); err != nil {
		return nil, err
	}
	return u, nil
}

// UnitsRunAlone is why a Terragrunt unit joins no group.
const UnitsRunAlone = "it is a Terragrunt unit, which Terragrunt plans and applies by itself"

// ErrExcluded is returned for a unit that Terragrunt refuses to run.
var ErrExcluded = errors.New("its Terragrunt configuration excludes it; remove the exclude block to run it")

// A Unit takes two runs of Terragrunt. The first downloads the source and generates files, and is stopped when
// it calls init. Its working directory is then an ordinary root, which the driver initialises and checks. The
// second run plans or applies there, with the unit's hooks.
type Unit struct {
	tf *sandbox.Runner
	// lockFile returns the working copy of the lock file.
	lockFile func() []byte

	terragrunt  string
	rel         string   // the unit's directory, relative to the worktree
	Download    string   // the copy of its source, relative to the worktree
	Env         []string // for Terragrunt
	BackendArgs []string
	upstream    map[string]string // output -json of dependencies, by directory
}

//go:embed terragrunt.sh
var shimScript []byte

// hookScript is the terraform or tofu that hooks find on PATH. It answers -version itself, because Terragrunt
// asks at every start.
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

// IsUnit reports whether a directory has a Terragrunt configuration.
func IsUnit(tree fs.FS, dir string) bool {
	return safefile.Exists(tree, path.Join(dir, "terragrunt.hcl"))
}

func (u *Unit) prepare(ctx context.Context, saved bool) error {
	root := u.tf.Target.Root
	if len(u.tf.Target.Apart) > 0 {
		return engine.Tell(fmt.Errorf("%s:%d: root %s is a Terragrunt unit, which cannot deploy a separate copy for a pull request; use a declared environment", root.File, root.Line, root.Name))
	}
	program, err := osexec.LookPath("terragrunt")
	if err == nil {
		program, err = filepath.EvalSymlinks(program)
	}
	if err != nil {
		return engine.Tell(fmt.Errorf("%s:%d: root %s is a Terragrunt unit, and terragrunt is not on PATH; install version 1.0 or later", root.File, root.Line, root.Name))
	}
	if err := u.tf.FixPath(ctx); err != nil {
		return err
	}
	u.terragrunt = program
	u.rel = path.Dir(u.tf.RealDataDir())
	u.tf.Wrapper = u
	u.tf.Env.Readable = append(u.tf.Env.Readable, program)
	if err := errors.Join(u.writeShim(), u.writeUpstream(saved), u.prepareCheckout()); err != nil {
		return fmt.Errorf("preparing root %s: %w", root.Name, err)
	}
	if !IsUnit(u.tf.Tree.FS(), u.rel) {
		if _, err := u.tf.Succeed(ctx, sandbox.Call{Args: []string{"stack", "generate"}}); err != nil {
			return err
		}
	}
	if u.tf.Target.SelectsWorkspace && root.Workspace == "" {
		u.Env = append(u.Env, "CHANT_FIND_WORKSPACE=1")
	}
	c := sandbox.Call{Args: []string{"plan"}} // units often allow mock_outputs only for plan
	res, err := u.tf.Run(ctx, c)
	if err != nil {
		return err
	}
	args, err := u.recorded("call")
	switch {
	case errors.Is(err, fs.ErrNotExist) && res.ExitCode == 0:
		return engine.Tell(fmt.Errorf("%s:%d: root %s: %w", root.File, root.Line, root.Name, ErrExcluded))
	case errors.Is(err, fs.ErrNotExist):
		return u.tf.Failure(c, res)
	case err == nil:
		err = errors.Join(u.adopt(args[0], args[1:]), u.adoptWorkspace())
	}
	if err != nil {
		return engine.Tell(fmt.Errorf("preparing root %s with Terragrunt: %w", root.Name, err))
	}
	return nil
}

func (u *Unit) shimFile(name string) string { return filepath.Join(u.tf.Scratch, shimDir, name) }

// writeShim installs the shim, a script that Terragrunt calls in place of Terraform. It also puts the real
// programs on PATH for hooks.
func (u *Unit) writeShim() error {
	product := "OpenTofu"
	if u.tf.Planner == "terraform" {
		product = "Terraform"
	}
	for i, pair := range u.tf.Env.Pairs {
		if dirs, ok := strings.CutPrefix(pair, "PATH="); ok {
			u.tf.Env.Pairs[i] = "PATH=" + u.shimFile("bin") + ":" + dirs
		}
	}
	u.tf.Env.Pairs = append(u.tf.Env.Pairs, "CHANT_BINARY="+u.tf.Binary, "CHANT_VERSION="+product+" v"+strings.TrimPrefix(u.tf.Engine, u.tf.Planner+" "))
	u.Env = append(slices.Clone(u.tf.Env.Pairs),
		"TG_TF_PATH="+u.shimFile(u.tf.Planner), "TG_NON_INTERACTIVE=true", "TG_NO_COLOR=true", "TG_TF_FORWARD_STDOUT=true",
		"TG_LOG_LEVEL=error", "TG_LOG_CUSTOM_FORMAT=%msg(path=relative)", "TG_NO_TIPS=true",
		"TG_PROVIDER_CACHE=false", "TG_NO_AUTO_PROVIDER_CACHE_DIR=true", "TG_NO_AUTO_INIT=false",
		"CHANT_TOP="+u.tf.Top(), "CHANT_UNIT="+strings.TrimSuffix("/"+u.rel, "/."))
	bin := filepath.Join(shimDir, "bin")
	return errors.Join(
		u.tf.Private.MkdirAll(bin, 0o700),
		u.tf.Private.WriteFile(filepath.Join(shimDir, u.tf.Planner), shimScript, 0o700),
		u.tf.Private.WriteFile(filepath.Join(shimDir, sandbox.CLIConfigFile), sandbox.CLIConfig(u.tf.Config.Mirror, "", nil), 0o600),
		u.tf.Private.WriteFile(filepath.Join(bin, u.tf.Planner), []byte(hookScript), 0o700),
		u.tf.Private.Symlink(u.terragrunt, filepath.Join(bin, "terragrunt")),
	)
}

// writeUpstream writes the outputs of dependencies, which the shim returns instead of reading their states. An
// apply gets those of its plan.
func (u *Unit) writeUpstream(saved bool) error {
	u.upstream = map[string]string{}
	for dir, outputs := range u.tf.Target.Upstream {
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
		text, err := u.tf.RunDir.ReadFile(upstreamFile)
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
		err = errors.Join(err, u.tf.Private.MkdirAll(dir, 0o700), u.tf.Private.WriteFile(filepath.Join(dir, "outputs.json"), []byte(text), 0o600))
	}
	return err
}

// SaveUpstream saves the outputs of the unit's dependencies, so that the apply gets the same ones.
func (u *Unit) SaveUpstream() error {
	text, err := json.Marshal(u.upstream)
	return errors.Join(err, u.tf.RunDir.WriteFile(upstreamFile, text, 0o600))
}

// prepareCheckout removes the .terraform directories from the unit's cache, so that Terragrunt calls init. The
// rest stays, because a failed apply may have left its state there.
func (u *Unit) prepareCheckout() error {
	return fs.WalkDir(u.tf.Tree.FS(), path.Join(u.rel, unitCache), func(name string, e fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil || e.Name() != layout.DataDir || !e.IsDir():
			return err
		}
		if err := u.tf.Tree.RemoveAll(name); err != nil {
			return err
		}
		return fs.SkipDir
	})
}

// recorded reads a list that the shim wrote.
func (u *Unit) recorded(name string) ([]string, error) {
	f, err := safefile.OpenRegular(u.tf.Private, filepath.Join(shimDir, name))
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	text, err := safefile.ReadAtMost(f, 16*safefile.SmallLimit)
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
func (u *Unit) adopt(dir string, args []string) error {
	at := cachePath.FindStringIndex("/" + dir)
	inCache := at != nil && path.Clean(dir) == dir && safefile.Within("/"+path.Join(u.rel, unitCache), "/"+dir)
	isInit := len(args) > 0 && args[0] == "init"
	if !inCache || !isInit {
		return errors.New("it did not call init in the unit's cache; use version 1.0 or later")
	}
	u.tf.Rel = dir
	u.tf.Dir = filepath.Join(u.tf.Target.Worktree, dir)
	u.Download = dir[:at[1]-1]
	for i, arg := range args[1:] {
		previous := args[i] // a flag's value may be a separate argument
		switch {
		case strings.HasPrefix(strings.TrimLeft(arg, "-"), "backend-config"), strings.TrimLeft(previous, "-") == "backend-config":
			u.BackendArgs = append(u.BackendArgs, arg)
		case variableFlag.MatchString(arg), variableFlag.MatchString(previous) && !strings.Contains(previous, "="):
			u.tf.EarlyVars = append(u.tf.EarlyVars, arg)
		case !sameInit.MatchString(arg):
			option, _, _ := strings.Cut(arg, "=")
			u.tf.Warnings = append(u.tf.Warnings, sandbox.Warning{Text: fmt.Sprintf("chant runs init without %s, which the Terragrunt configuration adds.", option)})
		}
	}
	env, err := u.recorded("env")
	for _, pair := range env {
		switch key, value, _ := strings.Cut(pair, "="); {
		case slices.Contains(u.Env, pair), key == "PWD":
		case key == "TF_WORKSPACE", key == "TF_DATA_DIR":
			return fmt.Errorf(`its configuration sets %s; remove that, and name a workspace with the root's "workspace"`, key)
		case sandbox.CheckPairs([]string{pair}) == nil:
			u.tf.Env.Pairs = append(u.tf.Env.Pairs, pair)
			if slices.Contains(roleSecrets, key) {
				u.tf.Secrets.Add([]string{value})
			}
		}
	}
	return err
}

// adoptWorkspace treats a workspace that a hook selected as declared, so that commands without hooks use it too.
func (u *Unit) adoptWorkspace() error {
	names, err := u.recorded("workspace")
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case u.tf.Target.Root.Workspace != "" || !workspaceName.MatchString(names[0]):
		return errors.New(`a hook selects another workspace than the root's "workspace", or an invalid one; correct one of them`)
	}
	u.tf.Target.Root.Workspace = names[0]
	u.tf.Env.Pairs = append(u.tf.Env.Pairs, "TF_WORKSPACE="+names[0])
	u.Env = append(u.Env, "TF_WORKSPACE="+names[0])
	return nil
}

// Dir implements sandbox.Wrapper.
func (u *Unit) Dir() string { return u.rel }

// WithoutCache implements sandbox.Wrapper.
func (u *Unit) WithoutCache(text string) string { return cachePath.ReplaceAllString(text, "") }

// Wrap sends applies, plans and stack commands through Terragrunt. All others run Terraform directly.
func (u *Unit) Wrap(args []string, cmd *exec.Cmd) (rel string, err error) {
	t := u.tf.Target
	switch {
	case u.needsTerragrunt(args[0]):
		return u.rel, u.throughTerragrunt(cmd)
	case args[0] == "stack":
		cmd.Args[0] = u.terragrunt
		cmd.Dir = filepath.Join(t.Worktree, t.Stack)
		cmd.Env = slices.Clone(u.Env)
		return t.Stack, nil
	}
	return u.tf.Rel, nil
}

// needsTerragrunt reports whether a command must run through Terragrunt. Applies and plans must, except the plan of a
// plain unit (see engine.Target.PlainUnit) whose directory Terragrunt has prepared.
func (u *Unit) needsTerragrunt(command string) bool {
	if command == "plan" {
		return u.Download == "" || !u.tf.Target.PlainUnit
	}
	return command == "apply"
}

// throughTerragrunt rewrites a Terraform command to run through Terragrunt.
func (u *Unit) throughTerragrunt(cmd *exec.Cmd) error {
	cmd.Args = append([]string{u.shimFile(u.tf.Planner), "--launch", u.terragrunt, "run", "--"}, cmd.Args[1:]...)
	cmd.Dir = filepath.Join(u.tf.Target.Worktree, u.rel)
	cmd.Env = slices.Clone(u.Env)
	if u.Download == "" {
		return nil
	}
	// With the file .terragrunt-init-required, Terragrunt calls init again, and so runs the hooks that follow it.
	return errors.Join(safefile.Replace(u.tf.Private, filepath.Join(shimDir, "lock"), u.lockFile()), safefile.Replace(u.tf.Tree, filepath.Join(u.tf.Rel, ".terragrunt-init-required"), nil))
}

// UnderPlannedNames calls restore while the downloaded source is in planned, its directory during the plan.
// Terragrunt names that directory after absolute paths, which can differ between runs. u may be nil.
func (u *Unit) UnderPlannedNames(planned string, restore func() error) error {
	if u == nil || planned == u.Download {
		return restore()
	}
	if err := errors.Join(u.tf.Tree.MkdirAll(path.Dir(planned), 0o755), u.tf.Tree.Rename(u.Download, planned)); err != nil {
		return err
	}
	return errors.Join(restore(), u.tf.Tree.Rename(planned, u.Download))
}

// Added reports whether a file among a unit's downloaded source was not downloaded, but copied from the repository or
// generated by this run. The unit's inputs already cover the repository's files.
func (u *Unit) Added(name string) bool {
	if base := path.Base(name); strings.HasPrefix(base, ".terragrunt") || base == layout.DataDir || base == layout.LockFileName {
		return true
	}
	own, inside := strings.CutPrefix(name, u.tf.Rel+"/")
	if !inside {
		return false
	}
	info, err := u.tf.Base.Stat(path.Join(u.rel, own))
	committed := err == nil && !info.IsDir()
	if committed || slices.Contains(u.tf.Target.RemoteUnit.Generated, own) {
		return true
	}
	f, err := safefile.OpenRegular(u.tf.Tree, name)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	start, _ := io.ReadAll(io.LimitReader(f, 64)) // hashFile reports an unreadable file
	return bytes.Contains(start, []byte("Generated by Terragrunt"))
}

// Loads matches the files that Terragrunt reads or copies when it applies.
func Loads(name string) bool {
	base := path.Base(name)
	return path.Ext(base) == ".hcl" || strings.HasPrefix(base, ".terragrunt") || layout.LoadedFile.MatchString(base) || strings.HasPrefix(name, ".git/")
}
