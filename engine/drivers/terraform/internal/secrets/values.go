package secrets

import "github.com/chant-bot/chant/engine/digest"

func isTrue(v digest.Value) bool {
	is, _ := v.Bool()
	return is
}

func textOf(v digest.Value) string {
	text, _ := v.Text()
	return text
}

func items(v digest.Value) []digest.Value {
	all := make([]digest.Value, v.Len())
	for i := range all {
		all[i] = v.At(i)
	}
	return all
}

// with returns an object with one field replaced. Any other value counts as an empty object, unless nothing changes.
func with(object digest.Value, key string, v digest.Value) digest.Value {
	if object.Get(key) == v {
		return object
	}
	fields := map[string]digest.Value{}
	for i, name := range object.Keys() {
		fields[name] = object.At(i)
	}
	fields[key] = v
	return digest.ObjectOf(fields)
}

// mapItems returns a list or an object with other items, or the same one if none changes.
func mapItems(v digest.Value, f func(digest.Value) digest.Value) digest.Value {
	all := items(v)
	same := true
	for i, item := range all {
		all[i] = f(item)
		same = same && all[i] == item
	}
	switch {
	case same:
		return v
	case v.Kind() == digest.Array:
		return digest.ArrayOf(all...)
	}
	fields := make(map[string]digest.Value, len(all))
	for i, key := range v.Keys() {
		fields[key] = all[i]
	}
	return digest.ObjectOf(fields)
}
