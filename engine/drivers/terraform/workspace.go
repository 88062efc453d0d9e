package terraform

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
)

// workspaceBackends have a default workspace, from which the others can be listed.
var workspaceBackends = []string{"azurerm", "consul", "cos", "gcs", "kubernetes", "local", "oci", "oss", "pg", "s3"}

// selectionFile, in the data directory, names the selected workspace.
const selectionFile = "environment"

// missingSelection is what init says if the selected workspace is not in the backend.
const missingSelection = "currently selected workspace"

// initWorkspace initialises without creating the root's workspace, and notes whether it is
// missing. Init creates a workspace that TF_WORKSPACE names. If the data directory selects
// a missing one instead, init fails or selects the default.
func (b *stateBackend) initWorkspace(ctx context.Context, c call) error {
	if len(b.tf.target.Apart) > 0 || !slices.Contains(workspaceBackends, b.tf.config.Backend) {
		return b.initBackend(ctx, c)
	}
	if b.tf.inDefaultWorkspace() {
		err := b.initBackend(ctx, c)
		if b.lacksState(err) {
			return b.initWithoutState(ctx)
		}
		return err
	}
	name, data := b.tf.target.Root.Workspace, filepath.Join(b.tf.rel, dataDir)
	selection := filepath.Join(data, selectionFile)
	if err := errors.Join(b.tf.tree.MkdirAll(data, 0o755), replaceFile(b.tf.tree, selection, []byte(name)), ownAsAround(b.tf.tree, data, selection)); err != nil {
		return fmt.Errorf("selecting the workspace of root %s: %w", b.tf.target.Root.Name, err)
	}
	sink := c.sink
	c.noWorkspace, c.sink = true, nil // a failure is expected for a new workspace
	if failed := b.initBackend(ctx, c); failed != nil {
		if c.sink = sink; b.tf.tree.Remove(selection) != nil {
			return failed
		}
		err := b.initBackend(ctx, c)
		// The default state may be missing too, but that says nothing about this workspace.
		if b.lacksState(err) && (b.lacksState(failed) || says(failed.Error(), missingSelection)) {
			return b.initWithoutState(ctx)
		}
		if err != nil {
			return failed
		}
	}
	selected, _, err := readSmall(b.tf.tree, selection)
	if err != nil || string(selected) == name {
		return err
	}
	existing, err := b.workspaces(ctx)
	if err != nil || slices.Contains(existing, name) {
		return err
	}
	return b.noteNewWorkspace()
}

func (b *stateBackend) noteNewWorkspace() error {
	if b.newWorkspace = true; b.grouped {
		return engine.Tell(fmt.Errorf("its workspace %q does not exist yet", cmp.Or(b.tf.target.Root.Workspace, "default")))
	}
	return nil
}

// noStateErrors match how init fails with read-only credentials once a backend has answered that it has no
// state. The first three then take a lock to write an empty one. A failed read has another message.
var noStateErrors = map[string]*regexp.Regexp{
	"azurerm":    regexp.MustCompile(`(?i)loading state: .*failed to lock azure state`),
	"gcs":        regexp.MustCompile(`(?i)loading state: .*writing "gs://[^"]+\.tflock" failed`),
	"kubernetes": regexp.MustCompile(`(?i)loading state: .*leases\.coordination\.k8s\.io[^:]* is forbidden`),
	"pg":         regexp.MustCompile(`(?i)existing workspaces: .*relation "[^"]+\.states" does not exist`),
}

// lacksState reports whether init failed only because it could not create a missing state. An apply must create it.
func (b *stateBackend) lacksState(failed error) bool {
	pattern := noStateErrors[b.tf.config.Backend]
	return failed != nil && pattern != nil && !b.createsState && pattern.MatchString(oneLine(failed.Error()))
}

// initWithoutState installs the modules and providers after an init that stopped at the backend. The backend's
// settings identify the state, but init would use them again, so they are set aside meanwhile.
func (b *stateBackend) initWithoutState(ctx context.Context) error {
	if err := b.noteNewWorkspace(); err != nil {
		return err
	}
	settings, withoutBackend := filepath.Join(b.tf.rel, dataDir, "terraform.tfstate"), call{args: initArgs("-backend=false"), noWorkspace: true}
	if err := b.tf.tree.Rename(settings, settings+".aside"); errors.Is(err, fs.ErrNotExist) { // pg fails before they are saved
		return b.initBackend(ctx, withoutBackend)
	} else if err != nil {
		return fmt.Errorf("preparing root %s: %w", b.tf.target.Root.Name, err)
	}
	if err := b.initBackend(ctx, withoutBackend); err != nil {
		return err
	}
	if err := b.tf.tree.Rename(settings+".aside", settings); err != nil {
		return fmt.Errorf("preparing root %s: %w", b.tf.target.Root.Name, err)
	}
	return nil
}

// workspaces lists those of the initialised backend.
func (b *stateBackend) workspaces(ctx context.Context) ([]string, error) {
	res, err := b.tf.succeed(ctx, call{args: []string{"workspace", "list", "-no-color"}, noWorkspace: true, exact: true})
	var names []string
	for _, m := range listedWorkspace.FindAllSubmatch(res.Stdout, -1) {
		names = append(names, string(m[1]))
	}
	return names, err
}

// listedWorkspace leaves out the warnings around the list.
var listedWorkspace = regexp.MustCompile(`(?m)^[* ] (\S+)\s*$`)

// emptyBackendFile sorts last, so that it overrides other overrides.
const emptyBackendFile = "zzzz_chant_override.tf"

// useEmptyState switches to an empty local state, because a backend creates a workspace
// as soon as it is read.
func (b *stateBackend) useEmptyState(ctx context.Context) error {
	empty := filepath.Join(b.tf.scratch, "empty")
	text := fmt.Appendf(nil, "terraform {\n  backend \"local\" {\n    path = %s\n    workspace_dir = %s\n  }\n}\n", quoteHCL(empty+".tfstate"), quoteHCL(empty))
	if err := replaceFile(b.tf.tree, filepath.Join(b.tf.rel, emptyBackendFile), text); err != nil {
		return fmt.Errorf("preparing root %s: %w", b.tf.target.Root.Name, err)
	}
	missing := fmt.Sprintf("Workspace %q", b.tf.target.Root.Workspace)
	if b.tf.inDefaultWorkspace() {
		missing = "Its state"
	}
	b.tf.warnings = append(b.tf.warnings, warning{text: missing + " does not exist yet. The apply creates it."})
	return b.initBackend(ctx, call{args: initArgs("-reconfigure")})
}

// listsWorkspaces reports whether the root's type of backend can list its workspaces.
func (b *stateBackend) listsWorkspaces() bool {
	return slices.Contains(workspaceBackends, cmp.Or(b.tf.config.Backend, "local"))
}
