package cfn

import (
	"context"
	"fmt"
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
	return userError(`%s: the change replaces or may replace %s; undo it, or set onReplace to "allow"`, c.source.at(resourcesKey, ids[0]), strings.Join(ids, ", "))
}

// guardExports refuses now what CloudFormation would roll back after updating the resources.
func (c *client) guardExports(ctx context.Context, d *diff) error {
	for _, e := range d.exports {
		stacks, err := c.importers(ctx, e.name)
		if err != nil {
			return err
		}
		what := fmt.Sprintf("the export %s, which is imported by %s", e.name, strings.Join(stacks, ", "))
		switch {
		case len(stacks) == 0:
		case e.likelihood == certainly:
			return userError("%s: this changes or removes %s; keep the export until a separate change has removed those imports", c.source.at(outputsKey, e.output), what)
		default:
			c.warn("This may change " + what + ". If it does, the apply fails.")
		}
	}
	return nil
}
