package project

import (
	"strings"
	"testing"
)

func inheriting(defaults, envs string) string {
	return `"x-bot":{"defaults":{` + defaults + `},"envs":[` + envs + `]}`
}

func TestDefaultsMeanTheSameAsSettingsWrittenOut(t *testing.T) {
	t.Parallel()
	const (
		on  = `"applyOnMerge":true,"applyBy":"root","requireReview":true,"execution":"ci","blockMerge":true,"approveOnReview":true,"approvers":["github:a"],"minApprovals":2,"vars":{"a":1}`
		off = `"branch":"b","applyOnMerge":false,"applyBy":"environment","requireReview":false,"execution":"server","blockMerge":false,"approveOnReview":false,` +
			`"approvers":["github:b"],"minApprovals":0,"vars":{"b":1},"gate":"g","components":["x"]`
	)
	for short, long := range map[string]string{
		`{"name":"p"}`:                          `{"name":"p","gate":"pr-apply-p",` + on + `}`,
		`{"name":"d",` + off + `},{"name":"p"}`: `{"name":"d",` + off + `},{"name":"p","gate":"pr-apply-p","components":["p-*"],` + on + `}`,
	} {
		if got := declare(t, with(green, inheriting(on, short))); TrustChanged(got, declare(t, with(green, bot(long)))) {
			t.Errorf("%s: %+v", short, got.Bot.Envs)
		}
	}
}

func TestWeakerDefaultsAreAChangeOfRules(t *testing.T) {
	t.Parallel()
	const envs = `{"name":"d","approvers":["github:b"]},{"name":"p"}`
	old := declare(t, with(green, inheriting(`"approvers":["github:a"]`, envs)))
	now := declare(t, with(green, inheriting(``, envs)))
	for env, want := range map[string]int{"d": 0, "p": 1} {
		if got := (RuleSet{Declaration: old, EnvName: env}).weakenedSettings(RuleSet{Declaration: now}); len(got) != want || !TrustChanged(old, now) {
			t.Errorf("%s: %+v", env, got)
		}
	}
}

func TestDefaultsThatCannotWorkAreRefused(t *testing.T) {
	t.Parallel()
	const p, afterD = `{"name":"p"}`, `,{"name":"p","after":"d","applyOnMerge":true}`
	for fields, want := range map[string]string{
		inheriting(`"gate":"g"`, p):                                                       "x-bot.defaults.gate: unknown field",
		inheriting(`"blockMerge":"yes"`, p):                                               "x-bot.defaults.blockMerge: must be a boolean",
		inheriting(``, ``):                                                                "no environment inherits it",
		inheriting(``, `{"name":"d"}`+afterD):                                             `"p" would wait for "d"`,
		inheriting(`"minApprovals":0`, p) + `,"security":["review-rules"]`:                `replace "security"`,
		inheriting(``, p) + `,"minReader":"0.108.0","identity":{"gates":{"pr-apply":{}}}`: `such as "pr-apply-p"`,
	} {
		if _, err := ParseDeclaration(node(t, "chant.workspace.json", with(green, fields))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", fields, err)
		}
	}
	declare(t, with(green, inheriting(``, `{"name":"d","applyOnMerge":false}`+afterD)))
}

func TestANameMustNotFitTwoEnvironments(t *testing.T) {
	t.Parallel()
	d := declare(t, with(green, inheriting(``, `{"name":"prod"},{"name":"prod-eu"}`)))
	p := Project{Components: []*Component{{Name: "prod-app"}, {Name: "prod-eu-db", Env: "prod-eu"}, {Name: "prod-eu-app"}}}
	if ps := p.EnvProblems(d); len(ps) != 1 || !strings.Contains(ps[0].Message, "prod-eu-app") {
		t.Error(ps)
	}
}
