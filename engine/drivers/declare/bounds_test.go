package declare

import (
	"errors"
	"io/fs"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/engine/project"
)

type unreadable struct{ fs.File }

func (unreadable) Read([]byte) (int, error) { return 0, errors.New("it was read") }

func TestALargeFileIsRefusedUnread(t *testing.T) {
	t.Parallel()
	text := strings.Repeat("a", 1<<20)
	f, err := fstest.MapFS{"plan.json": {Data: []byte(text + "a")}}.Open("plan.json")
	if err != nil {
		t.Fatal(err)
	}
	_, fileErr := ReadAll(unreadable{f}, "plan.json", 1<<20)
	_, streamErr := ReadAll(strings.NewReader(text+"a"), "plan.json", 1<<20)
	for _, err := range []error{fileErr, streamErr} {
		if err == nil || err.Error() != "plan.json is larger than the limit of 1 MiB; check that it is the right file, or make it smaller" {
			t.Errorf("got %v", err)
		}
	}
	if got, err := ReadAll(strings.NewReader(text), "plan.json", 1<<20); err != nil || string(got) != text {
		t.Errorf("at the limit: %v", err)
	}
}

func TestAliasesCannotRepeatALongString(t *testing.T) {
	t.Parallel()
	text := []byte("a: &a " + strings.Repeat("x", 100_000) + "\nb: [" + strings.Repeat("*a, ", 1000) + "]\n")
	_, declaration := parseYAML(text, "a.yaml", false)
	_, settings := decodeConftestSettings(".yaml", text)
	for _, err := range []error{declaration, settings} {
		if err == nil || !strings.Contains(err.Error(), "limit of 64 MiB") {
			t.Errorf("got %.200v", err)
		}
	}
}

func TestDeepConftestSettingsAreRefused(t *testing.T) {
	t.Parallel()
	for ext, start := range map[string]string{".toml": "a = ", ".yaml": "a: ", ".json": `{"a": `} {
		if _, err := decodeConftestSettings(ext, []byte(start+strings.Repeat("[", 1<<20-10))); err == nil {
			t.Errorf("%s is accepted", ext)
		}
	}
}

func TestPlaceholdersCannotRepeatALongString(t *testing.T) {
	t.Parallel()
	_, err := loadRules(t, `rules: [{dir: api, name: a, each: {t: [`+strings.Repeat("x", 100_000)+`]}, vars: {v: "`+strings.Repeat("{t}", 3000)+`"}}]`)
	if err == nil || !strings.Contains(err.Error(), "limit of 128 MiB") {
		t.Errorf("got %.200v", err)
	}
}

func FuzzRootRules(f *testing.F) {
	for _, seed := range []string{
		`rules: [` + byDirectory + `, ` + byTenant + `], exclude: ["**/birch.*"]`,
		`roots: {own: {dir: api}}, rules: [{match: "accounts/{team}-{env}/{path...}", varFiles: [/common.tfvars], vars: {v: "${{env}}"}}]`,
		`rules: [{match: "**/{app}/*.tf", each: {w: [a, 1], t: {file: tenants.json, field: all}}, name: "{app}-{w}-{t.name}", backendConfig: {key: "{t.size}"}}]`,
		`rules: [{match: "{unit...}/terragrunt.hcl", envVars: {A: "{unit}"}, hooks: {beforeInit: ["echo {unit}"]}}]`,
	} {
		f.Add(seed)
	}
	dir := ruledCheckout(f)
	f.Fuzz(func(t *testing.T, block string) {
		p, err := loadRulesIn(dir, block)
		if err != nil && !errors.As(err, new(project.Problems)) {
			t.Fatalf("the error has no position: %v", err)
		}
		for name, root := range p.Roots {
			if !fs.ValidPath(path.Clean(root.Dir)) || root.Name != name {
				t.Errorf("root %q is %+v", name, root)
			}
		}
		if again, _ := loadRulesIn(dir, block); describeRoots(again) != describeRoots(p) {
			t.Errorf("two loads differ:\n%s\n%s", describeRoots(p), describeRoots(again))
		}
	})
}
