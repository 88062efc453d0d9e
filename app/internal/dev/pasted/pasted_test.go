package pasted

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/snippet"
)

const (
	workspace = "chant.workspace.jsonc"
	roots     = "team/chant.config.yaml"
)

func team(t *testing.T, bot string, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for _, root := range []string{"a", "b", "DIR"} {
		if err := os.MkdirAll(filepath.Join(dir, "team", root), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	write(t, filepath.Join(dir, workspace), `{"name": "w", "schema": 1, "members": [{"name": "team", "dir": "team", "kind": "chant"}], "x-bot": {`+bot+`}}`)
	write(t, filepath.Join(dir, roots), "terraform: {}")
	for name, text := range files {
		write(t, filepath.Join(dir, name), text)
	}
	return dir
}

func TestTheBlockOfAProblemFixesIt(t *testing.T) {
	t.Parallel()
	const twoEnvs = "terraform: {plainRoots: true, roots: {a: {dir: a, env: dev}, b: {dir: b, env: prod}}}"
	for name, tt := range map[string]struct{ bot, file, text string }{
		"applyOnMerge":        {bot: `"envs": [{"name": "prod", "branch": "main", "applyOnMerge": true}]`},
		"tag retention":       {bot: `"greenTagRetention": "90d"`},
		"greenOnMerge":        {bot: `"greenOnMerge": true`},
		"defaults":            {bot: `"defaults": {}`},
		"plain roots":         {file: roots, text: "terraform: {roots: {a: {dir: a, vars: {x: 1}}}}"},
		"first environments":  {file: roots, text: twoEnvs},
		"further environment": {`"envs": [{"name": "dev"}]`, roots, twoEnvs},
		"derived environment": {`"defaults": {}, "envs": [{"name": "dev"}]`, roots, twoEnvs},
		"root of a step":      {file: "team/a.component.yaml", text: "{name: a, dependsOn: [], deploy: [{phase: A, steps: [{kind: terraform-apply, root: a.b}]}]}"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := map[string]string{}
			if tt.file != "" {
				files[tt.file] = tt.text
			}
			dir := team(t, tt.bot, files)
			_, problem := new(declare.Options).Load(dir)
			if problem == nil {
				t.Fatal("it loads without the block")
			}
			first, _, _ := strings.Cut(problem.Error(), "\n")
			Follow(t, dir, first)
			if _, err := new(declare.Options).Load(dir); err != nil {
				t.Errorf("after %s\ngot %v", first, err)
			}
		})
	}
}

// These are the blocks of messages that need a plan or a forge.
func TestBlocksLoadAndSurviveANote(t *testing.T) {
	t.Parallel()
	env := func(path, value string) snippet.Block {
		return snippet.In(workspace, snippet.EachEnv([]string{"prod"}, snippet.Set(path, snippet.Text(value))))
	}
	for _, block := range []snippet.Block{
		env("execution", "ci"), env("waveGate", "release-prod"), env("vars.size", "VALUE"), snippet.PlainRoots(roots),
		snippet.In(roots, snippet.Set("terraform.abandon", snippet.Texts("secrets"))),
		snippet.In(workspace, snippet.Set("x-bot.gitlabTagPipelines", snippet.Bool(false))),
		snippet.In(workspace, snippet.Green("main")),
	} {
		dir := team(t, "", nil)
		if Follow(t, dir, block.Add()) != 1 || !strings.HasSuffix(note.Text(block.Add()), " `"+block.JSON()+"`") {
			t.Errorf("a note shows %s", note.Text(block.Add()))
		}
		if _, err := new(declare.Options).Load(dir); err != nil {
			t.Errorf("%s: %v", block.Add(), err)
		}
	}
}

func TestOneBlockHasAllThatAServerLacks(t *testing.T) {
	t.Parallel()
	for _, environ := range [][]string{
		{"CHANT_GITHUB_APP_ID=7", "CHANT_LISTEN=:8080"},
		{"CHANT_FORGEJO_CLIENT_ID=id"},
		{"CHANT_GITHUB_TOKEN=t", "CHANT_GITLAB_TOKEN=t"},
	} {
		file := filepath.Join(t.TempDir(), "bot.yml")
		write(t, file, "")
		src := config.ServerSource{Source: config.Source{Path: file, Environ: environ}}
		_, problem := config.Load(src)
		if problem == nil {
			t.Fatalf("%v loads", environ)
		}
		_, block, _ := strings.Cut(problem.Error(), "\nAdd to "+file+":\n")
		for _, m := range regexp.MustCompile(`file:([^\s"]+)`).FindAllStringSubmatch(block, -1) {
			write(t, m[1], "-----BEGIN a secret of some length")
		}
		write(t, file, block)
		if _, err := config.Load(src); err != nil {
			t.Errorf("after %v\ngot %v", problem, err)
		}
	}
}

func TestYAMLKeepsEveryText(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"no", "Null", "1e3", "*", "a: b", "a #b", "a:", "`\n- x", "${x}", "é"} {
		entry := snippet.Entry{Repository: "acme/infra", Env: "prod"}.With(snippet.Set("plan.command", snippet.Texts(text)))
		block := snippet.Server("").Credentials(entry)
		for _, written := range []string{block.YAML(), `"credentials": ` + strings.TrimSuffix(strings.TrimPrefix(block.JSON(), `{"credentials":`), "}")} {
			if got := Server(t, Minimal, written).Credentials[0].Plan.Command[0]; got != text {
				t.Errorf("%q became %q", text, got)
			}
		}
	}
}

func TestTheTrustOutputsItsEntry(t *testing.T) {
	t.Parallel()
	entry := snippet.Entry{Repository: "acme/infra", Env: "prod", Name: "data", Roots: []string{"db-*", "$x"}, Owners: []string{"github:@acme/dba"}}
	text := credentials.AWSSettings("/srv/bot.yml", entry)
	file, problems := hclsyntax.ParseConfig([]byte(text), "trust.tf", hcl.InitialPos)
	if problems.HasErrors() || strings.Contains(text, "/srv") {
		t.Fatalf("%v in\n%s", problems, text)
	}
	object := func(key string, v cty.Value) cty.Value { return cty.ObjectVal(map[string]cty.Value{key: v}) }
	const arn = "arn:aws:iam::123456789012:role/"
	roles := cty.ObjectVal(map[string]cty.Value{"plan": object("arn", cty.StringVal(arn+"p")), "apply": object("arn", cty.StringVal(arn+"a"))})
	body, _ := file.Body.(*hclsyntax.Body)
	output, problems := body.Blocks[0].Body.Attributes["value"].Expr.Value(&hcl.EvalContext{Variables: map[string]cty.Value{
		"var": object("first_account", cty.NullVal(cty.String)), "aws_iam_role": object("chant", roles),
	}})
	if problems.HasErrors() {
		t.Fatal(problems)
	}
	if got := Server(t, Minimal, output.AsString()).Credentials[0]; got.Plan.AWSRole != arn+"p" || got.Apply.AWSRole != arn+"a" || got.Name != "data" {
		t.Errorf("got %+v", got)
	}
}
