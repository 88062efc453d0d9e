package kubectl

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/kindtest"
	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
)

type texts = map[string]string

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if told := new(engine.Told); !errors.As(err, &told) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter") {
		t.Errorf("got %v, want a user error with %q and no secret", err, want)
	}
}

func render(t *testing.T, manifest string) ([]object, error) {
	t.Helper()
	return new(client).render(t.Context(), &source{files: map[string][]byte{"a.yaml": []byte(manifest)}}, "web")
}

func TestManifestForms(t *testing.T) {
	t.Parallel()
	const (
		plain = "apiVersion: v1\nkind: X\nmetadata:\n  name: a\nspec:\n  80: 2024-01-02\n  mode: 0644\n  a: yes\n  b: 'no'\n  c: |\n    ---\n"
		body  = `"metadata": {"name": "a"}, "spec": {"80": "2024-01-02", "mode": 420, "a": true, "b": "no", "c": "---\n"}}`
		json  = `{"apiVersion": "v1", "kind": "X", ` + body
	)
	want, err := render(t, json)
	check(t, err)
	for name, manifest := range (texts{
		"plain":      plain,
		"windows":    "\ufeff" + strings.ReplaceAll(plain, "\n", "\r\n"),
		"utf-16":     "\xff\xfe" + strings.Join(strings.Split(plain, ""), "\x00") + "\x00",
		"empty":      "# a\n---\n---\n# b\n--- # c\n" + plain + "...\n---\n",
		"merge":      strings.Replace(plain, "name: a", "<<: {name: a}", 1),
		"repeated":   strings.Replace(plain, "name: a", "name: b\n  name: a", 1),
		"exported":   strings.Replace(plain, "name: a", "name: a\n  uid: x\n  resourceVersion: '1'\nstatus: {}", 1),
		"list":       "kind: List\nitems:\n- " + json,
		"typed list": "apiVersion: v1\nkind: XList\nitems:\n- {" + body,
	}) {
		if got, err := render(t, manifest); err != nil || len(got) != 1 || !got[0].Equal(want[0].Value) {
			t.Errorf("%s: got %v, %v, want %v", name, got, err, want)
		}
	}
}

func TestBadManifests(t *testing.T) {
	t.Parallel()
	const secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\n"
	for manifest, want := range (texts{
		secret + "---\nstringData: {a: hunter2}":           "a.yaml:5: apiVersion must be set",
		secret + secret:                                    `a.yaml:4: mapping key "apiVersion" already defined at line 1`,
		secret + "stringData: {a: 1}":                      "stringData.a must be a string",
		secret + "stringData: hunter2":                     "must be maps",
		secret + "stringData: {a: *hunter2}":               `unknown anchor; quote a value that starts with "*"`,
		secret + "stringData: {a: !!int hunter2}":          "remove its tag",
		secret + "data: {{ .Values.data }}":                "a.yaml:4: a key must be a string; if this is a template",
		secret + "{{- if .Values.on }}\ndata: {}":          "render it first; otherwise",
		secret + "data:\n\ta: b":                           "line 5 is indented with a tab; use spaces",
		secret + "type: a: hunter2":                        "a.yaml:4: mapping values are not allowed in this context; check the indentation",
		secret + "data: {a: b}\ndata: {}":                  `add the missing "---"`,
		strings.Replace(secret, "}", ", namespace: 7}", 1): "namespace must be a string",
	}) {
		_, err := render(t, manifest)
		wantError(t, err, want)
	}
}

func TestKustomizationInputs(t *testing.T) {
	t.Parallel()
	repo := fstest.MapFS{
		"p/app/kustomization.yaml": {Data: []byte(`
resources: [../../base, a]
patches: [{path: b}, {patch: "kind: X"}]
patchesStrategicMerge: [c, "kind: X\nspec: {}"]
patchesJson6902: [{path: d}]
configMapGenerator: [{files: [e, key=f], envs: [g]}]
secretGenerator: [{env: h}]
replacements: [{path: i}]
transformers: [plugin]`)},
		"p/app/plugin":       {Data: []byte("apiVersion: builtin\npath: j")},
		"base/Kustomization": {Data: []byte("Resources: [k]")},
		"base/k":             {},
	}
	for _, name := range "abcdefghij" {
		repo["p/app/"+string(name)] = &fstest.MapFile{}
	}
	want := slices.Sorted(maps.Keys(repo))
	repo["p/app/link"] = &fstest.MapFile{Mode: fs.ModeSymlink, Data: []byte("a")}
	input := fields{"manifest": digest.StringOf("./app/")}
	if got, err := inputs(repo, "p", input); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
	for kustomization, want := range (texts{
		"resources: ['https://example.invalid/a.yaml']": "is remote",
		"bases: [github.com/acme/base]":                 "is remote",
		"components: ['git@example.invalid:a/b']":       "is remote",
		"resources: [../../../a]":                       "outside the repository",
		"resources: [link]":                             "symbolic link",
		"resources: [gone]":                             "p/app/kustomization.yaml: p/app/gone is not in the repository",
		"helmCharts: [{name: a}]":                       "not supported",
		"transformers: [../../base]":                    "not supported",
	}) {
		repo["p/app/kustomization.yaml"].Data = []byte(kustomization)
		_, err := inputs(repo, "p", input)
		wantError(t, err, want)
	}
}

// The runtime has no sandbox, so kubectl cannot start even if a check is missing.
func TestRefusedBeforeKubectlStarts(t *testing.T) {
	t.Parallel()
	_, err := Kind().Open(kinds.Runtime{})
	wantError(t, err, "needs a sandbox")
	for _, c := range []struct{ kubeconfig, field, value, config, want string }{
		{want: "set KUBECONFIG"},
		{kubeconfig: "missing", want: "existing file"},
		{kubeconfig: "empty", want: "no context"},
		{kubeconfig: "serverless", want: "no server URL"},
		{kubeconfig: "state/config", want: "chant's own files"},
		{kubeconfig: "serverless", field: "context", value: "other", want: `no context "other"`},
		{field: "delete", value: "always", want: "owned-only"},
		{field: "takeOver", value: "helm", want: "list of field managers"},
		{field: "wait", value: "true", want: "true or false"},
		{field: "timeout", value: "300", want: "must be a duration"},
		{field: "timeout", value: "0s", want: "above zero"},
		{field: "stack", value: "a,b", want: "label value"},
		{config: "k8s: {profiles: {prod: {context: a}}}", want: "k8s.profiles"},
		{config: "ownership: {stack: a}", want: "ownership.stack"},
	} {
		input := texts{"manifest": "empty", c.field: c.value}
		delete(input, "")
		target := kindtest.Target(t, "web", input, texts{
			"empty": "", "state/config": "", "chant.config.yaml": c.config,
			"serverless": "current-context: a\ncontexts: [{name: a, context: {cluster: a}}]",
		})
		if c.kubeconfig != "" {
			target.Credentials = []string{"KUBECONFIG=" + filepath.Join(target.ProjectDir, c.kubeconfig)}
		}
		_, err := driver{kinds.Runtime{Private: []string{filepath.Join(target.ProjectDir, "state")}}}.Plan(t.Context(), target, nil)
		wantError(t, err, c.want)
	}
}

func TestNestedDifferences(t *testing.T) {
	t.Parallel()
	const pod = "---\napiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec:\n  containers: "
	objects, err := render(t, pod+"[{name: app, image: v1, env: [{name: DB_PASSWORD, value: hunter2}]}, {name: proxy, image: p}]\n"+
		pod+"[{name: proxy, image: p}, {name: app, image: v2, args: ['db://u:hunter3@db'], env: [{name: DB_PASSWORD, value: hunter3}]}]")
	check(t, err)
	var got []string
	for _, a := range newChange(objects[1], objects[0], objects[1]).entry("web", false).Attributes {
		for _, line := range changes.Attribute(a) {
			got = append(got, line.String())
		}
	}
	if diff := cmp.Diff([]string{
		`  spec.containers[*].name: [  (only the order changes)`,
		`-   "app"`,
		`    "proxy"`,
		`+   "app"`,
		`  ]`,
		`! spec.containers[app].args: (sensitive value)`,
		`! spec.containers[app].env[DB_PASSWORD].value: (sensitive value)`,
		`- spec.containers[app].image: "v1"`,
		`+ spec.containers[app].image: "v2"`,
	}, got); diff != "" {
		t.Error(diff)
	}
}

func TestAChangedRuleKeepsItsPort(t *testing.T) {
	t.Parallel()
	const policy = "---\n{apiVersion: v1, kind: Policy, metadata: {name: a}, spec: {ingress: [{ports: [{port: 443}]}, {ports: [{port: 5432}], from: [{cidr: %s}]}]}}\n"
	objects, err := render(t, fmt.Sprintf(policy+policy, "10.0.0.0/8", "0.0.0.0/0"))
	check(t, err)
	got := newChange(objects[1], objects[0], objects[1]).identity
	if len(got) != 1 || got[0].Path != "spec.ingress[1].ports[0].port" || got[0].After.String() != "5432" {
		t.Error(got)
	}
}

func TestSecretsBesideTheirNamesAreHidden(t *testing.T) {
	t.Parallel()
	objects, err := render(t, "{apiVersion: v1, kind: App, metadata: {name: a}, spec: {args: [--token, hunter2], vars: [{key: PASSWORD, value: hunter3}]}}")
	check(t, err)
	if shown := fmt.Sprint(newChange(objects[0], object{}, object{}).entry("web", false)); strings.Contains(shown, "hunter") || !strings.Contains(shown, "PASSWORD") {
		t.Error(shown)
	}
}

func TestAnErrorInALogLineIsReported(t *testing.T) {
	t.Parallel()
	got := withoutNoise(`E0102 09:54:32.1 12 memcache.go:265] retrying
E0102 09:54:32.2 12 run.go:72] "command failed" err="unknown field \"resourcez\""
`)
	if got != "unknown field \"resourcez\"\n" {
		t.Errorf("got %q", got)
	}
}

func TestHelmHooks(t *testing.T) {
	t.Parallel()
	const job = "{apiVersion: batch/v1, kind: Job, metadata: {name: a, annotations: {helm.sh/hook: '%s'}}}"
	for _, hook := range []string{"pre-delete", "post-rollback,post-delete", "test", "test-success"} {
		_, err := render(t, fmt.Sprintf(job, hook))
		wantError(t, err, "a.yaml:1: Job.batch/a is a Helm "+hook+" hook")
	}
	_, err := render(t, fmt.Sprintf(job, "pre-upgrade,pre-rollback"))
	check(t, err)
}
