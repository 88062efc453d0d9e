package gate_test

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

func TestChangedInputsNeedTheirOwners(t *testing.T) {
	t.Parallel()
	file := &project.CodeOwners{File: "CODEOWNERS"}
	if err := file.Parse("/db/ @dba\n*.tfvars @ops", nil); err != nil {
		t.Fatal(err)
	}
	set := project.RuleSet{Rules: []project.Rule{{Name: "teams", MinApprovals: 1, CodeOwners: file}}, Members: map[string]project.Location{"db": {Dir: "db"}}}
	released := cover.Side{Doc: &changeset.Document{Members: []changeset.Member{{Member: "db"}}}, Sources: map[string]string{"db": "source"}}
	side := released.WithChangedInputs(map[string][]string{"db": {"db/main.tf", "db/prod.tfvars"}})
	var owners []string
	for _, n := range (gate.Plan{Side: side}).Needs(project.Rulebook{set}.For(set)) {
		owners = append(owners, n.Owners...)
	}
	if !slices.Equal(owners, []string{"@dba", "@ops"}) {
		t.Errorf("the plan needs %v", owners)
	}
	if side.Hash() == released.Hash() || !side.Has(released.Hash()) || side.Fingerprint("db") != released.Fingerprint("db") {
		t.Error("changed inputs must be in the hash, and must not end the approvals of a plan without them")
	}
}
