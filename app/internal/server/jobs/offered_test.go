package jobs

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/dev/offertest"
	"github.com/chant-bot/chant/app/internal/server/notify"
	"github.com/chant-bot/chant/engine/applygates"
)

func TestANotificationCountsAllThatWaits(t *testing.T) {
	t.Parallel()
	want := []notify.Change{{Root: "app", Create: 1, Update: 1, Replace: 1, Destroy: 1, Forget: 1, RunsCode: 3}}
	for _, kind := range offertest.Kinds {
		if kind == applygates.Hotfix { // a hotfix gate sends no notification
			continue
		}
		events := applyEvents(offertest.At(t, kind).Apply, nil, []string{"app"}, func(string) []int { return nil })
		if diff := cmp.Diff(want, events[0].Changes); diff != "" {
			t.Errorf("%s (-want +got):\n%s", kind, diff)
		}
	}
}
