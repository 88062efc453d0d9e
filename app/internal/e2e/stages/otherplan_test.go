//go:build e2e || soak

package stages_test

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

func TestAWrongDigestGetsTheCurrentLine(t *testing.T) {
	t.Parallel()
	e := newEstate(t)
	e.edit(1, estateTF, "x = 1", "x = 2")
	e.edit(2, estateTF, "y = 1", "y = 2")
	wrong := e.plan(2).Report.Digest
	e.merge(1)
	a := e.apply("111")
	d, err := e.client().Declaration(t.Context(), e.tip)
	e.check(err)
	approve := func(op, name string, plan digest.Digest) string {
		_, err := approving.Approve(t.Context(), e.Stage, approving.HandApproval{Client: e.client(), Declaration: d, Approval: gate.Approval{
			Act: gate.Act{Op: op, Gate: name, By: "github:alice"}, Digest: plan,
		}})
		return fmt.Sprint(err)
	}
	for _, name := range []string{"pr-apply", project.RoundGate("pr-apply", 2), project.WaveGate("release", 2)} {
		_, err := guards.ManualGates{Stage: e.Stage, Client: e.client(), Policy: a.Policy, Binds: d}.Question(a.Op, name, a.Report.Digest, "").Answer(t.Context())
		e.check(err)
		want := report.Line{Op: a.Op, Gate: name, Digest: a.Report.Digest, Env: "prod"}
		if name == a.Report.Gate { // the other gates were asked about without a plan
			want.Sources = a.Report.Line().Sources
		}
		for _, op := range []string{"pr-1", a.Op} {
			said := approve(op, name, wrong)
			e.contains(said, "another plan waits")
			e.contains(said, want.Command())
		}
	}
	e.contains(approve("pr-1", "release-wave-3", wrong), "no apply waits")
	e.contains(approve("pr-2", "release-wave-2", wrong), "no plan waits")
}
