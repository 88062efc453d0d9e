package terraform

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// stateOnly are the prefixes of the types whose objects exist nowhere but in a state.
var stateOnly = []string{"terraform_data", "null_", "random_", "time_", "tls_"}

func isStateOnly(kind string) bool {
	return slices.ContainsFunc(stateOnly, func(prefix string) bool { return strings.HasPrefix(kind, prefix) })
}

func (s *Stored) addCandidate(resource digest.Value) {
	kind := textOf(resource, "type")
	switch action, _, _ := actionOf(resource.Get("change").Get("actions")); {
	case isStateOnly(kind):
	case action == changeset.Create:
		s.creates = append(s.creates, resource)
	case action == changeset.Delete:
		s.deletes = append(s.deletes, resource)
	}
}

// Twin finds an object that this plan destroys and another one creates, with the same type and known
// arguments. It returns their addresses, or "".
func (s *Stored) Twin(other *Stored) (destroyed, created string) {
	for _, old := range s.deletes {
		for _, next := range other.creates {
			if textOf(old, "type") != textOf(next, "type") {
				continue
			}
			if equal, known := agree(old.Get("change").Get("before"), next.Get("change").Get("after")); equal && known > 0 {
				return textOf(old, "address"), textOf(next, "address")
			}
		}
	}
	return "", ""
}

// agree reports whether an existing value equals a planned one in every leaf that the plan sets, and counts the leaves
// compared. A plan has null for a leaf that is unknown or not set.
func agree(existing, planned digest.Value) (equal bool, known int) {
	if planned.IsNull() {
		return true, 0
	}
	if planned.Kind() != digest.Object && planned.Kind() != digest.Array {
		return digest.Equal(existing, planned), 1
	}
	for i := range planned.Len() {
		part := existing.At(i)
		if planned.Kind() == digest.Object {
			part = existing.Get(planned.Keys()[i])
		}
		same, n := agree(part, planned.At(i))
		if known += n; !same {
			return false, known
		}
	}
	return true, known
}
