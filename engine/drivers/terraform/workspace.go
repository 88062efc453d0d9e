package terraform

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/chant-bot/chant/engine"
)

// workspaceBackends have a default workspace, from which the others can be listed.
var workspaceBackends = []string{"azurerm", "consul", "cos", "gcs", "kubernetes", "local", "oci", "oss", "pg", "s3"}

// initWorkspace initialises without creating the root's workspace, and notes whether it is
// missing. Init creates a workspace that TF_WORKSPACE names. If the data directory selects
// a missing one instead, init fails or selects the default.
func (w *workdir) initWorkspace(ctx context.Context, c call) error {
	if w.inDefaultWorkspace() || len(w.t.Apart) > 0 || !slices.Contains(workspaceBackends, w.config.Backend) {
		return w.initBackend(ctx, c)
	}
	name, data := w.t.Root.Workspace, filepath.Join(w.rel, dataDir)
	selection := filepath.Join(data, "environment")
	if err := errors.Join(w.tree.MkdirAll(data, 0o755), replaceFile(w.tree, selection, []byte(name)), ownAsAround(w.tree, data, selection)); err != nil {
		return fmt.Errorf("selecting the workspace of root %s: %w", w.t.Root.Name, err)
	}
	sink := c.sink
	c.noWorkspace, c.sink = true, nil // a failure is expected for a new workspace
	if failed := w.initBackend(ctx, c); failed != nil {
		c.sink = sink
		if w.tree.Remove(selection) != nil || w.initBackend(ctx, c) != nil {
			return failed
		}
	}
	selected, _, err := w.readSmall(selection)
	// Reading a missing local workspace writes no state.
	if err != nil || string(selected) == name || w.config.Backend == "local" {
		return err
	}
	existing, err := w.workspaces(ctx)
	if err != nil {
		return err
	}
	w.newWorkspace = !slices.Contains(existing, name)
	if w.newWorkspace && w.grouped {
		return engine.Tell(fmt.Errorf("its workspace %q does not exist yet", name))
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
	text := fmt.Appendf(nil, "terraform {\n  backend \"local\" {\n    workspace_dir = %s\n  }\n}\n", quoteHCL(filepath.Join(w.scratch, "empty")))
	if err := replaceFile(w.tree, filepath.Join(w.rel, emptyBackendFile), text); err != nil {
		return fmt.Errorf("preparing root %s: %w", w.t.Root.Name, err)
	}
	w.warnings = append(w.warnings, warning{text: fmt.Sprintf("Workspace %q does not exist yet. The apply creates it.", w.t.Root.Workspace)})
	return w.initBackend(ctx, call{args: initArgs("-reconfigure")})
}
