package histories

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// roots are in dependency order: app reads the state of net.
var roots = []string{"db", "job", "net", "app"}

// A knob is a file that histories edit. It starts with its first version.
type knob struct {
	path     string
	roots    []string // that always read it
	versions []string
}

func local(root, name string, values ...string) knob {
	return knob{root + "/" + name + ".tf", []string{root}, each("locals {\n"+name+" = %s\n}\n", values...)}
}

// optional is a file that starts empty.
func optional(root, name, format string, values ...string) knob {
	return knob{root + "/" + name + ".tf", []string{root}, append([]string{"\n"}, each(format, values...)...)}
}

func each(format string, values ...string) (texts []string) {
	for _, v := range values {
		texts = append(texts, fmt.Sprintf(format, v))
	}
	return texts
}

// In these texts, $WORLD stands for the directory of one history.
var knobs = map[string]knob{
	"engine":  local("db", "engine", `"15"`, `"16"`, `"17"`),
	"offered": local("db", "offered", `["15", "16", "17"]`, `["15", "18"]`, `["15", "17"]`),
	"keep":    local("db", "keep", "2", "1", "0", "3"),
	"names":   local("db", "names", `["orders", "scratch", "logs"]`, `["orders", "customers", "logs"]`, `["sales", "users", "audit"]`),
	"range":   local("net", "range", `"10.0.0.0/8"`, `"0.0.0.0/0"`, `"172.16.0.0/12"`),
	"zone":    local("net", "zone", `"a.test"`, `"b.test"`, `"c.test"`),
	"size":    local("app", "size", "1", "2", "3"),
	"label":   local("job", "label", `"red"`, `"green"`, `"blue"`),
	"ssh": optional("net", "ssh", `resource "terraform_data" "group" {}
resource "terraform_data" "ssh" {
  input = %s
}
`, "{ from = local.range, group = terraform_data.group.id }", "[{ from = [local.range, terraform_data.group.id] }]"),
	"allowed": optional("net", "allowed", `output "allowed" {
  value = %s
}
`, "local.range", "{ from = local.range, vpn = terraform_data.vpn.id }"),
	"migrate": optional("job", "migrate", `resource "terraform_data" "migrate" {
  triggers_replace = %s
  provisioner "local-exec" {
    command = "sh ${path.module}/../scripts/migrate.sh"
  }
}
`, "1", "2"),
	"module": optional("job", "module", `module "setup" {
  source = "git::file://$WORLD/module?ref=main"
  world  = "$WORLD"
  run    = %s
}
`, "1", "2"),
	"script": {"scripts/migrate.sh", nil, each("echo script %s >>$WORLD/ran; test ! -e $WORLD/fail-job\n", "0", "1", "2", "3")},
	"owner":  {"common/owner.txt", []string{"db", "job"}, []string{"ops", "platform", "security"}},
	"readme": {"README.md", nil, []string{"one\n", "two\n", "three\n", "four\n"}},
}

// moduleVersions differ only in what they run, which no plan shows.
var moduleVersions = each(`variable "world" {}
variable "run" {}
resource "terraform_data" "setup" {
  triggers_replace = var.run
  provisioner "local-exec" {
    command = "echo module %s >>${var.world}/ran; test ! -e ${var.world}/fail-job"
  }
}
`, "0", "1", "2")

const ownerResource = `resource "terraform_data" "owner" {
  input = file("${path.module}/../common/owner.txt")
}
`

var fixedFiles = map[string]string{
	"db/main.tf": ownerResource + `resource "terraform_data" "server" {
  count            = contains(local.offered, local.engine) ? 1 : 0
  triggers_replace = local.engine
}
resource "terraform_data" "catalog" {
  input = local.offered
}
resource "terraform_data" "database" {
  count            = local.keep
  input            = local.names[count.index]
  triggers_replace = local.names[count.index]
}
`,
	"job/main.tf": ownerResource + `resource "terraform_data" "queue" {
  input = local.label
}
`,
	"net/main.tf": `resource "terraform_data" "vpn" {
  input = local.range
}
output "zone" {
  value = local.zone
}
`,
	"app/main.tf": `data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "$WORLD/state/net.tfstate" }
}
resource "terraform_data" "site" {
  input = { size = local.size, zone = data.terraform_remote_state.net.outputs.zone }
}
`,
}

// A tree gives the version of each knob in a commit, or of those that an edit sets.
type tree map[string]int

func (t tree) with(edit tree) tree {
	next := tree{}
	maps.Copy(next, t)
	maps.Copy(next, edit)
	return next
}

// since returns the edit that leads from old to t.
func (t tree) since(old tree) tree {
	edit := tree{}
	for name := range knobs {
		if t[name] != old[name] {
			edit[name] = t[name]
		}
	}
	return edit
}

// reads reports whether a knob is an input of a root in this tree.
func (t tree) reads(root, name string) bool {
	return slices.Contains(knobs[name].roots, root) || name == "script" && root == "job" && t["migrate"] != 0
}

// files returns the whole Terraform configuration, without backends.
func (t tree) files(world string) map[string]string {
	files := maps.Clone(fixedFiles)
	for name, k := range knobs {
		files[k.path] = k.versions[t[name]]
	}
	for path, text := range files {
		files[path] = strings.ReplaceAll(text, "$WORLD", world)
	}
	return files
}

// declaration returns the files that only chant needs.
func declaration(world string, h history) map[string]string {
	applyBy := map[bool]string{true: `, "applyBy": "root"`}[h.byRoot]
	files := map[string]string{"chant.workspace.json": fmt.Sprintf(`{"name": "infra", "schema": 1, "minReader": "0.108.0",
"ci": {"green": {"branch": "main", "window": "24h", "phases": {"check": ["lint"]}, "require": ["check"]}},
"x-bot": {"tick": false, "envs": [{"name": "prod", "branch": "main", "applyOnMerge": true, "requireReview": %t%s}]}}`, h.review, applyBy)}
	for _, root := range roots {
		files[root+"/backend.tf"] = fmt.Sprintf("terraform {\nbackend \"local\" {\npath = %q\n}\n}\n", world+"/"+stateFile(root))
		files[root+".component.json"] = fmt.Sprintf(`{"name": %[1]q, "dependsOn": [],
"deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": %[1]q}]}]}`, root)
	}
	files["chant.config.json"] = `{"terraform": {"roots": {` + strings.Join(each(`%[1]q: {"dir": %[1]q}`, roots...), ", ") + `}}}`
	return files
}

func stateFile(root string) string { return "state/" + root + ".tfstate" }
