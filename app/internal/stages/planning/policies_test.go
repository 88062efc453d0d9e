package planning

import (
	"strings"
	"testing"
)

func TestACutFindingShowsNoPartOfASecret(t *testing.T) {
	t.Parallel()
	token := "ghp_" + strings.Repeat("Zq", 18)
	for inside := range len(token) {
		got := findingText(strings.Repeat(" ", maxFindingText-inside) + token + strings.Repeat(" more", 100))
		if strings.Contains(got, "Zq") || len(got) > maxFindingText+len("...") {
			t.Errorf("%d bytes before the cut: %q", inside, strings.TrimSpace(got))
		}
	}
}
