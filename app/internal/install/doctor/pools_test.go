package doctor_test

import (
	"testing"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine"
)

func TestAPoolWithoutAWorkerFails(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.Forgejo)
	w.config.Pools = []config.Pool{{Name: "secure", Repositories: []string{"acme/infra"}, Envs: []string{"prod", "stagign"}}}
	w.expect(
		"planners: unchecked: prod runs in the pool secure", "credentials: unchecked: prod runs in the pool secure",
		"pools: failed: the pool secure has no worker, so the jobs of prod wait", `settings: warning: pools[0].envs: "stagign" matches no environment`)
	mapped := w.config.Pools
	w.config.Pools = []config.Pool{{Name: "default", Repositories: []string{"acme/infra"}}}
	w.expect("pools: ok: the pool default runs prod; workers: 1")

	w.config.Pools = mapped
	w.commit(map[string]string{"chant.workspace.json": "{"})
	w.expect("declaration: failed", "branch-review: unchecked", "ci-on-tags: unchecked", "check-names: unchecked", "planners: unchecked", "credentials: unchecked",
		"pools: failed: the pool secure has no worker", "pools: unchecked: without a valid declaration", "settings: unchecked: credentials[0].env, pools[0].envs")
}
