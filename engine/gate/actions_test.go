package gate

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
)

func TestAReplacementCountsAsWhatHappensToItsOldObject(t *testing.T) {
	t.Parallel()
	for disruption, old := range map[string]string{"destroy": "destroy", "replace": "destroy", "rolling": "forget"} {
		got := actionsOf(changeset.Entry{Lexicon: "terraform", Action: changeset.Replace, Disruption: disruption})
		if want := []string{"replace", old, "create"}; !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", disruption, got, want)
		}
	}
}
