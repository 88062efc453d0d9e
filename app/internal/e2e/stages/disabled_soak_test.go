//go:build soak

package stages_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine/gate"
)

func TestADisabledComponentIsNamed(t *testing.T) {
	t.Parallel()
	const named = "component app is disabled"
	e := newEstate(t)
	e.approved(1, "x = 1", "x = 2")
	e.edit(2, "app.component.json", "{", `{"enabled": false,`)
	e.merge(2)
	e.apply("111")
	e.contains(strings.Join(e.plan(1).Report.Warnings, "\n"), named)
	e.said = nil
	e.merge(1)
	e.contains(strings.Join(e.said, "\n"), named)
	e.contains(strings.Join(e.apply("111").Report.Warnings, "\n"), named)

	e.edit(3, "app.component.json", `"enabled": false,`, "")
	_, err := e.tryApprove("pr-3", e.plan(3).Report.Digest, approving.HandApproval{Approval: gate.Approval{Head: e.forge.pulls[3].Head}})
	e.check(err)
	e.merge(3)
	e.apply("211")
}
