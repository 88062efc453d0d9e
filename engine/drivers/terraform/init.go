package terraform

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
)

// quoteHCL writes a string literal in which HCL reads no template.
func quoteHCL(s string) string {
	return strings.NewReplacer("${", "$${", "%{", "%%{").Replace(strconv.Quote(s))
}

// init initialises the working directory and refuses a root whose state would
// be lost with the checkout.
func (w *workdir) init(ctx context.Context, sink engine.Sink) error {
	if err := w.initialise(ctx, sink); err != nil {
		return err
	}
	return w.checkBackend()
}

func (w *workdir) checkBackend() error {
	if err := w.checkState(); err != nil {
		return err
	}
	_, err := w.apart()
	return err
}

// initialise is init wherever the state is kept.
func (w *workdir) initialise(ctx context.Context, sink engine.Sink) error {
	if err := w.forget(); err != nil {
		return err
	}
	if err := w.borrowProviders(ctx); err != nil {
		return err
	}
	return w.runInit(ctx, sink)
}

// runInit is initialise without removing the installed modules.
func (w *workdir) runInit(ctx context.Context, sink engine.Sink) error {
	defer w.holdCache()()
	settings, err := w.backendConfig()
	if err == nil && w.pins == nil {
		w.pins, err = w.readLock()
		w.committed = maps.Clone(w.pins)
	}
	if err == nil {
		err = w.makeApartDir(settings)
	}
	if err == nil {
		err = w.fillCache(ctx, sink)
	}
	if err != nil {
		return err
	}
	args := initArgs()
	if w.unit != nil {
		args = append(args, w.unit.backendArgs...)
	}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		args = append(args, "-backend-config="+key+"="+settings[key])
	}
	return w.initWorkspace(ctx, call{args: args, sink: sink})
}

func initArgs(more ...string) []string {
	return append([]string{"init", "-input=false", "-no-color"}, more...)
}

// pgObjects counts what init creates in a new PostgreSQL database: a sequence, a schema, a
// table and an index. It fails whenever another root's init creates one at the same time.
const pgObjects = 4

// initBackend runs init and puts the real providers in place.
func (w *workdir) initBackend(ctx context.Context, c call) error {
	got, cached, err := w.install(ctx, c)
	for try := 0; err != nil && w.config.Backend == "pg" && try < pgObjects; try++ {
		if kind, _, _ := w.backend(); kind != "" {
			break // something after the backend failed
		}
		got, cached, err = w.install(ctx, c)
	}
	if err != nil {
		return err
	}
	w.pins = got
	return w.link(cached)
}

// dataDir is where the tool keeps a working directory's own state.
const dataDir = ".terraform"

// forget removes what an earlier init or the repository left in the data directory. Init
// would trust the backend, modules and providers there, which are no part of the source.
func (w *workdir) forget() error {
	if err := w.tree.RemoveAll(filepath.Join(w.rel, dataDir)); err != nil {
		return fmt.Errorf("preparing root %s: %w", w.t.Root.Name, err)
	}
	return nil
}

// checkState refuses a local backend whose state file is not in a declared
// writable directory: it would vanish with the checkout or the wall's mounts,
// and what was applied would be forgotten.
func (w *workdir) checkState() error {
	if w.live() && len(w.t.Apart) == 0 {
		return nil
	}
	if w.newWorkspace && w.config.Backend != "local" { // init may have saved no settings
		return nil
	}
	kind, config, err := w.backend()
	if err != nil {
		return err
	}
	if kind != "local" && kind != "" {
		return nil
	}
	key := "path"
	if !w.inDefaultWorkspace() {
		key = "workspace_dir" // the local backend ignores path in other workspaces
	}
	path, _ := config.Get(key).Text()
	for _, dir := range w.d.cfg.Writable {
		if path != "" && within(dir, path) && !w.isDiscarded(path) {
			return nil
		}
	}
	file := "a local file"
	if path != "" {
		file += fmt.Sprintf(" (%s)", path)
	}
	if w.unit != nil {
		return engine.Tell(fmt.Errorf("root %s stores its state in %s that is deleted after the run: give the Terragrunt unit a remote_state block with a remote backend, or with backend \"local\" and an absolute %q inside a directory that applies may write (writablePaths of the server's configuration, --writable on the command line)",
			w.t.Root.Name, file, key))
	}
	return engine.Tell(fmt.Errorf("root %s stores its state in %s that is deleted after the run: use a remote backend, or give backend \"local\" an absolute %q (backendConfig of %s in %s) inside a directory that applies may write (writablePaths of the server's configuration, --writable on the command line)",
		w.t.Root.Name, file, key, w.t.Root.Field(), cmp.Or(w.t.Root.File, "the project's configuration")))
}

// isDiscarded reports whether an absolute path leads into the run's checkout.
func (w *workdir) isDiscarded(path string) bool {
	return within(w.t.Worktree, path) || w.fixed != nil && within(w.fixed.dir, path)
}

func (w *workdir) inDefaultWorkspace() bool {
	return w.t.Root.Workspace == "" || w.t.Root.Workspace == "default"
}

// backend is what an initialised directory has as its backend: the kind, empty
// for one that declares none, and its configuration.
func (w *workdir) backend() (kind string, config digest.Value, err error) {
	data, found, err := w.readSmall(filepath.Join(w.rel, dataDir, "terraform.tfstate"))
	if err != nil {
		return "", digest.Value{}, fmt.Errorf("reading the backend of root %s: %w", w.t.Root.Name, err)
	}
	if !found {
		return "", digest.Value{}, nil
	}
	v, err := digest.Decode(data)
	if err != nil {
		return "", digest.Value{}, fmt.Errorf("reading the backend of root %s: %w", w.t.Root.Name, err)
	}
	kind, _ = v.Get("backend").Get("type").Text()
	return kind, v.Get("backend").Get("config"), nil
}

// within tells whether an absolute path lies in a directory.
func within(dir, path string) bool {
	rel, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsAbs(path) && filepath.IsLocal(rel)
}
