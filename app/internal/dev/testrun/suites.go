package main

import (
	"cmp"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// suites say which runs of go test each make target consists of.
var suites = map[string]func(levels, packages) []goTest{
	"test":         levels.fast,
	"race":         levels.race,
	"smoke":        levels.short,
	"e2e":          levels.endToEnd,
	"e2e-moved":    levels.leftOut,
	"histories":    levels.approvalHistories,
	"soak-matrix":  levels.soakMatrix,
	"soak-random":  levels.soakRandom,
	"soak-fuzz":    levels.soakFuzz,
	"soak-mutants": levels.soakMutants,
	"soak": func(l levels, all packages) []goTest {
		return slices.Concat(l.soakMatrix(all), l.soakRandom(all), l.soakFuzz(all), l.soakMutants(all))
	},
}

func unit(all packages) packages {
	return all.without(integration).where(func(p goPackage) bool { return len(p.tests[""]) > 0 })
}

func needsRace(p goPackage) bool { return p.concurrent && !p.in(unraced) }

func racing() bool { return os.Getenv("RACE") == "1" }

func (l levels) fast(all packages) []goTest {
	if !racing() {
		return []goTest{{packages: unit(all)}}
	}
	return append(l.race(all), goTest{packages: unit(all).where(func(p goPackage) bool { return !needsRace(p) })})
}

func (levels) race(all packages) []goTest {
	return []goTest{raced(goTest{packages: unit(all).where(needsRace)})}
}

func tagged(all packages) goTest { return goTest{flags: []string{"-tags=e2e"}, packages: all} }

func (l levels) short(all packages) []goTest { return []goTest{tagged(all).only(l.smoke)} }

// endToEnd runs the integration tests that have not moved to the soak.
func (l levels) endToEnd(all packages) []goTest {
	run, skip := l.inCI(all)
	plain := tagged(all).only(run)
	plain.skip = skip
	tofu := withTofu(all).only(l.tofu)
	if !racing() {
		return []goTest{plain, tofu}
	}
	race := raced(tagged(all).only(l.raced))
	race.skip = skip
	plain.skip = union(skip, l.raced)
	return []goTest{plain, race, tofu}
}

func (l levels) leftOut(all packages) []goTest { return []goTest{tagged(all).only(l.moved)} }

func (levels) approvalHistories(all packages) []goTest {
	return []goTest{
		soaking(tagged(all.matching(approvals))),
		soaking(goTest{flags: []string{"-tags=e2e,soak"}, packages: all.matching(judge)}),
	}
}

func (l levels) soakMatrix(all packages) []goTest {
	// The moved cases are named too, so that the run reports one that no longer exists.
	whole := tests{}
	for _, p := range all.matching(matrices) {
		whole[p.name] = slices.Concat(p.integrationTests(), p.tests["soak"])
	}
	return []goTest{
		soaking(goTest{flags: []string{"-tags=e2e,soak"}, packages: all}.only(union(whole, l.moved))),
		raced(goTest{flags: []string{soakTimeout}, packages: all.matching(hosts)}),
		withTofu(all),
		withNewestTerraform(all),
	}
}

func (levels) soakRandom(all packages) []goTest {
	random := all.without(matrices).without(mutants).where(func(p goPackage) bool { return p.random || len(p.tests["soak"]) > 0 })
	return []goTest{soaking(goTest{env: []string{"RAPID_CHECKS=1000"}, flags: []string{"-tags=soak"}, packages: random})}
}

// Fuzzing ends after a number of inputs, because go test sometimes reports the end of a duration as a failure.
const fuzzInputs = "500000x"

// slowFuzzInputs has the targets for which fuzzInputs would take minutes.
var slowFuzzInputs = map[string]string{"FuzzScan": "40000x", "FuzzRootRules": "60000x", "FuzzForeignTextIsInert": "80000x"}

// soakFuzz runs each fuzz target by itself, as go test requires.
func (levels) soakFuzz(all packages) (runs []goTest) {
	for _, p := range all {
		for _, name := range p.tests[""] {
			if strings.HasPrefix(name, "Fuzz") {
				limit := cmp.Or(os.Getenv("FUZZTIME"), slowFuzzInputs[name], fuzzInputs)
				flags := []string{"-run=^$", "-fuzz=^" + name + "$", "-fuzztime=" + limit, "-fuzzminimizetime=20x"}
				runs = append(runs, goTest{flags: flags, packages: packages{p}})
			}
		}
	}
	return runs
}

func (levels) soakMutants(all packages) []goTest {
	return []goTest{soaking(goTest{flags: []string{"-tags=soak"}, packages: all.matching(mutants)})}
}

const soakTimeout = "-timeout=3h"

func soaking(g goTest) goTest {
	g.env = append(g.env, "TEST_SOAK=1")
	g.flags = append(g.flags, soakTimeout)
	return g
}

// withTofu repeats the driver's tests with OpenTofu, unless that is the default planner already.
func withTofu(all packages) goTest {
	if _, err := exec.LookPath("terraform"); err != nil {
		return goTest{}
	}
	return withPlanner(all, "tofu")
}

// withNewestTerraform repeats the driver's tests with the newest Terraform of conda-forge.
func withNewestTerraform(all packages) goTest {
	return withPlanner(all, testenv.TerraformPath("newest"))
}

func withPlanner(all packages, planner string) goTest {
	g := tagged(all.matching(driver))
	g.env = []string{"TEST_PLANNER=" + planner}
	return g
}

func raced(g goTest) goTest {
	// SQLite's translated C keeps its data outside Go's heap, where the detector sees nothing,
	// and runs four times slower if instrumented. Its Go driver stays instrumented.
	const off = "-race=false -d=checkptr=0"
	g.env = slices.Concat(g.env, []string{"CGO_ENABLED=1"})
	g.flags = slices.Concat(g.flags, []string{"-race", "-gcflags=modernc.org/sqlite/lib=" + off, "-gcflags=modernc.org/libc/...=" + off})
	return g
}
