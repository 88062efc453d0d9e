package arm

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// assumption is a name, condition or count in a module that depends on a live resource, such as a role assignment's
// name that is made from a principal ID. The plan assumes that the current value stays.
type assumption struct {
	scope scope
	node  *project.Node
	value value
}

// readEarly reads a resource while the template is expanded.
func (s scope) readEarly(ctx context.Context, id string, q query) (value, error) {
	live, err := s.fetch(ctx, id, q.version)
	if err != nil || live.IsAbsent() {
		return value{}, cmp.Or(err, errUnknown)
	}
	return q.part(live), nil
}

// checkAssumptions evaluates the assumptions again after a resource was written, and fails if one has changed.
func (d *deployment) checkAssumptions(ctx context.Context, id string) error {
	count := len(d.fetched)
	maps.DeleteFunc(d.fetched, func(key idVersion, _ value) bool { return strings.EqualFold(key.id, id) })
	if len(d.fetched) == count {
		return nil
	}
	d.setExpanded(false)
	defer d.setExpanded(true)
	for _, a := range d.assumptions {
		now, err := a.scope.eval(ctx, a.node)
		if err != nil || !now.Equal(a.value) {
			return cmp.Or(err, at(a.node, fmt.Errorf("this value changed when %s was written; plan again", d.addressOf(id))))
		}
	}
	return nil
}

func (d *deployment) setExpanded(expanded bool) {
	d.expanded = expanded
	d.forget()
}

// planName evaluates a resource's condition, scope and name, so that the resources that they read are planned first.
func (r *resource) planName(ctx context.Context) error {
	waits := r.parent != nil && r.parent.unnamed
	for _, field := range []string{"condition", "scope", "name"} {
		v, err := r.eval(ctx, get(r.node, field))
		if err != nil {
			return err
		}
		waits = waits || isUnknown(v)
	}
	if r.unnamed && !waits { // the name comes from a secret key, which no plan can read
		return errNotHere
	}
	return nil
}

// nameLate evaluates a resource's name during the apply, once the resources that it reads exist. The plan showed the
// resource as new, so it fails if that exists already.
func (r *resource) nameLate(ctx context.Context) error {
	if err := r.locate(ctx); err != nil {
		return at(r.node, err)
	}
	r.unnamed = false
	if err := r.refresh(ctx); err != nil {
		return err
	}
	if !r.live.Body.IsAbsent() && !r.writeOnly {
		return at(r.node, fmt.Errorf("%s exists already; plan again to see its changes", r.address()))
	}
	return nil
}
