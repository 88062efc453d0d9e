//go:build e2e || soak

package terraform

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	osexec "os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/policy"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

var conftestRepository = map[string]string{
	"policy/main.rego":  "package main\ndeny contains \"banned\" if input.size in data.banned\ndeny contains \"retired\" if input.size in data.retired\n",
	"policy/other.rego": "package other\ndeny contains \"other\" if true\n",
	"policy/soft.rego":  "package soft\nwarn contains \"soft\" if true\n",
	"policy/waive.rego": "package waived\ndeny_size contains \"size\" if true\nexception contains [\"size\"] if true\n",
	"more/more.rego":    "package main\ndeny contains \"more\" if true\n",
	"lists/sizes.yaml":  "banned: [huge]",
	"old/sizes.json":    `{"retired": ["huge"]}`,
	"tool.sh":           "exit 0",
	"ci/settings.toml":  `data = "old"`,
}

// Each policy runs as chant runs it, on only its own paths, and as a person does, in the whole repository.
func TestPoliciesAgreeWithConftest(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ file, settings, fields, byHand, want string }{
		"no data":              {want: "passed"},
		"data in settings":     {settings: `data = ["lists"]`, want: "denied banned"},
		"a list as text":       {settings: `Data = "./lists/,old"`, want: "denied banned retired"},
		"settings in YAML":     {file: "conftest.yaml", settings: "data: [lists]", want: "denied banned"},
		"a named file":         {settings: `data = "lists"`, fields: `"args": ["-c", "ci/settings.toml"]`, byHand: "-c ci/settings.toml", want: "denied retired"},
		"data in files":        {fields: `"files": ["lists/sizes.yaml", "tool.sh"]`, byHand: "-d lists", want: "denied banned"},
		"files and settings":   {settings: `data = ["old"]`, fields: `"files": ["lists"]`, byHand: "-d lists -d old", want: "denied banned retired"},
		"data in args":         {settings: `data = ["old"]`, fields: `"args": ["--data", "lists"]`, byHand: "-d lists", want: "denied banned"},
		"data named twice":     {fields: `"args": ["-dlists"], "files": ["lists/sizes.yaml"]`, byHand: "-d lists", want: "denied banned"},
		"a namespace":          {settings: `namespace = "other"`, want: "denied other"},
		"all namespaces":       {settings: `all-namespaces = true`, want: "denied other soft"},
		"another policy path":  {settings: `policy = ["policy", "more"]`, want: "denied more"},
		"a warning":            {settings: `namespace = "soft"`, want: "passed soft"},
		"fail on warn":         {settings: "namespace = \"soft\"\nfail-on-warn = true", want: "denied soft"},
		"a flag with a value":  {fields: `"args": ["-n=soft", "--fail-on-warn=true"]`, byHand: "-n soft --fail-on-warn", want: "denied soft"},
		"no fail":              {settings: "data = \"lists\"\nno-fail = true", want: "passed banned"},
		"quiet":                {fields: `"args": ["--quiet"]`, byHand: "--quiet", want: "passed"},
		"a hidden exception":   {settings: "namespace = \"waived\"\nquiet = true\nsuppress-exceptions = true", want: "passed"},
		"unreadable settings":  {settings: "data = [", want: "error"},
		"missing capabilities": {settings: `capabilities = "absent.json"`, want: "error"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := maps.Clone(conftestRepository)
			files["chant.workspace.json"] = `{"name": "w", "schema": 1, "x-bot": {"policies": [{` + cmp.Or(c.fields, `"timeout": "1m"`) + `, "name": "p", "policy": ["policy"]}]}}`
			if c.settings != "" {
				files[cmp.Or(c.file, "conftest.toml")] = c.settings
			}
			if byHand, byChant := conftestByHand(t, files, c.byHand), conftestByChant(t, files); byHand != c.want || byChant != c.want {
				t.Errorf("conftest: %s; chant: %s; want %s", byHand, byChant, c.want)
			}
		})
	}
}

func conftestByHand(t *testing.T, files map[string]string, args string) string {
	t.Helper()
	res, err := shellAmong(t, files)(`conftest test "$PLAN_JSON" --no-color "$@"`, strings.Fields(args)...)
	if err != nil || len(res.Stderr) > 0 {
		return "error"
	}
	var messages []string
	for _, m := range regexp.MustCompile(`(?m)^(?:FAIL|WARN) .* - (\w+)$`).FindAllSubmatch(res.Stdout, -1) {
		messages = append(messages, string(m[1]))
	}
	return conftestVerdict(res.ExitCode != 0, messages)
}

func conftestByChant(t *testing.T, files map[string]string) string {
	t.Helper()
	d, err := declare.LoadDeclaration(func(name string) ([]byte, bool, error) { return []byte(files[name]), files[name] != "", nil })
	if err != nil {
		t.Fatal(err)
	}
	check, own := d.Bot.Rules[0].Check, maps.Clone(files)
	maps.DeleteFunc(own, func(file, _ string) bool {
		return !slices.ContainsFunc(check.Paths(), func(p string) bool { return strings.HasPrefix(file+"/", p+"/") })
	})
	findings, err := policy.RunConftest(check, shellAmong(t, own))
	if err != nil {
		t.Log(err)
		return "error"
	}
	var messages []string
	for _, f := range findings {
		messages = append(messages, f.Message)
	}
	return conftestVerdict(slices.ContainsFunc(findings, func(f plans.Finding) bool { return f.Level == plans.Denied }), messages)
}

func conftestVerdict(denied bool, messages []string) string {
	slices.Sort(messages)
	return strings.TrimSpace(fmt.Sprint(map[bool]string{true: "denied ", false: "passed "}[denied], strings.Join(messages, " ")))
}

// shellAmong runs scripts in a new directory that has the files.
func shellAmong(t *testing.T, files map[string]string) func(script string, args ...string) (exec.Result, error) {
	t.Helper()
	home, dir := t.TempDir(), t.TempDir()
	err := os.WriteFile(filepath.Join(home, "plan.json"), []byte(`{"size": "huge"}`), 0o600)
	for name, text := range files {
		file := filepath.Join(dir, name)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	env := []string{"HOME=" + home, "PLAN_JSON=" + filepath.Join(home, "plan.json"), "PATH=" + filepath.Dir(testenv.Program(t, "conftest"))}
	return func(script string, args ...string) (exec.Result, error) {
		var stdout, stderr bytes.Buffer
		cmd := osexec.CommandContext(t.Context(), "/bin/sh", append([]string{"-ec", script, "sh"}, args...)...)
		cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, env, &stdout, &stderr
		if err := cmd.Run(); cmd.ProcessState == nil {
			return exec.Result{}, err
		}
		return exec.Result{Stdout: stdout.Bytes(), Stderr: stderr.Bytes(), ExitCode: cmd.ProcessState.ExitCode()}, nil
	}
}
