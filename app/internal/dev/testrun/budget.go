package main

import (
	"errors"
	"fmt"
	"slices"
)

const levelsFile = "app/internal/dev/testrun/levels.go"

// counted returns what counts against maxTests: each test and script in CI, and each kept case of a moved test.
func (l levels) counted(all packages) tests {
	counted := tests{}
	required := union(l.smoke, l.kept)
	for _, p := range all {
		isMoved := func(name string) bool { return within(name, l.moved[p.name]) }
		names := slices.DeleteFunc(slices.Concat(p.integrationTests(), p.scripts), isMoved)
		for _, name := range required[p.name] {
			if isMoved(name) {
				names = append(names, name)
			}
		}
		counted[p.name] = names
	}
	return counted
}

// checkTests fails if the module has more tests in a level than its cap allows.
func (l levels) checkTests(all packages) (err error) {
	if n := l.counted(all).count(); n > l.maxTests {
		err = fmt.Errorf("CI has %d integration tests, and the cap is %d: add %d to moved in %s", n, l.maxTests, n-l.maxTests, levelsFile)
	}
	if n := l.smoke.count(); n > l.maxSmoke {
		err = errors.Join(err, fmt.Errorf("make smoke has %d tests, and the cap is %d: remove %d from smoke in %s", n, l.maxSmoke, n-l.maxSmoke, levelsFile))
	}
	return err
}

// checkCases fails if a package ran more cases than its cap allows. Only a run can count the rows of a table.
func (l levels) checkCases(all packages, r *report) (err error) {
	for _, p := range all {
		limit, capped := l.maxCases[p.name]
		if n := r.cases(p.path); capped && n > limit {
			err = errors.Join(err, fmt.Errorf("./%s ran %d cases, and its cap is %d: add %d to moved in %s", p.name, n, limit, n-limit, levelsFile))
		}
	}
	return err
}
