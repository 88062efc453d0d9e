//go:build soak

package cli

import (
	"fmt"
	"strings"
	"testing"
)

func TestServeResumesTheEnvironmentItPolled(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "forgejo", "", map[string]string{"chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true}, "ci": {"green": {"branch": "main"}}}`})
	p := w.propose("b.txt", "b2")
	w.poll(Done, "--env prod --apply-on-merge")
	w.say("alice", p, w.approveLine(p))
	w.merge(p)
	w.failing.Store(true)
	w.poll(Failed, "--env prod --apply-on-merge")
	if said := fmt.Sprint(w.stderr); !strings.Contains(said, "fix the failure and comment `chant apply`, or run `chant ci serve --once --rerun-failed`") {
		t.Errorf("no advice that resumes the apply:\n%s", said)
	}
	w.failing.Store(false)
	w.poll(Done, "--rerun-failed")
	w.has("b", "b2")

	w.poll(Done, "--env dev")
	w.poll(Misused, "--rerun-failed")
}
