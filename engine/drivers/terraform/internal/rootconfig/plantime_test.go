package rootconfig

import (
	"slices"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

func TestPlanTimeUses(t *testing.T) {
	t.Parallel()
	tree := fstest.MapFS{
		"main.tf": {Data: []byte(`
locals {
  both = { built = md5(plantimestamp()), name = "plantimestamp()" }
}
module "m" {
  source = "./m"
  in     = local.both.built
}
resource "t" "n" {
  name    = local.both.name
  applied = timestamp()
  nested { at = "at ${core::plantimestamp()}" }
}
output "same" { value = module.m.same }
output "name" { value = local.both.name }
`)},
		"m/main.tf": {Data: []byte(`
resource "t" "n" { id = var.in }
output "same" { value = var.in }
`)},
	}
	modules := Modules{}
	for key, dir := range map[string]string{"": ".", "m": "m"} {
		modules[key], _ = tffiles.Load(tree, dir, "terraform")
	}
	var got []string
	for _, u := range modules.PlanTimeUses() {
		got = append(got, u.Address+" "+u.Argument)
	}
	if want := []string{"t.n nested", "module.m.t.n id", "output.same "}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if !modules.MentionsPlanTime() || (Modules{"": modules["m"]}).MentionsPlanTime() {
		t.Error("only the root mentions the function")
	}
}
