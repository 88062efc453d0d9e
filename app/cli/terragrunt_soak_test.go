//go:build soak

package cli

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/report"
)

func TestAUnitOnMocksIsProvisionalAndNeedsARound(t *testing.T) {
	testenv.OnPath(t, "terragrunt")
	files := twoUnits()
	files["module/main.tf"] = strings.Replace(files["module/main.tf"], "a.input", "a.output", 1) // unknown until net applies
	// A stand-in cannot replace an input that is cut short, so the unit has no preview.
	files["live/app/terragrunt.hcl"] = strings.Replace(files["live/app/terragrunt.hcl"], "dependency.net.outputs.id", "substr(dependency.net.outputs.id, 0, 10)", 1)
	w := newWorkspace(t, files)
	flags := "--writable " + w.targets
	w.expect(Refused, w.run("apply", flags+" --json"))
	var r report.Report
	if err := json.Unmarshal([]byte(w.stdout), &r); err != nil {
		t.Fatal(err)
	}
	app, _ := r.ChangeSet.Member("app")
	net, _ := r.ChangeSet.Member("net")
	explained := slices.ContainsFunc(r.Fallbacks, func(f report.Fallback) bool { return f.Reason == terraform.UnitsRunAlone })
	if !app.Provisional || net.Provisional || len(r.ChangeSet.EntriesOf("app")) != 1 || !strings.Contains(w.stdout, "mock-id") || !explained {
		t.Fatalf("report: %s", w.stdout)
	}
	w.expect(Refused, w.run("apply", flags))
	gates := []string{w.approve()}
	w.expect(Refused, w.run("apply", flags))
	if strings.Contains(w.stdout+w.stderr, "is never applied") {
		t.Errorf("the round's plan is called provisional:\n%s%s", w.stdout, w.stderr)
	}
	gates = append(gates, w.approve())
	w.expect(Done, w.run("apply", flags))
	if !slices.Equal(gates, []string{"pr-apply", "pr-apply-round-2"}) {
		t.Errorf("approved at %q", gates)
	}
	w.unitHolds("app", "id-one")

	// Terragrunt says nothing when it merges a mock in, and the upstream never gets this output.
	w.push(map[string]string{"live/app/terragrunt.hcl": readerOf("extra", `mock_outputs_merge_strategy_with_state = "shallow"`)})
	if w.run("apply", flags) == Done {
		t.Errorf("the apply succeeded:\n%s%s", w.stdout, w.stderr)
	}
	w.expect(Failed, w.run("fan-out", flags))
	w.unitHolds("app", "id-one")
}

func TestUnitsInPromoteAndFanOut(t *testing.T) {
	testenv.OnPath(t, "terragrunt")
	for _, command := range []string{"promote", "fan-out"} {
		files := twoUnits()
		// The last unit takes every output of one that cannot be evaluated at first.
		maps.Copy(files, map[string]string{
			"chant.config.json":       `{"terraform": {"roots": {"net": {"dir": "live/net"}, "app": {"dir": "live/app"}, "web": {"dir": "live/web"}}}}`,
			"live/app/terragrunt.hcl": readerOf("id", `mock_outputs_allowed_terraform_commands = ["validate"]`),
			"live/web/terragrunt.hcl": unitOf("dependency \"app\" { config_path = \"../app\" }\ninputs = { v = values(dependency.app.outputs)[0] }"),
			"web.component.yaml":      component("web", "", "{kind: terraform-apply, root: web}"),
		})
		w := newWorkspace(t, files)
		w.runApproving(Done, command, "--writable "+w.targets)
		w.unitHolds("web", "id-id-one")
		if command == "fan-out" { // a change of one unit reaches its readers
			w.push(map[string]string{"live/net/terragrunt.hcl": unitOf(`inputs = { v = "two" }`)})
			w.runApproving(Done, command, "--writable "+w.targets)
			w.unitHolds("web", "id-id-two")
		}
	}
}
