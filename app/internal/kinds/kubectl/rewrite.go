package kubectl

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// Server-side apply cannot remove a field that it does not own alone. Such a change is a rewrite:
// an update of the whole object, which the plan runs as a dry run.

// rewriteManager owns fields only between the two writes of a rewrite.
const rewriteManager = "chant-takeover"

var errRaced = errors.New("an object keeps changing while it is planned; plan again")

// dropsRollingUpdate reports whether a Deployment's defaults would contradict its new strategy.
func (s step) dropsRollingUpdate(o, live object) bool {
	all := s.ownersOf(live)
	return o.typ() == "Deployment.apps" && text(o.Value, "spec", "strategy", "type") == "Recreate" &&
		text(live.Value, "spec", "strategy", "type") == "RollingUpdate" && len(fieldsOwnedBy(all.others...).at("f:spec", "f:strategy")) == 0 &&
		(len(all.taken) > 0 || len(fieldsOwnedBy(all.own...).at("f:spec", "f:strategy", "f:rollingUpdate")) == 0)
}

func (o object) withStrategy(strategy digest.Value) object {
	return object{with(o.Value, fields{"spec": with(o.Get("spec"), fields{"strategy": strategy})})}
}

// planChange turns the dry run of an apply into a change, with a rewrite if it needs one.
func (c *client) planChange(ctx context.Context, s step, o, live, dryRun object) (change, error) {
	taken, recreate := s.ownersOf(live).taken, s.dropsRollingUpdate(o, live)
	warnings, err := s.checkShared(live, dryRun)
	if err != nil || len(taken) == 0 && !recreate {
		ch := newChange(o, live, dryRun)
		ch.warnings = warnings
		return ch, err
	}
	after := s.ownersOf(dryRun)
	remaining := slices.Concat(after.own, after.others)
	whole := object{fieldsOwnedBy(after.taken...).removeFrom(dryRun.Value, fieldsOwnedBy(remaining...))}
	whole = whole.withMeta(fields{"managedFields": digest.ArrayOf(remaining...), "resourceVersion": live.Get("metadata").Get("resourceVersion")})
	if recreate {
		whole = whole.withStrategy(o.Get("spec").Get("strategy"))
	}
	results, err := c.decode(c.run(ctx, []object{whole}, "replace", "--filename=-", "--field-manager="+rewriteManager, "--dry-run=server", "--output=json"))
	if err != nil && strings.Contains(err.Error(), "the object has been modified") {
		err = userError("%s: %w", o.address(), errRaced)
	}
	if err != nil {
		return change{}, err
	}
	ch := newChange(o, live, results[o.address()])
	if slices.ContainsFunc(ch.attributes, func(a changeset.Attribute) bool { return a.Unknown }) { // it would write the dry run's placeholder
		return ch, userError("%s cannot get a new port or address while it is taken over; merge the takeover first", o.address())
	}
	ch.action, ch.rewrite = changeset.Update, whole
	ch.warnings = warnings
	var managers []string
	for _, entry := range taken {
		managers = append(managers, text(entry, "manager"))
	}
	slices.Sort(managers)
	for _, manager := range slices.Compact(managers) {
		ch.attributes = append(ch.attributes, changeset.Attribute{Path: "@takeOver[" + manager + "]", Before: digest.StringOf(manager), After: digest.StringOf(s.manager())})
	}
	return ch, nil
}

// rewrite replaces a whole object, and then restores its field managers. It fails if the object has changed since its dry
// run.
func (c *client) rewrite(ctx context.Context, whole object) error {
	if err := c.report(c.run(ctx, []object{whole}, "replace", "--filename=-", "--field-manager="+rewriteManager)); err != nil {
		return err
	}
	// Restore managedFields, because the update made rewriteManager the owner of what it changed.
	patch := `{"metadata": {"managedFields": ` + whole.Get("metadata").Get("managedFields").String() + `}}`
	_, err := c.run(ctx, []object{whole}, "patch", "--filename=-", "--field-manager="+rewriteManager, "--type=merge", "--patch="+patch)
	return err
}
