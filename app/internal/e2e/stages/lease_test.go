//go:build e2e || soak

package stages_test

import (
	"errors"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/drivers/lease"
)

func TestALostLeaseStopsTheNextWave(t *testing.T) {
	t.Parallel()
	for _, applyBy := range []string{"", `, "applyBy": "root"`} {
		e := newEstate(t, "b")
		e.edit(9, workspaceFile, `"applyOnMerge": true`, `"applyOnMerge": true`+applyBy)
		e.edit(9, "app.component.json", `"dependsOn":[]`, `"dependsOn":["b"]`)
		e.merge(9)
		e.apply("111")
		e.edit(1, "roots/b/main.tf", "1", "2")
		e.approved(1, "x = 1", "x = 2")
		e.merge(1)
		e.git("update-ref", "refs/tags/ci/green/"+e.tip, e.tip)

		e.planner.before = func(string) error { e.git("update-ref", "-d", "refs/chant/lease/ci-apply/prod"); return nil }
		_, err := e.tryApply(applying.ApplyInput{Env: "prod"})
		if b, x := e.planner.state["b"], e.planner.state["x"]; !errors.Is(err, lease.ErrLost) || b != "2" || x != "1" {
			t.Errorf("with %q: error %v, b = %s and x = %s; want a lost lease after b only", applyBy, err, b, x)
		}
	}
}
