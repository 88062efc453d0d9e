//go:build e2e || soak

package cli

import (
	"os"
	"path/filepath"
	"strings"
)

func unitOf(inputs string) string {
	return "include \"root\" { path = find_in_parent_folders(\"root.hcl\") }\nterraform { source = \"../../module\" }\n" + inputs + "\n"
}

func readerOf(output, more string) string {
	return unitOf(`dependency "net" {
  config_path  = "../net"
  mock_outputs = { id = "mock-id", extra = "mock-extra" }
  ` + more + "\n}\ninputs = { v = dependency.net.outputs." + output + " }")
}

func twoUnits() map[string]string {
	return map[string]string{
		"chant.config.json": `{"terraform": {"roots": {"net": {"dir": "live/net"}, "app": {"dir": "live/app"}}}}`,
		"root.hcl": `remote_state {
  backend  = "local"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { path = "TARGETS/${basename(path_relative_to_include())}.tfstate" }
}`,
		"module/main.tf":          "variable \"v\" {}\nresource \"terraform_data\" \"a\" { input = var.v }\noutput \"id\" { value = \"id-${terraform_data.a.input}\" }\n",
		"live/net/terragrunt.hcl": unitOf(`inputs = { v = "one" }`), "live/app/terragrunt.hcl": readerOf("id", ""),
		"net.component.yaml": component("net", "", "{kind: terraform-apply, root: net}"),
		"app.component.yaml": component("app", "", "{kind: terraform-apply, root: app}"),
	}
}

func (w *workspace) unitHolds(name, value string) {
	w.t.Helper()
	if state, _ := os.ReadFile(filepath.Join(w.targets, name+".tfstate")); !strings.Contains(string(state), `"`+value+`"`) || strings.Contains(string(state), "mock-") {
		w.t.Fatalf("the state of %s lacks %q or has a mock:\n%s\n%s%s", name, value, state, w.stdout, w.stderr)
	}
}
