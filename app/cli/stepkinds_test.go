//go:build e2e || soak

package cli

import (
	"path/filepath"
	"slices"
	"testing"
)

func TestANewKindRunsThroughEveryCommand(t *testing.T) {
	t.Parallel()
	eachCommand(t, map[string]string{
		"a.txt": "a", "b.txt": "b",
		"net/main.tf":        "terraform {\n backend \"local\" {}\n}\noutput \"id\" { value = \"-net\" }\n",
		"chant.config.json":  `{"lexicons": ["terraform"], "terraform": {"roots": {"net": {"dir": "net", "backendConfig": {"path": "TARGETS/state/net.tfstate", "workspace_dir": "TARGETS/pulls/net"}}}}}`,
		"net.component.yaml": component("net", "", "{kind: terraform-apply, root: net}"),
		"app.component.yaml": component("app", "",
			"{kind: file-put, stack: a, source: a.txt, value: {stackOutput: {stack: net, name: id}}}",
			`{kind: file-put, stack: b, source: b.txt, value: "@P1.outputs.content"}`),
	}, func(w *workspace, command, instance string) {
		state := filepath.Join(w.targets, map[string]string{"": "state", "pr-7/": "pulls"}[instance])
		w.write(filepath.Join(state, "README"), "")
		flags := "--progress-json --writable " + state
		w.runApproving(Done, command, flags)
		w.has(instance+"b", "ba-net")
		if got := w.phaseEvents("app"); !slices.Equal(got, []string{"P1 ok", "P2 ok"}) {
			w.t.Errorf("phases of app: %q", got)
		}
		if instance != "" {
			w.expect(Done, w.run(command, flags+" --destroy"))
			w.has(instance+"a", "")
			w.has(instance+"b", "")
		}
	})
}

func TestAChangedInputSelectsItsStep(t *testing.T) {
	t.Parallel()
	files := twoComponents()
	files["c.component.yaml"] = component("c", "", "{kind: unheard-of, template: c.json}")
	w := newWorkspace(t, files)
	w.push(map[string]string{"b.txt": "new"})
	w.expect(Done, w.run("fan-out", ""))
	w.has("a", "")
	w.has("b", "new")
	for _, unplannable := range []map[string]string{
		{"c.json": "{}"},
		{"b.component.yaml": component("b", "", "{kind: file-put, value: no inputs}")},
		{"b.component.yaml": component("b", "", "{kind: file-put, source: b.txt, stack: a}")},
	} {
		w.push(unplannable)
		w.expect(Failed, w.run("fan-out", ""))
		w.expect(Failed, call(w, PlanPull, "--base HEAD~ --pr 1 --isolation none"))
	}
	w.has("a", "")
}

func TestAnApprovalIsForAStepsFiles(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, twoComponents())
	w.expect(Refused, w.run("fan-out", "--gate go"))
	w.approve()
	w.push(map[string]string{"b.txt": "unreviewed"})
	w.expect(Refused, w.run("fan-out", "--gate go --base HEAD~2"))
	w.has("b", "")
}
