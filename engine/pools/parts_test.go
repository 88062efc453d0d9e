package pools

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestReadersStayWithTheirSelectedUpstreams(t *testing.T) {
	t.Parallel()
	needs := map[string][]string{"app": {"net", "db"}, "cache": {"db"}, "dns": {"unchanged"}, "cdn": {"unchanged"}}
	got := Parts([]string{"dns", "net", "cdn", "db", "app", "cache"}, func(name string) []string { return needs[name] })
	if diff := cmp.Diff([][]string{{"dns"}, {"net", "db", "app", "cache"}, {"cdn"}}, got); diff != "" {
		t.Error(diff)
	}
}

func TestTheFirstPartsOfEveryPlanGoFirst(t *testing.T) {
	t.Parallel()
	for index, want := range map[int]int{0: 1, 7: 1, 8: 2, 31: 2, 32: 3, 127: 3, 128: Last, 5000: Last} {
		if got := Priority(index); got != want {
			t.Errorf("part %d has the priority %d, want %d", index, got, want)
		}
	}
}
