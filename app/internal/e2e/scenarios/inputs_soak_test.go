//go:build soak

package scenarios_test

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func outputOfA(w *world, name string) string {
	w.t.Helper()
	var state struct {
		Outputs map[string]struct{ Value string }
	}
	w.check(json.Unmarshal(forgetest.Must(os.ReadFile(w.state("a"))), &state))
	return state.Outputs[name].Value
}

func TestAnOpenPlanFollowsAReplacement(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "server", []string{`"prod", "applyBy": "root"`}, withTerraform)
	w.react = server(w)
	deliver(w, "first", network("10.1.0.0/16"))
	component := strings.NewReplacer(`"dependsOn": []`, `"dependsOn": ["a"]`, `"root": "b"`, `"root": "b", "vars": {"id": {"stackOutput": {"stack": "a", "name": "id"}}}`)
	p := w.open(w.forge.User("bob"), "reader", map[string]string{
		"b.component.json": component.Replace(forgetest.Must(w.repo.ReadFile("main", "b.component.json"))),
		"roots/b/main.tf":  localBackend + "variable \"id\" {}\nresource \"terraform_data\" \"reader\" { input = var.id }\n",
	})
	old := outputOfA(w, "id")
	w.noted(p, "prod", old)

	w.say(p, remark{"bob", "chant replace prod a terraform_data.net", counted("Queued")})
	w.say(p, remark{"alice", w.repaired(p, 1, "1 to replace"), counted("")})
	w.repaired(p, 1, "is done.")
	if outputOfA(w, "id") == old {
		t.Fatal("the replacement kept the ID")
	}
	w.noted(p, "prod", outputOfA(w, "id"))
}

func TestAnOpenPlanFollowsAnotherEnvironment(t *testing.T) {
	t.Parallel()
	apart := func(_ *world, files map[string]string) {
		for _, own := range []string{`["a"]`, `["b"]`} {
			files["chant.workspace.json"] = strings.Replace(files["chant.workspace.json"], `["a", "b"]`, own, 1)
		}
	}
	w := newWorld(t, "server", []string{`"prod", "gate": "prod"`, `"apps", "gate": "apps"`}, withTerraform, apart)
	w.react = server(w)
	deliver(w, "first", network("10.1.0.0/16"))
	p := proposeReader(w, "reader", "net.cidr")
	w.noted(p, "apps", "10.1.0.0/16")
	deliver(w, "second", network("10.2.0.0/16"))
	w.noted(p, "apps", "10.2.0.0/16")
}
