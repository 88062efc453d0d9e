//go:build soak

package terraform

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func eachPlanner(t *testing.T, test func(*testing.T, func(*Config))) {
	t.Helper()
	for _, binary := range slices.Compact([]string{testenv.Planner(t), testenv.Program(t, "tofu")}) {
		t.Run(filepath.Base(binary), func(t *testing.T) { test(t, func(c *Config) { c.Binary = binary }) })
	}
}

const everyProvider = `terraform {
  backend "local" {}
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}
provider "aws" { region = "us-east-1" }
provider "aws" {
  alias  = "west"
  region = "eu-west-1"
}
resource "aws_sns_topic" "east" { name = "east" }
resource "aws_sns_topic" "west" {
  provider = aws.west
  name     = "west"
}
resource "tls_private_key" "key" { algorithm = "ED25519" }
ephemeral "random_password" "unused" { length = 8 }
data "archive_file" "zip" {
  type                    = "zip"
  source_content          = "text"
  source_content_filename = "a"
  output_path             = "a.zip"
}
output "regions" { value = [for t in [aws_sns_topic.east, aws_sns_topic.west] : provider::aws::arn_parse(t.arn).region] }
`

// make soak-matrix repeats this with OpenTofu. The two tests below use both planners, with a small provider.
func TestTheProxyChangesNoPlanOfRealProviders(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": everyProvider, "roots/net/more.tf": `
resource "aws_cloudwatch_log_group" "gone" {}
data "aws_partition" "gone" {}
resource "null_resource" "old" {}
resource "random_pet" "forgotten" {}`})
	s.target.Credentials = testenv.StartMoto(t).Env()
	d := s.proxying(testenv.Providers(t))
	if got := text(s.apply(d, s.plan(d)).Outputs["regions"].Value); got != `["us-east-1","eu-west-1"]` {
		t.Errorf("the topics are in %s", got)
	}
	s.write(s.checkout, map[string]string{
		"modules/outer/main.tf":      `module "inner" { source = "../inner" }`,
		"modules/inner/main.tf.json": `{"resource": {"local_sensitive_file": {"f": {"filename": "f", "content": "secret text"}}}}`,
		"roots/net/more.tf": `module "outer" { source = "../../modules/outer" }
resource "terraform_data" "new" {}
moved {
  from = null_resource.old
  to   = terraform_data.new
}
removed {
  from = random_pet.forgotten
  lifecycle { destroy = false }
}
resource "random_id" "found" { byte_length = 4 }
import {
  to = random_id.found
  id = "p-9hUg"
}`,
	})
	p, types := s.rootBothWays(d)
	installed, _ := os.ReadDir(filepath.Join(d.opener.Host.Config.Mirror, "registry.terraform.io", "hashicorp"))
	aws := slices.Concat(types["registry.terraform.io/hashicorp/aws"], types["registry.opentofu.org/hashicorp/aws"])
	if len(types) != len(installed) || strings.Join(aws, " ") != "aws_cloudwatch_log_group aws_partition aws_sns_topic" {
		t.Errorf("of the providers %v, the proxies had %v", installed, types)
	}
	s.apply(d, p)
	if log := s.lines.text(); !strings.Contains(log, "aws_cloudwatch_log_group.gone: Destruction complete") || strings.Contains(log, "schema cache") {
		t.Errorf("log:\n%s", log)
	}
}

func TestTheProxyChangesNoPlanOfAGroup(t *testing.T) { //nolint:tparallel // another caller of eachPlanner sets PATH
	t.Parallel()
	eachPlanner(t, func(t *testing.T, planner func(*Config)) {
		t.Helper()
		s := newSite(t, nil)
		g, err := s.proxying(mustMirror(t), planner).Grouper(groupKey(t))
		if err != nil {
			t.Fatal(err)
		}
		root := probeMember("1.0.0", `provider "probe" {}`)
		emptied, _, _ := strings.Cut(root, "resource")
		for _, code := range []string{root, emptied + `output "value" { value = "" }`} {
			s.write(s.checkout, map[string]string{"roots/net/main.tf": code, "roots/app/main.tf": code})
			var p engine.PlannedGroup
			s.bothWays(driverOf(g), func(ctx context.Context) (digest.Digest, error) {
				p, err = g.PlanGroup(ctx, engine.GroupTarget{Group: "g1", RunDir: shortDir(t), Members: []engine.GroupMember{
					s.member("net", `{"value":"v"}`), s.member("app", "", reads("net", "value", "value")),
				}}, s.lines.add)
				return p.Digest, err
			})
			if out := s.applyGroup(g, p); statuses(out) != "net applied, app applied" {
				t.Fatalf("%+v", out)
			}
		}
	})
}

func TestTheProxyChangesNoPlanOfAUnit(t *testing.T) {
	eachPlanner(t, func(t *testing.T, planner func(*Config)) {
		t.Helper()
		s := newUnit(t, map[string]string{
			unitConfig: includeRoot + `terraform {
  source = "../../modules/net"
  after_hook "sees_every_type" {
    commands = ["plan", "apply"]
    execute  = ["sh", "-c", "$TG_CTX_TF_PATH providers schema -json | grep -q probe_target"]
  }
}`,
			"modules/net/main.tf": strings.Replace(probeRoot, `backend "local" {}`, "", 1),
		})
		d := s.proxying(mustMirror(t), planner)
		p, _ := s.rootBothWays(d)
		s.apply(d, p)
	})
}
