package workspacecheck_test

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/app/internal/install/schemas"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
)

func withBot(fields string) files {
	return files{workspace: bot(fields + `, "envs": [` + prod + "}]")}
}

func withRoot(fields string) files {
	return files{config: roots(`"app": {"dir": "app", ` + fields + "}")}
}

func withRule(fields string) files {
	return files{config: `{"terraform": {"plainRoots": true, "rules": [{"match": "{name}", ` + fields + "}]}}"}
}

func withStep(step string) files {
	return files{config: `{"terraform": {"roots": {"app": {"dir": "app"}}}}`, "app.component.json": component("", `{"kind": "terraform-apply", "root": "app"}, `+step)}
}

func withPolicy(fields string) files { return withBot(`"policies": [{"name": "p", ` + fields + "}]") }

func withOwners(fields string) files {
	return withBot(`"owners": [{"name": "o", "minApprovals": 2, ` + fields + "}]")
}

// mistyped has, for each field that selects something, a workspace in which it says "typo".
var mistyped = map[string]files{
	"workspace.members[].dir":                {workspace: `{"members": [{"name": "m", "dir": "typo", "kind": "chant"}], ` + envs(prod + "}")[1:]},
	"workspace.x-bot.components":             withBot(`"components": ["typo/*.json"]`),
	"workspace.x-bot.plan.paths":             withBot(`"plan": {"paths": ["app/**", "typo/**"]}`),
	"workspace.x-bot.envs[].after":           {workspace: envs(prod + `, "after": "typo"}`)},
	"workspace.x-bot.envs[].components":      {workspace: envs(prod + `, "components": ["app", "typo"]}`)},
	"workspace.x-bot.owners[].envs":          withOwners(`"envs": ["typo"]`),
	"workspace.x-bot.owners[].roots":         withOwners(`"roots": ["app", "typo"]`),
	"workspace.x-bot.owners[].codeowners":    withOwners(`"codeowners": "typo"`),
	"workspace.x-bot.policies[].envs":        withPolicy(`"command": "true", "envs": ["typo"]`),
	"workspace.x-bot.policies[].roots":       withPolicy(`"command": "true", "roots": ["typo"]`),
	"workspace.x-bot.policies[].files":       withPolicy(`"command": "true", "files": ["typo"]`),
	"workspace.x-bot.policies[].policy":      withPolicy(`"policy": ["typo"]`),
	"config.terraform.exclude":               {config: `{"terraform": {"exclude": ["typo"]}}`},
	"config.terraform.rules[].exclude":       withRule(`"exclude": ["typo"]`),
	"config.terraform.rules[].each.*.file":   withRule(`"each": {"x": {"file": "typo.json"}}`),
	"config.terraform.ROOT.dir":              {config: roots(`"app": {"dir": "typo"}`)},
	"config.terraform.ROOT.env":              withRoot(`"env": "typo"`),
	"config.terraform.ROOT.varFiles":         withRoot(`"varFiles": ["typo"]`),
	"config.terraform.ROOT.backendFiles":     withRoot(`"backendFiles": ["typo"]`),
	"config.terraform.ROOT.dependsOn":        withRoot(`"dependsOn": ["typo"]`),
	"config.terraform.ROOT.watch":            withRoot(`"watch": ["app/*.tf", "typo/*"]`),
	"config.terraform.ROOT.hooks.beforeInit": withRoot(`"hooks": {"beforeInit": ["./typo.sh now"]}`),
	"component.dependsOn":                    {"x.component.json": `{"name": "x", "dependsOn": ["typo"], "deploy": [{"phase": "A", "steps": [{"kind": "command", "run": "true"}]}]}`},
	"component.STEP.root":                    withStep(`{"kind": "terraform-apply", "root": "typo"}`),
	"component.STEP.dir":                     withStep(`{"kind": "terraform-apply", "root": "other", "dir": "typo"}`),
	"component.STEP.watch":                   withStep(`{"kind": "command", "run": "true", "watch": ["typo"]}`),
}

// notCompared has the other fields that look like selectors, with the reason.
var notCompared = map[string]string{
	"workspace.members[].generated[].path":    "the check of generated files reports it",
	"workspace.members[].generated[].sources": "the check of generated files reports it",
	"workspace.ci.green.phases.*":             "never-green reports it",
	"workspace.ci.green.phases.*.runs":        "never-green reports it",
	"workspace.ci.green.require":              "an unknown phase is refused",
	"workspace.x-bot.defaults.approvers":      "people",
	"workspace.x-bot.envs[].approvers":        "people",
	"workspace.x-bot.plan.trustedBots":        "people",
	"workspace.x-bot.owners[].approvers":      "people",
	"workspace.x-bot.policies[].owners":       "people",
	"workspace.x-bot.owners[].actions":        "fixed words",
	"workspace.x-bot.owners[].types":          "a rule may guard a type before it is used",
	"workspace.x-bot.policies[].args":         "conftest reads them",
	"config.terraform.abandon":                "its roots are removed, and one that it misses shows as destroyed",
	"config.terraform.rules[].match":          "a rule without roots is reported",
	"config.terraform.ROOT.volatile":          "each plan reports it",
	"config.terraform.ROOT.guess":             "fixed words",
}

var (
	likeSelector = regexp.MustCompile(`(?i)(repository|env|after|root|path|dir|file|glob|match|codeowners)$`)
	sharedFields = regexp.MustCompile(`^(config\.terraform\.)(?:roots\.\*|rules\[\])(\.(?:dir|env|\w+Files|dependsOn|watch|hooks\.beforeInit|volatile|guess))$`)
	anyStep      = regexp.MustCompile(`^component\.\w+\[\]\.(steps|onFailure)\[\]`)
)

// selectorsIn adds the lists of texts in a schema, and the texts that are named like a selector.
func selectorsIn(top, v digest.Value, key string, found map[string]bool) {
	if ref, _ := v.Get("$ref").Text(); strings.HasPrefix(ref, "#/") && strings.Count(key, "[]") < 3 { // phases nest without end
		target := top
		for name := range strings.SplitSeq(ref[2:], "/") {
			target = target.Get(name)
		}
		selectorsIn(top, target, key, found)
	}
	kind, _ := v.Get("type").Text()
	field, listed := strings.CutSuffix(key, "[]")
	if (kind == "string" || v.Get("enum").Len() > 0) && (listed || likeSelector.MatchString(field)) {
		found[anyStep.ReplaceAllString(sharedFields.ReplaceAllString(field, "${1}ROOT$2"), "component.STEP")] = true
	}
	for _, name := range v.Get("properties").Keys() {
		selectorsIn(top, v.Get("properties").Get(name), key+"."+name, found)
	}
	for word, suffix := range map[string]string{"items": "[]", "additionalProperties": ".*", "then": "", "else": ""} {
		if len(v.Get(word).Keys()) > 0 {
			selectorsIn(top, v.Get(word), key+suffix, found)
		}
	}
	for _, word := range []string{"oneOf", "anyOf", "allOf"} {
		for i := range v.Get(word).Len() {
			selectorsIn(top, v.Get(word).At(i), key, found)
		}
	}
}

func TestEveryFieldThatSelectsIsChecked(t *testing.T) {
	t.Parallel()
	found := map[string]bool{}
	for _, name := range []string{"workspace", "config", "component"} {
		text, err := schemas.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		schema, err := digest.Decode(text)
		if err != nil {
			t.Fatal(err)
		}
		selectorsIn(schema, schema, name, found)
	}
	for field := range found {
		if mistyped[field] == nil && notCompared[field] == "" {
			t.Errorf("%s may match nothing without anyone noticing; report that in project.Unmatched and add it to mistyped, or say in notCompared why not", field)
		}
	}
	for _, field := range slices.Concat(slices.Collect(maps.Keys(mistyped)), slices.Collect(maps.Keys(notCompared))) {
		if !found[field] {
			t.Errorf("no schema has %s", field)
		}
	}
	for field, changed := range mistyped {
		if got := reported(t, changed); !strings.Contains(got, "typo") {
			t.Errorf("%s is not reported:\n%s", field, got)
		}
	}
}

// reported returns the errors and warnings of a workspace that differs from a sound one.
func reported(t *testing.T, changed files) string {
	t.Helper()
	all := files{workspace: envs(prod + "}"), config: roots(`"app": {"dir": "app"}`), "app/main.tf": backend, workflow: "on: push" + jobs}
	maps.Copy(all, changed)
	tree := fstest.MapFS{}
	for name, text := range all {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, tree); err != nil {
		t.Fatal(err)
	}
	w, err := tfscan.Load(dir, declare.Options{})
	if err == nil {
		err = scanning.MissingVarFiles(repository.Unpacked(dir, w)).Err()
	}
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(strings.Join(append(declare.RuleWarnings(dir, w), edit{}.check(t, dir)), "\n"))
}

func TestEntriesThatMatchNothing(t *testing.T) {
	t.Parallel()
	owners := func(file, lines string, more ...string) files {
		all := withOwners(`"codeowners": "` + file + `"`)
		all[file] = lines
		for _, name := range more {
			all[name] = ""
		}
		return all
	}
	const twoEnvs = `"envs": [` + prod + `, "components": ["app"]}, {"name": "dev", "gate": "dev", "applyOnMerge": true, "components": ["db"]}]`
	for name, c := range map[string]struct {
		files files
		want  string
	}{
		"paths that match":      {owners("CODEOWNERS", "* @a\n/app/ @b\n*.md @c\ndocs/ @d\n/.* @e\n/vendor/lib/x.tf @f", "a/docs/x.md", "vendor/lib"), ""},
		"a stale path":          {owners("CODEOWNERS", "* @a\n/old/ @b"), `unmatched: line 2: "/old/" matches no file; .*`},
		"a stale expression":    {owners(".gitea/CODEOWNERS", ".* @a\nApp/.* @b"), `unmatched: line 2: "App/.\*" matches no file; .*`},
		"other capitals":        {owners("CODEOWNERS", "* @a\n/App/ @b"), `CODEOWNERS:2: "/App/" differs in case from the root in app, .*`},
		"quotes":                {owners("CODEOWNERS", "* @a\n\"/app/\" @b"), `CODEOWNERS:2: the quotes of .*`},
		"an expression as glob": {owners("CODEOWNERS", "* @a\n/app/.* @b", "app/.terraform.lock.hcl"), `CODEOWNERS:2: .* not as a regular expression.*`},
		"many stale paths":      {owners("CODEOWNERS", "* @a"+strings.Repeat("\n/old/ @b", 30)), `(unmatched: line .*\n){20}unmatched: more entries .*`},
		"watched by one root of a rule": {
			files{config: withRule(`"watch": ["conf/{name}.yaml"]`)[config], "db/main.tf": strings.Replace(backend, `"k"`, `"db"`, 1), "conf/db.yaml": ""}, "",
		},
		"a script of an earlier hook": {withRoot(`"hooks": {"beforeInit": ["make", "./made.sh"]}`), ""},
		"watched by a verify command": {
			files{config: withStep("")[config], "app.component.json": component(`"verify": [{"phase": "V", "steps": [{"kind": "command", "run": "true", "watch": ["gone"]}]}], `, `{"kind": "terraform-apply", "root": "app"}`)},
			`unmatched: line 1: watch: "gone" matches no file; .*`,
		},
		"a root of another environment": {
			files{
				workspace: bot(`"owners": [{"name": "o", "minApprovals": 2, "envs": ["prod"], "roots": ["app", "db"]}], ` + twoEnvs),
				config:    roots(`"app": {"dir": "app"}, "db": {"dir": "db"}`), "db/main.tf": backend,
			},
			`unmatched: rule o: "db" matches no root of the rule's environments; .*`,
		},
	} {
		if got := reported(t, c.files); !regexp.MustCompile("^" + c.want + "$").MatchString(got) {
			t.Errorf("%s:\n%s\nwant:\n%s", name, got, c.want)
		}
	}
}
