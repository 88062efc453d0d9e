package cfn

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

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
	live, err := c.settled(ctx)
	if err != nil {
		return nil, c.explain(ctx, err)
	}
	deployed, err := c.deployedTemplate(ctx, live, types.TemplateStageOriginal)
	if err != nil {
		return nil, c.explain(ctx, err)
	}
	return live.outputs(deployed), nil
}

func (s stack) outputs(t *template) map[string]engine.Output {
	all, sensitive := map[string]engine.Output{}, t.sensitiveOutputs()
	for _, o := range s.Outputs {
		name := aws.ToString(o.OutputKey)
		generated := t.Get(outputsKey).Get(name).IsAbsent()
		all[name] = engine.Output{Value: digest.StringOf(aws.ToString(o.OutputValue)), Sensitive: slices.Contains(sensitive, name) || generated && len(sensitive) > 0}
	}
	return all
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

// compareStack adds an entry for parameters and outputs, which a change set does not list.
func (d *diff) compareStack(name string, source *template) {
	e := changeset.Entry{Address: "stack/" + name, Name: name, Type: stackType, Action: changeset.Create}
	if d.live.deployed() {
		e.Action, e.Disruption = changeset.Update, inPlace
	}
	for _, key := range keysOf(fieldsOf(d.previous.parameters()), fieldsOf(source.parameters())) {
		if !slices.Contains(source.noEcho(), key) || !slices.Contains(d.previous.noEcho(), key) {
			a := changeset.Attribute{Path: "Parameters." + key, Before: d.before.refs[key], After: d.after.refs[key]}
			if !a.Before.Equal(a.After) || calls(a.After, fnSecret) {
				e.Attributes = append(e.Attributes, a)
			}
		}
	}
	if e.Attributes = append(e.Attributes, d.compareOutputs()...); len(e.Attributes) > 0 || !d.live.deployed() {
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
			if !export.IsAbsent() { // an importer has to wait for the new name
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
	switch {
	case deployed.Equal(exact):
		return never
	case deployed.IsAbsent() || exact.IsAbsent() || isText(exact) || refersTo(exact, d.replaced...):
		return certainly
	case calls(exact, fnUnknown):
		return possibly
	case !same(before, after) && !isText(before):
		return certainly
	case isText(before) || calls(after, fnSecret) || refersTo(exact, d.uncertain...):
		return possibly
	}
	return never
}
