package applying

import (
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/planning"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/app/internal/stagetest"
)

func TestIdentityRuleClosesRoundAndWaveGates(t *testing.T) {
	t.Parallel()
	st := &stage.Stage{Now: time.Now}
	for _, c := range []struct {
		rule, gate string
		release    bool // of a component of a promote, or of a fan-out
		closed     bool
	}{
		{rule: "pr-apply", gate: "pr-apply", closed: true},
		{rule: "pr-apply", gate: "pr-apply-round-2", closed: true},
		{rule: "release", gate: "release-wave-2", closed: true},
		{rule: "release-wave-3", gate: "release-wave-2", closed: true},
		{rule: "go-live", gate: "pr-apply-round-2"},
		{rule: "go-live", gate: "go-live-round-2", release: true, closed: true},
		{rule: "ship", gate: "ship-wave-1", release: true, closed: true},
		{rule: "ship", gate: "go-live-round-2", release: true},
	} {
		d := stagetest.Identified(c.rule)
		env := d.Bot.Envs[0]
		a := &Apply{Op: "green-1", Policy: gating.PolicyOf(d, env)}
		if c.release {
			a.Release = &Release{gates: gating.ManualGates{Stage: st, Site: &repository.Site{}, Binds: d, Policy: gating.PolicyOf(d, env)}}
		}
		// A resume record stores the gate's name, but not its base gate.
		q, err := questionAt(t.Context(), st, &repository.Site{}, a, Opened{Gate: c.gate}, &planning.PlanSet{})
		if err != nil {
			t.Fatal(err)
		}
		if q.Query.Gate != c.gate || (len(q.Query.Refuse) > 0) != c.closed {
			t.Errorf("%s under a rule for %s: asked %s, refused for %v; want closed %v", c.gate, c.rule, q.Query.Gate, q.Query.Refuse, c.closed)
		}
	}
}
