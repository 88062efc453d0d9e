package note

import (
	"strings"
	"testing"
)

func TestShorteningShowsNoPartOfASecret(t *testing.T) {
	t.Parallel()
	token := "eyJ" + strings.Repeat("a", 50) + ".eyJ" + strings.Repeat("b", 200) + ".signature"
	if got := shortenText(token, 100); strings.Contains(got, "signature") {
		t.Error(got)
	}
}
