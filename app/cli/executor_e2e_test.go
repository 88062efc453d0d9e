//go:build e2e || soak

package cli

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/kindtest"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

// beforeApply wraps the driver of file-put.
type beforeApply struct {
	kinds.Driver
	hook func(member string)
}

func (b beforeApply) Apply(ctx context.Context, p engine.Planned, sink engine.Sink) (engine.Outcome, error) {
	b.hook(p.Target.Member)
	return b.Driver.Apply(ctx, p, sink)
}

func (w *workspace) onApply(hook func(member string)) {
	w.kind.Open = func(r kinds.Runtime) (kinds.Driver, error) {
		d, err := kindtest.FileKind(w.targets).Open(r)
		return beforeApply{d, hook}, err
	}
}

func TestEveryCommandResumesFromTheRecordThatACrashLeaves(t *testing.T) {
	t.Parallel()
	eachCommand(t, twoComponents(), func(w *workspace, command, instance string) {
		record := filepath.Join(w.targets, "record")
		flags := "--resume-key env:KEY --resume " + record
		var applied []string
		var atCrash []byte
		w.onApply(func(member string) {
			applied = append(applied, member)
			atCrash, _ = os.ReadFile(record)
		})
		w.write(filepath.Join(w.targets, "fail-b"), "")
		w.runApproving(Failed, command, flags)
		w.write(record, string(atCrash))
		os.RemoveAll(filepath.Join(w.targets, "fail-b"))
		w.expect(Done, w.run(command, flags+" --json"))
		w.has(instance+"b", "b")
		var result struct {
			Resumed *report.Resumed `json:"resumed"`
			Release struct {
				Resumed *report.Resumed `json:"resumed"`
			} `json:"release"`
			Results []executor.ComponentResult `json:"results"`
		}
		err := json.Unmarshal([]byte(w.stdout), &result)
		if resumed := result.Resumed != nil || result.Release.Resumed != nil || len(result.Results) == 1; err != nil || !resumed || !slices.Equal(applied, []string{"a", "b", "b"}) {
			w.t.Errorf("applied %q, error %v, result %s", applied, err, w.stdout)
		}
	})
}

func TestEveryCommandExits3WhenATargetMoved(t *testing.T) {
	t.Parallel()
	eachCommand(t, twoComponents(), func(w *workspace, command, instance string) {
		if command == "apply" {
			w.expect(Refused, w.run(command, ""))
			w.approve()
		}
		w.onApply(func(member string) { w.write(filepath.Join(w.targets, instance+member), "by hand") })
		w.expect(Refused, w.run(command, ""))
		w.has(instance+"a", "by hand")
		w.has(instance+"b", "")
	})
}

func TestComponentGatesHoldStepsAndDependents(t *testing.T) {
	t.Parallel()
	files := twoComponents()
	files["a.component.yaml"] = component("a", "", "{kind: gate, gate: before}", "{kind: file-put, source: a.txt}", "{kind: gate, gate: after}")
	someCommands(t, []string{"apply", "promote"}, files, func(w *workspace, command, instance string) {
		gates := map[string][]string{"apply": {"pr-apply", "a.before", "a.after"}, "pr-env": {}}[command]
		if gates == nil {
			gates = []string{"before", "after"}
		}
		flags := "--resume-key env:KEY --resume .chant/record"
		for i, want := range gates {
			w.expect(Refused, w.run(command, flags))
			w.has("a", map[bool]string{true: "a"}[i == len(gates)-1])
			w.has("b", "")
			if got := w.approve(); got != want {
				w.t.Fatalf("waited at %s, want %s", got, want)
			}
		}
		w.expect(Done, w.run(command, flags))
		w.has(instance+"b", "b")
	})
}

func TestAFailureBlocksNoOtherStepOfAParallelPhase(t *testing.T) {
	t.Parallel()
	someCommands(t, []string{"run"}, map[string]string{"a.txt": "a", "a.component.yaml": component("a", "",
		"{phase: Both, parallel: true, steps: [{kind: file-put, stack: one, source: a.txt}, {kind: file-put, stack: two, source: a.txt}]}",
		"{kind: file-put, stack: last, source: a.txt}"),
	}, func(w *workspace, command, instance string) {
		w.write(filepath.Join(w.targets, "fail-one"), "")
		w.runApproving(Failed, command, "--progress-json")
		w.has(instance+"two", "a")
		w.has(instance+"last", "")
		if got := w.phaseEvents("a"); !slices.Equal(got, []string{"Both failed", "P1 failed"}) {
			w.t.Errorf("phases: %q", got)
		}
	})
}
