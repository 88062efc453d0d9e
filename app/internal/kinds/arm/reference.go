package arm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// query is a call of reference, or of a list function if it has an action.
type query struct {
	version, action string
	body            value
	full            bool
}

func (q query) part(answer value) value {
	if q.full || q.action != "" {
		return answer
	}
	return answer.Get("properties")
}

var errNotHere = errors.New("this value is needed before the apply; do not use reference or a list function here")

// ordering reports whether a read makes its resource a dependency of the reader.
func (d *deployment) ordering() bool { return d.expanded && (d.planning || d.listing) }

// read runs a query for a symbolic name, a resource's name or an ID.
func (s scope) read(ctx context.Context, name string, q query) (value, error) {
	if !s.in.named || s.static {
		return value{}, errNotHere
	}
	found := s.in.withSymbol(name)
	if len(found) == 0 {
		found = where(s.in.entries, func(r *resource) bool { return !r.skipped && r.is(name) })
	}
	if len(found) == 0 {
		found = where(s.in.entries, func(r *resource) bool { return r.isModule() && r.is(name) })
	}
	switch {
	case len(found) == 1:
		return s.readEntry(ctx, found[0], q)
	case !strings.Contains(name, "/") || q.version == "":
		return value{}, fmt.Errorf("%s is not one resource of this template; give its resource ID and an API version", name)
	}
	return s.readID(ctx, s.in.absolute(name), nil, q)
}

// readAll runs references, which reads every copy of a resource.
func (s scope) readAll(ctx context.Context, symbol string, q query) (value, error) {
	var items []value
	s.access = nil
	for _, r := range where(s.in.withSymbol(symbol), func(r *resource) bool { return !r.skipped }) {
		v, err := s.read(ctx, r.symbol, q)
		if errors.Is(err, errUnknown) {
			v = str(rest.Unknown)
		} else if err != nil {
			return value{}, err
		}
		items = append(items, v)
	}
	return when(s.in.named && slices.Contains(s.in.loopNames, strings.ToLower(symbol)), digest.ArrayOf(items...)), nil
}

func (s scope) readEntry(ctx context.Context, r *resource, q query) (value, error) {
	if r.isModule() {
		return s.readModule(ctx, r, q)
	}
	id := str(r.id)
	if r.existing {
		var err error
		id, err = s.once(binding{r.owner, "resources", r.symbol}, func() (value, error) { return r.existingID(ctx) })
		if err != nil {
			return value{}, err
		}
	}
	q.version = cmp.Or(q.version, r.version)
	if r.existing || r.skipped {
		return s.readID(ctx, rest.Text(id), nil, q)
	}
	return s.readID(ctx, r.id, r, q)
}

func (r *resource) existingID(ctx context.Context) (value, error) {
	err := r.locate(ctx)
	if errors.Is(err, errTooEarly) {
		return str(rest.Unknown), nil
	}
	return str(r.id), err
}

// readID reads a resource. own is its entry if the reader's template deploys it.
func (s scope) readID(ctx context.Context, id string, own *resource, q query) (value, error) {
	s.liveReads++
	if q.action != "" {
		s.secretReads++
	}
	switch {
	case id == rest.Unknown, !s.expanded && (q.action != "" || own != nil && own.unnamed):
		return value{}, errUnknown
	case !s.expanded:
		return s.readEarly(ctx, id, q)
	}
	writers := []*resource{own}
	if own == nil { // wait for a parent, which may create it; a resource may read its own old value
		writers = where(s.resources, func(r *resource) bool { return r.contains(id) || strings.EqualFold(r.id, id) && !r.comparing })
		s.inventory.Needed = append(s.inventory.Needed, strings.ToLower(id))
	}
	if known, err := s.settled(ctx, writers); !known {
		return value{}, cmp.Or(err, errUnknown)
	}
	answer, err := s.ask(ctx, id, q)
	return q.part(answer), err
}

// settled reports whether resources can be read as they will be when their reader is written.
func (s scope) settled(ctx context.Context, resources []*resource) (bool, error) {
	if !s.ordering() {
		return !slices.ContainsFunc(resources, func(r *resource) bool { return r.live.Body.IsAbsent() }), nil
	}
	known := !s.listing
	for i := 0; i < len(resources) && (known || s.modular); i++ {
		if err := resources[i].visit(ctx); err != nil {
			return false, err
		}
		known = known && resources[i].change.Action() == changeset.NoOp
	}
	return known, nil
}

func (d *deployment) ask(ctx context.Context, id string, q query) (value, error) {
	r := rest.Request{Method: http.MethodGet, URL: d.url(id, q.version)}
	if q.action != "" {
		r = rest.Request{Method: http.MethodPost, URL: d.url(id+"/"+q.action, q.version), Body: q.body}
	}
	key := r.URL + q.body.String()
	if d.answers[key].IsAbsent() {
		resp, err := d.client.Do(ctx, r)
		if resp.Status == http.StatusNotFound {
			return value{}, fmt.Errorf("%s %w (%w)", id, errMissing, err)
		}
		if err != nil {
			return value{}, fmt.Errorf("reading %s: %w", id, err)
		}
		d.answers[key] = resp.Body
	}
	return d.answers[key], nil
}
