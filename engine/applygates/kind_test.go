package applygates

import (
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

func TestKindOf(t *testing.T) {
	t.Parallel()
	// A declared gate may look like a component's, a wave's or a correction's.
	for _, main := range []string{"ship", "prod.ship", "ship-wave-1", "ship-drift-2"} {
		for name, want := range map[string]Kind{
			main:                               Main,
			project.RootGate(main, "app"):      Root,
			project.HotfixGate(main, "app"):    Hotfix,
			project.RoundGate(main, 2):         Round,
			project.WaveGate("release", 2):     Wave,
			project.ComponentGate("app", "go"): Component,
			OwnersName("app"):                  Owners,
			project.RoundGate("flag", 2):       Other,
			"new-wave-apps":                    Other,
		} {
			if got := KindOf(name, main); got != want {
				t.Errorf("%s beside %s is %s, want %s", name, main, got, want)
			}
		}
	}
}
