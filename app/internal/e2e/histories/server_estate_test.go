//go:build e2e || soak

package histories

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A resource is named by its root, as the first commit calls that, and its own name.
var serverResources = []string{"prod-app/web", "prod-app/worker", "prod-db/disk", "dev-app/web", "test-app/web", "prod-one/size", "prod-two/size", sharedImage, sharedScript, readerRoot + "/zone"}

var serverRoots = []string{"prod-app", "prod-db", "dev-app", "test-app", firstTenant, secondTenant, readerRoot}

// An input is a value of a resource, such as "prod-app/web=3". No two edits write the same one, so
// it shows in a note, a commit or a state whose change that is.
type input string

func (i input) resource() string { return strings.Split(string(i), "=")[0] }

func (i input) root() string { return filepath.Dir(i.resource()) }

const inputPattern = `"(\w+-\w+/\w+=\d+)"`

var writtenInput = regexp.MustCompile(inputPattern)

// inputsOf returns the sorted inputs of one root.
func inputsOf(root string, all []input) []input {
	return slices.Sorted(slices.Values(slices.DeleteFunc(slices.Clone(all), func(i input) bool { return i.root() != root })))
}

// without returns the inputs of a that b lacks.
func without(a, b []input) []input {
	return slices.DeleteFunc(slices.Clone(a), func(i input) bool { return slices.Contains(b, i) })
}

// A checkout maps paths to the text of files.
type checkout map[string]string

const workflow = `on: {push: {branches: [main, trunk]}}
jobs:
  check:
    runs-on: ubuntu-latest
    steps: [{run: "true"}]
`

// newRoot returns the files of a root whose state is in the directory of a history.
func newRoot(world, root string, version int) checkout {
	dir := "envs/" + strings.Replace(root, "-", "/", 1)
	files := checkout{dir + "/backend.tf": fmt.Sprintf("terraform {\n  backend \"local\" {\n    path = %q\n  }\n}\n", filepath.Join(world, stateFile(root)))}
	for _, name := range serverResources {
		if filepath.Dir(name) == root {
			files[dir+"/"+filepath.Base(name)+".tf"] = resourceText(name, version)
		}
	}
	return files
}

func resourceText(name string, version int) string {
	return resource(filepath.Base(name), fmt.Sprintf(`"%s=%d"`, name, version))
}

// inputs maps each input to its file.
func (c checkout) inputs() map[input]string {
	found := map[input]string{}
	for name, text := range c {
		if match := writtenInput.FindStringSubmatch(text); match != nil {
			found[input(match[1])] = name
		}
	}
	for _, i := range c.tenantInputs() {
		found[i] = tenantsFile
	}
	if record := c.readerInput(); record != "" {
		found[record] = readerFile
	}
	return found
}

type declaredEnv struct {
	Name, Branch string
	ApplyOnMerge bool
	Components   []string
}

// revision reads a commit of the deployed branch.
func (c checkout) revision(commit string) (revision, error) {
	r := revision{commit: commit, declaration: strings.Replace(c[workspaceFile], separateSetting, combinedSetting, 1), envs: map[string]declaredEnv{}}
	envs, err := declaredEnvs(r.declaration)
	for i, file := range c.inputs() {
		r.inputs = append(r.inputs, i)
		for _, e := range envs {
			if e.Name == envOfFile(file) || slices.Contains(e.Components, envOfFile(file)+"-*") {
				r.envs[i.root()] = e
			}
		}
	}
	return r, err
}

// declaredEnvs returns the environments with what they inherit.
func declaredEnvs(text string) (envs []declaredEnv, err error) {
	var declared struct {
		CI  struct{ Green struct{ Branch string } }
		Bot struct {
			Defaults declaredEnv
			Envs     []json.RawMessage
		} `json:"x-bot"`
	}
	err = json.Unmarshal([]byte(text), &declared)
	for _, own := range declared.Bot.Envs {
		e := declared.Bot.Defaults
		e.Branch = cmp.Or(e.Branch, declared.CI.Green.Branch)
		err = cmp.Or(err, json.Unmarshal(own, &e))
		envs = append(envs, e)
	}
	return envs, err
}

func envOfFile(file string) string {
	if file == tenantsFile {
		return "prod"
	}
	return strings.Split(file, "/")[1]
}

// after returns the files as a move leaves them. It edits the text that chant init wrote, as a person would.
func (c checkout) after(m move, world, branch string, version int) checkout {
	next := maps.Clone(c)
	replace := func(file string, pairs ...string) { next[file] = strings.NewReplacer(pairs...).Replace(next[file]) }
	next.editTenants(m, version)
	switch m.act {
	case edits, breaks:
		for i, file := range c.inputs() {
			switch {
			case file == tenantsFile || !slices.Contains(m.resources, i.resource()):
			case m.act == breaks:
				next[file] = failingText(world, i.resource(), version)
			case strings.Contains(c[file], targetType):
				next[file] = targetText(i.resource(), version)
			default:
				next[file] = resourceText(i.resource(), version)
			}
		}
	case fixesScript:
		for i, file := range c.inputs() {
			if slices.Contains(m.resources, i.resource()) {
				replace(file, "if test -e", "if false && test -e")
			}
		}
	case addsEnv:
		if !strings.Contains(c[workspaceFile], `"test"`) {
			maps.Copy(next, newRoot(world, "test-app", version))
			replace(workspaceFile, "}\n    ]", "},\n      {\"name\": \"test\"}\n    ]")
		}
	case renamesEnv:
		if !strings.Contains(c[workspaceFile], `"components"`) { // list the components, so that the roots keep their names
			replace(workspaceFile, `"name": "prod"`, `"name": "prod", "components": ["prod-*"]`, `"name": "live"`, `"name": "live", "components": ["live-*"]`)
		}
		replace(workspaceFile, `"name": "prod"`, `"name": "live"`, `"name": "live"`, `"name": "prod"`)
		replace(configFile, `, "env": "{env}"`, "")
	case movesEnv:
		replace(workspaceFile, `"name": "prod"`, `"name": "live"`, `"prod-*"`, `"live-*"`)
		for file, text := range c {
			if rest, moved := strings.CutPrefix(file, "envs/prod/"); moved {
				delete(next, file)
				next["envs/live/"+rest] = text
			}
		}
	case switchesOn:
		replace(workspaceFile, `"applyOnMerge": false`, `"applyOnMerge": true`)
	case fixesBranch:
		replace(workspaceFile, `"branch": "main"`, fmt.Sprintf(`"branch": %q`, branch))
	case switchesNotes:
		replace(workspaceFile, combinedSetting, separateSetting, separateSetting, combinedSetting)
	case touchesRules:
		next[workspaceFile] += "\n"
	}
	return next
}
