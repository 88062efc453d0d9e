//go:build e2e || soak

package terraform

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/origins"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/review"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// describeInputs prints each input with the kind of its hash.
func describeInputs(inputs []plans.Input) string {
	var all []string
	for _, in := range inputs {
		kind := "plain"
		switch {
		case in.Unread:
			kind = "unread"
		case in.Hash == "":
			kind = "none"
		case in.IsKeyed():
			kind = "keyed"
		}
		all = append(all, strings.TrimSpace(fmt.Sprint(in.Name[strings.LastIndex(in.Name, ".")+1:], " ", kind, " ", in.UsedBy)))
	}
	return strings.Join(all, "; ")
}

func providersBindRemoteOutputs(t *testing.T) {
	t.Parallel()
	const state = "data.terraform_remote_state.net"
	const source = `data "terraform_remote_state" "net" {}
provider "k8s" {
  host  = data.terraform_remote_state.net.outputs.host
  token = data.terraform_remote_state.net.outputs.token
}`
	change := func(provider string) string {
		return `{"address": "a.b", "provider_name": "` + provider + `", "change": {"actions": ["update"]}}`
	}
	deferred := `, {"address": "` + state + `", "type": "terraform_remote_state", "change": {"actions": ["read"]}}`
	const used = " the provider `k8s`"
	for name, c := range map[string]struct{ source, changes, key, want string }{
		"with a key":       {source, change("example/k8s"), "key", "host plain" + used + "; token keyed" + used},
		"without one":      {source, change("example/k8s"), "", "host plain" + used + "; token none" + used},
		"another provider": {source, change("example/aws"), "", "host plain; token none"},
		"read later":       {source, change("example/k8s") + deferred, "key", "host unread" + used + "; token unread" + used},
		"unreadable":       {"{", change("example/aws"), "key", "outputs keyed configuration that chant cannot read"},
	} {
		plan, err := digest.Decode([]byte(`{"resource_changes": [` + c.changes + `],
			"configuration": {"provider_config": {"k8s": {"name": "k8s", "full_name": "example/k8s"}}},
			"prior_state": {"values": {"root_module": {"resources": [
				{"address": "` + state + `", "type": "terraform_remote_state", "values": {"outputs": {"host": "h", "token": "t"}}}]}}}}`))
		if err != nil {
			t.Fatal(err)
		}
		config := func() *origins.Config {
			module, _ := tffiles.Load(fstest.MapFS{"main.tf": {Data: []byte(c.source)}}, ".", "terraform")
			if config, ok := origins.Read(map[string]tffiles.Module{"": module}); ok {
				return config
			}
			return nil
		}
		target := engine.Target{Inflow: &engine.Inflow{Outputs: []engine.Received{{State: state, Output: "host"}, {State: state, Output: "token", Secrecy: engine.Secret}}}}
		b := review.Binder{Inflow: review.NewInflow(target, plan, "", config), Plan: plan, Key: plans.Key(c.key)}
		if got := describeInputs(b.Inputs()); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// An output of another project gets an unkeyed hash only if that project's state shows that it is not secret.
func foreignOutputsAreKeyedUnlessPlain(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": backend + `
variable "dir" {}
data "terraform_remote_state" "up" {
  backend  = "local"
  config   = { path = "${var.dir}/up.json" }
  defaults = { filled = "x" }
}
data "terraform_remote_state" "chained" {
  backend = "local"
  config  = { path = "${var.dir}/chained.json" }
}
locals { up = data.terraform_remote_state.up.outputs }
resource "terraform_data" "job" {
  provisioner "local-exec" {
    command = join(" ", [local.up.host, local.up.pin, local.up.filled, data.terraform_remote_state.chained.outputs.passed])
  }
}`})
	const start = `{"version": 4, "terraform_version": "1.0.0", "serial": 1, "lineage": "l", "outputs": {`
	s.write(s.state, map[string]string{
		"up.json": start + `"host": {"value": "h", "type": "string"}, "pin": {"value": "1234", "type": "string", "sensitive": true}}, "resources": []}`,
		"chained.json": start + `"passed": {"value": "1234", "type": "string"}}, "resources": [{"mode": "data", "type": "terraform_remote_state", "name": "up",
			"provider": "provider[\"terraform.io/builtin/terraform\"]", "instances": [{"schema_version": 0, "attributes": {"backend": "local"}}]}]}`,
	})
	s.target.Vars = map[string]digest.Value{"dir": digest.StringOf(filepath.ToSlash(s.state))}
	s.target.CompareKey = plans.Key("key")
	got := strings.ReplaceAll(describeInputs(s.plan(s.driver()).Evidence.Inputs), " a provisioner of `terraform_data.job`", "")
	if want := "passed keyed; filled keyed; host plain; pin keyed"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
