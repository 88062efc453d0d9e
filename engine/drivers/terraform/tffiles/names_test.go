package tffiles

import (
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestStemOfAgreesWithThePatternOfNames(t *testing.T) {
	t.Parallel()
	pattern := regexp.MustCompile(`(?s)^([^.].*)\.(tf|tofu)(\.json)?$`)
	part := rapid.SampledFrom([]string{".", "a", "\n", "\xff", "tf", ".tf", ".tofu", ".json", ".tfvars"})
	rapid.Check(t, func(t *rapid.T) {
		name, want := strings.Join(rapid.SliceOfN(part, 0, 4).Draw(t, "parts"), ""), ""
		if m := pattern.FindStringSubmatch(name); m != nil {
			want = m[1]
		}
		if got := stemOf(name); got != want {
			t.Fatalf("stemOf(%q) = %q, want %q", name, got, want)
		}
	})
}
