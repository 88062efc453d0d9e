//go:build soak

package pipelines

import (
	"fmt"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges/forgetest"
)

// The comment's event is lost, and only an app may push the ledger and the tags.
func TestGitHubWithRulesets(t *testing.T) {
	t.Parallel()
	w := newWorld(t, forgetest.NewGitHub, "--install true --generate github --output .github/workflows/chant-pr.yml")
	a, app := onGitHub(w), forgetest.Must(w.forge.CreateApp(forgetest.AppOptions{Slug: "ledger"}))
	forgetest.Must(app.Install("acme"))
	a.flags = []string{"--var", fmt.Sprint("CHANT_PUSH_APP_ID=", app.ID), "-s", "CHANT_PUSH_APP_KEY=" + w.secret(string(app.PrivateKeyPEM()))}
	w.check(w.repo.Protect("rulesets", fmt.Sprintf(`[{"enforcement": "active", "bypass_actors": [{"actor_type": "Integration", "actor_id": %d}],
		"conditions": {"ref_name": {"include": ["refs/heads/chant/lifecycle", "refs/tags/ci/**/*"]}}}]`, app.ID)))

	w.merge()
	a.push(mainRef, jobs{"record": true})
	a.status("pending", "main", jobs{})
	a.status("success", "other", jobs{})
	a.status("success", "main", jobs{"tick": true})
	a.dispatched(jobs{"apply": false})
	waiting := w.report("chant-pr-apply", "pr-apply.json")
	w.wantApplied("net", false)
	w.forge.Advance(time.Minute)
	forgetest.Must(w.forge.As(w.bob).Comment(w.pull, report.Line{Op: waiting.Op, Gate: waiting.Gate, Digest: waiting.Digest}.Comment()))
	a.tick()
	a.dispatched(jobs{"apply": false})
	w.wantPartlyApplied()
	w.wantNoSecretsInTerraform()
}
