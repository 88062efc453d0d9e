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

// enterUnit moves the workdir to the directory that Terragrunt prepares.
func (w *workdir) enterUnit(ctx context.Context, saved bool) error {
	root := w.t.Root
	if len(w.t.Apart) > 0 {
		return engine.Tell(fmt.Errorf("%s:%d: root %s is a Terragrunt unit, which cannot deploy a separate copy for a pull request; use a declared environment", root.File, root.Line, root.Name))
	}
	program, err := osexec.LookPath("terragrunt")
	if err == nil {
		program, err = filepath.EvalSymlinks(program)
	}
	if err != nil {
		return engine.Tell(fmt.Errorf("%s:%d: root %s is a Terragrunt unit, and terragrunt is not on PATH; install version 1.0 or later", root.File, root.Line, root.Name))
	}
	if err := w.fixPath(ctx); err != nil {
		return err
	}
	w.unit, w.readable = &unit{terragrunt: program, rel: path.Dir(w.realDataDir())}, append(w.readable, program)
	if err := errors.Join(w.writeShim(), w.writeUpstream(saved), w.prepareCheckout()); err != nil {
		return fmt.Errorf("preparing root %s: %w", root.Name, err)
	}
	if !isUnit(w.tree.FS(), w.unit.rel) {
		if _, err := w.succeed(ctx, call{args: []string{"stack", "generate"}}); err != nil {
			return err
		}
	}
	if w.t.SelectsWorkspace && root.Workspace == "" {
		w.unit.env = append(w.unit.env, "CHANT_FIND_WORKSPACE=1")
	}
	c := call{args: []string{"plan"}} // mock_outputs are often allowed for no other command
	res, err := w.run(ctx, c)
	if err != nil {
		return err
	}
	args, err := w.recorded("call")
	switch {
	case errors.Is(err, fs.ErrNotExist) && res.ExitCode == 0:
		return engine.Tell(fmt.Errorf("%s:%d: root %s: %w", root.File, root.Line, root.Name, ErrExcluded))
	case errors.Is(err, fs.ErrNotExist):
		return w.failure(c, res)
	case err == nil:
		err = errors.Join(w.adopt(args[0], args[1:]), w.adoptWorkspace())
	}
	if err != nil {
		return engine.Tell(fmt.Errorf("preparing root %s with Terragrunt: %w", root.Name, err))
	}
	return w.readConfig()
}

func (w *workdir) shimFile(name string) string { return filepath.Join(w.scratch, shimDir, name) }

// writeShim installs the script that Terragrunt calls, and the real programs for hooks.
func (w *workdir) writeShim() error {
	product := "OpenTofu"
	if w.d.planner == "terraform" {
		product = "Terraform"
	}
	for i, pair := range w.env {
		if dirs, ok := strings.CutPrefix(pair, "PATH="); ok {
			w.env[i] = "PATH=" + w.shimFile("bin") + ":" + dirs
		}
	}
	w.env = append(w.env, "CHANT_BINARY="+w.d.binary, "CHANT_VERSION="+product+" v"+strings.TrimPrefix(w.engine, w.d.planner+" "))
	w.unit.env = append(slices.Clone(w.env),
		"TG_TF_PATH="+w.shimFile(w.d.planner), "TG_NON_INTERACTIVE=true", "TG_NO_COLOR=true", "TG_TF_FORWARD_STDOUT=true",
		"TG_LOG_LEVEL=error", "TG_LOG_CUSTOM_FORMAT=%msg(path=relative)", "TG_NO_TIPS=true",
		"TG_PROVIDER_CACHE=false", "TG_NO_AUTO_PROVIDER_CACHE_DIR=true", "TG_NO_AUTO_INIT=false",
		"CHANT_TOP="+w.top(), "CHANT_UNIT="+strings.TrimSuffix("/"+w.unit.rel, "/."))
	bin := filepath.Join(shimDir, "bin")
	return errors.Join(
		w.private.MkdirAll(bin, 0o700),
		w.private.WriteFile(filepath.Join(shimDir, w.d.planner), shimScript, 0o700),
		w.private.WriteFile(filepath.Join(shimDir, cliConfigFile), cliConfig(w.d.cfg.Mirror, "", nil), 0o600),
		w.private.WriteFile(filepath.Join(bin, w.d.planner), []byte(hookScript), 0o700),
		w.private.Symlink(w.unit.terragrunt, filepath.Join(bin, "terragrunt")),
	)
}

// writeUpstream gives the shim its answers about dependencies. An apply gets those of its plan.
func (w *workdir) writeUpstream(saved bool) error {
	w.unit.upstream = map[string]string{}
	for dir, outputs := range w.t.Upstream {
		all := map[string]digest.Value{}
		for name, o := range outputs {
			if !o.Type.IsAbsent() {
				all[name] = digest.ObjectOf(map[string]digest.Value{"value": o.Value, "type": o.Type})
			}
		}
		if len(all) == len(outputs) {
			w.unit.upstream[dir] = digest.ObjectOf(all).String()
		}
	}
	if saved {
		text, err := w.runDir.ReadFile(upstreamFile)
		if err == nil {
			err = json.Unmarshal(text, &w.unit.upstream)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	var err error
	for dir, text := range w.unit.upstream {
		dir = filepath.Join(shimDir, "upstream", dir)
		err = errors.Join(err, w.private.MkdirAll(dir, 0o700), w.private.WriteFile(filepath.Join(dir, "outputs.json"), []byte(text), 0o600))
	}
	return err
}

func (w *workdir) saveUpstream() error {
	text, err := json.Marshal(w.unit.upstream)
	return errors.Join(err, w.runDir.WriteFile(upstreamFile, text, 0o600))
}

// prepareCheckout makes Terragrunt call init.
// The rest of an existing cache stays, because a failed apply may have left its state there.
func (w *workdir) prepareCheckout() error {
	return fs.WalkDir(w.tree.FS(), path.Join(w.unit.rel, unitCache), func(name string, e fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil || e.Name() != dataDir || !e.IsDir():
			return err
		}
		if err := w.tree.RemoveAll(name); err != nil {
			return err
		}
		return fs.SkipDir
	})
}

// recorded reads a list that the shim wrote.
func (w *workdir) recorded(name string) ([]string, error) {
	f, err := openRegular(w.private, filepath.Join(shimDir, name))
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
func (w *workdir) adopt(dir string, args []string) error {
	at := cachePath.FindStringIndex("/" + dir)
	if at == nil || path.Clean(dir) != dir || !within("/"+path.Join(w.unit.rel, unitCache), "/"+dir) || len(args) == 0 || args[0] != "init" {
		return errors.New("it did not call init in the unit's cache; use version 1.0 or later")
	}
	w.rel, w.dir, w.unit.download = dir, filepath.Join(w.t.Worktree, dir), dir[:at[1]-1]
	for i, arg := range args[1:] {
		switch {
		case strings.HasPrefix(strings.TrimLeft(arg, "-"), "backend-config"), strings.TrimLeft(args[i], "-") == "backend-config":
			w.unit.backendArgs = append(w.unit.backendArgs, arg)
		case variableFlag.MatchString(arg), variableFlag.MatchString(args[i]) && !strings.Contains(args[i], "="):
			w.earlyVars = append(w.earlyVars, arg)
		case !sameInit.MatchString(arg):
			option, _, _ := strings.Cut(arg, "=")
			w.warnings = append(w.warnings, warning{text: fmt.Sprintf("chant runs init without %s, which the Terragrunt configuration adds.", option)})
		}
	}
	env, err := w.recorded("env")
	for _, pair := range env {
		switch key, value, _ := strings.Cut(pair, "="); {
		case slices.Contains(w.unit.env, pair), key == "PWD":
		case key == "TF_WORKSPACE", key == "TF_DATA_DIR":
			return fmt.Errorf(`its configuration sets %s; remove that, and name a workspace with the root's "workspace"`, key)
		case checkPairs([]string{pair}) == nil:
			if w.env = append(w.env, pair); slices.Contains(roleSecrets, key) {
				w.addSecrets([]string{value})
			}
		}
	}
	return err
}

// adoptWorkspace treats a workspace that a hook selected as declared, so that commands without hooks use it too.
func (w *workdir) adoptWorkspace() error {
	names, err := w.recorded("workspace")
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case w.t.Root.Workspace != "" || !workspaceName.MatchString(names[0]):
		return errors.New(`a hook selects another workspace than the root's "workspace", or an invalid one; correct one of them`)
	}
	w.t.Root.Workspace = names[0]
	w.env, w.unit.env = append(w.env, "TF_WORKSPACE="+names[0]), append(w.unit.env, "TF_WORKSPACE="+names[0])
	return nil
}

func (w *workdir) needsTerragrunt(c call) bool {
	return w.unit != nil && (c.args[0] == "apply" || c.args[0] == "plan" && (w.unit.download == "" || !w.t.PlainUnit))
}

// throughTerragrunt turns a command of the tool into one of Terragrunt.
func (w *workdir) throughTerragrunt(cmd *exec.Cmd) error {
	cmd.Args = append([]string{w.shimFile(w.d.planner), "--launch", w.unit.terragrunt, "run", "--"}, cmd.Args[1:]...)
	cmd.Dir, cmd.Env = filepath.Join(w.t.Worktree, w.unit.rel), slices.Clone(w.unit.env)
	if w.unit.download == "" {
		return nil
	}
	// With the marker Terragrunt calls init again, and so runs the hooks that follow it.
	return errors.Join(replaceFile(w.private, filepath.Join(shimDir, "lock"), w.lockText), replaceFile(w.tree, filepath.Join(w.rel, ".terragrunt-init-required"), nil))
}

// varFiles are the root's variable files, relative to the directory that the tool runs in.
func (w *workdir) varFiles() []string {
	files := slices.Clone(w.t.Root.VarFiles)
	for i := 0; w.unit != nil && i < len(files); i++ {
		files[i], _ = filepath.Rel(w.rel, filepath.Join(w.unit.rel, files[i])) // both are in the worktree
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
func (w *workdir) underPlannedNames(restore func() error) error {
	planned := w.handover.Download
	if w.unit == nil || planned == w.unit.download {
		return restore()
	}
	if err := errors.Join(w.tree.MkdirAll(path.Dir(planned), 0o755), w.tree.Rename(w.unit.download, planned)); err != nil {
		return err
	}
	return errors.Join(restore(), w.tree.Rename(planned, w.unit.download))
}
