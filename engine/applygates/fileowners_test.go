package applygates

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/record"
)

func TestDisplaced(t *testing.T) {
	t.Parallel()
	for now, want := range map[string]string{"a b": "", "new a b": "", "a": "b", "b": "a", "b a": "b", "a new b": "a", "a b new": "a b", "": "a b"} {
		if got := strings.Join(Displaced([]string{"a", "b"}, strings.Fields(now)), " "); got != want {
			t.Errorf("%q: got %q, want %q", now, got, want)
		}
	}
}

func TestInputsByMerge(t *testing.T) {
	t.Parallel()
	merges := []record.Merge{{Approved: &digest.Digest{}, OwnedInputs: map[string][]string{"db": {"listed"}}}, {}, {Approved: &digest.Digest{}}}
	got := InputsByMerge(merges, [][]string{{"config"}, {"config"}, {"edited"}}, "db", []string{"edited", "listed", "unlisted"})
	if want := "[[listed] [unlisted] [edited]]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}
