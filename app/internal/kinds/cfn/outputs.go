package cfn

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// Outputs implements kinds.Driver.
func (driver) Outputs(ctx context.Context, t engine.Target) (map[string]engine.Output, error) {
	s, err := stepOf(t)
	if err != nil {
		return nil, err
	}
	return s.outputs(ctx, t)
}

func (s step) outputs(ctx context.Context, t engine.Target) (map[string]engine.Output, error) {
	c, err := connect(t, &plan{step: s}, nil)
	if err != nil {
		return nil, err
	}
	live, err := c.stacks.settled(ctx)
	if err != nil {
		return nil, c.report.explain(ctx, err)
	}
	outputs, err := c.executor.readOutputs(ctx, live)
	return outputs, c.report.explain(ctx, err)
}

// readOutputs returns the outputs of a deployed stack. It skips nested stacks that another tool deployed, which the
// credentials may not be able to read.
func (ex *executor) readOutputs(ctx context.Context, s stack) (map[string]engine.Output, error) {
	live, err := ex.stacks.readTemplates(ctx, s)
	ours := func(resource value) bool { return strings.HasPrefix(text(locationOf(resource)), handlePrefix) }
	if err == nil && slices.ContainsFunc(items(live.processed.Get(resourcesKey)), ours) {
		err = ex.stacks.readChildren(ctx, live)
	}
	if err != nil {
		return nil, err
	}
	return live.outputs(secrecyOf(live.original)), nil
}

// outputs returns the stack's outputs, and those that its descendants export, so that an importer can wait for them.
func (t *tree) outputs(s *secrecy) map[string]engine.Output {
	all := map[string]engine.Output{}
	t.addOutputs(all, s, "")
	return all
}

func (t *tree) addOutputs(all map[string]engine.Output, s *secrecy, prefix string) {
	for _, o := range t.Outputs {
		if name := aws.ToString(o.OutputKey); prefix == "" || o.ExportName != nil {
			all[prefix+name] = engine.Output{Value: digest.StringOf(aws.ToString(o.OutputValue)), Sensitive: s.hides(name)}
		}
	}
	for id, child := range t.children {
		child.addOutputs(all, s.child(id), prefix+id+separator)
	}
}

// likelihood says whether a value changes.
type likelihood int

const (
	never likelihood = iota
	possibly
	certainly
)

type exportChange struct {
	name, output string
	likelihood   likelihood
}

func (d *diff) stackEntry(name string) changeset.Entry {
	e := changeset.Entry{Address: stackAddress(name), Name: name, Type: stackType, Action: changeset.Create}
	if d.live.deployed() {
		e.Action = changeset.Update
		e.Disruption = inPlace
	}
	return e
}

// compareStack adds an entry for parameters and outputs, which a change set does not list.
func (d *diff) compareStack(name string, source *template) {
	e := d.stackEntry(name)
	for _, key := range keysOf(fieldsOf(d.previous.parameters()), fieldsOf(source.parameters())) {
		if !slices.Contains(source.noEcho(), key) || !slices.Contains(d.previous.noEcho(), key) {
			a := changeset.Attribute{Path: "Parameters." + key, Before: d.before.refs[key], After: d.after.refs[key]}
			if !a.Before.Equal(a.After) || calls(a.After, fnSecret) {
				e.Attributes = append(e.Attributes, a)
			}
		}
	}
	conceal(e.Attributes, append(source.feedsSecrets(), d.live.original.feedsSecrets()...))
	e.Attributes = append(e.Attributes, d.compareOutputs()...)
	if len(e.Attributes) > 0 || !d.live.deployed() {
		d.entries = append(d.entries, e)
	}
}

func (d *diff) compareOutputs() (all []changeset.Attribute) {
	before, after, exact := d.before.section(outputsKey), d.after.section(outputsKey), d.exact.section(outputsKey)
	valueOf := func(outputs fields, name string) value { return outputs[name].Get("Value") }
	values, exported, exporters := fields{}, fields{}, map[string]string{}
	for _, o := range d.live.Outputs {
		name := aws.ToString(o.OutputKey)
		if values[name] = digest.StringOf(aws.ToString(o.OutputValue)); o.ExportName != nil {
			exported[name] = digest.StringOf(*o.ExportName)
		}
	}
	// change compares a deployed output with one of the new template.
	change := func(from, to string) likelihood {
		return d.changes(values[from], valueOf(before, from), valueOf(after, to), valueOf(exact, to))
	}
	for _, name := range keysOf(values, exact) {
		secret := calls(before[name], fnSecret) || calls(after[name], fnSecret)
		if change(name, name) == certainly {
			d.certainMoves = append(d.certainMoves, name)
		}
		if change(name, name) != never {
			next := valueOf(exact, name)
			d.moves = append(d.moves, name)
			all = append(all, changeset.Attribute{Path: "Outputs." + name, Before: values[name], After: next, Sensitive: secret})
		}
		export := exportOf(exact[name])
		if d.changes(exported[name], exportOf(before[name]), exportOf(after[name]), export) == never {
			export = exported[name]
		} else {
			all = append(all, changeset.Attribute{Path: "Exports." + name, Before: exported[name], After: export, Sensitive: secret})
			if !export.IsAbsent() { // a stack that imports the new name must wait for the apply
				d.moves = append(d.moves, name)
			}
		}
		exporters[text(export)] = name
	}
	for _, name := range keysOf(exported, nil) {
		export := text(exported[name])
		if l := change(name, exporters[export]); l != never {
			d.exports = append(d.exports, exportChange{export, name, l})
		}
	}
	d.moves = slices.Compact(d.moves)
	return all
}

// changes compares a deployed value with its new expression. An update in place is assumed to
// leave a resource's attributes as they are.
func (d *diff) changes(deployed, before, after, exact value) likelihood {
	// A secret or another stack's output can change while the expression stays.
	reread := isText(exact) && (calls(after, fnSecret) || len(d.exact.stackOutputs) > 0)
	switch {
	case deployed.Equal(exact):
		return never
	case d.inTree() && !deployed.IsAbsent() && same(before, after) && !reread && !d.mayChange(after):
		return never // a tree's change set is never empty, so "maybe" would be in every plan
	case slices.ContainsFunc(referencesIn(exact), func(r reference) bool { return slices.Contains(d.changedOutputs, r) }):
		return certainly
	case deployed.IsAbsent() || exact.IsAbsent() || isText(exact) || refersTo(exact, d.replaced...):
		return certainly
	case calls(exact, fnUnknown):
		return possibly
	case !same(before, after) && !isText(before):
		return certainly
	case isText(before) || calls(after, fnSecret) || refersTo(exact, d.uncertain...) || d.parent != nil && d.mayChange(exact):
		return possibly
	}
	return never
}
