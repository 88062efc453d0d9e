package project

import "testing"

func TestDriftGatesKeepTheRulesOfTheirDeclaredGate(t *testing.T) {
	t.Parallel()
	env, identity := Env{Gate: "pr-apply"}, &Identity{Gates: map[string]GateRule{"pr-apply": {}, "manual": {}}}
	for gate, want := range map[string]int{
		DriftGate("pr-apply", 1):                    1,
		RoundGate(DriftGate("pr-apply", 12), 2):     12,
		WaveGate(DriftGate("pr-apply", 3), 2):       3,
		DriftGate(ComponentGate("db", "manual"), 4): 4,
		RoundGate("pr-apply", 2):                    0,
	} {
		if got := DriftOf(gate); got != want {
			t.Errorf("DriftOf(%q) = %d, want %d", gate, got, want)
		}
		if !env.Rule(identity, gate).Signed() {
			t.Errorf("%s needs no signature", gate)
		}
	}
}
