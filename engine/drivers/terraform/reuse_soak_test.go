//go:build soak

package terraform

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/reuse"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
)

func TestNothingIsReusedAfterItsBasisHasChanged(t *testing.T) {
	t.Parallel()
	r := newReusing(newCloudSite(t, targetsAB))
	r.expect("the first plan", refreshed, r.job("two"))
	for _, c := range []struct {
		what, want string
		edit       func(*engine.Target)
	}{
		{"another source", unrefreshed, func(t *engine.Target) { t.Reuse.Source = "other" }},
		{"a variable of the credentials", unrefreshed, func(t *engine.Target) { t.Credentials = []string{"TF_VAR_unused=1"} }},
		{"a policy", unrefreshed, func(t *engine.Target) {
			t.Checks = []engine.Check{{Rule: project.Rule{Name: "p", Check: project.Check{Command: "true", Timeout: time.Minute}}, Dir: shortDir(r.t)}}
		}},
		{"other credentials", refreshed, func(t *engine.Target) { t.Reuse.Scope = "other" }},
		{"the root's environment", refreshed, func(t *engine.Target) { t.Root.EnvVars = map[string]string{"AWS_REGION": "other"} }},
		{"another line of the declaration", reused, func(t *engine.Target) { t.Root.Line++ }},
	} {
		target := r.job("two")
		c.edit(&target)
		r.expect(c.what, c.want, target)
	}
	for range 2 {
		hooked := r.job("two")
		hooked.Root.Hooks.BeforeInit = []string{"true"}
		r.expect("a hook", unrefreshed, hooked)
	}
	for kind, want := range map[string]bool{"external": true, "tfe_outputs": true, "aws_ami": false} {
		resources := `{"root_module": {"resources": [{"mode": "data", "type": "` + kind + `"}]}}`
		plan := r.decode(`{"configuration": ` + resources + `, "prior_state": {"values": ` + resources + `}}`)
		if code, err := plans.Code(plan); err != nil || reuse.HasOutsideInput(plan, code) != want {
			t.Errorf("a plan that reads %s has an outside input: want %v: %v", kind, want, err)
		}
	}
	r.target.Vars = map[string]digest.Value{"value": digest.StringOf("applied")}
	r.apply(r.d, r.replan(r.d))
	r.expect("another state", refreshed, r.job("two"))

	r.write(r.checkout, map[string]string{"roots/net/main.tf": strings.Replace(targets(r.cloud.dir, targetsAB), r.cloud.dir, r.cloud.dir+"/${var.value}/..", 1)})
	r.expect("another provider configuration", refreshed, r.job("two"))
	r.expect("another value of its variable", refreshed, r.job("three"))
}

func TestAValueThatOnlyTheProviderSetsCostsNoApproval(t *testing.T) {
	t.Parallel()
	r := newReusing(newCloudSite(t, targetsAB))
	r.cloud.put("b.json", `{"id": "b-1", "value": "one", "serial": 7}`)
	r.expect("the first plan", refreshed, r.job("two"))
	approved := r.expect("another value", unrefreshed, r.job("three"))
	apply := r.job("three")
	apply.PlanOnly = false
	if verdict := underApproval(t, approved, r.expect("the apply", refreshed, apply)); verdict.Status != cover.Covered {
		t.Errorf("%+v", verdict)
	}
	r.code(`output "serial" { value = probe_target.b.serial }`)
	if p := r.expect("an output of the value", refreshed, r.job("three")); p.Outputs["serial"].Value.String() != "7" {
		t.Errorf("the outputs are %v", p.Outputs)
	}
	r.code("")
	r.expect("without the output", refreshed, r.job("four"))
	r.code(`
output "sure" {
  value = "sure"
  precondition {
    condition     = probe_target.b.serial == 7
    error_message = "stale"
  }
}`)
	r.expect("a plan that fails without a refresh", refreshed, r.job("four"))
}

func TestAReusedPlanHasReadTheSameRemoteStates(t *testing.T) {
	t.Parallel()
	r := newReusing(newCloudSite(t, targetsAB))
	r.write(r.state, map[string]string{"up.tfstate": upstreamState})
	reader := `data "terraform_remote_state" "up" {
  backend = "local"
  config  = { path = "` + r.statePath("up") + `" }
}
output "got" { value = data.terraform_remote_state.up.outputs.cidr }`
	r.code(reader)
	r.expect("the first plan", refreshed, r.job("two"))
	r.expect("the same outputs", reused, r.job("two"))
	r.write(r.state, map[string]string{"up.tfstate": strings.Replace(upstreamState, `"old"`, `"newer"`, 1)})
	if p := r.expect("another output", unrefreshed, r.job("two")); p.Outputs["got"].Value.String() != `"newer"` {
		t.Errorf("the outputs are %v", p.Outputs)
	}
	overlaid := func(value string) engine.Target {
		target := r.job("two")
		outputs := map[string]engine.Output{"cidr": {Value: digest.StringOf(value), Type: digest.StringOf("string")}}
		target.Overlays = []engine.Overlay{{Blocks: map[string]bool{upstreamBlock: true}, Outputs: outputs, Matches: func(string, string, digest.Value) bool { return true }}}
		return target
	}
	r.expect("an overlay", unrefreshed, overlaid("planned"))
	if p := r.expect("the same overlay", reused, overlaid("planned")); p.Outputs["got"].Value.String() != `"planned"` {
		t.Errorf("the outputs are %v", p.Outputs)
	}
	r.expect("another overlay", unrefreshed, overlaid("other"))

	r.write(r.checkout, map[string]string{"roots/net/main.tf": strings.Replace(targets(r.cloud.dir, targetsAB+reader), r.cloud.dir, r.cloud.dir+"${substr("+upstreamBlock+".outputs.cidr, 0, 0)}", 1)})
	r.expect("a provider that reads the output", refreshed, r.job("two"))
	r.expect("the same output for the provider", unrefreshed, r.job("three"))
	r.expect("another output for the provider", refreshed, overlaid("planned"))
}

func TestPlansWaitForOneRefresh(t *testing.T) {
	t.Parallel()
	r := newReusing(newCloudSite(t, targetsAB))
	hows := make([]string, 3)
	var all sync.WaitGroup
	for i, value := range []string{"x", "y", "z"} {
		target := r.job(value)
		target.Worktree = shortDir(t)
		target.ProjectDir = target.Worktree
		r.write(target.Worktree, map[string]string{"roots/net/main.tf": targets(r.cloud.dir, targetsAB)})
		all.Go(func() {
			log := &lines{}
			if _, err := r.d.Plan(t.Context(), target, log.add); err != nil {
				t.Error(err)
			}
			hows[i] = howPlanned(log, false)
		})
	}
	all.Wait()
	if slices.Sort(hows); !slices.Equal(hows, []string{refreshed, unrefreshed, unrefreshed}) {
		t.Errorf("the plans were %v", hows)
	}
}

func TestAUnitAndAGroupShareARefresh(t *testing.T) {
	t.Parallel()
	unit := func(value string) string { return includeRoot + `inputs = { other = "` + value + `" }` }
	s := newUnit(t, map[string]string{unitConfig: unit("one")})
	c := cloud{t: t, dir: filepath.Join(s.state, "cloud")}
	if err := errors.Join(os.Mkdir(c.dir, 0o777), os.Chmod(c.dir, 0o777)); err != nil {
		t.Fatal(err)
	}
	s.write(s.checkout, map[string]string{"roots/net/main.tf": strings.Replace(targets(c.dir, targetsAB), `backend "local" {}`, "", 1)})
	s.target.PlainUnit = true
	r := newReusing(s, s.driver(mirrored(t)), c)
	r.expect("the first plan", refreshed, r.job("two"))
	r.expect("the same inputs", reused, r.job("two"))
	r.write(r.checkout, map[string]string{unitConfig: unit("two")})
	r.expect("another input", unrefreshed, r.job("two"))

	r = newReusing(newCloudSite(t, targetsAB+`output "id" { value = probe_target.a.id }`))
	r.write(r.checkout, map[string]string{"roots/app/main.tf": backend + "variable \"id\" { type = string }\nresource \"terraform_data\" \"a\" { input = var.id }"})
	for _, want := range []string{refreshed, unrefreshed} {
		log := &lines{}
		members := []engine.GroupMember{{Target: r.job(want)}, r.member("app", "", reads("net", "id", "id"))}
		p, err := r.grouper(mirrored(t)).PlanGroup(t.Context(), engine.GroupTarget{Group: "g1", RunDir: shortDir(t), Members: members}, log.add)
		if err != nil || len(p.Members) != 2 || howPlanned(log, false) != want || p.Members[0].Details.CloudReadAt.IsZero() != (want == refreshed) {
			t.Fatalf("the group was not %s: %+v, %v\n%s", want, p.Fallbacks, err, log.text())
		}
	}
}
