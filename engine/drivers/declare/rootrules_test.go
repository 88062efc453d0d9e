package declare

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

// ruledFiles is a repository with several layouts. A name without "=" is an empty file.
var ruledFiles = strings.Fields(`
	envs/dev/app/main.tf envs/dev/app/vars.tf envs/prod/app/main.tf envs/prod/db/terragrunt.hcl envs/prod/README.md
	envs/prod/docs/a.md envs/prod/modules/main.tf envs/prod/.hidden/main.tf envs/prod/app/modules/m/main.tf
	cluster/main.tf cluster/tenants/Acorn.tfvars cluster/tenants/birch.tfvars common.tfvars
	accounts/crates-io-prod/eu/west/main.tf live/terragrunt.stack.hcl live/.terragrunt-stack/stale/terragrunt.hcl
	api/main.tf api/api.tfvars api/other.tfvars api/dev.tfbackend=key="dev"
	tenants.json={"all":[{"name":"a","size":2},{"name":"b","size":[3]}],"byName":{"x":{"zone":"eu"}},"text":"t"} broken.json={`)

func loadRules(t *testing.T, block string, more ...string) (project.Project, error) {
	t.Helper()
	return loadRulesIn(ruledCheckout(t, more...), block)
}

func ruledCheckout(tb testing.TB, more ...string) string {
	tb.Helper()
	dir := tb.TempDir()
	for _, file := range slices.Concat(ruledFiles, more) {
		name, text, _ := strings.Cut(file, "=")
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
			tb.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			tb.Fatal(err)
		}
	}
	if err := os.Symlink("tenants.json", filepath.Join(dir, "linked.yaml")); err != nil {
		tb.Fatal(err)
	}
	return dir
}

func loadRulesIn(dir, block string) (project.Project, error) {
	w, err := Options{
		Pending: map[string][]byte{
			declarationJSON:     []byte(`{"name": "x", "schema": 1, "x-init": {"exclude": ["old"]}, "x-bot": {"envs": [{"name": "dev", "gate": "dev", "components": ["listed"]}, {"name": "prod"}]}}`),
			"chant.config.yaml": []byte("terraform: {" + block + "}"),
		},
		Stack: func(stack string) (Stack, error) {
			problem, _ := os.ReadFile(filepath.Join(dir, stack, "terragrunt.stack.hcl"))
			return Stack{Units: []string{stack + "/.terragrunt-stack/api"}, Files: []string{"units.hcl"}, Problem: string(problem)}, nil
		},
	}.Load(dir)
	if err != nil {
		return project.Project{}, err
	}
	return w.Projects[0], nil
}

func describeRoots(p project.Project) string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(p.Roots)) {
		r := p.Roots[name]
		vars, _ := r.Vars.ToValue()
		words := slices.Concat([]string{name, r.Dir, r.Env, r.Workspace, r.BackendConfig["key"], r.EnvVars["STAGE"], vars.String()}, r.VarFiles, r.Hooks.BeforeInit)
		all = append(all, strings.Join(strings.Fields(strings.Join(words, " ")), " "))
	}
	return strings.Join(append(all, p.RootRuleWarnings()...), "; ")
}

const (
	byDirectory = `{match: "envs/{env}/{app}", env: "{env}"}`
	byTenant    = `{match: "cluster/tenants/{t}.tfvars", dir: cluster, workspace: "{t}", varFiles: ["tenants/{t}.tfvars"]}`
)

func TestRulesDeclareRoots(t *testing.T) {
	t.Parallel()
	for block, want := range map[string]string{
		`rules: [` + byDirectory + `]`:                                                         "dev-app envs/dev/app dev; prod-app envs/prod/app prod; prod-db envs/prod/db prod",
		`rules: [{match: "envs/dev/{app}/*.tf"}]`:                                              "app envs/dev/app",
		`rules: [{match: "envs/prod/**"}]`:                                                     "envs-prod-app envs/prod/app; envs-prod-db envs/prod/db",
		`rules: [{match: "accounts/{team}-{env}/{path...}"}]`:                                  "crates-io-prod-eu-west accounts/crates-io-prod/eu/west",
		`rules: [{match: "{app}/{app}.tfvars"}]`:                                               "api api",
		`rules: [{match: "{unit...}/terragrunt.hcl"}]`:                                         "envs-prod-db envs/prod/db; live-api live/.terragrunt-stack/api",
		`rules: [{match: "live/.terragrunt-stack/{unit}"}]`:                                    "api live/.terragrunt-stack/api",
		`rules: [{match: "envs/prod/modules"}]`:                                                "envs-prod-modules envs/prod/modules",
		`rules: [` + byTenant + `]`:                                                            "acorn cluster Acorn tenants/Acorn.tfvars; birch cluster birch tenants/birch.tfvars",
		`exclude: [envs/prod], rules: [` + byDirectory + `]`:                                   "dev-app envs/dev/app dev",
		`exclude: ["**/birch.*"], rules: [` + byTenant + `]`:                                   "acorn cluster Acorn tenants/Acorn.tfvars",
		`rules: [{match: "envs/prod/{a}", exclude: ["**/db"]}]`:                                "app envs/prod/app",
		`rules: [{match: "envs/dev/{a}", varFiles: [/common.tfvars, "/envs/dev/{a}.tfvars"]}]`: "app envs/dev/app ../../../common.tfvars ../app.tfvars",

		`rules: [{match: "api/{e}.tfbackend", name: "API {e}", backendFiles: ["{e}.tfbackend"], envVars: {STAGE: "s-{e}"}}]`: "api-dev api dev s-dev",
		`rules: [{match: "envs/dev/{a}", vars: {v: "${x} ${{a}} {a} {}"}, hooks: {beforeInit: ["echo ${a} {b}"]}}]`:          `app envs/dev/app {"v":"${x} ${a} app {}"} echo ${a} {b}`,

		`rules: [{dir: api, each: {env: [dev, prod], n: [1]}, env: "{env}", backendConfig: {key: "{env}/{n}"}}]`:                                             "dev-1 api dev dev/1; prod-1 api prod prod/1",
		`rules: [{dir: api, each: {t: {file: tenants.json, field: all}}, name: "{t.name}", vars: {s: "{t.size}"}}]`:                                          `a api {"s":2}; b api {"s":[3]}`,
		`rules: [{match: "{f}.json", exclude: [broken.json, "chant.*"], dir: api, each: {t: {file: "{f}.json", field: byName}}, workspace: "{t}-{t.zone}"}]`: "tenants-x api x-eu",

		// The first rule that matches a path declares it, and an explicit root replaces a rule's.
		`rules: [{match: envs/prod/db, name: special}, ` + byDirectory + `]`:                                 "dev-app envs/dev/app dev; prod-app envs/prod/app prod; special envs/prod/db",
		`roots: {blue: {dir: envs/prod/app, workspace: blue}}, rules: [{match: "envs/prod/{a}"}]`:            "blue envs/prod/app blue; db envs/prod/db",
		`roots: {own: {dir: cluster, varFiles: [tenants/birch.tfvars]}}, rules: [` + byTenant + `]`:          "acorn cluster Acorn tenants/Acorn.tfvars; own cluster tenants/birch.tfvars",
		`roots: {own: {dir: api, workspace: a}}, rules: [{match: api, each: {w: [a, b]}, workspace: "{w}"}]`: "b api b; own api a",

		`rules: [{match: "stacks/{app}"}]`:                           "chant.config.yaml:1: terraform.rules[0] declares no root; correct its pattern or its lists, or delete it",
		`rules: [{match: api}, {match: api, name: again, env: dev}]`: "api api; chant.config.yaml:1: terraform.rules[1] declares no root; an earlier rule declares each of its matches; move it before that one, or delete it",
		`rules: [{dir: api, each: {t: []}}]`:                         "chant.config.yaml:1: terraform.rules[0] declares no root; correct its pattern or its lists, or delete it",
		`rules: [{match: api, name: own, workspace: a, env: dev}, {match: api, each: {w: [a, b]}, workspace: "{w}"}]`: "b api b; own api dev a",
	} {
		p, err := loadRules(t, block)
		if got := describeRoots(p); err != nil || got != want {
			t.Errorf("%s\n got %s, %v\nwant %s", block, got, err, want)
		}
	}
}

func TestBadRulesAreRefusedByName(t *testing.T) {
	t.Parallel()
	many := "[" + strings.Join(strings.Split("abcdefghijklmnopqrstuvwxyz012345", ""), "x, ") + "x]"
	for rule, want := range map[string]string{
		`match: "nowhere/{app}", workspace: "{ap}"`:           `terraform.rules[0].workspace: {ap} is not a placeholder of this rule; did you mean "app"?`,
		`match: "../{app}"`:                                   `terraform.rules[0].match: "../{app}" is not allowed`,
		`match: "/envs/{app}"`:                                `terraform.rules[0].match: "/envs/{app}" is not allowed`,
		`match: "envs/{dev,prod}"`:                            "only *, ?, **, {name} and {name...} are special",
		`match: "envs/a{p...}"`:                               "must be a whole path segment",
		`workspace: a`:                                        "terraform.rules[0].match: is required",
		`each: {a: [b]}`:                                      "terraform.rules[0].dir: is required",
		`match: api, vars: [a]`:                               "terraform.rules[0].vars: must be an object",
		`match: api, vars: {"a b": 1}`:                        `terraform.rules[0].vars.a b: variable name "a b" is not allowed`,
		`match: api, varfiles: []`:                            `did you mean "varFiles"?`,
		`match: api, dir: ../x`:                               `terraform.rules[0].dir: "../x" leaves the checkout`,
		`match: api, varFiles: [/../x]`:                       `terraform.rules[0].varFiles: "../../x" leaves the checkout`,
		`match: "api/{f}.tfvars", dir: "{f}"`:                 `terraform.rules[0].dir: "other" is not a directory of the checkout; correct it, or exclude or delete api/other.tfvars`,
		`match: "envs/{env}/app", name: app`:                  `terraform.rules[0] for envs/dev/app and terraform.rules[0] for envs/prod/app are both named "app"`,
		`match: "envs/{env}/{a}", env: "{a}"`:                 `terraform.rules[0].env: root app-dev in envs/dev/app has the environment "app", which is not declared`,
		`match: api, name: listed, env: prod`:                 "environment dev lists it too",
		`match: "envs/{e}/{a}", workspace: "{e}/{a}"`:         `terraform.rules[0].workspace: "dev/app" is not allowed (for envs/dev/app)`,
		`match: "envs/{e}/app", hooks: {beforeInit: ["{e}"]}`: "would put a file's name into a shell command",
		`match: "envs/{e}/app", each: {e: [a]}`:               `{e} is also a part of "match"`,
		`match: "envs/{e}/app", vars: {v: "${e}"}`:            "${e} is not a placeholder; write {e}, or ${{e}} for this very text",
		`match: api, order: 1.5`:                              `terraform.rules[0].order: "1.5" is not allowed`,
		`match: "envs/dev/{a}", order: "{a}"`:                 `"app" is not allowed (for envs/dev/app); use a whole number`,
		`match: api, guess: [state]`:                          "use one of env, varFiles, workspace",

		`dir: api, each: {t: {file: ../t.json}}`:                                `terraform.rules[0].each.t: "../t.json" is outside the repository`,
		`dir: api, each: {t: {file: linked.yaml}}`:                              "linked.yaml: is a symbolic link",
		`dir: api, each: {t: {file: t.json}}`:                                   `"t.json" does not exist`,
		`dir: api, each: {t: {file: broken.json}}`:                              "terraform.rules[0].each.t: broken.json:1:",
		`dir: api, each: {t: {file: tenants.json, field: none}}`:                `tenants.json has no field "none"`,
		`dir: api, each: {t: {file: tenants.json, field: text}}`:                "tenants.json:1 is a string",
		`dir: api, each: {t: {file: tenants.json, field: all}}`:                 `terraform.rules[0].name: is required`,
		`dir: api, each: {t: {file: tenants.json, field: all}}, name: "{t.id}"`: "{t.id} has no text for the item at tenants.json:1",
		`dir: api, each: {a: ` + many + `, b: ` + many + `, c: ` + many + `}`:   "terraform.rules[0]: brings the project to more than 20000 roots",

		`match: api, envVars: {PATH: x}`:                  `envVars: "PATH" is not allowed (for api); it controls`,
		`match: api, envVars: {TF_CLI_ARGS_plan: x}`:      "it controls",
		`match: api, envVars: {https_proxy: x}`:           "it controls",
		`match: api, envVars: {CHANT_ENV: x}`:             "it controls",
		`match: api, envVars: {AWS_SECRET_ACCESS_KEY: x}`: "it is a credential",
		`match: api, envVars: {AWS_ENDPOINT_URL_STS: x}`:  "it is a credential",
		`match: api, envVars: {AWS_PROFILE: x}`:           "it is a credential",
	} {
		if _, err := loadRules(t, "rules: [{"+rule+"}]"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.80s\n got %v\nwant %s", rule, err, want)
		}
	}
}

func TestAStackThatCannotBeListedRemovesNoRoot(t *testing.T) {
	t.Parallel()
	const rule, broken = `rules: [{match: "{a...}/terragrunt.hcl"}]`, "live/terragrunt.stack.hcl=no path"
	if _, err := loadRules(t, rule, broken); err == nil || !strings.Contains(err.Error(), "cannot list the units of the stack in live: no path") {
		t.Errorf("got %v", err)
	}
	if p, err := loadRules(t, "exclude: [live], "+rule, broken, "old/terragrunt.hcl"); err != nil || len(p.Roots) != 1 {
		t.Errorf("with the stack excluded: %v, %v", p.Roots, err)
	}
}

func TestFilesThatCanRemoveARoot(t *testing.T) {
	t.Parallel()
	p, err := loadRules(t, `exclude: [envs/old], rules: [`+byDirectory+`, `+byTenant+`, {match: "live/**"}, {dir: api, each: {t: {file: tenants.json, field: byName}}}]`)
	if err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]bool{
		"envs/prod/gone/main.tf": true, "cluster/tenants/gone.tfvars": true, "tenants.json": true, "units.hcl": true,
		"gone/terragrunt.stack.hcl": true, "envs/prod": true, ".gitmodules": true,
		"envs/prod/app/main.tf": false, "envs/prod/app/gone.tf": false, "cluster/tenants/birch.tfvars": false,
		"envs/prod/docs/a.md": false, "envs/old/app/main.tf": false, "README.md": false,
	} {
		if got := p.RulesRead(file); got != want {
			t.Errorf("%s: got %t", file, got)
		}
	}
}

func TestAComponentHasTheOrderOfItsRoots(t *testing.T) {
	t.Parallel()
	const rule, net, app = `rules: [{match: "layers/{n}-{a}", name: "{a}", order: "{n}"}]`, "layers/010-net/main.tf", "layers/2-app/main.tf"
	if p, err := loadRules(t, rule, net); err != nil || p.Components[0].Order != 10 {
		t.Errorf("got %v, %v", p.Roots, err)
	}
	_, err := loadRules(t, rule, net, app, `both.component.json={"name": "both", "dependsOn": [], "deploy": [{"phase": "Apply", "steps": [
		{"kind": "terraform-apply", "root": "net"}, {"kind": "terraform-apply", "root": "app"}]}]}`)
	if err == nil || !strings.Contains(err.Error(), "component both has roots of the orders 10 and 2") {
		t.Errorf("got %v", err)
	}
}

func TestRulesNameTheRootsThatTheyDrop(t *testing.T) {
	t.Parallel()
	const all = `{match: "envs/prod/{a}", env: dev, workspace: dev}]`
	for block, want := range map[string]string{
		`rules: [{match: "envs/prod/{a}", env: prod}, ` + all:                                    "rules[1] drops dev-app, dev-db in favor of terraform.rules[0],",
		`rules: [{match: "envs/prod/{a}", exclude: ["**/db"], name: "eu-{a}", env: dev}, ` + all: "drops dev-app in",
		`roots: {own: {dir: envs/prod/db, env: prod}}, rules: [` + all:                           "drops dev-db in favor of terraform.roots.own,",
		`rules: [{match: envs/prod/db, env: dev}, ` + all:                                        "",
		`rules: [{match: envs/prod/db, env: prod, workspace: dev}, ` + all:                       "",
	} {
		p, err := loadRules(t, block)
		if got := strings.Join(p.RootRuleWarnings(), ""); err != nil || !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s\n got %s, %v\nwant %s", block, got, err, want)
		}
	}
}

func TestAListedFileMayUseMoreOfYAML(t *testing.T) {
	t.Parallel()
	const rule = `rules: [{dir: api, each: {s: {file: sites.yaml}}, workspace: "{s.zone}"}]`
	p, err := loadRules(t, rule, `sites.yaml=
a: &a {zone: eu, ports: {443: https, true: 0x1f}, most: .inf, key: !!binary aGk}
b: {<<: *a}
c: &c {<<: *a, zone: us}
d: {zone: us, <<: *a}
e: {<<: [*c, *a]}
007: {zone: 012345678901}`)
	if got := describeRoots(p); err != nil || got != "007 api 012345678901; a api eu; b api eu; c api us; d api eu; e api us" {
		t.Errorf("got %s, %v", got, err)
	}
	for text, want := range map[string]string{"a: {<<: b}": "cannot merge a string", "a: &a {<<: *a}": "contains itself", "{1: a, 1: b}": "appears twice"} {
		if _, err := loadRules(t, rule, "sites.yaml="+text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestABackendFileMayBeLargerThanADeclaration(t *testing.T) {
	t.Parallel()
	const root, file = `roots: {a: {dir: api, backendFiles: [big.hcl]}}`, "api/big.hcl=key = \"k\"\n#"
	if p, err := loadRules(t, root, file+strings.Repeat(" ", maxBytes)); err != nil || p.Roots["a"].BackendConfig["key"] != "k" {
		t.Errorf("got %v, %v", p.Roots, err)
	}
	if _, err := loadRules(t, root, file+strings.Repeat(" ", maxBackendBytes)); err == nil || !strings.Contains(err.Error(), "larger than 16384 KiB") {
		t.Errorf("got %v", err)
	}
}
