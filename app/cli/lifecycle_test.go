//go:build e2e || soak

package cli

import (
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestLifecyclePlan(t *testing.T) {
	t.Parallel()
	files := twoComponents()
	files["c.component.yaml"] = component("c", "", "{kind: file-put, source: a.txt, value: {stackOutput: {stack: a, name: content}}}")
	files["net.component.yaml"], files["net/main.tf"] = component("net", "", "{kind: terraform-apply, root: net, dir: net}"), "# no backend, so it cannot be planned\n"
	w := newWorkspace(t, files)
	w.write(filepath.Join(w.targets, "a"), "old")
	w.write(filepath.Join(w.targets, "b"), "b")
	flags := " --isolation none --terraform " + testenv.Planner(t)
	w.expect(Done, call(w, LifecyclePlan, "prod --json"+flags))
	const seen = `"evidence": {"declared": true, "inSnapshot": false, "live": true, "observed": true}, "ownership": "unknown", "lexicon": "file", "type": "file"`
	got, _ := digest.Decode([]byte(w.stdout))
	want, err := digest.Decode([]byte(`{"env": "prod", "entries": [
		{"name": "a/file/a", "action": "update", ` + seen + `, "deltas": [{"path": "content", "oldValue": "old", "newValue": "a"}]},
		{"name": "b/file/b", "action": "noop", ` + seen + `},
		{"name": "c/a.content", "action": "unobserved", "type": "input", "lexicon": "file", "unobservedReason": "inputs from a; re-checked on apply",
		 "evidence": {"declared": true, "inSnapshot": false, "live": false, "observed": false}, "ownership": "unknown"}]}`))
	if err != nil || !got.Equal(want) {
		t.Errorf("got %s, want %s (%v)", got, want, err)
	}
	w.has("a", "old")
	w.expect(Misused, call(w, LifecyclePlan, "typo"+flags))
	w.push(map[string]string{"b.component.yaml": component("b", "", "{kind: file-put, source: missing}")})
	if w.expect(Failed, call(w, LifecyclePlan, "prod --json"+flags)); w.stdout != "" {
		t.Errorf("a partial plan was printed: %s", w.stdout)
	}
}
