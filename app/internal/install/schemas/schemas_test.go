package schemas_test

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/schemas"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/changeset/summary"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
)

const repository = "../../../../"

func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// validator compiles a schema, which also checks it against its dialect.
func validator(t *testing.T, name string) func(text []byte) error {
	t.Helper()
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("schema.json", must(jsonschema.UnmarshalJSON(bytes.NewReader(must(schemas.Get(name))(t))))(t)); err != nil {
		t.Fatal(err)
	}
	schema := must(compiler.Compile("schema.json"))(t)
	return func(text []byte) error {
		return schema.Validate(must(jsonschema.UnmarshalJSON(bytes.NewReader(text)))(t))
	}
}

func asJSON(t *testing.T, text []byte, file string) []byte {
	t.Helper()
	return []byte(must(must(declare.Parse(text, file))(t).ToValue())(t).String())
}

func TestExamplesAreValid(t *testing.T) {
	t.Parallel()
	for name, pattern := range map[string]string{
		"workspace": "chant.workspace.*", "config": "chant.config.*", "component": "*.component.*", "op": "*.op.*", "server": "chant.example.yaml",
	} {
		validate, found := validator(t, name), 0
		for _, dir := range []string{"examples", "docs"} {
			err := filepath.WalkDir(repository+dir, func(path string, d fs.DirEntry, err error) error {
				if matches, _ := filepath.Match(pattern, filepath.Base(path)); matches {
					found++
					if err := validate(asJSON(t, must(os.ReadFile(path))(t), d.Name())); err != nil {
						t.Errorf("%s: %v", path, err)
					}
				}
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		if found == 0 {
			t.Errorf("no example of %s", name)
		}
	}
}

func TestOutputIsValid(t *testing.T) {
	t.Parallel()
	plan := must(digest.Decode(must(os.ReadFile(repository + "engine/plans/terraform/testdata/rawplan-01-terraform-1.11.4.show.json"))(t)))(t)
	part := must(terraform.Part("real", plan, terraform.Options{}))(t)
	part.Member.Provisional = true
	all := [][]changeset.Part{nil, {part}}
	for _, file := range must(filepath.Glob(repository + "engine/plans/*/testdata/[at]*.json"))(t) {
		vector := must(digest.Decode(must(os.ReadFile(file))(t)))(t)
		if text := vector.Get("expectedPart").String() + vector.Get("expectedParts").String(); text != "" {
			all = append(all, must(changeset.ParseParts([]byte(text)))(t))
		}
	}
	thirty := must(digest.Decode(must(os.ReadFile(repository + "engine/changeset/summary/testdata/summary-03-thirty.json"))(t)))(t)
	docs := []*changeset.Document{must(changeset.Parse([]byte(thirty.Get("document").String())))(t)}
	for _, parts := range all {
		docs = append(docs, must(changeset.Compose(parts, "1.0.0"))(t))
	}
	validDocument, validSummary := validator(t, "change-set"), validator(t, "plan-summary")
	for _, doc := range docs {
		if err := validDocument(doc.JSON()); err != nil {
			t.Error(err)
		}
		if err := validSummary(must(json.Marshal(summary.Of(doc)))(t)); err != nil {
			t.Error(err)
		}
	}
	if len(docs) < 12 || validDocument(bytes.Replace(docs[0].JSON(), []byte(`"update"`), []byte(`"drop"`), 1)) == nil {
		t.Errorf("only %d documents were checked, or an unknown action is valid", len(docs))
	}
	for name, want := range map[string]string{"change-set": changeset.Schema, "plan-summary": summary.Schema} {
		if id, _ := schemaOf(t, name).Get("$id").Text(); id != want {
			t.Errorf("$id of %s is %s, want %s", name, id, want)
		}
	}
}

func parses[T any](parse func(*project.Node) (T, error)) func(*testing.T, string) error {
	return func(t *testing.T, text string) error {
		t.Helper()
		_, err := parse(must(declare.Parse([]byte(text), "file.op.yaml"))(t))
		return err
	}
}

func loadsServer(t *testing.T, text string) error {
	t.Helper()
	path := filepath.Join(t.TempDir(), "chant.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := config.Load(config.ServerSource{Source: config.Source{Path: path}})
	return err
}

// Each file has a $schema key. Each mistake replaces one text by another.
func TestSchemaAndParserAgree(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		parse    func(*testing.T, string) error
		file     string
		mistakes []string
	}{
		"workspace": {
			parses(project.ParseDeclaration),
			"name: acme\nschema: 1\nx-other: 1\nci: {green: {branch: main, phases: {a: [lint], b: {runs: [test], skipped: pass}}, require: [a]}}\nx-bot: {envs: [{name: prod, minApprovals: 2}]}",
			[]string{"minApprovals>minApprovers", "s: 2>s: -1", "acme>Acme", "pass>maybe", "x-other>other"},
		},
		"config": {
			parses(project.ParseConfig),
			"lexicons: [aws]\nterraform: {binary: tofu, roots: {net: {dir: net, version: 1.9.8, backendConfig: {encrypt: true}}}}",
			[]string{"tofu>pulumi", "dir:>directory:", "1.9.8>latest", "true>[]"},
		},
		"component": {
			parses(project.ParseComponent),
			"name: app\ndependsOn: [net]\ndeploy: [{phase: A, steps: [{kind: gate, gate: go}, {phase: B, steps: [{kind: terraform-apply, root: app, vars: {v: {stackOutput: {stack: net, name: id}}}}]}]}]",
			[]string{"vars>var", "gate: go>timeout: 1h", "stack: net>component: net", "phase: B>name: B", "dependsOn>needs"},
		},
		"op": {
			parses(project.ParseOp),
			"name: file\nphases: [{phase: A, steps: [{id: w, kind: readChangeSetPart, member: w, planner: warden, file: w.json}, {id: c, kind: composeChangeSet, parts: ['@w.part']}]}]",
			[]string{"warden>tofu", "file: w>path: w", "w.part>w.digest", "composeChangeSet>compose"},
		},
		"trust": {
			parses(project.ParseTrust),
			"schema: 1\nsigners: keys\nroles: {agent: ['github:ci']}",
			[]string{"1>2", "roles>role", "['github:ci']>ci"},
		},
		"server": {
			loadsServer,
			"externalUrl: https://chant.example.com\nrepositories: [acme/infra]\nworkers: 4\nlogs: {retention: 1h30m}\ncredentials: [{repository: acme/infra, env: prod, plan: {env: {PORT: 80}}}]",
			[]string{"workers>worker", "4>four", "1h30m>soon", "retention>keep", "80>[80]"},
		},
	} {
		validate := validator(t, name)
		for _, mistake := range append(c.mistakes, "") {
			old, now, _ := strings.Cut(mistake, ">")
			text := "$schema: ./schema.json\n" + strings.Replace(c.file, old, now, 1)
			parseErr, schemaErr := c.parse(t, text), validate(asJSON(t, []byte(text), "file.yaml"))
			if valid := mistake == ""; (parseErr == nil) != valid || (schemaErr == nil) != valid {
				t.Errorf("%s with mistake %q:\nparser: %v\nschema: %v", name, mistake, parseErr, schemaErr)
			}
		}
	}
}
