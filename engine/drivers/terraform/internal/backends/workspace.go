package backends

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/installer"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
)

// workspaceBackends have a default workspace, from which the others can be listed.
var workspaceBackends = []string{"azurerm", "consul", "cos", "gcs", "kubernetes", "local", "oci", "oss", "pg", "s3"}

// SelectionFile, in the data directory, names the selected workspace.
const SelectionFile = "environment"

// initWorkspace initialises without creating the root's workspace, and notes whether it is
// missing. Init creates a workspace that TF_WORKSPACE names. If the data directory selects
// a missing one instead, init fails or selects the default.
func (b *Backend) initWorkspace(ctx context.Context, c sandbox.Call) error {
	if len(b.tf.Target.Apart) > 0 || !slices.Contains(workspaceBackends, b.tf.RootConfig.Backend) {
		return b.initBackend(ctx, c)
	}
	if b.tf.InDefaultWorkspace() {
		err := b.initBackend(ctx, c)
		if b.lacksState(err) {
			return b.initWithoutState(ctx)
		}
		return err
	}
	name := b.tf.Target.Root.Workspace
	data := filepath.Join(b.tf.Rel, layout.DataDir)
	selection := filepath.Join(data, SelectionFile)
	if err := errors.Join(b.tf.Tree.MkdirAll(data, 0o755), safefile.Replace(b.tf.Tree, selection, []byte(name)), safefile.InheritOwner(b.tf.Tree, data, selection)); err != nil {
		return fmt.Errorf("selecting the workspace of root %s: %w", b.tf.Target.Root.Name, err)
	}
	sink := c.Sink
	c.NoWorkspace = true
	c.Sink = nil // a failure is expected for a new workspace
	if failed := b.initBackend(ctx, c); failed != nil {
		c.Sink = sink
		if b.tf.Tree.Remove(selection) != nil {
			return failed
		}
		err := b.initBackend(ctx, c)
		// The default workspace's state may be missing too, so judge this workspace by the first init's error.
		workspaceMissing := b.lacksState(failed) || tfoutput.Contains(failed.Error(), tfoutput.MissingSelection)
		if workspaceMissing && b.lacksState(err) {
			return b.initWithoutState(ctx)
		}
		if err != nil {
			return failed
		}
	}
	selected, _, err := safefile.ReadSmall(b.tf.Tree, selection)
	if err != nil || string(selected) == name {
		return err
	}
	existing, err := b.Workspaces(ctx)
	if err != nil || slices.Contains(existing, name) {
		return err
	}
	return b.noteNewWorkspace()
}

func (b *Backend) noteNewWorkspace() error {
	b.NewWorkspace = true
	if b.Grouped {
		return engine.Tell(fmt.Errorf("its workspace %q does not exist yet", cmp.Or(b.tf.Target.Root.Workspace, "default")))
	}
	return nil
}

// noStateErrors match the errors of an init with read-only credentials that finds no state, by backend. Most
// backends then try to take a lock, to write an empty state. A failed read has a different message.
var noStateErrors = map[string]*regexp.Regexp{
	"azurerm":    regexp.MustCompile(`(?i)loading state: .*failed to lock azure state`),
	"gcs":        regexp.MustCompile(`(?i)loading state: .*writing "gs://[^"]+\.tflock" failed`),
	"kubernetes": regexp.MustCompile(`(?i)loading state: .*leases\.coordination\.k8s\.io[^:]* is forbidden`),
	"pg":         regexp.MustCompile(`(?i)existing workspaces: .*relation "[^"]+\.states" does not exist`),
}

// lacksState reports whether init failed only because it could not create a missing state. An apply must create it.
func (b *Backend) lacksState(failed error) bool {
	pattern := noStateErrors[b.tf.RootConfig.Backend]
	return failed != nil && pattern != nil && !b.CreatesState && pattern.MatchString(tfoutput.OneLine(failed.Error()))
}

// initWithoutState installs the modules and providers after an init that stopped at the backend. The backend's
// settings identify the state, but init would use them again, so they are set aside meanwhile.
func (b *Backend) initWithoutState(ctx context.Context) error {
	if err := b.noteNewWorkspace(); err != nil {
		return err
	}
	settings := filepath.Join(b.tf.Rel, layout.DataDir, "terraform.tfstate")
	withoutBackend := sandbox.Call{Args: installer.InitArgs("-backend=false"), NoWorkspace: true}
	if err := b.tf.Tree.Rename(settings, settings+".aside"); errors.Is(err, fs.ErrNotExist) { // the pg backend fails before init saves its settings
		return b.initBackend(ctx, withoutBackend)
	} else if err != nil {
		return fmt.Errorf("preparing root %s: %w", b.tf.Target.Root.Name, err)
	}
	if err := b.initBackend(ctx, withoutBackend); err != nil {
		return err
	}
	if err := b.tf.Tree.Rename(settings+".aside", settings); err != nil {
		return fmt.Errorf("preparing root %s: %w", b.tf.Target.Root.Name, err)
	}
	return nil
}

// Workspaces lists the workspaces of the initialised backend.
func (b *Backend) Workspaces(ctx context.Context) ([]string, error) {
	res, err := b.tf.Succeed(ctx, sandbox.Call{Args: []string{"workspace", "list", "-no-color"}, NoWorkspace: true, Unmasked: true})
	var names []string
	for _, m := range listedWorkspace.FindAllSubmatch(res.Stdout, -1) {
		names = append(names, string(m[1]))
	}
	return names, err
}

// listedWorkspace matches a name in the output of workspace list, and not the warnings around the list.
var listedWorkspace = regexp.MustCompile(`(?m)^[* ] (\S+)\s*$`)

// EmptyBackendFile is an override file. Its name sorts last, so that it wins over the root's own.
const EmptyBackendFile = "zzzz_chant_override.tf"

// UseEmptyState switches to an empty local state, because a backend creates a workspace
// as soon as it is read.
func (b *Backend) UseEmptyState(ctx context.Context) error {
	empty := filepath.Join(b.tf.Scratch, "empty")
	text := fmt.Appendf(nil, "terraform {\n  backend \"local\" {\n    path = %s\n    workspace_dir = %s\n  }\n}\n", sandbox.QuoteHCL(empty+".tfstate"), sandbox.QuoteHCL(empty))
	if err := safefile.Replace(b.tf.Tree, filepath.Join(b.tf.Rel, EmptyBackendFile), text); err != nil {
		return fmt.Errorf("preparing root %s: %w", b.tf.Target.Root.Name, err)
	}
	missing := fmt.Sprintf("Workspace %q", b.tf.Target.Root.Workspace)
	if b.tf.InDefaultWorkspace() {
		missing = "Its state"
	}
	b.tf.Warnings = append(b.tf.Warnings, sandbox.Warning{Text: missing + " does not exist yet. The apply creates it."})
	return b.initBackend(ctx, sandbox.Call{Args: installer.InitArgs("-reconfigure")})
}

// ListsWorkspaces reports whether the root's type of backend can list its workspaces.
func (b *Backend) ListsWorkspaces() bool {
	return slices.Contains(workspaceBackends, cmp.Or(b.tf.RootConfig.Backend, "local"))
}
