// Package overlayplan plans a root as if the roots that it reads were already applied. An overlay replaces the
// outputs of a remote state with their planned values.
package overlayplan

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/overlay"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/planner"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// Planner plans one root with the overlays of its target.
type Planner struct {
	TF      *sandbox.Runner
	Planner *planner.Planner
	// Plan saves a plan under a name in the run directory.
	Plan func(ctx context.Context, name string, sink engine.Sink) (planner.Plan, error)
}

// overlaidBlock is a terraform_remote_state block that reads a state with an overlay. All calls of its module share it.
type overlaidBlock struct {
	overlay.Block

	dir       string   // of its module
	addresses []string // one for each call, without instance keys
	// overlays are those that it may read, as indexes of Target.Overlays.
	overlays []int
	// only reports that every instance of the block reads overlays[0].
	only bool
}

// Run redirects the root's remote states to the overlays, plans, and checks that each read the right one.
func (op Planner) Run(ctx context.Context, sink engine.Sink) (planner.Plan, error) {
	blocks, err := op.overlaidBlocks()
	if err != nil {
		return planner.Plan{}, err
	}
	written, err := op.writeOverrides(blocks)
	defer func() {
		for _, name := range written {
			_ = op.TF.Tree.Remove(name)
		}
	}()
	if err != nil {
		return planner.Plan{}, fmt.Errorf("preparing the remote states of root %s: %w", op.TF.Target.Root.Name, err)
	}
	var probe digest.Value
	if slices.ContainsFunc(blocks, func(b overlaidBlock) bool { return !b.only }) {
		if probe, err = op.probe(ctx, blocks); err != nil {
			return planner.Plan{}, err
		}
	}
	for i, b := range blocks {
		if err := op.writeTable(i, op.entries(b, probe), op.otherEntry(b)); err != nil {
			return planner.Plan{}, err
		}
	}
	made, err := op.Plan(ctx, layout.PlanFile, sink)
	if err != nil {
		return made, err
	}
	return made, op.checkOverlays(blocks, made.JSON)
}

// WithoutOverlays removes the file from a plan that was made with overlays, so that it cannot be applied.
func WithoutOverlays(p engine.Planned) engine.Planned {
	p.File = ""
	p.Hash = ""
	for i, text := range p.Warnings {
		p.Warnings[i] = overlay.WithoutCopies(text)
	}
	p.Warnings = slices.Compact(p.Warnings)
	return p
}

// overlaidBlocks finds the blocks that the overlays name in the installed modules.
func (op Planner) overlaidBlocks() (blocks []overlaidBlock, _ error) {
	dirs := op.TF.Modules().Dirs()
	for _, o := range op.TF.Target.Overlays {
		for _, address := range slices.Sorted(maps.Keys(o.Blocks)) {
			if slices.ContainsFunc(blocks, func(b overlaidBlock) bool { return slices.Contains(b.addresses, address) }) {
				continue
			}
			b, found := op.findBlock(dirs, address)
			if !found {
				return nil, engine.Tell(fmt.Errorf("chant cannot find the block of %s in root %s", address, op.TF.Target.Root.Name))
			}
			blocks = append(blocks, b)
		}
	}
	return blocks, nil
}

func (op Planner) findBlock(dirs map[string]string, address string) (b overlaidBlock, found bool) {
	call, name, _ := strings.Cut(address, tfjson.RemoteStateAddress)
	for key, dir := range dirs {
		if callOf(key) == call {
			b.dir = dir
		}
	}
	for _, key := range slices.Sorted(maps.Keys(dirs)) {
		if dirs[key] == b.dir {
			b.addresses = append(b.addresses, callOf(key)+tfjson.RemoteStateAddress+name)
		}
	}
	for i, o := range op.TF.Target.Overlays {
		if slices.ContainsFunc(b.addresses, func(a string) bool { _, reads := o.Blocks[a]; return reads }) {
			b.overlays = append(b.overlays, i)
			b.only = !slices.ContainsFunc(b.addresses, func(a string) bool { return !o.Blocks[a] })
		}
	}
	b.only = b.only && len(b.overlays) == 1
	module, _ := op.TF.Modules().Load(b.dir)
	b.Block, found = overlay.Find(module, name)
	return b, found && len(b.addresses) > 0
}

// callOf turns a module's key into the start of its addresses.
func callOf(key string) string {
	if key == "" {
		return ""
	}
	return "module." + strings.ReplaceAll(key, ".", ".module.") + "."
}

// readsReal reports whether a block also reads its real state. It does not if that state may not exist yet.
func (op Planner) readsReal(b overlaidBlock) bool {
	return !b.only || !op.TF.Target.Overlays[b.overlays[0]].Empty
}

// writeOverrides returns the files that it has added to the modules.
func (op Planner) writeOverrides(blocks []overlaidBlock) (written []string, err error) {
	for i, b := range blocks {
		for name, text := range b.Files(sandbox.QuoteHCL(filepath.Join(op.TF.Scratch, tableFile(i))), op.readsReal(b)) {
			written = append(written, path.Join(b.dir, name))
			err = errors.Join(err, safefile.Replace(op.TF.Tree, path.Join(b.dir, name), []byte(text)))
		}
	}
	return written, err
}

func tableFile(block int) string { return fmt.Sprintf("overlay-%d.json", block) }

func (op Planner) writeTable(block int, reads []overlay.Entry, other overlay.Entry) error {
	err := safefile.Replace(op.TF.Private, tableFile(block), []byte(overlay.Table(reads, other)))
	for _, e := range append(slices.Clone(reads), other) {
		err = errors.Join(err, safefile.Replace(op.TF.Private, filepath.Base(e.Path), []byte(overlay.State(e.Outputs))))
	}
	if err != nil {
		return fmt.Errorf("preparing the remote states of root %s: %w", op.TF.Target.Root.Name, err)
	}
	return nil
}

// entry returns an entry with the merged outputs of some overlays.
func (op Planner) entry(overlays ...int) overlay.Entry {
	e := overlay.Entry{Source: digest.NullValue(), Outputs: map[string]engine.Output{}}
	name := []string{"overlay"}
	for _, i := range overlays {
		maps.Copy(e.Outputs, op.TF.Target.Overlays[i].Outputs)
		name = append(name, strconv.Itoa(i))
	}
	e.Path = filepath.Join(op.TF.Scratch, strings.Join(name, "-")+".tfstate")
	return e
}

func (op Planner) otherEntry(b overlaidBlock) overlay.Entry {
	if b.only {
		return op.entry(b.overlays...)
	}
	return op.entry()
}

// probe makes a preliminary plan, to learn which state each instance of a block reads. Every instance gets all
// the new outputs for it. It does not matter if the plan fails after those reads.
func (op Planner) probe(ctx context.Context, blocks []overlaidBlock) (digest.Value, error) {
	for i, b := range blocks {
		if err := op.writeTable(i, nil, op.entry(b.overlays...)); err != nil {
			return digest.Value{}, err
		}
	}
	args, err := op.Planner.PlanArgs()
	if err != nil {
		return digest.Value{}, err
	}
	out := filepath.Join(op.TF.Scratch, "probe.tfplan")
	if _, err := op.TF.Run(ctx, sandbox.Call{Args: append(args, "-refresh=false", "-out="+out), Unmasked: true, Env: op.Planner.ReadOnlyEnv()}); err != nil {
		return digest.Value{}, err
	}
	return op.TF.LearnSecrets(ctx, out), nil
}

// entries returns the overlay of each instance of a block in a plan.
func (op Planner) entries(b overlaidBlock, plan digest.Value) (entries []overlay.Entry) {
	for _, read := range b.instances(plan, overlay.Suffix) {
		e := op.entryFor(b, read)
		e.Source = digest.ArrayOf(read.Get("backend"), read.Get("workspace"), read.Get("config"))
		entries = append(entries, e)
	}
	return entries
}

// entryFor returns the overlay of the state that an instance of a block's copy has read.
func (op Planner) entryFor(b overlaidBlock, read digest.Value) overlay.Entry {
	for _, i := range b.overlays {
		if op.TF.Target.Overlays[i].Matches(tfjson.TextAt(read, "backend"), tfjson.TextAt(read, "workspace"), read.Get("config")) {
			return op.entry(i)
		}
	}
	return op.entry()
}

// instances returns the values of the block or of its copy in a plan, by the block's address with instance keys.
func (b overlaidBlock) instances(plan digest.Value, suffix string) map[string]digest.Value {
	found := map[string]digest.Value{}
	for _, r := range secrets.Resources(plan.Get("prior_state").Get("values").Get("root_module")) {
		if address := tfjson.TextAt(r, "address"); b.has(address, suffix) {
			found[overlay.WithoutCopies(address)] = r.Get("values")
		}
	}
	return found
}

func (b overlaidBlock) has(instance, suffix string) bool {
	address, ends := strings.CutSuffix(states.WithoutKeys(instance), suffix)
	return ends && slices.Contains(b.addresses, address)
}

// checkOverlays fails unless each instance got the overlay of the state that it names.
func (op Planner) checkOverlays(blocks []overlaidBlock, plan digest.Value) error {
	for _, b := range blocks {
		for _, change := range tfjson.Items(plan.Get("resource_changes")) {
			if address := tfjson.TextAt(change, "address"); b.has(address, "") && change.Get("change").Get("actions").String() == `["read"]` {
				return engine.Tell(fmt.Errorf("root %s reads %s only during its apply", op.TF.Target.Root.Name, address))
			}
		}
		copies := b.instances(plan, overlay.Suffix)
		for address, read := range b.instances(plan, "") {
			want := op.otherEntry(b)
			if op.readsReal(b) {
				want = op.entryFor(b, copies[address])
			}
			if tfjson.TextAt(read.Get("config"), "path") != want.Path {
				return engine.Tell(fmt.Errorf("chant cannot tell which state %s of root %s reads", address, op.TF.Target.Root.Name))
			}
		}
	}
	return nil
}
