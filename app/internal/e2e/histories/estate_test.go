//go:build e2e || soak

package histories

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A root is known by its state, whatever the declaration calls it. app reads the state of net.
// Every history starts with baseRoots.
var (
	baseRoots   = []string{"db", "job", "net", "app"}
	moduleUsers = []string{"canary", "web", "cache"}
	roots       = slices.Concat(baseRoots, moduleUsers, []string{"preview"})
)

// A knob is a file that histories edit or, without a path, a setting. It starts with its first version.
type knob struct {
	path     string
	roots    []string // the roots that always read it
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

	"release":  {"mod/main.tf", moduleUsers, each(resource("release", "%s"), "1", "2", "3")},
	"trial":    optional("canary", "trial", resource("trial", "%s"), "1"),
	"banner":   optional("preview", "banner", resource("banner", "%s"), "1"),
	"replicas": optional("web", "replicas", resource("replicas", "%s"), "1"),
	"unlinked": {"app/main.tf", []string{"app"}, []string{remoteState + site("data.terraform_remote_state.net.outputs.zone"), site(ownZone)}},

	staged: {}, unordered: {}, approvers: {}, canaryOff: {roots: []string{"canary"}}, withCache: {roots: []string{"cache"}},
	canaryRenamed: {roots: []string{"canary"}}, dbRenamed: {roots: []string{"db"}}, withoutDB: {roots: []string{"db"}}, withoutNet: {roots: []string{"net"}},
}

func resource(name, input string) string {
	return "resource \"terraform_data\" \"" + name + "\" {\n  input = " + input + "\n}\n"
}

func site(zone string) string { return resource("site", "{ size = local.size, zone = "+zone+" }") }

const (
	ownZone     = `"own.test"`
	moduleCall  = "module \"shared\" {\n  source = \"../mod\"\n}\n"
	remoteState = `data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "$WORLD/state/net.tfstate" }
}
`
)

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
	"canary/main.tf": moduleCall, "web/main.tf": moduleCall, "cache/main.tf": moduleCall,
	"preview/main.tf": resource("page", "1"),
}

// A tree has the version of each editable file or setting (a knob) in a commit, or of those that an edit sets.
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

// reads reports whether the named file or setting is an input of a root in this tree.
func (t tree) reads(root, name string) bool {
	return slices.Contains(knobs[name].roots, root) || name == "script" && root == "job" && t["migrate"] != 0
}

// of returns the part of an edit that is always an input of a root.
func (t tree) of(root string) tree {
	part := maps.Clone(t)
	maps.DeleteFunc(part, func(name string, _ int) bool { return !slices.Contains(knobs[name].roots, root) })
	return part
}

// within returns the part of an edit whose files and settings another edit sets too.
func (t tree) within(other tree) tree {
	part := maps.Clone(t)
	maps.DeleteFunc(part, func(name string, _ int) bool { _, set := other[name]; return !set })
	return part
}

// files returns the Terraform configuration of the declared roots, without backends.
func (t tree) files(world string) map[string]string {
	files := maps.Clone(fixedFiles)
	for name, k := range knobs {
		if k.path != "" {
			files[k.path] = k.versions[t[name]]
		}
	}
	for path, text := range files {
		files[path] = strings.ReplaceAll(text, "$WORLD", world)
		if dir, _, _ := strings.Cut(path, "/"); !t.declares(dir) {
			delete(files, path)
		}
	}
	return files
}
