package changes

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/chant-bot/chant/engine/changeset"
)

func TestValuesAreComparedByStructure(t *testing.T) {
	t.Parallel()
	cases, err := txtar.ParseFile("testdata/values.txtar")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cases.Files {
		parts := strings.SplitN(string(c.Data), "\n", 3)
		got := text(Attribute(changeset.Attribute{Path: "x", Before: value(t, parts[0]), After: value(t, parts[1])}))
		if diff := cmp.Diff(parts[2], got); diff != "" {
			t.Errorf("%s:\n%s", c.Name, diff)
		}
	}
}
