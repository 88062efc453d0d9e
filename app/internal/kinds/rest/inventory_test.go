package rest

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds"
)

func TestDeletionsOfSeveralVersions(t *testing.T) {
	t.Parallel()
	for _, versions := range []string{"abc", "abc b", "b abc", "ab bc", "bc ab"} {
		var earlier []Inventory
		for names := range strings.FieldsSeq(versions) {
			var version Inventory
			for name := range strings.SplitSeq(names, "") {
				version.Resources = append(version.Resources, Declaration{Resource: kinds.Resource{ID: name}})
			}
			earlier = append(earlier, version)
		}
		var order []string
		for _, r := range departed(earlier, Inventory{}) {
			order = append(order, r.ID)
		}
		if !slices.Equal(order, []string{"c", "b", "a"}) {
			t.Errorf("%s: deletes %q", versions, order)
		}
	}
}
