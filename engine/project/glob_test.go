package project

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestMatchGlobAgreesWithMatchingEachSegment(t *testing.T) {
	t.Parallel()
	text := rapid.Map(rapid.SliceOfN(rapid.SampledFrom([]string{"a", "/", "*", "**", "?", "é", "\xff", "\ufffd"}), 0, 4), func(parts []string) string {
		return strings.Join(parts, "")
	})
	rapid.Check(t, func(t *rapid.T) {
		glob, name := text.Draw(t, "glob"), text.Draw(t, "name")
		if got := MatchGlob(glob, name); got != matchSegments(strings.Split(glob, "/"), strings.Split(name, "/")) {
			t.Fatalf("MatchGlob(%q, %q) = %t", glob, name, got)
		}
	})
}
