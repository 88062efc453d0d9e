package kubectl

import (
	"context"
	"errors"
	"net/url"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// prune makes the planned deletes, and continues after an error.
func (c *client) prune(ctx context.Context, all []change) error {
	var failures []error
	for _, ch := range all {
		if ch.action != changeset.Delete {
			continue
		}
		if err := context.Cause(ctx); err != nil {
			return err
		}
		err := c.remove(ctx, ch.live)
		c.progress.End(ch.object.address(), outcomeOf(err))
		if _, told := errors.AsType[*engine.Told](err); err != nil && !told {
			return err
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}

// remove deletes the version of an object that was read, with its dependents. Controllers write all the time,
// so it goes on to a newer version if that is the same object of the same stack.
func (c *client) remove(ctx context.Context, read object) error {
	for range 10 {
		if read.IsAbsent() || read.terminating() {
			return nil
		}
		refusal := c.deleteVersion(ctx, read)
		if refusal == nil {
			c.log(read.address() + " deleted")
			return nil
		}
		live, err := c.get(ctx, read)
		now := live[read.address()]
		switch {
		case err != nil, now.meta("resourceVersion") == read.meta("resourceVersion"):
			return refusal
		case now.IsAbsent():
			return nil
		case now.meta("uid") != read.meta("uid"), now.stack() != read.stack():
			return userError("%s was not deleted, because it was taken over or created again during the apply", read.address())
		}
		read = now
	}
	return userError("%s was not deleted, because it keeps changing", read.address())
}

// deleteVersion deletes an object only if it still has the same UID and resource version. It uses --raw, because kubectl
// has no flag for preconditions.
func (c *client) deleteVersion(ctx context.Context, o object) error {
	meta := o.Get("metadata")
	options := object{digest.ObjectOf(fields{
		"apiVersion": digest.StringOf("v1"), "kind": digest.StringOf("DeleteOptions"), "propagationPolicy": digest.StringOf("Background"),
		"preconditions": digest.ObjectOf(fields{"uid": meta.Get("uid"), "resourceVersion": meta.Get("resourceVersion")}),
	})}
	uri := c.collection(o, c.types[o.typ()].name) + "/" + url.PathEscape(o.meta("name"))
	_, err := c.raw(ctx, "delete", uri, options)
	return err
}
