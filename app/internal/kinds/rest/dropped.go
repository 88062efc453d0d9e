package rest

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// Dropped is a field that an earlier version set and the step no longer does.
type Dropped struct {
	Path string
	// Live is absent if the service does not return the field.
	Was, Live digest.Value
}

// Fate is what becomes of a dropped field. The zero value removes it.
type Fate struct {
	// Reset is the value to write instead.
	Reset digest.Value
	// ByField says that the field is an object whose dropped fields are judged one by one. Its other fields stay.
	ByField bool
	// Stays says that it cannot be removed.
	Stays bool
}

// Cleared is a resource without its dropped fields.
type Cleared struct {
	Body       digest.Value
	Attributes []changeset.Attribute
	// Staying has the paths that cannot be removed, and Concealed those that may have held a secret.
	Staying, Concealed []string
}

type clearing struct {
	Cleared

	dialect Dialect
	secrets []string
	decide  func(Dropped) Fate
}

// Clear takes the dropped fields of a resource out of merged, the result of Merge for want.
func (p Past) Clear(d Dialect, id string, want, merged digest.Value, decide func(Dropped) Fate) Cleared {
	c := clearing{dialect: d, secrets: append([]string{Unknown}, p.secrets...), decide: decide}
	c.Body = c.walk("", p.Fields(id), want, merged)
	return c.Cleared
}

func (c *clearing) walk(path string, was, want, live digest.Value) digest.Value {
	switch {
	case was.IsNull():
		return live
	case want.IsNull():
		return c.drop(Dropped{Path: path, Was: was, Live: live})
	case want.Kind() == digest.Object:
		return c.object(path, was, want, live)
	case want.Kind() == digest.Array && live.Kind() == digest.Array && want.Len() == live.Len():
		return c.list(path, was, want, live)
	}
	return live
}

func (c *clearing) object(path string, was, want, live digest.Value) digest.Value {
	fields := Fields(live)
	for _, key := range was.Keys() {
		stored := c.dialect.keyIn(live, key)
		fields[stored] = c.walk(fieldPath(path, stored), was.Get(key), want.Get(c.dialect.keyIn(want, key)), fields[stored])
	}
	if live.Kind() != digest.Object {
		return live
	}
	return digest.ObjectOf(fields)
}

func (c *clearing) list(path string, was, want, live digest.Value) digest.Value {
	items := Items(live)
	for i, item := range Items(want) {
		at := fmt.Sprintf("%s[%d]", path, i)
		if nameOf(item) != "" && named(want) {
			at = fmt.Sprintf("%s[%q]", path, nameOf(item))
		}
		if old := counterpart(was, want, i); old >= 0 && !item.IsNull() {
			items[i] = c.walk(at, was.At(old), item, items[i])
		}
	}
	return digest.ArrayOf(items...)
}

func (c *clearing) drop(f Dropped) digest.Value {
	fate := c.decide(f)
	if fate.ByField && f.Was.Kind() == digest.Object {
		return c.object(f.Path, f.Was, digest.Value{}, f.Live)
	}
	if Contains(f.Was, c.secrets...) || hasSettings(f.Live) {
		c.Concealed = append(c.Concealed, f.Path)
	}
	switch {
	case fate.Stays || fate.ByField:
		c.Staying = append(c.Staying, f.Path)
	case !f.Live.IsNull() && (fate.Reset.IsAbsent() || Scalar(fate.Reset) != Scalar(f.Live)):
		c.Attributes = append(c.Attributes, changeset.Attribute{Path: f.Path, Before: f.Live, After: fate.Reset})
		return fate.Reset
	}
	return f.Live
}

// hasSettings reports whether v has names with values, among which someone may have put a secret.
func hasSettings(v digest.Value) bool {
	return nameOf(v) != "" && !v.Get("value").IsNull() || slices.ContainsFunc(Items(v), hasSettings)
}
