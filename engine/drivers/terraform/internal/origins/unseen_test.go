package origins

import "testing"

func TestUnseen(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]string{
		`resource "a" "b" { name = NET.outputs.pw }`:                                          "",
		`provider "aws" { token = NET.outputs.id }`:                                           "",
		`provider "aws" { token = NET.outputs.pw }`:                                           "provider.aws",
		`data "a" "b" { name = NET.outputs.pw }`:                                              "data.a.b",
		`import { id = NET.outputs.pw }`:                                                      "an import block",
		`data "terraform_remote_state" "b" { config = { key = NET.outputs.pw } }`:             "data.terraform_remote_state.b",
		"resource \"a\" \"b\" { name = NET.outputs.pw }\ndata \"c\" \"d\" { id = a.b.id }":    "data.c.d",
		"resource \"a\" \"b\" {\n provisioner \"local-exec\" { command = NET.outputs.pw }\n}": "a provisioner of a.b",
	} {
		config, _ := read(t, map[string]string{"root/main.tf": "data \"terraform_remote_state\" \"net\" {}\n" + code})
		if got := config.Derived(isSecret).Unseen(); got != want {
			t.Errorf("%s: got %q, want %q", code, got, want)
		}
	}
}

func TestCounts(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]bool{
		`resource "a" "b" { count = NET.outputs.id }`: false,
		`resource "a" "b" { count = NET.outputs.pw }`: true,
		`module "m" { count = NET.outputs.pw }`:       true,
	} {
		config, _ := read(t, map[string]string{"root/main.tf": "data \"terraform_remote_state\" \"net\" {}\n" + code, "m/main.tf": "locals {}"})
		if got := config.Derived(isSecret).Counts(); got != want {
			t.Errorf("%s: got %t", code, got)
		}
	}
}
