package guards

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/repository"
)

func TestRenamedLockedRootIsNotPlanned(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ declared, waits []string }{
		"as it was":      {[]string{"net", "app", "data"}, []string{"net", "app"}},
		"net is renamed": {[]string{"network", "app", "data"}, []string{"network", "app", "data"}},
		"net is removed": {[]string{"app", "data"}, []string{"app", "data"}},
	} {
		open := Locked{}
		open.Add([]string{"net", "app"}, "0123456789ab", repository.Refusef("the group of net, app is open"))
		open.Spread(tt.declared)
		for _, member := range tt.declared {
			why := open.Of(member)
			if (why != nil) != slices.Contains(tt.waits, member) {
				t.Errorf("%s: %s waits: %v", name, member, why)
			}
			if o, ok := errors.AsType[LockedError](why); why != nil && (!ok || o.ID != "0123456789ab" || !strings.Contains(why.Error(), "the group of net, app is open")) {
				t.Errorf("%s: %s is told %v", name, member, why)
			}
		}
	}
	none := Locked{}
	if none.Spread([]string{"net"}); len(none) > 0 {
		t.Errorf("without an open group %v waits", none)
	}
}
