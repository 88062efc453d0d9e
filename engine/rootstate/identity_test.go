package rootstate

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

func TestAFreezeFollowsARenamedStep(t *testing.T) {
	t.Parallel()
	steps := func(names string) (all []Identity) {
		for name := range strings.FieldsSeq(names) {
			id := Identity{Name: name, Component: name, Kind: "kubectl-apply"}
			if name == "stack" {
				id.Kind = "cfn-deploy"
			}
			all = append(all, id)
		}
		return all
	}
	for name, tc := range map[string]struct {
		commits []string
		frozen  string
	}{
		"renamed twice":              {[]string{"store web", "mall web"}, "mall shop store"},
		"split":                      {[]string{"carts orders web"}, "carts orders shop"},
		"another step is added":      {[]string{"shop new web"}, "shop"},
		"another step is renamed":    {[]string{"shop site"}, "shop"},
		"addition after the rename":  {[]string{"store web", "store new web"}, "shop store"},
		"addition after the removal": {[]string{"web", "new web"}, "shop"},
		"addition of another kind":   {[]string{"stack web"}, "shop"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var e Env
			e.Act(record.FreezeAct{Members: []string{"shop"}}, steps("shop web"))
			for _, commit := range tc.commits {
				e.Follow(steps(commit))
			}
			got := slices.Sorted(slices.Values(e.Holds.Freezes()[0].Members))
			if strings.Join(got, " ") != tc.frozen {
				t.Errorf("frozen: %v, want %s", got, tc.frozen)
			}
		})
	}
}
