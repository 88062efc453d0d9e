package standin

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// Output is the planned value of an output that is wholly or partly unknown.
type Output struct {
	// Name is COMPONENT.OUTPUT.
	Name string
	// After has null wherever Unknown, a tree of the same shape, has true.
	After, Unknown digest.Value
	// Before and BeforeType are the current value and its Terraform type. Both may be absent.
	Before, BeforeType digest.Value
}

// Template is an output with stand-ins for its unknown parts.
type Template struct {
	Value, Type digest.Value
	StandIns    Set
}

// Style selects one of two sets of stand-ins that have nothing in common. If plans with both agree, no value in them
// was computed from a stand-in's characters.
type Style int

// The styles.
const (
	Shown Style = iota
	Control
)

// Make returns the template of an output. The same output always gets the same stand-ins. A plan does not have the
// types of unknown values, so each is taken from the old value or its neighbours, and is a string by default. ok is
// false if that type is neither a string nor a number.
func Make(o Output, style Style) (t Template, ok bool) {
	m := &maker{style: style, ok: true}
	t.Value = m.fill(o.Name, o.After, o.Unknown, o.Before)
	t.Type = typeOf(t.Value, o.BeforeType)
	t.StandIns = m.made
	return t, m.ok && len(m.made) > 0
}

type maker struct {
	style Style
	made  Set
	ok    bool
}

// fill replaces the unknown parts of a value. like is a value that probably has its shape, and may be absent.
func (m *maker) fill(path string, after, unknown, like digest.Value) digest.Value {
	if whole, _ := unknown.Bool(); whole {
		return m.scalar(path, like)
	}
	if after.Kind() == digest.Array {
		items := itemsOf(after)
		for i, item := range items {
			items[i] = m.fill(path+"."+strconv.Itoa(i), item, unknown.At(i), firstKnown(like.At(i), after.At(0), like.At(0)))
		}
		return digest.ArrayOf(items...)
	}
	if after.Kind() != digest.Object {
		return after
	}
	fields := fieldsOf(after)
	for key, field := range fields {
		fields[key] = m.fill(path+"."+key, field, unknown.Get(key), firstKnown(like.Get(key), commonTo(like)))
	}
	return digest.ObjectOf(fields)
}

func firstKnown(values ...digest.Value) digest.Value {
	if i := slices.IndexFunc(values, func(v digest.Value) bool { return !v.IsNull() }); i >= 0 {
		return values[i]
	}
	return digest.Value{}
}

// commonTo returns a field of an object whose fields are all of one kind, as those of a map are.
func commonTo(object digest.Value) digest.Value {
	for i := range object.Len() {
		if object.At(i).Kind() != object.At(0).Kind() {
			return digest.Value{}
		}
	}
	return object.At(0)
}

func (m *maker) scalar(path string, like digest.Value) digest.Value {
	sum := sha256.Sum256(fmt.Append(nil, path, m.style))
	text, isText := like.Text()
	var v digest.Value
	switch {
	case like.Kind() == digest.Number: // a valid port
		v = digest.IntOf(40000 + 10000*int64(m.style) + int64(binary.BigEndian.Uint32(sum[:])%10000))
	case isText || like.IsNull():
		v = digest.StringOf(m.text(path, text, sum))
	default:
		m.ok = false
		return digest.NullValue()
	}
	m.made = append(m.made, v)
	return v
}

// text returns a string that passes the usual checks of providers for the kind of value that like or the path suggests.
func (m *maker) text(path, like string, sum [sha256.Size]byte) string {
	word := fmt.Sprintf("known-after-apply-%.4x", sum[:])
	if m.style == Control {
		word = fmt.Sprintf("x%.9x", sum[:])
	}
	if address, err := netip.ParseAddr(like); err == nil && address.Is4() { // 240.0.0.0/4 is never assigned
		return fmt.Sprintf("%d.%d.%d.%d", 240+m.style, 100+sum[0]%100, 100+sum[1]%100, 100+sum[2]%100)
	}
	if strings.HasPrefix(like, "arn:") || like == "" && namesARN(path) {
		return fmt.Sprintf("arn:aws:iam::%012d:role/%s", m.style, word)
	}
	return word
}

func namesARN(path string) bool {
	words := strings.FieldsFunc(strings.ToLower(path), func(r rune) bool { return r == '.' || r == '_' || r == '-' })
	return slices.Contains(words, "arn") || slices.Contains(words, "arns")
}

// typeOf returns the Terraform type of a value, in the form of a state file. It keeps the lists, sets and maps of the
// old type where the value fits them, because for_each and comparisons tell those from tuples and objects.
func typeOf(v, old digest.Value) digest.Value {
	switch v.Kind() {
	case digest.String:
		return digest.StringOf("string")
	case digest.Number:
		return digest.StringOf("number")
	case digest.Bool:
		return digest.StringOf("bool")
	case digest.Array, digest.Object:
		return collectionType(v, old)
	case digest.Absent, digest.Null:
	}
	return firstKnown(old, digest.StringOf("string"))
}

func collectionType(v, old digest.Value) digest.Value {
	kind, _ := old.At(0).Text()
	inner := old.At(1)
	isArray := v.Kind() == digest.Array
	uniform := isArray && (kind == "list" || kind == "set") || !isArray && kind == "map"
	keys := v.Keys()
	types := make([]digest.Value, v.Len())
	fields := map[string]digest.Value{}
	for i := range types {
		switch {
		case uniform:
			types[i] = typeOf(v.At(i), inner)
		case isArray:
			types[i] = typeOf(v.At(i), inner.At(i))
		default:
			types[i] = typeOf(v.At(i), inner.Get(keys[i]))
		}
		if !isArray {
			fields[keys[i]] = types[i]
		}
	}
	switch {
	case uniform && !slices.ContainsFunc(types, func(t digest.Value) bool { return !t.Equal(inner) }):
		return old
	case isArray:
		return digest.ArrayOf(digest.StringOf("tuple"), digest.ArrayOf(types...))
	}
	return digest.ArrayOf(digest.StringOf("object"), digest.ObjectOf(fields))
}
