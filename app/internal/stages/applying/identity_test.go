package applying

import (
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestIdentityRuleRequiresSignaturesAtRoundAndWaveGates(t *testing.T) {
	t.Parallel()
	st := &stage.Stage{Now: time.Now}
	client := stagetest.NewClient(t, gittest.Bare(t))
	for _, c := range []struct {
		rule, gate string
		release    bool // of a component of a promote, or of a fan-out
		signed     bool
	}{
		{rule: "pr-apply", gate: "pr-apply", signed: true},
		{rule: "pr-apply", gate: "pr-apply-round-2", signed: true},
		{rule: "release", gate: "release-wave-2", signed: true},
		{rule: "release-wave-3", gate: "release-wave-2", signed: true},
		{rule: "go-live", gate: "pr-apply-round-2"},
		{rule: "go-live", gate: "web.go-live", signed: true},
		{rule: "pr-apply", gate: "web.go-live", signed: true},
		{rule: "go-live", gate: "go-live-round-2", release: true, signed: true},
		{rule: "ship", gate: "ship-wave-1", release: true, signed: true},
		{rule: "ship", gate: "go-live-round-2", release: true},
	} {
		d := stagetest.Identified(c.rule)
		env := d.Bot.Envs[0]
		a := &Apply{Op: "green-1", Policy: guards.PolicyOf(d, env)}
		if c.release {
			a.Release = &Release{gates: guards.ManualGates{Stage: st, Client: &repository.Client{}, Binds: d, Policy: guards.PolicyOf(d, env)}}
			a.Op = PromoteOp
		}
		// A resume record stores the gate's name, but not its base gate.
		q, err := asker{st, client, a}.approvals().Question(t.Context(), applygates.Gate{Op: a.Op, Name: c.gate}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if q.Query.Gate != c.gate || q.Query.Rule.Signed() != c.signed {
			t.Errorf("%s under a rule for %s: asked %s, signed by %v; want signed %v", c.gate, c.rule, q.Query.Gate, q.Query.Rule.SignedBy, c.signed)
		}
	}
}

func TestIdentityRuleOutlastsAGateFlag(t *testing.T) {
	t.Parallel()
	var target Target
	stagetest.Must(t, target.bind(ApplyInput{Branch: "main", Env: "prod", Gate: "other"}, "", stagetest.Identified("pr-apply")))
	if !target.Policy.Rule("green-1", "other").Signed() {
		t.Error("--gate removed the need for a signature")
	}
}
