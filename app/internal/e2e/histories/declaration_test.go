//go:build e2e || soak

package histories

import (
	"fmt"
	"slices"
	"strings"
)

// An env is an environment. It comes after those with higher numbers.
type env int

const (
	prod env = iota
	staging
	dev
)

// envs are in the order in which they apply.
var envs = [...]env{dev, staging, prod}

func (e env) String() string { return [...]string{"prod", "staging", "dev"}[e] }
func (e env) gate() string   { return [...]string{"pr-apply", "staging-apply", "dev-apply"}[e] }

func envOf(root string) env { return map[string]env{"canary": dev, "preview": staging}[root] }

func (e env) roots() []string {
	return slices.DeleteFunc(slices.Clone(roots), func(root string) bool { return envOf(root) != e })
}

// These are the settings of the declaration that histories change. All but approvers are on or off.
const (
	staged        = "staged"    // there are dev and staging, and prod has web
	unordered     = "unordered" // prod has no "after"
	approvers     = "approvers" // of prod, as an index of approverLists
	canaryOff     = "canaryOff"
	canaryRenamed = "canaryRenamed"
	dbRenamed     = "dbRenamed"
	withCache     = "withCache"
	withoutDB     = "withoutDB"
	withoutNet    = "withoutNet"
)

// approverLists are the values of the setting approvers. The first allows anyone. All include the outsider, so that
// every history can finish.
var approverLists = [][]string{nil, {outsider, "bob"}, {outsider, "bob", "alice"}, {outsider, "carol"}}

func isOnList(version int, who string) bool {
	return version == 0 || slices.Contains(approverLists[version], who)
}

func (t tree) declares(root string) bool {
	switch root {
	case "canary", "preview", "web":
		return t[staged] != 0
	case "cache":
		return t[withCache] != 0
	case "db":
		return t[withoutDB] == 0
	case "net":
		return t[withoutNet] == 0
	}
	return true
}

func (t tree) disables(root string) bool { return root == "canary" && t[canaryOff] != 0 }

// isValid reports whether every state that is read has its root.
func (t tree) isValid() bool { return t.declares("net") || t["unlinked"] != 0 }

func (t tree) envs() []env {
	if t[staged] == 0 {
		return []env{prod}
	}
	return envs[:]
}

// newNames has the new name of each root that a history can rename, with a setting such as dbRenamed.
var newNames = map[string]string{"db": "database", "canary": "pilot"}

// nameOf returns what the declaration calls a root.
func (t tree) nameOf(root string) string {
	if t[root+"Renamed"] != 0 {
		return newNames[root]
	}
	return root
}

// rootNamed is the inverse of nameOf.
func rootNamed(name string) string {
	for root, newName := range newNames {
		if name == newName {
			return root
		}
	}
	return name
}

// declaration returns the files that only chant needs. Each setting has a paragraph of its own, so
// that git merges changes to different ones.
func (t tree) declaration(world string, h history, account func(who string) string) map[string]string {
	files := map[string]string{workspaceFile: t.workspace(h, account)}
	entries := []string{`"job": {"dir": "job"}`}
	for _, root := range roots {
		entry := ""
		if t.declares(root) {
			files[root+"/backend.tf"] = fmt.Sprintf("terraform {\nbackend \"local\" {\npath = %q\n}\n}\n", world+"/"+stateFile(root))
			files[t.nameOf(root)+".component.json"] = t.component(world, root)
			entry = fmt.Sprintf(`, %q: {"dir": %q}`, t.nameOf(root), root)
		}
		if root != "job" {
			entries = append(entries, entry)
		}
	}
	files[configFile] = `{"terraform": {"roots": {` + paragraphs(entries...) + `}}}`
	return files
}

const workspaceFile, configFile = "chant.workspace.json", "chant.config.json"

// paragraphs separates lines by blank ones of different widths, which git cannot mistake for each other.
func paragraphs(lines ...string) (text string) {
	for i, line := range append(lines, "") {
		text += "\n" + strings.Repeat(" ", i+1) + "\n" + line
	}
	return text
}

func (t tree) component(world, root string) string {
	check := ""
	if root == "canary" {
		check = fmt.Sprintf(`"enabled": %t, "verify": [{"phase": "Check", "steps": [{"kind": "command", "run": "touch %s/checked; test ! -e %[2]s/unhealthy"}]}], `,
			!t.disables(root), world)
	}
	return fmt.Sprintf(`{"name": %[1]q, "dependsOn": [], %[2]s
"deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": %[1]q}]}]}`, t.nameOf(root), check)
}

func (t tree) workspace(h history, account func(who string) string) string {
	var declared []string
	for _, e := range t.envs() {
		declared = append(declared, t.environment(e, h, account))
	}
	rules := ""
	if h.rules {
		rules = declaredRules(account(owner))
	}
	return `{"name": "infra", "schema": 1, "minReader": "0.108.0",
"ci": {"green": {"branch": "main", "window": "24h", "phases": {"check": ["lint"]}, "require": ["check"]}},
"x-bot": {"tick": false, ` + rules + `"envs": [` + strings.Join(declared, ",\n") + `]}}`
}

func (t tree) environment(e env, h history, account func(who string) string) string {
	var applyBy, components, after, listed string
	if h.byRoot {
		applyBy = `, "applyBy": "root"`
	}
	if t[staged] != 0 {
		names := e.roots()
		for _, root := range e.roots() {
			names = append(names, strings.Fields(newNames[root])...)
		}
		components = `, "components": [` + strings.Join(each(`"%s*"`, names...), ", ") + "]"
	}
	if t[staged] != 0 && e != dev && (e != prod || t[unordered] == 0) {
		after = fmt.Sprintf(`, "after": "%s"`, e+1)
	}
	if e == prod && t[approvers] != 0 {
		listed = `, "approvers": [` + strings.Join(each(`"`+account("%s")+`"`, approverLists[t[approvers]]...), ", ") + "]"
	}
	return fmt.Sprintf(`{"name": "%s", "gate": %q, "branch": "main", "applyOnMerge": true, "requireReview": %t%s%s%s}`,
		e, e.gate(), h.review, applyBy, components, paragraphs(after, listed))
}

func stateFile(root string) string { return "state/" + root + ".tfstate" }
