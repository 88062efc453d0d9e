package applying

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// A root that could not be planned at first gets a real plan in its round, so its sources must then be approved too.
func TestARoundChecksTheSourcesOfAFormerHole(t *testing.T) {
	t.Parallel()
	set := &planning.PlanSet{Document: &changeset.Document{}, Sources: map[string]string{}, Members: map[string]*planning.PlannedMember{}}
	for _, name := range []string{"app", "net"} {
		member := stagetest.PlannedPart(name).Member
		*member.PlanDigest, _ = digest.Of("test", digest.StringOf(name))
		set.Document.Members = append(set.Document.Members, member)
		set.Sources[name], set.Members[name] = "source", &planning.PlannedMember{}
	}
	opens := func(sources string) bool {
		_, reason := gatePlan(set).Check(gate.Record{Sources: sources})
		return reason.Code == ""
	}
	if !opens("") || opens("other") {
		t.Fatal("a plan that hides nothing needs no sources, but must not have others")
	}
	set.Members["app"].Planned.Code.Provisioners = []terraform.Provisioner{{}}
	if opens("") || !opens(cover.SourcesHash(set.Sources)) {
		t.Error("with a provisioner, exactly the approved sources must open the round")
	}
}
