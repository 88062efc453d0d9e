package cfn

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// compareTree compares the resources of a stack that has a parent or children. Each comes after those
// that it refers to, because its values depend on their changes.
func (c *client) compareTree(ctx context.Context, d *diff) error {
	d.before.stackOutputs = d.after.stackOutputs // safe here: the change set lists resources with an older value
	d.bindDeployedOutputs()
	for _, id := range d.inOrder() {
		old := d.before.member(resourcesKey, id)
		next := d.after.member(resourcesKey, id)
		change := d.reconcile(id, old, next)
		d.compareResource(id, change, old, next)
		if change.Replacement == types.ReplacementConditional && d.conditionChanges(old, next) {
			c.report.warn("The condition of " + d.prefix + id + " depends on a value that changes during the apply. If it becomes false, the resource is removed.")
		}
		var err error
		switch {
		case change.Action == types.ChangeActionRemove:
			d.removeChild(id, change.PolicyAction == types.PolicyActionRetain)
		case isNested(next):
			err = c.compareChild(ctx, d, id)
		}
		if err != nil {
			return err
		}
	}
	slices.SortFunc(d.entries, func(a, b changeset.Entry) int { return cmp.Compare(a.Address, b.Address) })
	return nil
}

func (d *diff) inOrder() (ids []string) {
	all := slices.Concat(keysOf(d.set.changes, nil), d.previous.Get(resourcesKey).Keys(), d.next.Get(resourcesKey).Keys())
	pending := map[string]bool{}
	for _, id := range all {
		pending[id] = true
	}
	var visit func(string)
	visit = func(id string) {
		if !pending[id] {
			return
		}
		pending[id] = false
		for _, name := range references(d.next.Get(resourcesKey).Get(id)) {
			visit(name)
		}
		ids = append(ids, id)
	}
	for _, id := range keysOf(pending, nil) {
		visit(id)
	}
	return ids
}

func (c *client) compareChild(ctx context.Context, parent *diff, id string) error {
	set, err := c.sets.childSet(ctx, parent.set, id)
	if err != nil {
		return err
	}
	d := newDiff(set, cmp.Or(parent.live.children[id], emptyTree(stack{})), parent.next.children[id])
	d.parent = parent
	d.prefix = parent.prefix + id + separator
	d.where = parent.where
	d.secrecy = parent.secrecy.child(id)
	if err := c.expandChild(ctx, d); err != nil {
		return err
	}
	if err := d.bindArguments(id); err != nil {
		return err
	}
	if err := c.readShared(ctx, d); err != nil {
		return err
	}
	if err := c.compareTree(ctx, d); err != nil {
		return err
	}
	if set.id == "" && len(d.entries) > 0 {
		c.report.warn("CloudFormation made no change set for the nested stack " + parent.prefix + id + ". Its entries come from " + d.source.file + " without transforms, and any update may be a replacement.")
	}
	parent.addChild(id, d)
	return nil
}

// expandChild chooses two versions of a child's template that can be compared.
func (c *client) expandChild(ctx context.Context, d *diff) (err error) {
	switch {
	case len(d.source.transforms()) == 0:
	case d.set.empty:
		unchanged := *d.previous
		d.next = &unchanged
		c.bundle.adopt(d.next)
		err = d.next.check()
	case d.set.id != "":
		d.next, err = c.sets.processed(ctx, d)
	case d.source.inlinesParameters() || d.live.original.inlinesParameters():
		err = userError("%s: CloudFormation made no change set for this nested stack, so its resources are not known; commit the expanded template, or deploy it as a step of its own", d.source.at("Transform"))
	default:
		d.previous = d.live.original
	}
	return err
}

// bindDeployedOutputs gives the children's outputs their current values, until a child's diff says otherwise.
func (d *diff) bindDeployedOutputs() {
	for id, child := range d.live.children {
		for name, output := range child.outputs(d.secrecy.child(id)) {
			r := reference{id, outputPrefix + name}
			shown := output.Value
			if output.Sensitive {
				shown = secretMarker(name, false)
			}
			d.before.attributes[r] = shown
			d.after.attributes[r] = shown
			d.exact.attributes[r] = output.Value
		}
	}
}

// bindNewOutputs gives the outputs that a child changes their new values, as far as those are known.
func (d *diff) bindNewOutputs(id string, child *diff) {
	for _, name := range child.moves {
		r := reference{id, outputPrefix + name}
		next := child.after.member(outputsKey, name).Get("Value")
		shown := r.value()
		if isText(next) {
			shown = next
		}
		if calls(next, fnUnknown) {
			shown = call(fnUnknown, shown)
		}
		d.exact.attributes[r] = shown
		if calls(next, fnSecret) {
			shown = call(fnSecret, shown)
		}
		d.after.attributes[r] = shown
		if slices.Contains(child.certainMoves, name) {
			d.changedOutputs = append(d.changedOutputs, r)
		}
	}
}

// addChild adds a child's entries, and shows its outputs in the entry of its stack.
func (d *diff) addChild(id string, child *diff) {
	d.children = append(d.children, child)
	outputs := child.compareOutputs()
	d.bindNewOutputs(id, child)
	for _, name := range child.moves {
		if strings.Contains(name, separator) || !exportOf(child.next.Get(outputsKey).Get(name)).IsAbsent() || !exportOf(child.previous.Get(outputsKey).Get(name)).IsAbsent() {
			d.moves = append(d.moves, id+separator+name)
		}
	}
	if len(outputs) > 0 && d.entry(id) == nil {
		d.entries = append(d.entries, changeset.Entry{Address: id, Name: id, Type: stackType, Action: changeset.Update, Disruption: inPlace})
	}
	if e := d.entry(id); e != nil {
		conceal(e.Attributes, append(child.source.concealed(), child.live.original.concealed()...))
		e.Attributes = append(e.Attributes, outputs...)
		delete(d.identities, id)
	}
	for _, e := range child.entries {
		d.identities[id+separator+e.Address] = child.identities[e.Address]
		e.Address = id + separator + e.Address
		d.entries = append(d.entries, e)
	}
	d.secrets = append(d.secrets, child.secrets...)
	d.inlinedSecrets = d.inlinedSecrets || child.inlinedSecrets
	d.readsSecrets = d.readsSecrets || child.readsSecrets
}

// conceal hides some parameters among the attributes of a stack's entry.
func conceal(attributes []changeset.Attribute, parameters []string) {
	for i, a := range attributes {
		name, isParameter := strings.CutPrefix(a.Path, parametersKey+".")
		if isParameter && slices.Contains(parameters, name) || a.Path == parametersKey && len(parameters) > 0 {
			attributes[i].Sensitive = true
		}
	}
}

// removeChild lists the resources of a removed child, which no change set does.
func (d *diff) removeChild(id string, retained bool) {
	child := d.live.children[id]
	if child == nil {
		return
	}
	r := removalOf(child, d.secrecy.child(id), id+separator, retained)
	d.entries = append(d.entries, r.entries...)
	d.exports = append(d.exports, r.exports...)
	d.deletedStacks = append(d.deletedStacks, r.stacks...)
	for _, e := range r.exports {
		d.moves = append(d.moves, e.output)
	}
}

func (d *diff) entry(address string) *changeset.Entry {
	if i := slices.IndexFunc(d.entries, func(e changeset.Entry) bool { return e.Address == address }); i >= 0 {
		return &d.entries[i]
	}
	return nil
}

// all lists the diff and those of its descendants.
func (d *diff) all() []*diff {
	all := []*diff{d}
	for _, child := range d.children {
		all = append(all, child.all()...)
	}
	return all
}

// inTree reports whether the stack has a parent or children.
func (d *diff) inTree() bool { return d.parent != nil || d.next.nests() || d.previous.nests() }

// secretMarker returns a marker in place of a secret's value. A changed secret gets another marker, so that every value
// that uses it shows as changed.
func secretMarker(name string, changed bool) value {
	if changed {
		name += " (changed)"
	}
	return call(fnSecret, digest.StringOf(name))
}
