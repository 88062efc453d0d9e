package planning

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

func TestAPlanIsStoredMaskedAndStaysAsItIs(t *testing.T) {
	t.Parallel()
	token := "ghp_" + strings.Repeat("a1B2", 9)
	plan := engine.Planned{
		Details: terraform.Details{Findings: []terraform.Finding{{Message: "found " + token}}},
		Evidence: &terraform.Evidence{
			Outputs:    []terraform.ValueEvidence{{Path: "token", After: digest.StringOf(token)}},
			Objections: []terraform.Objection{{Message: "found " + token}},
		},
	}
	copies := func(p engine.Planned) int {
		text, err := json.Marshal(p)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Count(string(text), token)
	}
	if n := copies(maskedPlan(plan)); n != 0 {
		t.Errorf("the stored plan has the token %d times", n)
	}
	// The original must stay unmasked: PlanSet masks it later, and masking twice would change the approved hash.
	if n := copies(plan); n != 3 {
		t.Errorf("the original has the token %d times, want 3", n)
	}
}
