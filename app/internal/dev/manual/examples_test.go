package manual_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/pipeline"
	"github.com/chant-bot/chant/app/internal/install/schemas"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

func TestConfigurationExamplesLoad(t *testing.T) {
	t.Parallel()
	all := pages(t, repository)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		for _, b := range all[name].blocks {
			if err := load(t, b); err != nil {
				t.Errorf("%s: %v\n%s", name, err, b.text)
			}
		}
	}
}

func TestWrongExamplesAreFound(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ info, text, want string }{
		{"json", `{}`, "name its file"},
		{"", `{"terraform": {}}`, "name its file"},
		{`json title="chant.workspace.json"`, `{"name": "a", "schema": 1, "x-bot": {"envs": [{"name": "a", "aplyBy": "root"}]}}`, "aplyBy"},
		{`json title="chant.config.json"`, `"terraform": {}`, "chant.config.json"},
		{`yaml title="a.component.yaml"`, "name: a\ndependsOn: []\ndeploy: [{phase: A, steps: [{kind: cfn-deploy, stack: a, tmplate: a}]}]", "tmplate"},
		{`yaml title="a.op.yaml"`, "name: a\nphasis: []", "phasis"},
		{`json title=".chant/trust.json"`, `{"schema": 1, "role": {}}`, "role"},
		{`yaml title="chant.yaml"`, "workers: -1", "workers"},
		{`yaml title="chant.ci.prod.yml"`, "plan: {stps: []}", "stps"},
		{`yaml title="values.yaml"`, "a: [", "line 1"},
		{`json title="chant.workpsace.json"`, `{}`, "not one of chant's files"},
	} {
		if err := load(t, block{c.info, c.text}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s %s: got %v, want an error with %q", c.info, c.text, err, c.want)
		}
	}
}

var (
	title = regexp.MustCompile(`^(?:jsonc?|ya?ml) title="([^"]+)"$`)
	// untitled matches the language of a block, or the start of a JSON text.
	untitled = regexp.MustCompile(`^(jsonc?|ya?ml)\b|^\n(\{\s*)?"[\w$-]+":`)
)

// load parses a block as the file that its title names. Files of other tools need only valid syntax.
func load(t *testing.T, b block) error {
	t.Helper()
	match := title.FindStringSubmatch(b.info)
	if match == nil {
		if untitled.MatchString(b.info + "\n" + b.text) {
			return errors.New(`name its file in the fence, as in json title="chant.config.json"`)
		}
		return nil
	}
	file, data := match[1], []byte(b.text)
	switch name := path.Base(file); {
	case name == "chant.yaml":
		return loadServer(t, b.text)
	case strings.HasPrefix(name, "chant.workspace."):
		return loadDeclaration(file, data, "workspace", project.ParseDeclaration)
	case strings.HasPrefix(name, "chant.config."):
		return loadDeclaration(file, data, "config", project.ParseConfig)
	case strings.Contains(name, ".component."):
		return loadDeclaration(file, data, "component", project.ParseComponent)
	case strings.Contains(name, ".op."):
		return loadDeclaration(file, data, "op", project.ParseOp)
	case name == "trust.json":
		return loadDeclaration(file, data, "trust", project.ParseTrust)
	case name == "chant.ci.prod.yml":
		return loadJobSettings(t, data)
	case strings.HasPrefix(name, "chant."):
		return fmt.Errorf("%s is not one of chant's files", name)
	}
	return yaml.Unmarshal(data, new(yaml.Node))
}

// loadDeclaration also applies the schema, because the parsers leave the fields of most steps to their kind.
func loadDeclaration[T *project.Declaration | *project.Config | *project.Component | *project.Op | project.Trust](
	file string, data []byte, schema string, parse func(*project.Node) (T, error),
) error {
	node, err := declare.Parse(data, file)
	if err != nil {
		return err
	}
	if _, err := parse(node); err != nil {
		return err
	}
	value, err := node.ToValue()
	if err != nil {
		return err
	}
	return validate(schema, value.String())
}

func validate(name, document string) error {
	text, err := schemas.Get(name)
	if err != nil {
		return err
	}
	source, sourceErr := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	value, valueErr := jsonschema.UnmarshalJSON(strings.NewReader(document))
	compiler := jsonschema.NewCompiler()
	if err := errors.Join(sourceErr, valueErr, compiler.AddResource("schema.json", source)); err != nil {
		return err
	}
	schema, err := compiler.Compile("schema.json")
	if err != nil {
		return err
	}
	return schema.Validate(value)
}

// loadJobSettings generates a GitHub pipeline for the example two-roots, with these additions to its jobs.
func loadJobSettings(t *testing.T, data []byte) error {
	t.Helper()
	workspace, err := declare.Options{}.Load(top + "/examples/two-roots")
	if err != nil {
		t.Fatal(err)
	}
	_, err = pipeline.Generate(pipeline.Input{
		Options:    pipeline.Options{Components: true, Generate: "github", PRLoop: true, Install: "true"},
		Repository: fstest.MapFS{"chant.ci.prod.yml": {Data: data}},
		Workspace:  workspace, Project: workspace.Projects[0],
	})
	return err
}

var secretReference = regexp.MustCompile(`\b(file|env):[\w/][\w/.-]*`)

// loadServer loads settings as `chant serve` does, with a made-up value for each secret that they refer to.
func loadServer(t *testing.T, text string) error {
	t.Helper()
	text = secretReference.ReplaceAllStringFunc(text, func(reference string) string {
		if strings.HasSuffix(reference, ".pem") {
			return "env:PRIVATE_KEY"
		}
		return "env:SECRET"
	})
	source := config.Source{
		Path:    filepath.Join(t.TempDir(), "chant.yaml"),
		Environ: []string{"PRIVATE_KEY=-----BEGIN RSA PRIVATE KEY-----", "SECRET=" + strings.Repeat("ab", 32)},
	}
	if err := os.WriteFile(source.Path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := config.Load(config.ServerSource{Source: source, AllowSetup: true})
	return err
}
