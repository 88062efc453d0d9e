package project

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

func TestRootGatesKeepTheRulesOfTheirGate(t *testing.T) {
	t.Parallel()
	for _, gate := range []string{"pr-apply", "my-root-gate"} {
		a, b := RootGate(gate, "net/eu"), RootGate(gate, "net-eu")
		if a == b || BaseGate(a) != gate || BaseGate(gate) != gate || !IsRootGate(gate, a) || IsRootGate("my", a) || !gatePattern.MatchString(a) {
			t.Errorf("%s has the root gates %s and %s", gate, a, b)
		}
	}
}

func TestAnOrderThatCannotBeMetIsRefused(t *testing.T) {
	t.Parallel()
	const dev = `{"name":"dev","gate":"d"},`
	for envs, want := range map[string]string{
		dev + `{"name":"prod","after":"stage"}`:                                  `"stage" is not declared`,
		dev + `{"name":"prod","after":"prod"}`:                                   "prod after prod",
		`{"name":"dev","gate":"d","after":"prod"},{"name":"prod","after":"dev"}`: "dev after prod after dev",
		dev + `{"name":"prod","after":"dev","branch":"other"}`:                   "another branch",
		dev + `{"name":"prod","after":["dev","stage"]}`:                          `"stage" is not declared`,
		dev + `{"name":"prod","after":["dev","prod"]}`:                           "prod after prod",
		dev + `{"name":"prod","after":["dev","dev"]}`:                            "listed twice",
		dev + `{"name":"prod","after":[]}`:                                       "at least one",
		dev + `{"name":"prod","wait":"1h"}`:                                      "none is named",
		dev + `{"name":"prod","after":"dev","wait":"soon"}`:                      "not a duration",
		`{"name":"prod","applyBy":"roots"}`:                                      `did you mean "root"`,
	} {
		if _, err := ParseDeclaration(node(t, "chant.workspace.json", with(green, bot(envs)))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", envs, err)
		}
	}
}

func TestAQuorumNeedsEnoughApprovers(t *testing.T) {
	t.Parallel()
	for approvers, want := range map[string]bool{`"github:a"`: true, `"github:a","github:b"`: false, `"github:@acme/ops"`: false} {
		env := declare(t, with(green, bot(`{"name":"p","minApprovals":2,"approvers":[`+approvers+`]}`))).Envs("")[0]
		if env.QuorumUnreachable() != want {
			t.Errorf("%s: want %v", approvers, want)
		}
	}
}

func TestAfterTakesAList(t *testing.T) {
	t.Parallel()
	envs := func(ofProd string) *Declaration {
		return declare(t, with(green, bot(`{"name":"dev","gate":"d"},{"name":"staging","gate":"s","after":"dev"},{"name":"uat","gate":"u","after":["dev"]},{"name":"prod","after":`+ofProd+`}`)))
	}
	both := envs(`["staging","uat"]`)
	if got := both.Earlier("prod"); !slices.Equal(got, []string{"staging", "uat", "dev"}) {
		t.Errorf("prod comes after %v", got)
	}
	for after, want := range map[string]int{`["uat","staging"]`: 0, `"staging"`: 1} {
		changes := RuleSet{Declaration: both, EnvName: "prod"}.Changes(RuleSet{Declaration: envs(after), EnvName: "prod"})
		if len(changes) != want {
			t.Errorf("%s: got %+v", after, changes)
		}
	}
}

func TestAStoredAfterIsANameOrAList(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]EnvNames{`"dev"`: {"dev"}, `["staging","uat"]`: {"staging", "uat"}} {
		var env Env
		if err := json.Unmarshal([]byte(`{"after":`+text+`}`), &env); err != nil || !slices.Equal(env.After, want) {
			t.Errorf("%s: got %v, %v", text, env.After, err)
		}
		if again, err := json.Marshal(env.After); err != nil || string(again) != text {
			t.Errorf("%s: got %s, %v", text, again, err)
		}
	}
}
