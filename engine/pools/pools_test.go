package pools

import (
	"slices"
	"testing"
)

func TestAProcessTakesOnlyItsOwnQueues(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		own    string
		mapped bool
		want   []string
	}{
		{"", false, []string{"plan"}},
		{Default, false, []string{"plan"}},
		{None, false, nil},
		{"", true, []string{"plan-default", "plan"}},
		{Default, true, []string{"plan-default"}},
		{"prod-eu", true, []string{"plan-prod-eu"}},
		{None, true, []string{"plan"}},
	} {
		if got := (Layout{Own: tt.own, Mapped: tt.mapped}).Queues("plan"); !slices.Equal(got, tt.want) {
			t.Errorf("%+v: %v", tt, got)
		}
	}
}

func TestAQueueNamesItsPool(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		mapped      bool
		queue, want string
	}{{false, "plan", Default}, {false, "plan-prod", "prod"}, {true, "plan", ""}, {true, "plan-prod-eu", "prod-eu"}} {
		if work, pool := (Layout{Mapped: tt.mapped}).Split(tt.queue); work != "plan" || pool != tt.want {
			t.Errorf("%+v: %s of %s", tt, work, pool)
		}
	}
}
