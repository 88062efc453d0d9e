//go:build soak

package mutants

import (
	"errors"
	"testing"
)

func TestWhatCountsAsAKill(t *testing.T) {
	t.Parallel()
	const pkg, broken = "./app/internal/dev/mutants/testdata/killers", "package killers\n\nconst mutated = true\n"
	j := &judge{t: t}
	for _, c := range []struct {
		run, text, killer string
		err               error
	}{
		{run: "TestNotices", text: broken, killer: "TestNotices/a_case_(b)"},
		{run: "TestSteps", text: broken, killer: "TestSteps"},
		{run: "TestNotices/another", text: broken, err: errSurvives},
		{run: "TestNotices", text: broken + "var _ int = mutated\n", err: errNoBuild},
		{run: "TestSetUp/case", text: broken, err: errNoTest},
		{run: "TestCrashes", text: broken, err: errNoTest},
		{run: "TestAlwaysFails", text: broken, err: errAlways},
		{run: "TestFailsOnce", text: broken, err: errFlaky},
	} {
		t.Run(c.run, func(t *testing.T) {
			t.Parallel()
			killer, err := j.killer(mutant{killers: pkg, run: c.run}, overlay(t, "testdata/killers/killers.go", c.text))
			if !errors.Is(err, c.err) || err == nil && killer != pkg+" "+c.killer {
				t.Errorf("got %q, %v; want %q, %v", killer, err, c.killer, c.err)
			}
		})
	}
}
