package terraform

import (
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
)

func TestTextPlanRendersWithoutItsCheckout(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{
		"roots/net/main.tf":   backend + `module "m" { source = "./m" }`,
		"roots/net/m/main.tf": `resource "terraform_data" "a" { input = "uses credential-value" }`,
	})
	s.target.Credentials = []string{"API_KEY=credential-value"}
	var plan *TextPlan
	ctx := WithTextPlans(t.Context(), func(p *TextPlan, _ digest.Value) { plan = p })
	if _, err := s.driver().Plan(ctx, s.target, nil); err != nil {
		t.Fatal(err)
	}
	os.RemoveAll(s.checkout)
	os.RemoveAll(s.target.RunDir)
	got, err := plan.Render(t.Context())
	if err != nil || !strings.Contains(got, "# module.m.terraform_data.a will be created") || !strings.Contains(got, `"uses ***"`) {
		t.Errorf("%v:\n%s", err, got)
	}
}

func TestLogHidesValuesDerivedFromAnotherRootsSecret(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": backend + `
variable "in" {}
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "echo ${upper(var.in)}" }
}
output "out" { value = upper(var.in) }
`})
	secret := digest.StringOf("swordfish")
	s.target.Vars, s.target.Secrets = map[string]digest.Value{"in": secret}, []digest.Value{secret}
	d := s.driver()
	p, err := d.Plan(WithTextPlans(t.Context(), func(*TextPlan, digest.Value) { t.Error("got a text plan") }), s.target, s.lines.add)
	if err != nil {
		t.Fatal(err)
	}
	s.apply(d, p)
	if log := s.lines.text(); strings.Contains(log, "SWORDFISH") || strings.Contains(log, "[id=") || !strings.Contains(log, "Creation complete") {
		t.Error(log)
	}
}
