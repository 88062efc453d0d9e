package graph_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/compose"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
)

func TestOrdersDivideWaves(t *testing.T) {
	t.Parallel()
	components := []*project.Component{
		{Name: "net"}, {Name: "dns", DependsOn: []string{"net", "off"}}, {Name: "off", Order: 9, Disabled: true},
		{Name: "db", Order: 1, DependsOn: []string{"dns"}}, {Name: "cache", Order: 1}, {Name: "raised", DependsOn: []string{"cache"}},
		{Name: "unchanged", Order: 2}, {Name: "app", Order: 3},
	}
	const want = "[[net] [dns] [cache db] [raised] [app]]"
	s, err := graph.SelectChanges(components, graph.Changes{Components: []string{"net", "cache", "app"}})
	if err != nil || fmt.Sprint(s.Waves) != want {
		t.Fatalf("selected %v, %v", s.Waves, err)
	}
	if c, err := compose.Of(compose.Input{Components: components, Selection: s}); err != nil || fmt.Sprint(c.Waves) != want {
		t.Errorf("composed %v, %v", c.Waves, err)
	}
	if _, err := fanout.WithCanary(components, s, []string{"app"}); err == nil || !strings.Contains(err.Error(), "has a higher order") {
		t.Errorf("a canary of a higher order: %v", err)
	}
	plan, err := fanout.Derive(components, s, nil)
	r, _ := fanout.NewRun(plan, nil)
	r.Settle("db", fanout.Fail, nil)
	if blocked := r.Blocked(); err != nil || len(blocked) != 1 || blocked[0].Component != "app" {
		t.Errorf("blocked %v, %v", blocked, err)
	}
}
