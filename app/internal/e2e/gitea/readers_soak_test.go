//go:build soak

package gitea_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The block is in a module, which app calls for the network and web for app.
const upstreamModule = `variable "state" {}

data "terraform_remote_state" "this" {
  backend = "local"
  config  = { path = var.state }
}

output "cidr" { value = data.terraform_remote_state.this.outputs.cidr }
`

func TestOneReviewTakesAnOutputThroughTwoReaders(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	state := func(root string) string { return filepath.Join(dir, "state", root) }
	code := func(root, value string) string {
		const text = "terraform {\n  backend \"local\" { path = %q }\n}\nresource \"terraform_data\" \"rule\" { input = %s }\noutput \"cidr\" { value = terraform_data.rule.input }\n"
		return fmt.Sprintf(text, state(root), value)
	}
	reader := func(root, upstream string) string {
		const call = "module \"up\" {\n  source = \"../../../modules/upstream\"\n  state  = %q\n}\n"
		return code(root, "cidrsubnet(module.up.cidr, 4, 1)") + fmt.Sprintf(call, state(upstream))
	}
	w := newInitialised(t, dir, map[string]string{
		"modules/upstream/main.tf": upstreamModule, "envs/prod/network/main.tf": code("network", `"10.0.0.0/16"`),
		"envs/prod/app/main.tf": reader("app", "network"), "envs/prod/web/main.tf": reader("web", "app"),
	}, "envs/prod/network", "envs/prod/app", "envs/prod/web")
	w.serve()

	p := w.propose("move", "Move the network", w.edits("envs/prod/network/main.tf", "10.0.", "10.8."))
	for _, text := range []string{"3 to change", "10.8.16.0/20", "10.8.17.0/24", "planned with the new value of `prod-app.cidr`"} {
		w.noted(p, text)
	}
	w.reviews("alice", p, "")
	sha := w.merge(p, "squash")
	w.status(sha, "chant/apply", "success", "applied")
	if web := string(must(os.ReadFile(state("web")))(t)); !strings.Contains(web, "10.8.17.0/24") {
		t.Errorf("web has not followed:\n%s", web)
	}
}
