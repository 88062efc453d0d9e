package rootconfig

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

const (
	providerRoot = `provider "aws" {
  region = local.region
  assume_role { role_arn = data.terraform_remote_state.iam.outputs.role }
}
provider "kubernetes" {
  host = module.eks.host
  exec { args = [var.cluster] }
}
locals {
  region = "region-${var.zone}"
  loop   = local.loop
  size   = "size"
}
variable "zone" { default = "zone" }
variable "cluster" {}
variable "other" { default = "other" }
data "terraform_remote_state" "iam" { config = { key = "iam-key" } }
module "eks" {
  source = "./eks"
  name   = "eks-name"
  nodes  = "nodes"
}
resource "aws_vpc" "a" {
  provider = aws.alias
  cidr     = "cidr"
}`
	providerModule = `resource "aws_eks_cluster" "c" { name = "${var.name}-suffix" }
resource "aws_eks_node_group" "n" { size = "group-${var.nodes}" }
output "host" { value = aws_eks_cluster.c.endpoint }
output "unused" { value = "unused-output" }`
)

func providersOf(t *testing.T, root, module string) Providers {
	t.Helper()
	tree := fstest.MapFS{"main.tf": {Data: []byte(root)}, "eks/main.tf": {Data: []byte(module)}}
	modules := Modules{}
	for key, dir := range map[string]string{"": ".", "eks": "eks"} {
		files, err := tffiles.Load(tree, dir, "terraform")
		if err != nil {
			t.Fatal(err)
		}
		modules[key] = files
	}
	return modules.Providers()
}

func TestProvidersChangeOnlyWithWhatTheyReferTo(t *testing.T) {
	t.Parallel()
	before := providersOf(t, providerRoot, providerModule)
	const code = providerRoot + providerModule
	for text, configures := range map[string]bool{
		`"region-`: true, `= "zone`: true, `"iam-key`: true, `"eks-name`: true, `-suffix`: true, `aws.alias`: true, `[var.cluster`: true,
		`"size`: false, `= "other`: false, `"nodes`: false, `"cidr`: false, `"group-`: false, `"unused-output`: false,
	} {
		if !strings.Contains(code, text) {
			t.Fatalf("no file has %s", text)
		}
		after := providersOf(t, strings.Replace(providerRoot, text, text+"x", 1), strings.Replace(providerModule, text, text+"x", 1))
		if changed := after.Text != before.Text; changed != configures {
			t.Errorf("an edit of %s changes the providers: %v", text, changed)
		}
	}
	wantOutputs := []RemoteOutput{{"data.terraform_remote_state.iam", "role"}}
	if !slices.Equal(before.Variables, []string{"cluster", "zone"}) || !slices.Equal(before.Outputs, wantOutputs) || before.ReadsFiles {
		t.Errorf("%+v", before)
	}
}

func TestProvidersOfModulesAndFilesCount(t *testing.T) {
	t.Parallel()
	p := providersOf(t, `module "eks" { region = yamldecode(file("env.yaml")).region }`, `provider "aws" { region = var.region }`)
	if !p.ReadsFiles || !strings.Contains(p.Text, "env.yaml") {
		t.Errorf("%+v", p)
	}
}

func TestAssignmentsHaveOnlyTheNamedVariables(t *testing.T) {
	t.Parallel()
	for file, text := range map[string]string{"a.tfvars": "\ufeffzone = \"z\"\nsize = 7\n", "a.tfvars.json": `{"zone": "z", "size": 7}`} {
		if got := Assignments(file, []byte(text), []string{"zone", "unset"}); got != `zone = "\"z\""`+"\n" {
			t.Errorf("%s: %s", file, got)
		}
	}
}
