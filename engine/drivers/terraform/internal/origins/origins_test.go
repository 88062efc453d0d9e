package origins

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// read indexes files whose directory is their module's key, or "root".
func read(t *testing.T, files map[string]string) (*Config, bool) {
	t.Helper()
	tree := fstest.MapFS{}
	for file, text := range files {
		tree[file] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(text, "NET", "data.terraform_remote_state.net"))}
	}
	modules := map[string]tffiles.Module{}
	for file := range files {
		dir, _, _ := strings.Cut(file, "/")
		module, err := tffiles.Load(tree, dir, "terraform")
		if err != nil {
			t.Fatal(err)
		}
		modules[strings.TrimPrefix(dir, "root")] = module
	}
	return Read(modules)
}

func isSecret(in Input) bool {
	return in.Variable == "pw" || in.State != "" && (in.Output == "pw" || in.Output == "")
}

const definitions = `
data "terraform_remote_state" "net" { backend = "s3" }
data "terraform_remote_state" "all" { for_each = var.states }
data "terraform_remote_state" "filled" { defaults = { id = var.pw } }
locals {
  outputs = NET.outputs
  mixed   = { size = 1, pw = NET.outputs.pw, inner = { id = NET.outputs.id, pw = var.pw } }
  keyed   = { (var.pw) = 1 }
  loop    = local.back
  back    = [local.loop, var.pw]
}
resource "db" "main" {
  size     = 1
  password = upper(NET.outputs.pw)
}
resource "db" "many" {
  count    = 2
  size     = 1
  password = var.pw
}
resource "db" "keyed" { for_each = toset([var.pw]) }
resource "db" "plain" { size = 1 }
resource "local_file" "key" {
  filename = "key"
  content  = var.pw
}
data "lookup" "by_secret" { name = var.pw }
data "lookup" "by_name" { name = db.main.size }
data "lookup" "later" { depends_on = [local_file.key] }
data "lookup" "plain" { name = db.plain.id }
provider "vault" { token = var.pw }
resource "vault_mount" "a" { path = "a" }
resource "other" "aliased" { provider = vault.second }
module "m" {
  source    = "./m"
  given     = local.mixed
  providers = { renamed = vault }
}
module "each" {
  source   = "./m"
  for_each = var.states
  given    = { size = 1, pw = var.pw }
}
`

const called = `
output "size" { value = var.given.size }
output "pw" { value = var.given.pw }
resource "renamed_thing" "a" {}
output "id" { value = renamed_thing.a.id }
`

func TestExpressionsThatDeriveFromASecret(t *testing.T) {
	derived := []string{
		`var.pw`, `NET.outputs.pw`, `NET.outputs["pw"]`, `NET["outputs"].pw`, `NET.outputs[var.name]`, `NET.outputs`, `NET`, `NET[*].outputs.pw`,
		`data.terraform_remote_state.all["a"].outputs.pw`, `data.terraform_remote_state.all.a.outputs.pw`, `data.terraform_remote_state.all[var.a].outputs.pw`,
		`[for s in data.terraform_remote_state.all : s.outputs.id]`, `data.terraform_remote_state.filled.outputs.id`,
		`local.outputs.pw`, `lookup(local.outputs, "pw", "")`, `lookup(local.outputs, var.name, "")`, `lookup(local.outputs, "id", var.pw)`,
		`local.mixed`, `local.mixed.pw`, `local.mixed.inner`, `local.mixed.inner.pw`, `local.mixed[var.name]`, `local.mixed[*].pw`, `local.keyed.a`, `local.loop`,
		`"a${base64encode(var.pw)}"`, `"%{ for c in var.pw }${c}%{ endfor }"`, `var.pw == "" ? 1 : 2`, `-length(var.pw)`, `{ a = 1 }[var.pw]`,
		`[for k, v in var.states : v if v != var.pw]`, `merge(local.mixed, {}).size`, `var.states[*].a[var.pw]`,
		`db.main.password`, `db.main.id`, `db.main`, `resource.db.main.password`, `db.many[0].password`, `db.many[*].password`, `db.many`, `keys(db.keyed)`,
		`file(local_file.key.filename)`, `data.lookup.by_secret.id`, `data.lookup.by_name.id`, `data.lookup.later.id`, `vault_mount.a.id`, `other.aliased.id`,
		`module.m.pw`, `module.m["pw"]`, `module.m`, `module.m[var.name]`, `module.m.id`, `module.each["size"].pw`, `module.each.size.pw`, `module.each`,
	}
	plain := []string{
		`1`, `var.name`, `path.module`, `NET.outputs.id`, `NET.outputs["id"]`, `NET.backend`, `try(NET.outputs.id, "")`, `(NET.outputs).id`,
		`data.terraform_remote_state.all["pw"].outputs.id`, `upper(data.terraform_remote_state.all[var.a].outputs.id)`,
		`local.outputs.id`, `lookup(local.outputs, "id", "")`, `local.mixed.size`, `local.mixed["size"]`, `local.mixed.inner.id`,
		`(var.name == "" ? local.mixed : {}).size`, `[for var in var.states : var.pw]`,
		`db.main.size`, `db.many[0].size`, `db.many[*].size`, `db.plain.id`, `local_file.key.filename`, `data.lookup.plain.id`, `vault_mount.a.path`,
		`module.m.size`, `module.each["pw"].size`,
	}
	for _, expression := range slices.Concat(derived, plain) {
		config, ok := read(t, map[string]string{
			"root/main.tf": definitions + "resource \"a\" \"b\" {\n v = " + expression + "\n}\noutput \"o\" {\n value = " + expression + "\n}\n",
			"m/main.tf":    called, "each/main.tf": called,
		})
		d := config.Derived(isSecret)
		if want := slices.Contains(derived, expression); !ok || d.Attribute("a.b", "v") != want || d.Output("o") != want {
			t.Errorf("%s: want derived = %t; the configuration is complete: %t", expression, want, ok)
		}
	}
}

func TestAttributesThatDeriveFromASecret(t *testing.T) {
	config, _ := read(t, map[string]string{
		"root/main.tf": `
resource "a" "blocks" {
  size = 1
  outer {
    inner { v = var.pw }
  }
  dynamic "rule" {
    for_each = [var.pw]
    content { v = rule.value }
  }
  lifecycle { ignore_changes = [size] }
}
resource "a" "each" {
  for_each = { a = var.pw }
  size     = 1
  v        = each.value
}
resource "a" "provisioned" {
  provisioner "local-exec" { command = var.pw }
}
resource "a" "overridden" { v = 1 }
action "a" "call" {
  config { v = var.pw }
}
module "m" {
  source = "./m"
  v      = var.pw
}`,
		"root/x_override.tf": `resource "a" "overridden" { v = var.pw }`,
		"root/more.tf.json": `{"resource": {"a": {
			"json": {"size": 1, "v": {"in": ["x${var.pw}"]}},
			"dynamic": {"rule": [], "dynamic": {"rule": {"for_each": "${var.pw}"}}}}}}`,
		"m/main.tf": "resource \"a\" \"b\" {\n v = var.v\n size = var.pw\n}",
	})
	d := config.Derived(isSecret)
	for attribute, want := range map[string]bool{
		"a.blocks size": false, "a.blocks outer": true, "a.blocks rule": true, "a.blocks id": true,
		"a.each size": false, "a.each v": true, "a.provisioned id": false, "a.overridden v": true, "action.a.call ": true,
		"a.json size": false, "a.json v": true, "a.dynamic rule": true,
		"module.m.a.b v": true, "module.m.a.b size": false, "a.removed id": false, "data.a.unknown id": true,
	} {
		if address, name, _ := strings.Cut(attribute, " "); d.Attribute(address, name) != want {
			t.Errorf("%s: want derived = %t", attribute, want)
		}
	}
	if d.Sets("a.blocks", "size") || d.Sets("a.blocks", "id") || !d.Sets("a.blocks", "outer") || d.Imports() {
		t.Error("only outer and rule are set, and nothing is imported")
	}
}

func TestUnreadableConfigurationIsIncomplete(t *testing.T) {
	for _, files := range []map[string]string{
		{"root/main.tf": `resource "a" "b" {`},
		{"root/main.tf": `module "missing" { source = "./m" }`},
		{"root/main.tf.json": `{"resource": {"a": {"b": {"v": 1, "v": "${var.pw}"}}}}`},
		{"m/main.tf": ""},
	} {
		if _, ok := read(t, files); ok {
			t.Errorf("%v is complete", files)
		}
	}
}

func TestSinks(t *testing.T) {
	config, _ := read(t, map[string]string{
		"root/main.tf": `
data "terraform_remote_state" "net" {}
data "cluster" "a" { name = NET.outputs.cluster }
ephemeral "token" "a" { role = var.role }
provider "empty" {}
provider "k8s" {
  host  = data.cluster.a.host
  token = ephemeral.token.a.value
  exec { args = [NET.outputs.region] }
}
resource "a" "job" {
  shown = NET.outputs.shown
  open  = NET.outputs.open
  connection { host = NET.outputs.host }
  provisioner "local-exec" { command = "${self.shown} ${self.open}" }
}
module "m" {
  source = "./m"
  net    = NET.outputs
}`,
		"m/main.tf": "resource \"a\" \"job\" {\n provisioner \"local-exec\" { command = var.net.v }\n}",
	})
	var got []string
	for _, sink := range config.Sinks(func(_, attribute string) bool { return attribute == "open" }) {
		var names []string
		for _, in := range sink.Inputs {
			names = append(names, in.Variable+in.Output)
		}
		slices.Sort(names)
		got = append(got, fmt.Sprint(sink.Provider, sink.Resource, names))
	}
	if want := []string{"a.job[host open]", "module.m.a.job[v]", "k8s[cluster region role]"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
