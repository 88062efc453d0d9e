//go:build e2e || soak

package soundness_test

import (
	"maps"
	"strings"
	"testing"
)

// What nobody can have meant is refused where it is planned, with what to do, and not
// first by the apply.
func TestWhatNobodyCanHaveMeantIsRefusedAtThePlan(t *testing.T) {
	t.Parallel()
	w := newWorld(t, grouped(), settings{})
	w.start()
	component := func(name string, vars object) string {
		return w.json(object{"name": name, "dependsOn": []string{}, "deploy": []object{
			{"phase": "Apply", "steps": []object{{"kind": "terraform-apply", "root": name, "vars": vars}}},
		}})
	}
	oneState := grouped()
	oneState.roots[1].backend = w.StateFile("net")
	oneState.roots[1].vars = nil
	oneStateHole := grouped()
	oneStateHole.roots[1].backend = w.StateFile("net")
	both := map[string]string{"roots/net/main.tf": plain("two"), "roots/app/main.tf": plain("two")}
	with := func(p project, files map[string]string) map[string]string {
		all := w.files(p)
		maps.Copy(all, files)
		return all
	}
	for _, tt := range []struct {
		name  string
		files map[string]string
		want  string
	}{
		{"a cycle through reads", map[string]string{"net.component.json": component("net", readsFrom("app"))}, "components depend on each other in a cycle"},
		{"a read of what is not declared", map[string]string{"app.component.json": component("app", object{"from": object{"stackOutput": object{"stack": "net", "name": "nope"}}})},
			"app reads the output \"nope\" of net, which does not declare it"},
		{"an output that is read gets another name", tf("net", strings.Replace(plain("two"), `output "value"`, `output "other"`, 1)),
			"app reads the output \"value\" of net, which does not declare it"},
		{"two roots in one state", with(oneState, both), "share one state"},
		{"two roots in one state, of which one can't be planned yet", with(oneStateHole, map[string]string{"roots/net/main.tf": plain("two")}), "net and app share one state"},
	} {
		pr := w.propose(strings.ReplaceAll(strings.ReplaceAll(tt.name, " ", "-"), ",", ""), tt.files)
		w.awaitStatus(pr.Head(), "chant/plan", "failure", "")
		if note := w.note(pr); !strings.Contains(note, tt.want) || strings.Contains(note, "chant approve") {
			t.Errorf("%s: the note says\n%s", tt.name, note)
		}
	}
}

const refusingTool = `#!/bin/sh
case "$1-$2 $PWD" in "state-push "*roots/net) test -e '%[1]s' && { echo "Error: no" >&2; exit 1; } ;; esac
exec '%[2]s' "$@"
`

// idIn is the id of the one resource in a state.
func idIn(t *testing.T, state []byte) string {
	t.Helper()
	_, rest, ok := strings.Cut(string(state), `"id":"`)
	id, _, _ := strings.Cut(rest, `"`)
	if !ok || id == "" {
		t.Fatalf("no id in %s", state)
	}
	return id
}
