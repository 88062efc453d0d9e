package project

import (
	"slices"
	"strings"
	"testing"
)

func TestOnlyTheCommandsOfVerifyFollowDeploy(t *testing.T) {
	t.Parallel()
	c := component(t, deploying(`{"kind":"command","run":"a"},{"kind":"terraform-apply","root":"r"}`, `"verify":[
		{"phase":"Old","steps":[{"kind":"terraform-apply","root":"probe"}]},
		{"phase":"Outer","onFailure":[{"kind":"command","run":"outer"}],"steps":[{"kind":"command","run":"b"},{"kind":"command","name":"dns","run":"c"},
			{"phase":"Inner","onFailure":[{"kind":"command","run":"inner"}],"steps":[{"kind":"command","run":"d"}]}]}]`))
	var got []string
	for _, s := range c.Steps() {
		words := []string{c.MemberOf(s)}
		for _, after := range c.OnFailure(s) {
			words = append(words, after.Input.Get("run").Text)
		}
		got = append(got, strings.Join(words, " "))
	}
	if want := []string{"app-command", "r", "app-verify outer", "app-dns outer", "app-verify-2 inner outer"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if w := c.Ignored(); len(w) != 1 || !strings.Contains(w[0], `terraform-apply step of "verify" has no effect`) {
		t.Errorf("warnings: %q", w)
	}
}

func TestInvalidCommands(t *testing.T) {
	t.Parallel()
	for fields, want := range map[string]string{
		`"cmd":"x"`:                 "command.run",
		`"run":" "`:                 "command.run",
		`"run":["x"]`:               "command.run",
		`"run":"@Apply.outputs.x"`:  `pass the value in "env"`,
		`"run":"x","timeout":"0s"`:  "command.timeout",
		`"run":"x","watch":["/a"]`:  "command.watch",
		`"run":"x","env":{"A=B":1}`: "command.env",
		`"run":"x","env":{"stackOutput":{"stack":"a","name":"b"}}`: "command.env",
	} {
		_, err := component(t, deploying(`{"kind":"command",`+fields+`}`)).Steps()[0].Command()
		wantProblem(t, err, want)
	}
}
