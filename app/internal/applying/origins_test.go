package applying

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
)

func TestEachResourceNamesItsOwnMerges(t *testing.T) {
	t.Parallel()
	// Each pair is an address and the attribute that changes.
	merge := func(n int, pairs ...string) origin {
		o := origin{Merge: record.Merge{PR: &n, Commit: fmt.Sprint("c", n)}, entries: map[resourceKey]changeset.Entry{}}
		for _, p := range pairs {
			o.entries[resourceKey{"net", p[:1]}] = changeset.Entry{Action: changeset.Update, Attributes: []changeset.Attribute{{Path: p[1:]}}}
		}
		return o
	}
	a := &Apply{Approvers: map[string][]string{"c1": {"alice"}, "c2": {"bob"}}}
	a.State.Via, a.Covering = record.ViaMerges, map[string][]string{"c1": {"net"}, "c2": {"net"}}
	for name, tt := range map[string]struct {
		origins Origins
		want    string
	}{
		"other resources":      {Origins{merge(2, "b1"), merge(1, "a1")}, "[1] [alice]"},
		"planned on top":       {Origins{merge(2, "a1", "b1"), merge(1, "a1")}, "[1] [alice bob]"},
		"both":                 {Origins{merge(2, "a2"), merge(1, "a1")}, "[1 2] [alice bob]"},
		"only in combination":  {Origins{merge(2, "b1"), merge(1, "c1")}, "[1 2] [alice bob]"},
		"a plan is not stored": {Origins{merge(2, "b1"), {Merge: merge(1).Merge}}, "[1] [alice]"},
		"a push to the branch": {Origins{merge(2, "b1"), {}}, "[] [alice]"},
	} {
		if got := fmt.Sprint(tt.origins.Pulls("net", "a"), a.approversOfResource(&a.Pass, "net", "a", tt.origins)); got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}
