package workdir

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
)

func TestADestroyMayForgetResources(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		engine        string
		destroy, want bool
	}{
		{"tofu 1.12.0", true, true},
		{"tofu 1.13.14", true, true},
		{"tofu 1.13.14", false, false},
		{"tofu 1.11.5", true, false},
		{"terraform 1.17.3", true, false},
	} {
		w := Workdir{TF: &sandbox.Runner{Config: &sandbox.Config{}, Engine: c.engine, Target: engine.Target{Destroy: c.destroy}}}
		if args := w.applyArgs(); slices.Contains(args, "-suppress-forget-errors") != c.want {
			t.Errorf("%+v: the arguments are %q", c, args)
		}
	}
}
