//go:build soak

package mutants

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

var (
	errSurvives = errors.New("no test noticed")
	errNoBuild  = errors.New("the tests do not build")
	errNoTest   = errors.New("the run failed, but no named test did")
	errAlways   = errors.New("it also fails without the mutant")
	errFlaky    = errors.New("it failed only once with the mutant")
)

// judge decides whether mutants die. They share its builds and runs without a mutant.
type judge struct {
	t         *testing.T
	overlay   string
	compiling sync.Mutex // two go commands would compile the same packages twice
	builds    memo[binary]
	runs      memo[result]
}

// killer returns a test that the mutant names, that fails twice with the mutant, and that passes
// without it. A failed build, a hang or a crash outside a test is no kill.
func (j *judge) killer(m mutant, on, dir string) (string, error) {
	for pkg := range strings.FieldsSeq(m.killers) {
		unchanged, err := j.unchanged(pkg)
		if err != nil {
			return "", err
		}
		mutated, err := build(j.t.Context(), pkg, j.overlay, on, dir)
		if err != nil {
			return "", err
		}
		first := mutated.run(j.t.Context(), m.run)
		if first.err == nil {
			continue
		}
		test, err := j.confirm(m, unchanged, mutated, first)
		return pkg + " " + test, err
	}
	return "", errSurvives
}

func (j *judge) unchanged(pkg string) (binary, error) {
	return j.builds.get(pkg, func() (binary, error) {
		j.compiling.Lock()
		defer j.compiling.Unlock()
		return build(j.t.Context(), pkg, j.overlay, "", j.t.TempDir())
	})
}

var rapidSeed = regexp.MustCompile(`-rapid\.seed=\d+`)

func (j *judge) confirm(m mutant, unchanged, mutated binary, first result) (string, error) {
	named := len(strings.Split(m.run, "/"))
	// A subtest ends before its parent, so this is the narrowest test that failed.
	i := slices.IndexFunc(first.failed, func(test string) bool { return len(strings.Split(test, "/")) >= named })
	if i < 0 {
		return "", fmt.Errorf("%w: %w\n%s", errNoTest, first.err, first.output[""])
	}
	seed := rapidSeed.FindAllString(string(first.output[first.failed[i]]), 1)
	// A subtest that needs its siblings can only run with its parent.
	for path := strings.Split(first.failed[i], "/"); ; path = path[:len(path)-1] {
		test, only := strings.Join(path, "/"), exactly(path)
		control, _ := j.runs.get(fmt.Sprint(unchanged.file, test, seed), func() (result, error) {
			return unchanged.run(j.t.Context(), only, seed...), nil
		})
		switch {
		case slices.Contains(control.passed, test):
			if !slices.Contains(mutated.run(j.t.Context(), only, seed...).failed, test) {
				return "", fmt.Errorf("%s: %w\n%s", test, errFlaky, first.output[first.failed[i]])
			}
			return test, nil
		case len(path) == named:
			return "", fmt.Errorf("%s: %w\n%s", test, errAlways, control.output[""])
		}
	}
}

// exactly returns the value of -run for one test or subtest.
func exactly(path []string) string {
	parts := make([]string, len(path))
	for i, name := range path {
		parts[i] = "^" + regexp.QuoteMeta(name) + "$"
	}
	return strings.Join(parts, "/")
}

// memo computes the value of each key once.
type memo[T binary | result] struct{ values sync.Map }

func (m *memo[T]) get(key string, compute func() (T, error)) (T, error) {
	once, _ := m.values.LoadOrStore(key, sync.OnceValues(compute))
	return once.(func() (T, error))()
}
