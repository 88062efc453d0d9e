package report

import (
	"slices"
	"testing"
)

func TestANoticeGoesWithTheStepThatItStartsWith(t *testing.T) {
	t.Parallel()
	notices := []string{"step store is removed", "step shop does not delete what step store declares: a", "the changes to step shop up to abc"}
	r := Report{Members: []Member{{Member: "store"}, {Member: "shop"}}, StateChanges: notices}
	if got := r.Only(func(name string) bool { return name == "shop" }, nil).StateChanges; !slices.Equal(got, notices[1:]) {
		t.Errorf("shop has %q", got)
	}
}
