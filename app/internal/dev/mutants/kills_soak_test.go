//go:build soak

package mutants

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
)

const samples = "./app/internal/dev/mutants/testdata/killers"

// sampleJudge returns a judge of the sample package, and the switch of each mutant.
func sampleJudge(t *testing.T, all ...mutant) (*judge, []string) {
	t.Helper()
	index := map[string][]function{}
	if err := addFunctions(index, filepath.Join(root, samples, "killers.go")); err != nil {
		t.Fatal(err)
	}
	var mutations []mutation
	for _, m := range all {
		mutations = append(mutations, m.mutateIn(t, index))
	}
	code := writeOverlay(t, mutations)
	return &judge{t: t, overlay: code.file}, code.switches
}

func TestWhatCountsAsAKill(t *testing.T) {
	t.Parallel()
	const variable, wrongSum, sameSum = 0, 1, 2
	j, switches := sampleJudge(t,
		mutant{function: "mutated", old: "false", new: "true"},
		mutant{function: "sum", old: "+= n", new: "-= n"},
		mutant{function: "sum", old: "+= n", new: "-= -n"},
	)
	for _, c := range []struct {
		run, killer string
		on          int
		err         error
	}{
		{run: "TestNotices", on: variable, killer: "TestNotices/a_case_(b)"},
		{run: "TestSteps", on: variable, killer: "TestSteps"},
		{run: "TestSum", on: wrongSum, killer: "TestSum"},
		{run: "TestSum", on: sameSum, err: errSurvives},
		{run: "TestNotices", on: wrongSum, err: errSurvives},
		{run: "TestNotices/another", on: variable, err: errSurvives},
		{run: "TestSetUp/case", on: variable, err: errNoTest},
		{run: "TestCrashes", on: variable, err: errNoTest},
		{run: "TestAlwaysFails", on: variable, err: errAlways},
		{run: "TestFailsOnce", on: variable, err: errFlaky},
	} {
		t.Run(c.run, func(t *testing.T) {
			t.Parallel()
			killer, err := j.killer(mutant{killers: samples, run: c.run}, switches[c.on], t.TempDir())
			if !errors.Is(err, c.err) || err == nil && killer != samples+" "+c.killer {
				t.Errorf("got %q, %v; want %q, %v", killer, err, c.killer, c.err)
			}
		})
	}
}

func TestAMutantThatDoesNotCompileNamesItsLine(t *testing.T) {
	t.Parallel()
	m := mutant{function: "sum", old: "+= n", new: "+= missing(n)", killers: samples}
	j, switches := sampleJudge(t, m)
	_, err := j.killer(m, switches[0], t.TempDir())
	if !errors.Is(err, errNoBuild) || !strings.Contains(err.Error(), "killers.go:9:") {
		t.Errorf("got %v; want a build error in line 9", err)
	}
}
