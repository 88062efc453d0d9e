package note

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestReviewRefusals(t *testing.T) {
	t.Parallel()
	var all strings.Builder
	for _, kind := range slices.Sorted(maps.Keys(reviewReasons)) {
		r := Refused{Kind: kind, Op: "pr-12", Gate: "pr-apply", Now: digestOf(t, "9b1f")}
		all.WriteString("## " + string(kind) + "\n\n" + ReviewRefusal("dana", "prod", r) + "\n")
	}
	golden(t, "review-refusals", all.String())
}
