package arm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

// is reports whether name, a name or an ID in a template, refers to this resource.
func (r *resource) is(name string) bool {
	return !r.existing && slices.ContainsFunc([]string{r.id, r.owner.relative(r.id), r.name, path.Base(r.name), r.typ + "/" + r.name}, func(own string) bool {
		return strings.EqualFold(strings.Trim(own, "/"), strings.Trim(name, "/"))
	})
}

// withSymbol returns the entry with a symbolic name, or all copies of it.
func (t *template) withSymbol(name string) []*resource {
	return where(t.entries, func(r *resource) bool { return name != "" && r.symbol == name || strings.HasPrefix(r.symbol, name+"[") })
}

// dependedOn returns the entries that an item of dependsOn means. An empty loop is known and has none.
func (t *template) dependedOn(name string) (found []*resource, known bool) {
	found = t.withSymbol(name)
	if len(found) == 0 {
		found = where(t.entries, func(r *resource) bool { return r.is(name) || name != "" && strings.EqualFold(r.loop, name) })
	}
	return found, len(found) > 0 || slices.Contains(t.loopNames, strings.ToLower(name))
}

// link resolves dependsOn.
func (r *resource) link(ctx context.Context) error {
	if r.skipped {
		return nil
	}
	listed, err := r.eval(ctx, get(r.node, "dependsOn"))
	if err != nil {
		return err
	}
	if !listed.IsAbsent() && listed.Kind() != digest.Array {
		return errors.New("dependsOn must be a list")
	}
	for _, name := range args(rest.Items(listed)).texts() {
		found, known := r.owner.dependedOn(name)
		if !known { // try without the group: in outer scope, resourceId adds the parent's
			found, known = r.owner.dependedOn(r.in.relative(name))
		}
		switch {
		case isUnknown(str(name)):
			found = where(r.owner.entries, func(other *resource) bool {
				return other.unnamed && (!r.unnamed || slices.Index(r.owner.entries, other) < slices.Index(r.owner.entries, r))
			})
		case !known:
			return fmt.Errorf("%s is not a resource of this template; correct dependsOn", name)
		}
		r.after = append(r.after, found...)
	}
	return nil
}

// dependencies returns what has to be complete before the resource is. For a module, that includes its contents.
func (r *resource) dependencies() (all []*resource) {
	for module := r.owner.via; module != nil; module = module.owner.via {
		all = append(all, where(module.after, func(other *resource) bool { return other != module })...)
	}
	parents := where(r.resources, func(other *resource) bool {
		return !r.existing && (other == r.parent && r.unnamed || other.contains(r.id))
	})
	all = append(all, where(r.owner.entries, func(other *resource) bool {
		return other != r && (slices.Contains(r.after, other) || slices.Contains(parents, other))
	})...)
	if r.nested != nil {
		return append(all, r.nested.entries...)
	}
	return append(all, parents...)
}

// visit plans or lists the resource once, after its dependencies.
func (r *resource) visit(ctx context.Context) (err error) {
	switch {
	case r.skipped || r.done:
		return nil
	case r.visited:
		return at(r.node, fmt.Errorf("%s depends on itself; remove the cycle", cmp.Or(r.address(), r.symbol)))
	}
	r.visited = true
	defer func(reads int) { r.secretReads = reads }(r.secretReads) // reading it must not make the reader secret
	if err := visitAll(ctx, r.dependencies()); err != nil {
		return err
	}
	switch {
	case r.existing || r.isModule():
	case r.listing:
		err = r.declare(ctx)
	default:
		err = r.plan(ctx)
	}
	r.done = err == nil
	return at(r.node, err)
}

func visitAll(ctx context.Context, resources []*resource) error {
	for _, r := range resources {
		if err := r.visit(ctx); err != nil {
			return err
		}
	}
	return nil
}
