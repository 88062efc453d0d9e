package rest

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/lists"
)

// History is what a plan learns from other commits and steps. It is saved, because the apply plans again.
type History struct {
	// Earlier has the deployed versions that differ from the step, oldest first.
	Earlier []Source `json:"earlier,omitempty"`
	// Unchanged says that the step has been deployed as it is.
	Unchanged bool `json:"unchanged,omitempty"`
	Prunes    bool `json:"prunes,omitempty"`
	Destroy   bool `json:"destroy,omitempty"`
	// Claims has the claims of other steps that kept something from being removed.
	Claims map[string]string `json:"claims,omitempty"`
}

func (d driver) history(t engine.Target) (History, error) {
	prunes, err := kinds.Prunes(t.Input)
	if err != nil {
		return History{}, err
	}
	h := History{Prunes: prunes, Destroy: t.Destroy, Claims: map[string]string{}}
	for _, version := range t.Earlier {
		if version.Same {
			h.Unchanged = true
			continue
		}
		src, err := d.source(version.Target)
		if err != nil {
			return History{}, err
		}
		h.Earlier = append(h.Earlier, src)
	}
	return h, nil
}

// Past compares a step with its earlier versions. The zero value has none.
type Past struct {
	history History
	member  string
	now     Inventory
	earlier []Inventory
	secrets []string
	claims  func() (map[string]string, error)
}

func (d driver) past(ctx context.Context, s *session, src Source, h History) (p Past, err error) {
	p = Past{history: h, member: s.target.Member}
	if len(h.Earlier) == 0 && !h.Destroy {
		return p, nil
	}
	p.claims = sync.OnceValues(func() (map[string]string, error) { return kinds.Claims(ctx, s.target) })
	p.now, err = d.list(ctx, s, src)
	if err != nil {
		return p, err
	}
	s.listedSecrets = nil // keep only those of earlier versions; the plan finds the current ones
	for _, version := range h.Earlier {
		inventory, err := d.list(ctx, s, version)
		if err != nil {
			return p, err
		}
		p.earlier = append(p.earlier, inventory)
	}
	if h.Destroy {
		s.listedSecrets = append(s.listedSecrets, p.now.Secrets...)
		p.earlier = append(p.earlier, p.now)
		p.now = Inventory{Target: p.now.Target, Destinations: p.now.Destinations}
	}
	p.secrets = lists.Without(s.listedSecrets, []string{""})
	return p, nil
}

// Fields returns every field that an earlier version set on a resource.
func (p Past) Fields(id string) (fields digest.Value) {
	for _, version := range p.earlier {
		for _, r := range version.Resources {
			if r.ID == id {
				fields = overlay(fields, r.Fields)
			}
		}
	}
	return fields
}

// IsNew reports whether the step is not known to have deployed one of its resources before.
func (p Past) IsNew(id string) bool { return !p.history.Unchanged && p.Fields(id).IsAbsent() }

// Holder returns the step that declares a resource or one of its children now, or "". itself is
// true if it declares that very resource.
func (p Past) Holder(id string) (member string, itself bool, err error) {
	var own []string
	for _, r := range p.now.all() {
		own = append(own, r.ID)
	}
	if held := holding(own, id); held != "" {
		return p.member, held == id, nil
	}
	claims, err := p.claims()
	if err != nil {
		return "", false, err
	}
	held := holding(slices.Sorted(maps.Keys(claims)), id)
	if held != "" {
		p.history.Claims[held] = claims[held]
	}
	return claims[held], held == id, nil
}

// holding returns the declared ID that a deletion of id would remove, or "".
func holding(declared []string, id string) string {
	if slices.Contains(declared, id) {
		return id
	}
	for _, other := range declared {
		if prefix, open := strings.CutSuffix(other, "*"); isBelow(other, id) || open && strings.HasPrefix(id, prefix) {
			return other
		}
	}
	return ""
}

func isBelow(id, parent string) bool { return strings.HasPrefix(id, parent+"/") }

// overlay returns a value with the fields and items of both.
func overlay(older, newer digest.Value) digest.Value {
	switch {
	case newer.IsNull():
		return older
	case older.Kind() == digest.Object && newer.Kind() == digest.Object:
		fields := Fields(older)
		for key, v := range Fields(newer) {
			fields[key] = overlay(fields[key], v)
		}
		return digest.ObjectOf(fields)
	case older.Kind() == digest.Array && newer.Kind() == digest.Array:
		items := Items(older)
		for i, item := range Items(newer) {
			if at := counterpart(older, newer, i); at >= 0 {
				items[at] = overlay(items[at], item)
			} else {
				items = append(items, item)
			}
		}
		return digest.ArrayOf(items...)
	}
	return newer
}

// counterpart returns the index in list of item i of other, by name or else by position, or -1.
func counterpart(list, other digest.Value, i int) int {
	switch {
	case named(list) && named(other):
		return slices.IndexFunc(Items(list), func(item digest.Value) bool { return nameOf(item) == nameOf(other.At(i)) })
	case list.Kind() == digest.Array && i < list.Len():
		return i
	}
	return -1
}
