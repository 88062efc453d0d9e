//go:build e2e || soak

package terraform

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// repeating has a password that a provider repeats without its mark, in IDs and in computed values.
const repeating = backend + `
resource "random_password" "p" {
  length  = 16
  special = false
}
resource "random_id" "link" {
  prefix      = "https://example.com/${random_password.p.result}/"
  byte_length = %d
}
output "link" { value = random_id.link.hex }
output "password" {
  value     = random_password.p.result
  sensitive = true
}
%s`

// repeatingTags has that password in tags_all.
const repeatingTags = `provider "aws" {}
resource "aws_sns_topic" "alerts" {
  name = "alerts"
  tags = { Size = "%d", Pairing = random_password.p.result }
}
`

const readingRepeats = backend + `
variable "link" {}
data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = %q }
}
resource "terraform_data" "copy" {
  input = "open ${%s} now"
}
resource "terraform_data" "encoded" {
  input = base64encode("open ${%[2]s} now")
}
`

func TestRepeatedSecretsOfRealProvidersStayHidden(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": fmt.Sprintf(repeating, 4, `resource "random_pet" "old" { prefix = random_password.p.result }`)})
	// The AWS provider is slow to install and to start, so only the soak uses it.
	if testenv.Soak {
		s.target.Credentials = testenv.StartMoto(t).Env()
		s.write(s.checkout, map[string]string{"roots/net/tags.tf": fmt.Sprintf(repeatingTags, 4)})
	}
	d := s.proxying(testenv.Providers(t))
	outputs := s.apply(d, s.plan(d)).Outputs
	password, _ := outputs["password"].Value.Text()

	// shown plans a target, and returns all that reviewers see and the ledger stores.
	shown := func(target engine.Target, want ...string) engine.Planned {
		t.Helper()
		target.RunDir = shortDir(t)
		var textPlan *TextPlan
		p, err := d.Plan(WithTextPlans(t.Context(), func(p *TextPlan, _ digest.Value) { textPlan = p }), target, s.lines.add)
		if err != nil {
			t.Fatal(err)
		}
		rendered, err := textPlan.Render(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		stored, err := json.Marshal(struct {
			Planned engine.Planned `json:"planned"`
			Part    changeset.Part `json:"part"`
		}{engine.Planned{Details: p.Details, Evidence: p.Evidence, Warnings: p.Warnings, Stored: p.Stored}, p.Part})
		if err != nil {
			t.Fatal(err)
		}
		all := string(stored) + rendered + s.lines.text()
		encoded := base64.StdEncoding.EncodeToString([]byte("open https://example.com/" + password))
		if strings.Contains(all, password) || strings.Contains(all, encoded[36:52]) || len(p.Warnings) > 0 {
			t.Errorf("%s shows the password or a warning:\n%s", target.Member, all)
		}
		for _, text := range want {
			if !strings.Contains(string(stored), text) {
				t.Errorf("%s lacks %s:\n%s", target.Member, text, stored)
			}
		}
		return p
	}

	s.write(s.checkout, map[string]string{"roots/net/main.tf": fmt.Sprintf(repeating, 8, "")})
	masked := []string{`"object":"(sensitive)-`, `"before":"(sensitive)`}
	if testenv.Soak {
		s.write(s.checkout, map[string]string{"roots/net/tags.tf": fmt.Sprintf(repeatingTags, 8)})
		masked = append(masked, `"Pairing":"(sensitive)","Size":"8"`)
	}
	p := shown(s.target, masked...)
	if p.Unhidden == nil || *p.Unhidden.Part.Member.PlanDigest != *p.Part.Member.PlanDigest {
		t.Errorf("the plan from before the hiding is %+v", p.Unhidden)
	}

	s.write(s.checkout, map[string]string{"roots/app/main.tf": fmt.Sprintf(readingRepeats, s.statePath("net"), "data.terraform_remote_state.net.outputs.link")})
	reader := s.member("app", `{"link":""}`).Target
	shown(reader, `"after":"open (sensitive)`)

	s.write(s.checkout, map[string]string{"roots/app/main.tf": backend + `variable "link" {}
resource "terraform_data" "copy" { input = "open ${var.link} now" }`})
	reader.Vars["link"] = outputs["link"].Value
	reader.Repeats = []digest.Value{outputs["link"].Repeats}
	shown(reader, `"after":"open (sensitive)`)

	s.write(s.checkout, map[string]string{"roots/net/main.tf": fmt.Sprintf(repeating, 4, `resource "terraform_data" "fails" { input = tonumber(random_id.link.hex) }`)})
	s.target.RunDir = shortDir(t)
	if _, err := d.Plan(t.Context(), s.target, s.lines.add); err == nil || !strings.Contains(err.Error(), "***") || slices.ContainsFunc([]string{err.Error(), s.lines.text()}, func(text string) bool { return strings.Contains(text, password) }) {
		t.Errorf("the error is %v", err)
	}
}
