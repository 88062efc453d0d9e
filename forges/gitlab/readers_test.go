package gitlab_test

import (
	"fmt"
	"testing"
)

func TestAGuestCanReadTheCodeOfAPublicProjectOnly(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		level        int
		public, want bool
	}{{10, false, false}, {10, true, true}, {20, false, true}} {
		w := newWorld(t)
		w.repo.SetPublic(c.public)
		member := fmt.Sprintf(`{"id":1,"access_level":%d,"state":"active"}`, c.level)
		forge := w.connect(t, w.token, answering(fmt.Sprint("/members/all/", w.alice.ID), 200, member))
		if got := must(forge.CanReadCode(t.Context(), w.key, "alice"))(t); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
