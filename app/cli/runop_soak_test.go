//go:build soak

package cli

import "testing"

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
