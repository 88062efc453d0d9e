package compose

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

// Workers plan unrelated components separately, and must get the same groups as a single machine would.
func TestUnrelatedComponentsDoNotChangeAGroup(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		in := drawInput(t)
		if len(in.Components) == 0 {
			return
		}
		related := map[string]bool{rapid.SampledFrom(in.Components).Draw(t, "first").Name: true}
		for range in.Components {
			for _, c := range in.Components {
				for _, upstream := range c.Dependencies() {
					if related[c.Name] || related[upstream] {
						related[c.Name], related[upstream] = true, true
					}
				}
			}
		}
		part := in
		part.Selection.Waves = nil
		for _, wave := range in.Selection.Waves {
			part.Selection.Waves = append(part.Selection.Waves, slices.DeleteFunc(slices.Clone(wave), func(name string) bool { return !related[name] }))
		}
		groups := func(of Input) (members [][]string) {
			for _, g := range composed(t, of).Groups {
				if related[g.ID] {
					members = append(members, g.Members)
				}
			}
			slices.SortFunc(members, slices.Compare)
			return members
		}
		if diff := cmp.Diff(groups(in), groups(part)); diff != "" {
			t.Fatal(diff)
		}
	})
}
