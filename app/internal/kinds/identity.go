package kinds

// This file finds what a diff needs besides the changed leaves of a flattened resource,
// such as the port of a rule whose address range changes.

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// maxValues limits the values of one resource.
const maxValues = 50

// step matches one part of a path such as rules[0].labels["a.b"].
var step = regexp.MustCompile(`\[(?:"(?:[^"\\]|\\.)*"|[^\]])*\]|\.?[^.\[]+`)

// Leaves returns flattened values as attributes, in the order of their paths.
func Leaves(values map[string]digest.Value) (all []changeset.Attribute) {
	for _, path := range slices.Sorted(maps.Keys(values)) {
		all = append(all, changeset.Attribute{Path: path, After: values[path]})
	}
	return all
}

// IdentityBeside returns the unchanged leaves that identify the objects and elements in which something changes.
func IdentityBeside(changed, leaves []changeset.Attribute) (found []changeset.Attribute) {
	// scopes has every prefix of a changed path. The value is true for its direct parent, and for prefixes in a list
	// element.
	scopes := map[string]bool{}
	for _, a := range changed {
		steps, prefix := step.FindAllString(a.Path, -1), ""
		for i, s := range steps {
			scopes[prefix] = scopes[prefix] || i == len(steps)-1 || strings.Contains(prefix, "[")
			prefix += s
		}
		scopes[prefix] = false
	}
	for _, leaf := range leaves {
		if len(found) < maxValues && identifies(leaf.Path, scopes) {
			found = append(found, leaf)
		}
	}
	return found
}

// identifies reports whether an unchanged leaf, such as a name or a port, identifies an object in which something
// changes. It judges the first step of the path that no changed path shares.
func identifies(path string, scopes map[string]bool) bool {
	prefix := ""
	for _, s := range step.FindAllString(path, -1) {
		if _, shared := scopes[prefix+s]; !shared {
			return scopes[prefix] && terraform.Identifies(strings.TrimPrefix(s, "."))
		}
		prefix += s
	}
	return false
}

// AddIdentity stores the identity of an entry in a plan's details. The caller must have hidden the secrets of leaves.
func AddIdentity(d *terraform.Details, e changeset.Entry, leaves []changeset.Attribute) {
	values := map[string]digest.Value{}
	for _, leaf := range leaves {
		if !leaf.Sensitive && !leaf.Unknown {
			values[leaf.Path] = leaf.After
		}
	}
	if len(values) == 0 {
		return
	}
	if d.Resources == nil {
		d.Resources = map[string]terraform.Resource{}
	}
	d.Resources[e.Address] = terraform.Resource{Action: e.Action, Identity: values}
}
