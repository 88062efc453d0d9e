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
func (w *workdir) initWorkspace(ctx context.Context, c call) error {
	if len(w.t.Apart) > 0 || !slices.Contains(workspaceBackends, w.config.Backend) {
		return w.initBackend(ctx, c)
	}
	if w.inDefaultWorkspace() {
		err := w.initBackend(ctx, c)
		if w.lacksState(err) {
			return w.initWithoutState(ctx)
		}
		return err
	}
	name, data := w.t.Root.Workspace, filepath.Join(w.rel, dataDir)
	selection := filepath.Join(data, selectionFile)
	if err := errors.Join(w.tree.MkdirAll(data, 0o755), replaceFile(w.tree, selection, []byte(name)), ownAsAround(w.tree, data, selection)); err != nil {
		return fmt.Errorf("selecting the workspace of root %s: %w", w.t.Root.Name, err)
	}
	sink := c.sink
	c.noWorkspace, c.sink = true, nil // a failure is expected for a new workspace
	if failed := w.initBackend(ctx, c); failed != nil {
		if c.sink = sink; w.tree.Remove(selection) != nil {
			return failed
		}
		err := w.initBackend(ctx, c)
		// The default state may be missing too, but that says nothing about this workspace.
		if w.lacksState(err) && (w.lacksState(failed) || says(failed.Error(), missingSelection)) {
			return w.initWithoutState(ctx)
		}
		if err != nil {
			return failed
		}
	}
	selected, _, err := w.readSmall(selection)
	if err != nil || string(selected) == name {
		return err
	}
	existing, err := w.workspaces(ctx)
	if err != nil || slices.Contains(existing, name) {
		return err
	}
	return w.noteNewWorkspace()
}

func (w *workdir) noteNewWorkspace() error {
	if w.newWorkspace = true; w.grouped {
		return engine.Tell(fmt.Errorf("its workspace %q does not exist yet", cmp.Or(w.t.Root.Workspace, "default")))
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
func (w *workdir) lacksState(failed error) bool {
	pattern := noStateErrors[w.config.Backend]
	return failed != nil && pattern != nil && w.handover.NewWorkspace == nil && pattern.MatchString(oneLine(failed.Error()))
}

// initWithoutState installs the modules and providers after an init that stopped at the backend. The backend's
// settings identify the state, but init would use them again, so they are set aside meanwhile.
func (w *workdir) initWithoutState(ctx context.Context) error {
	if err := w.noteNewWorkspace(); err != nil {
		return err
	}
	settings, withoutBackend := filepath.Join(w.rel, dataDir, "terraform.tfstate"), call{args: initArgs("-backend=false"), noWorkspace: true}
	if err := w.tree.Rename(settings, settings+".aside"); errors.Is(err, fs.ErrNotExist) { // pg fails before they are saved
		return w.initBackend(ctx, withoutBackend)
	} else if err != nil {
		return fmt.Errorf("preparing root %s: %w", w.t.Root.Name, err)
	}
	if err := w.initBackend(ctx, withoutBackend); err != nil {
		return err
	}
	if err := w.tree.Rename(settings+".aside", settings); err != nil {
		return fmt.Errorf("preparing root %s: %w", w.t.Root.Name, err)
	}
	return nil
}

// workspaces lists those of the initialised backend.
func (w *workdir) workspaces(ctx context.Context) ([]string, error) {
	res, err := w.succeed(ctx, call{args: []string{"workspace", "list", "-no-color"}, noWorkspace: true, exact: true})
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
func (w *workdir) useEmptyState(ctx context.Context) error {
	empty := filepath.Join(w.scratch, "empty")
	text := fmt.Appendf(nil, "terraform {\n  backend \"local\" {\n    path = %s\n    workspace_dir = %s\n  }\n}\n", quoteHCL(empty+".tfstate"), quoteHCL(empty))
	if err := replaceFile(w.tree, filepath.Join(w.rel, emptyBackendFile), text); err != nil {
		return fmt.Errorf("preparing root %s: %w", w.t.Root.Name, err)
	}
	missing := fmt.Sprintf("Workspace %q", w.t.Root.Workspace)
	if w.inDefaultWorkspace() {
		missing = "Its state"
	}
	w.warnings = append(w.warnings, warning{text: missing + " does not exist yet. The apply creates it."})
	return w.initBackend(ctx, call{args: initArgs("-reconfigure")})
}
