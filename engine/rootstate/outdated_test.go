package rootstate

import (
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/record"
)

func TestWhichAppliesOutdateAPlan(t *testing.T) {
	t.Parallel()
	planned := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	now := planned.Add(time.Hour)
	basis := PlanBasis{Env: "prod", Members: []string{"app"}, Started: planned, Reads: []OutputRead{
		{Env: "prod", Member: "net", Outputs: []string{"cidr"}},
		{Env: "shared", Member: "dns", Outputs: []string{"*"}},
	}}
	type apply struct {
		env, member, token string
		outputs            []string
		after              time.Duration
	}
	for name, c := range map[string]struct {
		applies []apply
		want    bool
	}{
		"none":                              {nil, false},
		"its own root":                      {[]apply{{"prod", "app", "a", nil, time.Minute}}, true},
		"its own root, before the plan":     {[]apply{{"prod", "app", "a", nil, -time.Minute}}, false},
		"a root of that name elsewhere":     {[]apply{{"shared", "app", "a", nil, time.Minute}}, false},
		"an output that it reads":           {[]apply{{"prod", "net", "a", []string{"cidr", "name"}, time.Minute}}, true},
		"another output":                    {[]apply{{"prod", "net", "a", []string{"name"}, time.Minute}}, false},
		"the upstream's resources only":     {[]apply{{"prod", "net", "a", nil, time.Minute}}, false},
		"an output of that name elsewhere":  {[]apply{{"prod", "db", "a", []string{"cidr"}, time.Minute}}, false},
		"any output, in another env":        {[]apply{{"shared", "dns", "a", []string{"zone"}, time.Minute}}, true},
		"a clock that runs ahead":           {[]apply{{"prod", "net", "a", []string{"cidr"}, 2 * time.Hour}}, false},
		"the output, then another":          {[]apply{{"prod", "net", "a", []string{"cidr"}, time.Minute}, {"prod", "net", "b", []string{"name"}, 2 * time.Minute}}, true},
		"the output before, another after":  {[]apply{{"prod", "net", "a", []string{"cidr"}, -time.Minute}, {"prod", "net", "b", []string{"name"}, time.Minute}}, false},
		"one run, recorded again after it":  {[]apply{{"prod", "net", "a", []string{"cidr"}, -time.Minute}, {"prod", "net", "a", []string{"cidr"}, time.Minute}}, false},
		"an old change, and then a new one": {[]apply{{"prod", "net", "a", []string{"name"}, -1000 * time.Hour}, {"prod", "net", "b", []string{"cidr"}, time.Minute}}, true},
	} {
		changes := map[string]record.LastChanges{}
		for _, a := range c.applies {
			last := changes[a.env]
			last.Add(a.member, a.token, a.outputs, planned.Add(a.after))
			last.DropOld(planned.Add(a.after))
			stored, err := record.ParseLastChanges(last.JSON())
			if err != nil {
				t.Fatal(err)
			}
			changes[a.env] = stored
		}
		if got := basis.Outdated(&Env{}, changes, now); got != c.want {
			t.Errorf("%s: outdated is %v, want %v", name, got, c.want)
		}
	}
}
