package lineage

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
)

func TestEachResourceNamesItsOwnMerges(t *testing.T) {
	t.Parallel()
	// Each pair is an address and the attribute that changes.
	merge := func(n int, pairs ...string) Origin {
		o := Origin{Merge: record.Merge{PR: &n, Commit: fmt.Sprint("c", n)}, entries: map[resourceKey]changeset.Entry{}}
		for _, p := range pairs {
			o.entries[resourceKey{"net", p[:1]}] = changeset.Entry{Action: changeset.Update, Attributes: []changeset.Attribute{{Path: p[1:]}}}
		}
		return o
	}
	for name, tt := range map[string]struct {
		origins Origins
		want    string
	}{
		"other resources":      {Origins{merge(2, "b1"), merge(1, "a1")}, "[1] [c2]"},
		"planned on top":       {Origins{merge(2, "a1", "b1"), merge(1, "a1")}, "[1] []"},
		"both":                 {Origins{merge(2, "a2"), merge(1, "a1")}, "[1 2] []"},
		"only in combination":  {Origins{merge(2, "b1"), merge(1, "c1")}, "[1 2] [c2 c1]"},
		"a plan is not stored": {Origins{merge(2, "b1"), {Merge: merge(1).Merge}}, "[1] [c2]"},
		"a push to the branch": {Origins{merge(2, "b1"), {}}, "[] [c2]"},
	} {
		if got := fmt.Sprint(tt.origins.Pulls(changeset.Entry{Member: "net", Address: "a"}), tt.origins.Omitting("net", "a")); got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}

func TestAnInheritedChangeHasOneOrigin(t *testing.T) {
	t.Parallel()
	entry := func(attributes string) changeset.Entry {
		e := changeset.Entry{Member: "app", Address: "a", Action: changeset.Update}
		for _, path := range attributes {
			e.Attributes = append(e.Attributes, changeset.Attribute{Path: string(path), Sensitive: path == 's'})
		}
		return e
	}
	// A merge is the root that it edited, and the attributes that its plan changes in app. They are oldest first.
	for name, tt := range map[string]struct{ merges, applied, want string }{
		"another root":                   {"app:x app:xy net:x", "xy", "[1 2]"},
		"the same root":                  {"app:x app:xy app:x", "xy", "[1 2]"},
		"it merged first":                {"net:x app:xy", "xy", "[2]"},
		"what has applied since":         {"app:y net:x", "y", "[1]"},
		"a sensitive value":              {"app:s net:s", "s", "[1]"},
		"back to an earlier change":      {"app:x app:y app:x", "x", "[1 2 3]"},
		"through an output":              {"app:x net:xy net:xy", "xy", "[1 2]"},
		"from a plan that is not stored": {"app:? net:x", "x", "[1]"},
		"only through an output":         {"net: net:", "", "[1]"},
	} {
		var all Origins
		for i, text := range strings.Fields(tt.merges) {
			root, attributes, _ := strings.Cut(text, ":")
			o := Origin{record.Merge{PR: new(i + 1), Changed: []string{root}}, map[resourceKey]changeset.Entry{{"app", "a"}: entry(attributes)}}
			if attributes == "?" {
				o.entries = nil
			}
			all = slices.Insert(all, 0, o)
		}
		if got := fmt.Sprint(all.Pulls(entry(tt.applied))); got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}
