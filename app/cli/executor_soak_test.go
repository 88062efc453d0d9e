//go:build soak

package cli

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/report"
)

func TestARoundIsNotAppliedWhileItWaitsAtAGate(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, map[string]string{"a.txt": "a", "a.component.yaml": component("a", "",
		"{kind: file-put, source: a.txt}", "{kind: gate, gate: go}", `{kind: file-put, stack: b, source: a.txt, value: "@P1.outputs.content"}`),
	})
	for _, want := range []string{"", "round 2 waiting,", "round 2 not-started,component a waiting,", "round 2 applied,component a applied,"} {
		code, got := w.run("apply", "--json --resume-key env:KEY --resume .chant/record"), ""
		var r report.Report
		err := json.Unmarshal([]byte(w.stdout), &r)
		gateName, plan := r.Gate, r.Digest
		for _, round := range r.Rounds {
			got, gateName, plan = got+round.Name()+" "+string(round.Status)+",", round.Gate, round.Digest
		}
		if err != nil || got != want || r.Resumed != nil {
			t.Fatalf("rounds %q, want %q; resumed %v, error %v", got, want, r.Resumed, err)
		}
		if code == Refused {
			w.expect(Done, call(w, Approve, fmt.Sprintf("%s %s --plan %s --approver github:alice", r.Op, gateName, plan)))
		}
	}
	w.has("b", "aa")
}

func TestAPromoteGateOpensWhileAnotherMemberIsAHole(t *testing.T) {
	t.Parallel()
	files := twoComponents()
	files["a.component.yaml"] = component("a", "", "{kind: gate, gate: go}", "{kind: file-put, source: a.txt}")
	files["b.component.yaml"] = component("b", "", "{kind: file-put, source: b.txt, value: {stackOutput: {stack: a, name: content}}}")
	w := newWorkspace(t, files)
	if gates := w.runApproving(Done, "promote", ""); !slices.Equal(gates, []string{"go", "go-round-2"}) {
		t.Errorf("approved %q", gates)
	}
	w.has("b", "ba")
}
