//go:build e2e || soak

package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func TestServeReadsChecksAgainBeforeItApplies(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", map[string]string{
		"chant.workspace.json": `{"name": "w", "schema": 1, "ci": {"green": {"branch": "main", "phases": {"a": ["test"]}, "require": ["a"]}}}`,
	})
	p := w.propose("a.txt", "a2")
	w.merge(p)
	tip := forgetest.Must(w.repo.Head("main"))
	forgetest.Must(w.repo.SetCheck(tip, "test", "completed", "success"))
	w.poll(Refused, "--apply-on-merge")
	w.say("alice", p, w.approveLine(p))
	forgetest.Must(w.repo.SetCheck(tip, "test", "completed", "failure"))
	w.poll(Done, "--apply-on-merge")
	w.has("a", "a")
	if said := fmt.Sprint(w.stderr); !strings.Contains(said, "tagged ci/revoked/"+tip) {
		t.Errorf("the commit was not revoked:\n%s", said)
	}
}
