package arm

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// An expression is secret if secretReads grows while it is evaluated, and all of its strings are then
// hidden. Modules pass objects that have one secret among many names, so there each string counts by itself.

// secret remembers the strings in a value that was derived from a secret.
func (d *deployment) secret(v value) value {
	if isUnknown(v) {
		v = str(rest.Unknown + " secret")
	}
	if text := rest.Text(v); text != "" {
		d.secrets[text] = true
	}
	if v.Kind() == digest.Number {
		d.secretNumbers[v.String()] = true
	}
	return mapParts(v, func(_ int, part value) value { return d.secret(part) })
}

func (d *deployment) holdsSecret(v value) bool {
	return d.modular && (d.secrets[rest.Text(v)] || slices.ContainsFunc(rest.Items(v), d.holdsSecret) ||
		slices.ContainsFunc(v.Keys(), func(key string) bool { return d.secrets[key] }))
}

func (d *deployment) holdsSecretNumber(v value) bool {
	return v.Kind() == digest.Number && d.secretNumbers[v.String()] || slices.ContainsFunc(rest.Items(v), d.holdsSecretNumber)
}

// confine resets the count of secret reads to secretReads, so that the readers of v do not become secret as a whole. The
// secret strings in v are remembered, and hidden one by one.
func (d *deployment) confine(v value, secretReads int) {
	if d.modular && !d.holdsSecretNumber(v) {
		d.secretReads = secretReads
	}
}

// secure remembers the parts of a value that have a secure type.
func (s scope) secure(n *project.Node, v value) value {
	switch typ := s.in.typeOf(n, v); {
	case n == nil:
		return v
	case isSecure(typ):
		s.secretReads++
		return s.secret(v)
	default:
		return mapParts(v, func(i int, part value) value { return s.secure(partType(typ, v, i), part) })
	}
}

// mapParts replaces each field or item of a value.
func mapParts(v value, f func(i int, part value) value) value {
	if v.Len() == 0 {
		return v
	}
	parts := rest.Items(v)
	for i, part := range parts {
		parts[i] = f(i, part)
	}
	if v.Kind() == digest.Array {
		return digest.ArrayOf(parts...)
	}
	fields := map[string]value{}
	for i, key := range v.Keys() {
		fields[key] = parts[i]
	}
	return digest.ObjectOf(fields)
}

// Secrets implements rest.Deployment.
func (d *deployment) Secrets() []string { return slices.Sorted(maps.Keys(d.secrets)) }
