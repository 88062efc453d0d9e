package cfn

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
)

func (c *client) guardReplacements(d *diff) error {
	var ids []string
	for _, e := range d.entries {
		if e.Action == changeset.Replace || e.Disruption == mayReplace {
			ids = append(ids, e.Address)
		}
	}
	switch {
	case c.OnReplace != "block" || len(ids) == 0:
		return nil
	case len(d.unknown) > 0:
		return noPreview(`onReplace is "block", and the new values may replace ` + strings.Join(ids, ", "))
	}
	return userError(`%s: the change replaces or may replace %s; undo it, or set onReplace to "allow"`, d.at(ids[0]), strings.Join(ids, ", "))
}

// at returns the file and line of an entry's resource.
func (d *diff) at(address string) string {
	for _, child := range d.children {
		if strings.HasPrefix(address, child.prefix) {
			return child.at(address)
		}
	}
	return d.source.at(resourcesKey, strings.TrimPrefix(address, d.prefix))
}

// guard refuses a plan in which a stack of the tree imports a missing export, changes an export that is in use, or makes
// a replacement that onReplace blocks.
func (c *client) guard(ctx context.Context, root *diff) error {
	var deleted, exported []string
	for _, d := range root.all() {
		deleted = append(deleted, d.deletedStacks...)
		for _, output := range d.exact.section(outputsKey) {
			exported = append(exported, text(exportOf(output)))
		}
	}
	for _, d := range root.all() {
		for _, name := range d.exact.imports() {
			if !root.inTree() || !slices.Contains(exported, name) {
				return userError("%s: no stack exports %s; correct the name, or deploy its stack first", d.source.atImport(name), name)
			}
		}
		if err := c.guardExports(ctx, d, deleted); err != nil {
			return err
		}
	}
	return c.guardReplacements(root)
}

// guardExports refuses now what CloudFormation would roll back after updating the resources.
// Removed children are deleted last, so they may import only from each other.
func (c *client) guardExports(ctx context.Context, d *diff, deleted []string) error {
	for _, e := range d.exports {
		stacks, err := c.stacks.importers(ctx, e.name)
		if err != nil {
			return err
		}
		if ofRemovedChild := strings.Contains(e.output, separator); ofRemovedChild {
			stacks = slices.DeleteFunc(stacks, func(name string) bool { return slices.Contains(deleted, name) })
		}
		what := fmt.Sprintf("the export %s, which is imported by %s", e.name, strings.Join(stacks, ", "))
		switch {
		case len(stacks) == 0:
		case e.likelihood == certainly:
			return userError("%s: this changes or removes %s; keep the export until a separate change has removed those imports", d.source.at(outputsKey, e.output), what)
		default:
			c.report.warn("This may change " + what + ". If it does, the apply fails.")
		}
	}
	return nil
}
