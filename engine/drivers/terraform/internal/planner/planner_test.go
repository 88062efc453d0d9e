package planner

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/project"
)

func TestParallelismIsNeverTheDefaultOnHCP(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		backend string
		limit   int
		want    string
	}{{"s3", 0, ""}, {"s3", 10, "10"}, {"cloud", 0, "11"}, {"cloud", 10, "9"}, {"cloud", 3, "3"}} {
		p := Planner{TF: &sandbox.Runner{Target: engine.Target{Root: project.Root{Parallelism: c.limit}}, RootConfig: rootconfig.Root{Backend: c.backend}}}
		args, err := p.PlanArgs()
		if _, got, _ := strings.Cut(strings.Join(args, " "), "-parallelism="); err != nil || got != c.want {
			t.Errorf("%+v: %q, %v", c, args, err)
		}
	}
}
