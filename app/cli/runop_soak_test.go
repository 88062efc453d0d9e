//go:build soak

package cli

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestAnOpKeepsAComponentsGateAndNeverLeavesAStaleReader(t *testing.T) {
	t.Parallel()
	reader := rootWith("data.terraform_remote_state.net.outputs.out") +
		"data \"terraform_remote_state\" \"net\" {\n backend = \"local\"\n config = { path = \"TARGETS/net.tfstate\" }\n}\n"
	w := newWorkspace(t, map[string]string{
		"chant.config.json": rootsConfig("net", "app"), "net/main.tf": rootWith(`"one"`), "app/main.tf": reader,
		"net.component.yaml": component("net", "", "{kind: gate, gate: own}", "{kind: terraform-apply, root: net}"),
		"release.op.yaml":    opWith(planOf("net"), gateOf("net"), applyOf("net"), planOf("app"), gateOf("app"), applyOf("app")),
	})
	for _, want := range []string{"ok-net", "own", "ok-app"} {
		if w.release(Refused, ""); w.approve() != want {
			t.Fatalf("the run did not wait at %s", want)
		}
	}
	w.release(Done, "")
	w.stateHas("app", "one")

	// Both are planned first. In either order, the reader's plan has the old value.
	for value, order := range map[string][]string{"two": {"net", "app"}, "three": {"app", "net"}} {
		w.push(map[string]string{
			"net.component.yaml": component("net", "", "{kind: terraform-apply, root: net}"), "net/main.tf": rootWith(`"` + value + `"`),
			"release.op.yaml": opWith(planOf("net"), planOf("app"), `{id: all, kind: composeChangeSet, parts: ["@net.changeSet", "@app.changeSet"]}`,
				`{kind: gate, gate: ok, plan: "@all.digest"}`, applyOf(order[0]), applyOf(order[1])),
		})
		w.release(Refused, "")
		w.approve()
		w.release(Failed, "", "output out of net has changed since app was planned")
		w.stateHas("net", value)
	}
}

func TestAnOpDoesNotPlanARootWhoseStateIsLocked(t *testing.T) {
	t.Parallel()
	// The backend has no state and accepts none, so the apply leaves the only copy on this machine.
	backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(map[bool]int{true: http.StatusNotFound, false: http.StatusForbidden}[r.Method == http.MethodGet])
	}))
	t.Cleanup(backend.Close)
	w := newWorkspace(t, map[string]string{
		"chant.config.json": `{"terraform": {"roots": {"net": {"dir": "net", "backendConfig": {"address": "` + backend.URL + `"}}}}}`,
		"net/main.tf":       strings.Replace(rootWith(`"one"`), "local", "http", 1),
		"warden.json":       `{"org": "example", "entries": []}`,
		"release.op.yaml": strings.Replace(opWith(planOf("net")+", {kind: readChangeSetPart, member: w, planner: warden, file: warden.json}", gateOf("net"), applyOf("net")),
			"P1,", "P1, parallel: true,", 1),
	})
	w.release(Refused, "")
	w.approve()
	w.release(Failed, "", "chant unlock")
	if r := w.release(Failed, "", "root net is not planned", "chant unlock"); r.Gate != nil || strings.Contains(w.stderr, "applying") {
		t.Errorf("the run went on after the plan failed:\n%s", w.stderr)
	}
}

func TestAnApprovalWithoutEnvIsForTheEnvironmentOfItsDigest(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, map[string]string{
		"chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {"envs": [{"name": "dev", "gate": "dev", "components": ["a"]}, {"name": "prod", "components": ["a"]}]}}`,
		"a.txt":                "a", "a.component.yaml": component("a", "", "{kind: file-put, source: a.txt}"),
		"release.op.yaml": opWith("{id: a, kind: lifecyclePlanChangeSet, member: a}", `{id: all, kind: composeChangeSet, parts: ["@a.part"]}`, `{kind: gate, gate: ok, plan: "@all.digest"}`),
	})
	dev := w.release(Refused, "--env dev")
	w.release(Refused, "--env prod")
	w.expect(Done, call(w, Approve, "release ok --approver github:alice --plan "+dev.Gate.Digest.String()))
	w.release(Refused, "--env prod")
	w.release(Done, "--env dev", "planned but not applied: a")
	w.release(Refused, "--env dev", "an earlier run used the last approval")
}
