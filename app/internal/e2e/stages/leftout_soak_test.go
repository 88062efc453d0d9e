//go:build soak

package stages_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

func excludeRoot(e *estate, number int, name string) {
	e.write(number, configFile, configWith(`"exclude": ["roots/`+name+`"], "rules": [`+ruleOfRoots+`]`))
	e.merge(number)
}

func storedStates(e *estate) record.States {
	env, err := repository.EnvOf(e.t.Context(), e.client(), "", "prod")
	e.check(err)
	return env.States
}

func TestAnApplyNamesTheChangesThatALeftOutRootMisses(t *testing.T) {
	t.Parallel()
	overtaken := func(e *estate, root string) {
		e.check(e.approvePull("alice", 1))
		excludeRoot(e, 2, root)
		e.has(0, "1,1,")
		e.merge(1)
	}
	for name, tt := range map[string]struct {
		play          func(*estate)
		state, missed string
	}{
		"a destroy":  {func(e *estate) { e.deleteRoot(1, "b"); overtaken(e, "b") }, "1,1,", "b"},
		"a new root": {func(e *estate) { e.write(1, "roots/n/main.tf", rootWith("n", 1)); overtaken(e, "n") }, "1,1,", "n"},
		"one root of two": {func(e *estate) {
			e.write(1, rootB, rootWith("b", 2), rootC, rootWith("c", 2))
			e.approveAndMerge(1)
			excludeRoot(e, 2, "b")
		}, "1,2,", "b"},
		"another root": {func(e *estate) { e.write(1, rootC, rootWith("c", 2)); overtaken(e, "b") }, "1,2,", ""},
		"a renamed root": {func(e *estate) {
			e.mergeApproved(1, rootB, "b = 1", "b = 2")
			e.deleteRoot(2, "b")
			e.write(2, "roots/bee/main.tf", rootWith("b", 2))
			e.approveAndMerge(2)
		}, "2,1,", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newRuledEstate(t)
			tt.play(e)
			warnings := fmt.Sprint(runview.AllWarnings(e.has(0, tt.state)))
			missed := strings.Join(storedStates(e).Missed[e.forge.pulls[1].MergeCommit], " ")
			if missed != tt.missed || strings.Contains(warnings, "misses the change of #1") != (missed != "") {
				t.Errorf("missed %q, want %q: %s", missed, tt.missed, warnings)
			}
		})
	}
}

func TestALeftOutStateStaysInItsEnvironment(t *testing.T) {
	t.Parallel()
	dev := `{"name": "dev", "gate": "dev", "applyOnMerge": true, "components": ["app", "copy"]}`
	copyToDev := func(e *estate) {
		e.write(3, "roots/copy/main.tf", rootWith("b", 2))
		e.merge(3)
	}
	for name, play := range map[string]func(*estate){
		"until it approves the move, and ends the freeze": func(e *estate) {
			copyToDev(e)
			e.contains(fmt.Sprint(runview.AllWarnings(e.applyIn("dev", report.Nothing))), "its state belongs to environment prod")
			e.open(e.has(3, "1,1,"))
			e.contains(e.has(3, "1,1,").Report.Message, "copy is frozen")
			e.editHolds(func(h *record.Holds) { h.Release([]string{"b"}, record.Frozen) })
			e.has(0, "2,1,")
			e.mergeUnapproved(4, "roots/copy/main.tf", "b = 2", "b = 3")
			e.has(0, "2,1,")
			e.applyIn("dev", report.Refused)
		},
		"until it is abandoned": func(e *estate) {
			e.abandon(2, "b")
			e.merge(2)
			e.has(0, "1,1,")
			copyToDev(e)
			e.applyIn("dev", report.Refused)
		},
		"until it is declared again": func(e *estate) {
			excludeRoot(e, 2, "none")
			e.has(0, "1,1,")
			if left := storedStates(e).Left; len(left) > 0 {
				e.t.Errorf("left: %v", left)
			}
		},
		"also if that is deleted": func(e *estate) {
			e.declare(dev)
			copyToDev(e)
			e.contains(e.applyIn("dev", report.PlanFailed).Report.Message, "keeps the approval rules of environment prod")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEstate(t, "b", "c")
			e.declare(`{"name": "prod", "applyOnMerge": true, "components": ["b", "c"], "approvers": ["github:alice"]}`, dev)
			e.write(100, configFile, configWith(`"rules": [`+ruleOfRoots+`]`), "app.component.json", "", "b.component.json", "", "c.component.json", "", rootB, rootWith("b", 1))
			e.merge(100)
			e.freeze("b")
			e.has(0, "1,1,")
			excludeRoot(e, 1, "b")
			e.has(0, "1,1,")
			e.applyIn("dev", report.Nothing)
			play(e)
		})
	}
}
