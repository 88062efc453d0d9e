// Package backends initialises a root's backend and workspace, and reads and writes its state. It refuses a
// state that would be lost with the checkout.
package backends

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/installer"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
)

// Backend initialises one root's directory, and reads and writes its state.
type Backend struct {
	tf        *sandbox.Runner
	providers *installer.Installer

	// UnitArgs are the backend flags that Terragrunt passes to init.
	UnitArgs []string
	// Grouped is set for a member of a group, whose workspace must already exist.
	Grouped bool
	// CreatesState is set for the apply of a plan that had no state. Its init must create one.
	CreatesState bool
	// NewWorkspace reports that init did not find the root's workspace in the backend.
	NewWorkspace bool
}

// New returns the backend of a runner's root. It runs nothing.
func New(tf *sandbox.Runner, providers *installer.Installer) *Backend {
	return &Backend{tf: tf, providers: providers}
}

// Init initialises the directory and checks the backend.
func (b *Backend) Init(ctx context.Context, sink engine.Sink) error {
	if err := b.InitUnchecked(ctx, sink); err != nil {
		return err
	}
	return b.Check()
}

// Check refuses an initialised root whose state would be lost, or is not isolated as its target requires.
func (b *Backend) Check() error {
	if err := b.CheckState(); err != nil {
		return err
	}
	_, err := b.isolatedLocation()
	return err
}

// InitUnchecked removes the result of any earlier init, and runs init.
func (b *Backend) InitUnchecked(ctx context.Context, sink engine.Sink) error {
	if err := b.RemoveDataDir(); err != nil {
		return err
	}
	if err := b.providers.BorrowProviders(ctx); err != nil {
		return err
	}
	return b.Reinit(ctx, sink)
}

// Reinit runs init, and keeps the modules that are already installed.
func (b *Backend) Reinit(ctx context.Context, sink engine.Sink) error {
	defer b.providers.HoldCache()()
	settings, err := b.backendConfig()
	if err == nil {
		err = b.providers.LoadPins()
	}
	if err == nil {
		err = b.makeIsolatedDir(settings)
	}
	if err == nil {
		err = b.providers.FillCache(ctx, sink)
	}
	if err != nil {
		return err
	}
	args := installer.InitArgs(b.UnitArgs...)
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		args = append(args, "-backend-config="+key+"="+settings[key])
	}
	return b.initWorkspace(ctx, sandbox.Call{Args: args, Sink: sink})
}

// pgObjects is the number of objects that init creates in a new PostgreSQL database: a sequence, a schema, a
// table and an index. Init can fail on each, if another root creates it at the same time.
const pgObjects = 4

// initBackend runs init, and replaces the placeholders with the real providers.
func (b *Backend) initBackend(ctx context.Context, c sandbox.Call) error {
	got, cached, err := b.providers.Install(ctx, c)
	for try := 0; err != nil && b.tf.RootConfig.Backend == "pg" && try < pgObjects; try++ {
		if kind, _, _ := b.Settings(); kind != "" {
			break // the backend is set up, so the failure has another cause
		}
		got, cached, err = b.providers.Install(ctx, c)
	}
	if err != nil {
		return err
	}
	b.providers.Pins = got
	return b.providers.Link(cached)
}

// RemoveDataDir removes the .terraform directory that an earlier init or the repository left. Init would trust
// the backend, modules and providers in it, which no approval covers.
func (b *Backend) RemoveDataDir() error {
	if err := b.tf.Tree.RemoveAll(filepath.Join(b.tf.Rel, layout.DataDir)); err != nil {
		return fmt.Errorf("preparing root %s: %w", b.tf.Target.Root.Name, err)
	}
	return nil
}

// CheckState refuses a local state outside the writable directories. It would be deleted with the checkout, and
// the applied resources would be forgotten.
func (b *Backend) CheckState() error {
	if b.tf.IsStateless() && len(b.tf.Target.Apart) == 0 {
		return nil
	}
	if b.NewWorkspace && b.tf.RootConfig.Backend != "local" { // init may have saved no settings
		return nil
	}
	kind, config, err := b.Settings()
	if err != nil {
		return err
	}
	if kind != "local" && kind != "" {
		return nil
	}
	key := "path"
	if !b.tf.InDefaultWorkspace() {
		key = "workspace_dir" // the local backend ignores path in other workspaces
	}
	path, _ := config.Get(key).Text()
	for _, dir := range b.tf.Config.Writable {
		if path != "" && safefile.Within(dir, path) && !b.tf.IsDiscarded(path) {
			return nil
		}
	}
	file := "a local file"
	if path != "" {
		file += fmt.Sprintf(" (%s)", path)
	}
	if b.tf.IsUnit() {
		return engine.Tell(fmt.Errorf("root %s stores its state in %s that is deleted after the run: give the Terragrunt unit a remote_state block with a remote backend, or with backend \"local\" and an absolute %q inside a directory that applies may write (writablePaths of the server's configuration, --writable on the command line)",
			b.tf.Target.Root.Name, file, key))
	}
	return engine.Tell(fmt.Errorf("root %s stores its state in %s that is deleted after the run: use a remote backend, or give backend \"local\" an absolute %q (backendConfig of %s in %s) inside a directory that applies may write (writablePaths of the server's configuration, --writable on the command line)",
		b.tf.Target.Root.Name, file, key, b.tf.Target.Root.Field(), cmp.Or(b.tf.Target.Root.File, "the project's configuration")))
}

// Settings returns the type and the configuration of the initialised backend. The type is empty if the root
// declares none.
func (b *Backend) Settings() (kind string, config digest.Value, err error) {
	data, found, err := safefile.ReadSmall(b.tf.Tree, filepath.Join(b.tf.Rel, layout.DataDir, "terraform.tfstate"))
	if err != nil {
		return "", digest.Value{}, fmt.Errorf("reading the backend of root %s: %w", b.tf.Target.Root.Name, err)
	}
	if !found {
		return "", digest.Value{}, nil
	}
	v, err := digest.Decode(data)
	if err != nil {
		return "", digest.Value{}, fmt.Errorf("reading the backend of root %s: %w", b.tf.Target.Root.Name, err)
	}
	kind, _ = v.Get("backend").Get("type").Text()
	return kind, v.Get("backend").Get("config"), nil
}
