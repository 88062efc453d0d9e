//go:build e2e || soak

package stages_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/applying"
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

// After drift in one of two approved roots, that root waits at a gate of its own, and the old digest waits nowhere.
func TestApprovingAfterDriftInOneOfTwoRoots(t *testing.T) {
	t.Parallel()
	madeUp, _ := digest.Of("made up", digest.NullValue())
	drifted := func(e *estate) (old digest.Digest, a *applying.Apply) {
		e.edit(1, rootB, "= 1", "= 2")
		e.mergeUnapproved(1, rootC, "= 1", "= 2")
		a = e.ends(3, "11111")
		e.check(e.approveRoot("alice", "", a))
		_, err := e.tryApprove("pr-1", madeUp, approving.HandApproval{})
		e.contains(fmt.Sprint(err), "no apply waits")
		e.planner.state["b"] = "9"
		return a.Report.Digest, e.ends(3, "11192")
	}
	approves := func(op func(*applying.Apply) string, plan func(*applying.Apply) (digest.Digest, approving.HandApproval)) func(*estate) {
		return func(e *estate) {
			old, a := drifted(e)
			waits := a.Report.Rounds[0].Line()
			_, err := e.tryApprove(op(a), madeUp, approving.HandApproval{})
			e.contains(fmt.Sprint(err), fmt.Sprintf("another plan waits at %s %s: %s", waits.Op, waits.Gate, waits.Digest))
			if strings.Contains(err.Error(), old.String()) {
				e.t.Errorf("the refusal names the approved plan: %v", err)
			}
			d, in := plan(a)
			_, err = e.tryApprove(op(a), d, in)
			e.check(err)
			e.ends(0, "11122")
		}
	}
	pull := func(*applying.Apply) string { return "pr-1" }
	green := func(a *applying.Apply) string { return a.Op }
	waiting := func(a *applying.Apply) (digest.Digest, approving.HandApproval) {
		return a.Report.Rounds[0].Line().Digest, approving.HandApproval{}
	}
	whole := func(a *applying.Apply) (digest.Digest, approving.HandApproval) {
		return a.Report.Digest, approving.HandApproval{Document: a.Set.Document, Shown: a.Set.Shown()}
	}
	runByRoot(t, "", map[string]func(*estate){
		"the waiting digest, by the pull request's name": approves(pull, waiting),
		"the waiting digest, by the commit's name":       inSoak(approves(green, waiting)),
		"the digest of the apply's report":               inSoak(approves(pull, whole)),
		"the report, by the commit's name":               inSoak(approves(green, whole)),
	})
}
