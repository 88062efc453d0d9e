package declare

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

func loadTerraform(t *testing.T, block string, more ...string) (project.Project, error) {
	t.Helper()
	dir := t.TempDir()
	for pair := range slices.Chunk(more, 2) {
		if err := os.WriteFile(filepath.Join(dir, pair[0]), []byte(pair[1]), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	pending := map[string][]byte{declarationJSON: []byte(`{"name": "x", "schema": 1}`), "chant.config.yaml": []byte("terraform: " + block)}
	w, err := Options{Pending: pending}.Load(dir)
	if err != nil {
		return project.Project{}, err
	}
	return w.Projects[0], nil
}

const componentOfA = "{name: a, dependsOn: [], deploy: [{phase: P, steps: [{kind: terraform-apply, root: a, vars: {x: 1}}]}]}"

func TestPlainRoots(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		block string
		files []string
		want  string
	}{
		{"{roots: {a: {dir: .}}}", nil, "components []"},
		{"{plainRoots: true, roots: {a: {dir: .}, b: {dir: ., dependsOn: [a]}}}", []string{"a.component.yaml", componentOfA}, "components [a false [] b true [a]]"},
		{"{plainRoots: true, roots: {A_b: {dir: .}}}", nil, "chant.config.yaml:1: terraform.roots.A_b: a plain root's name"},
		{"{plainRoots: true, roots: {a: {dir: ., dependsOn: [z]}}}", nil, `depends on "z", which is not declared`},
		{"{plainRoots: true, roots: {a: {dir: missing}}}", nil, "is not a directory"},
		{"{roots: {a: {dir: ., dependsOn: [b]}}}", nil, `add to chant.config.yaml: {"terraform":{"plainRoots":true}}`},
		{"{plainRoots: true, roots: {a: {dir: ., dependsOn: [b]}, b: {dir: .}}}", []string{"a.component.yaml", componentOfA}, `move it to component "a"`},
	} {
		p, err := loadTerraform(t, tt.block, tt.files...)
		var components []string
		for _, c := range p.Components {
			components = append(components, fmt.Sprintf("%s %t %v", c.Name, c.Plain, c.DependsOn))
		}
		got := fmt.Sprint("components ", components)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %s, want %s", tt.block, got, tt.want)
		}
	}
}

func TestARootThatBecomesPlainHasChanged(t *testing.T) {
	t.Parallel()
	const block = "{plainRoots: true, roots: {a: {dir: .}, b: {dir: .}}}"
	before, _ := loadTerraform(t, block, "a.component.yaml", componentOfA)
	now, err := loadTerraform(t, block)
	if got := now.RootsChangedSince(before); err != nil || !slices.Equal(got, []string{"a"}) {
		t.Errorf("changed: %v, %v", got, err)
	}
}

func TestBackendFiles(t *testing.T) {
	t.Parallel()
	const block = "{roots: {a: {dir: ., backendFiles: [one, two], backendConfig: {key: own}}}}"
	p, err := loadTerraform(t, block, "one", "\ufeffbucket = \"one\"\r\nkey = \"k\"\r\nencrypt = true\r\n", "two", "bucket = \"two\"\nassume_role = { role_arn = \"r\" }")
	if got, want := fmt.Sprint(p.Roots["a"].BackendConfig), `map[assume_role:{"role_arn":"r"} bucket:two encrypt:true key:own]`; got != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
	_, err = loadTerraform(t, block, "one", "\npassword = hunter2")
	if got := fmt.Sprint(err); !strings.Contains(got, "one:2: ") || !strings.Contains(got, `"two" is not a file`) || strings.Contains(got, "hunter2") {
		t.Errorf("got %v", err)
	}
}
