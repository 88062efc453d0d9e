package kubectl

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/record"
)

func TestProgressOfAFailedCommand(t *testing.T) {
	t.Parallel()
	want := map[string]record.Outcome{"a/web": "applied", "a/bad": "failed", "a/twin": "unknown", "b/twin": "unknown"}
	var objects []object
	for path := range want {
		namespace, name, _ := strings.Cut(path, "/")
		v, _ := digest.Decode(fmt.Appendf(nil, `{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"namespace": %q, "name": %q}}`, namespace, name))
		objects = append(objects, object{v})
	}
	var c client
	c.track(objects, "deployment.apps/web serverside-applied\ndeployment.apps/twin serverside-applied\n", errors.New("denied"))
	for path, outcome := range want {
		if got := c.progress.ResultOf(changeset.Entry{Address: "Deployment.apps/" + path}).Outcome; got != outcome {
			t.Errorf("%s: got %s", path, got)
		}
	}
}
