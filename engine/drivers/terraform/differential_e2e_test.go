//go:build e2e || soak

package terraform

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/installer"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// proxying returns a driver that uses the proxy for schemas of any size.
func (s *site) proxying(mirror string, change ...func(*Config)) *Driver {
	d := s.driver(append(change, func(c *Config) { c.Mirror, c.CacheDir = mirror, shortDir(s.t) })...)
	d.opener.Providers.SmallSchema = 0
	return d
}

// bothWays plans without and then with the proxy, and requires equal results. It returns the
// types that the proxies had.
func (s *site) bothWays(d *Driver, plan func(context.Context) (digest.Digest, error)) installer.UsedTypes {
	s.t.Helper()
	var results []map[string][]string
	var shown *TextPlan
	for _, d.opener.Providers.NoSchemaCache = range []bool{true, false} {
		result := map[string][]string{}
		sum, err := plan(WithTextPlans(s.t.Context(), func(p *TextPlan, json digest.Value) {
			for _, key := range json.Keys() {
				result[key] = []string{json.Get(key).String()}
			}
			// Terraform lists these in random order.
			result["timestamp"], result["relevant_attributes"], shown = nil, nil, p
			for _, a := range tfjson.Items(json.Get("relevant_attributes")) {
				result["relevant_attributes"] = append(result["relevant_attributes"], a.String())
			}
			slices.Sort(result["relevant_attributes"])
		}))
		if err != nil || len(result) == 0 || (len(shown.Types) == 0) != d.opener.Providers.NoSchemaCache {
			s.t.Fatalf("with NoSchemaCache %t: %v\n%s", d.opener.Providers.NoSchemaCache, err, s.lines.text())
		}
		text, err := shown.Render(s.t.Context())
		if err != nil {
			s.t.Fatal(err)
		}
		result["digest"], result["text"] = []string{sum.String()}, []string{text}
		results = append(results, result)
	}
	if diff := cmp.Diff(results[0], results[1]); diff != "" {
		s.t.Errorf("the proxy changed the plan:\n%s", diff)
	}
	return shown.Types
}

func (s *site) rootBothWays(d *Driver) (p engine.Planned, types installer.UsedTypes) {
	s.t.Helper()
	types = s.bothWays(d, func(ctx context.Context) (sum digest.Digest, err error) {
		s.target.RunDir = shortDir(s.t)
		if p, err = d.Plan(ctx, s.target, s.lines.add); err == nil {
			sum = *p.Part.Member.PlanDigest
		}
		return sum, err
	})
	return p, types
}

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

// The soak repeats this with OpenTofu. The two tests below use both planners, with a small provider.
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
