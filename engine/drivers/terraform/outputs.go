package terraform

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/composed"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/remotestate"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/terragrunt"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/project"
)

// Declared implements engine.OutputReader.
func (d *Driver) Declared(checkout, projectDir string, root project.Root) (map[string]bool, error) {
	tree, err := os.OpenRoot(checkout)
	if err != nil {
		return nil, fmt.Errorf("reading the outputs that root %s declares: %w", root.Name, err)
	}
	defer func() { _ = tree.Close() }()
	at := composed.Module{Path: path.Join(filepath.ToSlash(projectDir), root.Dir), Root: true}
	if terragrunt.IsUnit(tree.FS(), at.Path) {
		return nil, fmt.Errorf("the outputs of root %s are known only to Terragrunt", root.Name)
	}
	if root.Hooks.Any() {
		return nil, fmt.Errorf("the outputs of root %s are known only after its hooks", root.Name)
	}
	config, err := composed.ReadConfig(tree.FS(), []composed.Module{at}, d.opener.Planner)
	if err != nil {
		return nil, fmt.Errorf("reading the outputs that root %s declares: %w", root.Name, err)
	}
	return config.Outputs, nil
}

// Outputs reads a root's current outputs. A root that was never applied has none.
func (d *Driver) Outputs(ctx context.Context, t engine.Target) (map[string]engine.Output, error) {
	w, err := d.opener.Open(ctx, t)
	if err != nil {
		return nil, err
	}
	defer w.Close()
	if err := w.Backend.Init(ctx, nil); err != nil {
		return nil, err
	}
	outputs, err := w.Outputs(ctx)
	w.MarkRepeatsOfState(ctx, outputs)
	return outputs, err
}

// StaleOutputs implements engine.StateChecker. It cannot check a root that uses OpenTofu's
// encryption, and reports nothing for one.
func (d *Driver) StaleOutputs(ctx context.Context, c engine.StateCheck) ([]engine.StaleOutput, error) {
	prefix := ""
	if c.Position > 0 {
		prefix = fmt.Sprintf("module.m%d.", c.Position)
	}
	planned, err := remotestate.PlannedReads(c.Plan.File, prefix)
	if err != nil || len(planned) == 0 {
		return nil, err
	}
	t, err := c.Target()
	if err != nil {
		return nil, err
	}
	w, err := d.opener.Open(ctx, t)
	if err != nil {
		return nil, err
	}
	defer w.Close()
	config, _ := composed.ReadConfig(w.TF.Base.FS(), []composed.Module{{Path: filepath.ToSlash(w.TF.Rel), Root: true}}, w.TF.Planner)
	if config.Encryption {
		return nil, nil
	}
	current, err := w.Remotes.ReadAgain(ctx, planned)
	if err != nil {
		return nil, fmt.Errorf("checking the remote states that root %s reads: %w", t.Root.Name, err)
	}
	var stale []engine.StaleOutput
	for i, read := range planned {
		then := read.Dynamic("outputs")
		now := current[tfjson.RemoteStateAddress+"s"+strconv.Itoa(i)]
		for _, name := range slices.Concat(then.Keys(), now.Keys()) {
			output := engine.StaleOutput{Address: read.Address, Output: name}
			if then.Get(name).String() != now.Get(name).String() && !slices.Contains(stale, output) {
				stale = append(stale, output)
			}
		}
	}
	return stale, nil
}
