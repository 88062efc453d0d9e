//go:build soak

package terraform

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// The policy is unknown in the plan, so only its references show the caller.
const givesRightsToItsCaller = `
data "aws_caller_identity" "early" {}
resource "terraform_data" "key" {
  input = jsonencode({ administrator = data.aws_caller_identity.early.arn, since = timestamp() })
}`

func TestASecondAccountHasARoleForEachPhase(t *testing.T) {
	t.Parallel()
	const role = "TF_VAR_role_arn=arn:aws:iam::222222222222:role/"
	moto := testenv.StartMoto(t)
	s := newSite(t, map[string]string{"roots/net/main.tf": backend + givesRightsToItsCaller + `
variable "role_arn" {
  type      = string
  ephemeral = true
}
provider "aws" {
  assume_role { role_arn = var.role_arn }
}
data "aws_caller_identity" "late" { depends_on = [terraform_data.key] }
`})
	s.target.Credentials, s.target.OtherIdentity = append(moto.Env(), role+"reader"), true
	d := s.driver(func(c *Config) { c.Mirror = testenv.Providers(t) })
	p := s.plan(d)
	if !strings.Contains(fmt.Sprint(p.Evidence.Objections), "is named in terraform_data.key.input.") {
		t.Errorf("denials: %+v", p.Evidence.Objections)
	}
	p.Target.Credentials = append(moto.Env(), role+"writer")
	out := s.apply(d, p)
	if state, _ := os.ReadFile(s.statePath("net")); !strings.Contains(string(state), "222222222222:assumed-role/writer/") {
		t.Errorf("the apply ended with %q and the state %s", out.Error, state)
	}
}

func TestAGroupDeniesTheMemberThatNamesThePlanIdentity(t *testing.T) {
	t.Parallel()
	moto := testenv.StartMoto(t)
	s := newSite(t, map[string]string{"roots/net/main.tf": backend + givesRightsToItsCaller, "roots/app/main.tf": backend + `resource "terraform_data" "key" {}`})
	group := engine.GroupTarget{Group: "g1", RunDir: shortDir(t), Members: []engine.GroupMember{s.member("net", ""), s.member("app", "")}}
	for i := range group.Members {
		group.Members[i].Target.Credentials, group.Members[i].Target.OtherIdentity = moto.Env(), true
	}
	p := s.planGroup(s.grouper(func(c *Config) { c.Mirror = testenv.Providers(t) }), group)
	if len(p.Members) != 2 {
		t.Fatalf("planned %+v", p)
	}
	for _, m := range p.Members {
		if strings.Contains(fmt.Sprint(m.Evidence.Objections), "is named in terraform_data.key.input.") != (m.Member == "net") {
			t.Errorf("%s: %+v", m.Member, m.Evidence.Objections)
		}
	}
}
