//go:build e2e || soak

package terraform

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestTextPlanRendersWithoutItsCheckout(t *testing.T) {
	t.Parallel()
	if testenv.Soak {
		testenv.AlsoWithOpenTofu(t)
	}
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

func TestASecretStaysHiddenAfterTerraformData(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": backend + `
variable "in" { sensitive = true }
resource "terraform_data" "new" {}
resource "terraform_data" "a" { input = { v = upper("${var.in}${terraform_data.new.id}") } }
resource "terraform_data" "b" {
  triggers_replace = [terraform_data.a.output.v]
  provisioner "local-exec" { command = "echo ${terraform_data.a.output.v}" }
}
resource "terraform_data" "c" { input = "public-${nonsensitive(length(var.in))}" }
`})
	d := s.driver()
	for _, secret := range []string{"swordfish", "swordfish2"} {
		s.target.Vars, s.target.RunDir = map[string]digest.Value{"in": digest.StringOf(secret)}, t.TempDir()
		p, err := d.Plan(t.Context(), s.target, s.lines.add)
		if err != nil {
			t.Fatal(err)
		}
		s.apply(d, p)
		entries, err := json.Marshal(p.Part.Entries)
		if shown := string(entries) + s.lines.text(); err != nil || strings.Contains(shown, "SWORDFISH") || !strings.Contains(shown, "public-") {
			t.Fatalf("%v: %s", err, shown)
		}
	}
}
