//go:build soak

package gitea_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestAWSEstate(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "gitea")
	testenv.Sandbox(t)
	mirror, aws := testenv.Providers(t), startCloud(t)
	w := newWorld(t, t.TempDir(), nil)
	w.commit("bob", "main", applyEstate(t, aws, mirror)) // not alice, who approves
	w.serveProgram(aws, mirror)
	prodBefore := storedStates(t, aws, "prod")

	change := w.edits("modules/platform/main.tf", "-events", "-orders")
	maps.Copy(change, w.edits("src/handler.py", "hello", "welcome"))
	p := w.propose("orders", "Rename the topic and change the handler", change)
	for env, other := range map[string]string{"dev": "prod", "prod": "dev"} {
		w.env = env
		w.noted(p, env+"-platform")
		if note := w.note(p).Body; !strings.Contains(note, env+"-app") || strings.Contains(note, other+"-platform") {
			t.Fatalf("the note of %s names the wrong roots:\n%s", env, note)
		}
		w.status(p.head, "chant/plan@"+env, "success", "")
	}

	w.env = "dev"
	w.reviews("alice", p, "Looks right.")
	w.approved(p)
	sha := w.merge(p, "squash")
	w.green(sha)
	// The new ARN is known only after platform applies, and the review covers the reader's preview.
	w.status(sha, "chant/apply@dev", "success", "applied")
	wantDeployed(t, aws, "dev", "dev-orders", "welcome")

	w.status(p.head, "chant/apply@prod", "pending", "not covered")
	wantDeployed(t, aws, "prod", "prod-events", "hello")
	if storedStates(t, aws, "prod") != prodBefore {
		t.Error("dev's approval changed prod's states")
	}
	aws.checkRights(mirror)
}
