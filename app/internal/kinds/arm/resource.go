package arm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/lists"
)

// Azure leaves out empty values, and respells locations and resource IDs. An empty tag or
// identity has a meaning.
var dialect = rest.Dialect{Fold: true, Same: func(at string, want, live value) bool {
	text := rest.Text(want)
	respelt := at == "location" && text != "" || strings.HasPrefix(text, "/subscriptions/")
	empty := slices.Contains([]string{`""`, "[]", "{}"}, want.String()) && (at == "tags" || strings.HasPrefix(at, "properties") || at == "zones")
	return live.IsNull() && empty || respelt && region(text) == region(rest.Text(live))
}}

// plan adds the resource's change.
func (r *resource) plan(ctx context.Context) error {
	if err := r.planName(ctx); err != nil {
		return err
	}
	body, attributes, err := r.compare(ctx)
	if err != nil {
		return err
	}
	_, declared := dialect.Merge(r.want, value{})
	if !r.live.Body.IsAbsent() && r.overwritten() {
		for _, a := range declared {
			if !slices.ContainsFunc(attributes, func(listed changeset.Attribute) bool { return listed.Path == a.Path }) {
				attributes = append(attributes, a)
			}
		}
		if len(attributes) == 0 {
			attributes = []changeset.Attribute{{Path: "name", After: str(r.name)}}
		}
	}
	r.change = &rest.Change{
		Address: r.address(), Type: r.typ, Exists: !r.live.Body.IsAbsent(), Attributes: attributes, Declared: declared, Write: r.write,
		Concealed: slices.Concat(r.concealed, r.dropped.Concealed), Unmanaged: lists.Without(r.unmanaged(body), r.dropped.Staying), Staying: r.dropped.Staying,
	}
	r.changes = append(r.changes, *r.change)
	r.warnOfDefaults()
	r.warnOfAccess()
	return nil
}

// compare returns the body to write, and how it differs from the live resource.
func (r *resource) compare(ctx context.Context) (value, []changeset.Attribute, error) {
	r.comparing = true
	want, err := r.body(ctx)
	r.comparing = false
	if err != nil {
		return value{}, nil, err
	}
	r.want = withoutIdentity(want, r.live.Body)
	live, err := r.current(ctx)
	if err != nil {
		return value{}, nil, err
	}
	removing := dialect
	removing.Removes = r.removes
	merged, attributes := removing.Merge(r.want, live)
	r.dropped, err = r.withoutDropped(merged)
	if err != nil {
		return value{}, nil, err
	}
	attributes = append(attributes, r.dropped.Attributes...)
	if !r.live.Body.IsAbsent() && live.Get("location").IsNull() { // a child resource has no location
		attributes = slices.DeleteFunc(attributes, func(a changeset.Attribute) bool { return a.Path == "location" })
	}
	for i, a := range attributes {
		if a.Path == "location" && !a.Before.IsNull() && !isUnknown(a.After) {
			err = fmt.Errorf("%s is in %s and cannot move; restore its location, or use a new name", r.address(), a.Before)
		}
		attributes[i].Sensitive = a.Path == "properties.value" && strings.HasSuffix(strings.ToLower(r.typ), "/secrets")
	}
	// After a failed or interrupted write, the fields can match although nothing works.
	if state := provisioning(r.live.Body); failed(state) {
		attributes = append(attributes, changeset.Attribute{Path: "properties.provisioningState", Before: str(state), After: str("Succeeded")})
	} else if busy.MatchString(state) && r.planning {
		err = fmt.Errorf("%s is in state %s; plan again when that has finished", r.address(), state)
	}
	return r.dropped.Body, attributes, err
}

func (r *resource) write(ctx context.Context) error {
	if r.unnamed {
		if err := r.nameLate(ctx); err != nil {
			return err
		}
	} else if r.written { // read again: earlier writes may have changed its ETag or created it
		if err := r.refresh(ctx); err != nil {
			return err
		}
	}
	body, attributes, err := r.compare(ctx)
	checked := r.change.Exists && !r.overwritten()
	for _, now := range attributes {
		if rest.Contains(now.After, rest.Unknown) || checked && !slices.ContainsFunc(r.change.Attributes, func(planned changeset.Attribute) bool {
			return planned.Path == now.Path && planned.Before.Equal(now.Before) || rest.Contains(planned.After, rest.Unknown) && strings.HasPrefix(now.Path, planned.Path)
		}) {
			err = fmt.Errorf("%s changed during the apply; plan again", now.Path)
		}
	}
	address := r.url(r.id, r.version)
	r.written = true
	if err == nil {
		err = r.send(ctx, address, body)
	}
	r.answers[address] = r.live.Body
	r.forget()
	if err != nil {
		return at(r.node, fmt.Errorf("writing %s: %w", r.address(), err))
	}
	return r.checkAssumptions(ctx, r.id)
}

// send writes a body, and checks its result.
func (r *resource) send(ctx context.Context, address string, body value) error {
	body, err := r.withSecrets(ctx, body)
	if err != nil {
		return err
	}
	r.live, err = r.put(ctx, rest.Request{URL: address, Body: body, IfMatch: r.etag()}, !r.writeOnly)
	switch {
	case r.writeOnly: // drop the answer: reference() could expose its secrets
		return cmp.Or(err, r.refresh(ctx))
	case err == nil || errors.Is(err, rest.ErrRepeated) && r.arrived(ctx, address):
		return r.checkDetached(ctx)
	}
	return err
}

// arrived reports whether a write whose answer was lost has left nothing to change.
func (r *resource) arrived(ctx context.Context, address string) bool {
	var err error
	r.live, err = r.poll(ctx, r.live, address, provisioned)
	if err != nil {
		return false
	}
	_, left, err := r.compare(ctx)
	return err == nil && len(left) == 0
}
