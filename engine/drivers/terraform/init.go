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

// stateBackend initialises one root's directory, and reads and writes its state.
type stateBackend struct {
	tf        *runner
	providers *installer

	// unitArgs are the backend flags that Terragrunt passes to init.
	unitArgs []string
	// grouped is set for a member of a group, whose workspace must already exist.
	grouped bool
	// createsState is set for the apply of a plan that had no state. Its init must create one.
	createsState bool
	// newWorkspace reports that init did not find the root's workspace in the backend.
	newWorkspace bool
}

func newBackend(tf *runner, providers *installer) *stateBackend {
	return &stateBackend{tf: tf, providers: providers}
}

// init initialises the working directory and refuses a root whose state would
// be lost with the checkout.
func (b *stateBackend) init(ctx context.Context, sink engine.Sink) error {
	if err := b.initialise(ctx, sink); err != nil {
		return err
	}
	return b.checkBackend()
}

func (b *stateBackend) checkBackend() error {
	if err := b.checkState(); err != nil {
		return err
	}
	_, err := b.apart()
	return err
}

// initialise is init wherever the state is kept.
func (b *stateBackend) initialise(ctx context.Context, sink engine.Sink) error {
	if err := b.forget(); err != nil {
		return err
	}
	if err := b.providers.borrowProviders(ctx); err != nil {
		return err
	}
	return b.runInit(ctx, sink)
}

// runInit is initialise without removing the installed modules.
func (b *stateBackend) runInit(ctx context.Context, sink engine.Sink) error {
	defer b.providers.holdCache()()
	settings, err := b.backendConfig()
	if err == nil {
		err = b.providers.loadPins()
	}
	if err == nil {
		err = b.makeApartDir(settings)
	}
	if err == nil {
		err = b.providers.fillCache(ctx, sink)
	}
	if err != nil {
		return err
	}
	args := initArgs(b.unitArgs...)
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		args = append(args, "-backend-config="+key+"="+settings[key])
	}
	return b.initWorkspace(ctx, call{args: args, sink: sink})
}

func initArgs(more ...string) []string {
	return append([]string{"init", "-input=false", "-no-color"}, more...)
}

// pgObjects counts what init creates in a new PostgreSQL database: a sequence, a schema, a
// table and an index. It fails whenever another root's init creates one at the same time.
const pgObjects = 4

// initBackend runs init and puts the real providers in place.
func (b *stateBackend) initBackend(ctx context.Context, c call) error {
	got, cached, err := b.providers.install(ctx, c)
	for try := 0; err != nil && b.tf.config.Backend == "pg" && try < pgObjects; try++ {
		if kind, _, _ := b.settings(); kind != "" {
			break // something after the backend failed
		}
		got, cached, err = b.providers.install(ctx, c)
	}
	if err != nil {
		return err
	}
	b.providers.pins = got
	return b.providers.link(cached)
}

// dataDir is where the tool keeps a working directory's own state.
const dataDir = ".terraform"

// forget removes what an earlier init or the repository left in the data directory. Init
// would trust the backend, modules and providers there, which are no part of the source.
func (b *stateBackend) forget() error {
	if err := b.tf.tree.RemoveAll(filepath.Join(b.tf.rel, dataDir)); err != nil {
		return fmt.Errorf("preparing root %s: %w", b.tf.target.Root.Name, err)
	}
	return nil
}

// checkState refuses a local backend whose state file is not in a declared
// writable directory: it would vanish with the checkout or the wall's mounts,
// and what was applied would be forgotten.
func (b *stateBackend) checkState() error {
	if b.tf.live() && len(b.tf.target.Apart) == 0 {
		return nil
	}
	if b.newWorkspace && b.tf.config.Backend != "local" { // init may have saved no settings
		return nil
	}
	kind, config, err := b.settings()
	if err != nil {
		return err
	}
	if kind != "local" && kind != "" {
		return nil
	}
	key := "path"
	if !b.tf.inDefaultWorkspace() {
		key = "workspace_dir" // the local backend ignores path in other workspaces
	}
	path, _ := config.Get(key).Text()
	for _, dir := range b.tf.cfg.Writable {
		if path != "" && within(dir, path) && !b.tf.isDiscarded(path) {
			return nil
		}
	}
	file := "a local file"
	if path != "" {
		file += fmt.Sprintf(" (%s)", path)
	}
	if b.tf.isUnit() {
		return engine.Tell(fmt.Errorf("root %s stores its state in %s that is deleted after the run: give the Terragrunt unit a remote_state block with a remote backend, or with backend \"local\" and an absolute %q inside a directory that applies may write (writablePaths of the server's configuration, --writable on the command line)",
			b.tf.target.Root.Name, file, key))
	}
	return engine.Tell(fmt.Errorf("root %s stores its state in %s that is deleted after the run: use a remote backend, or give backend \"local\" an absolute %q (backendConfig of %s in %s) inside a directory that applies may write (writablePaths of the server's configuration, --writable on the command line)",
		b.tf.target.Root.Name, file, key, b.tf.target.Root.Field(), cmp.Or(b.tf.target.Root.File, "the project's configuration")))
}

// isDiscarded reports whether an absolute path leads into the run's checkout.
func (r *runner) isDiscarded(path string) bool {
	return within(r.target.Worktree, path) || r.fixed != nil && within(r.fixed.dir, path)
}

func (r *runner) inDefaultWorkspace() bool {
	return r.target.Root.Workspace == "" || r.target.Root.Workspace == "default"
}

// backend is what an initialised directory has as its backend: the kind, empty
// for one that declares none, and its configuration.
func (b *stateBackend) settings() (kind string, config digest.Value, err error) {
	data, found, err := readSmall(b.tf.tree, filepath.Join(b.tf.rel, dataDir, "terraform.tfstate"))
	if err != nil {
		return "", digest.Value{}, fmt.Errorf("reading the backend of root %s: %w", b.tf.target.Root.Name, err)
	}
	if !found {
		return "", digest.Value{}, nil
	}
	v, err := digest.Decode(data)
	if err != nil {
		return "", digest.Value{}, fmt.Errorf("reading the backend of root %s: %w", b.tf.target.Root.Name, err)
	}
	kind, _ = v.Get("backend").Get("type").Text()
	return kind, v.Get("backend").Get("config"), nil
}

// within tells whether an absolute path lies in a directory.
func within(dir, path string) bool {
	rel, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsAbs(path) && filepath.IsLocal(rel)
}
