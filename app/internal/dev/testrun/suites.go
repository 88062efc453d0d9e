package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

var (
	// integration packages start git, Terraform or a server in most tests. They run in e2e.
	integration = regexp.MustCompile(`/(app|app/cli|app/usecase|app/internal/e2e/\w+|cmd/chant|engine/drivers/terraform)$`)
	// unraced packages spend their time in other processes or on one goroutine.
	unraced = regexp.MustCompile(`/(app/demo|app/internal/(dev/bench|dev/mutants|rules/rootstate))$`)
	// scenarios run every host in the test's own process, so they find its data races.
	scenarios = regexp.MustCompile(`/app/internal/e2e/scenarios$`)
	// hosts are raced with their own tests only in the soak.
	hosts = regexp.MustCompile(`/(app|app/cli|app/usecase)$`)
	// matrices repeat their cases on more hosts and forges in the soak.
	matrices = regexp.MustCompile(`/app/internal/e2e/(conformance|gitea|scenarios|soundness)$`)
	// approvals have the rules of approvals and the executor.
	approvals = regexp.MustCompile(`/(app/usecase|app/internal/e2e/scenarios|engine/(cover|gate))$`)
	judge     = regexp.MustCompile(`/app/internal/e2e/histories$`)
	mutants   = regexp.MustCompile(`/app/internal/dev/mutants$`)
	driver    = regexp.MustCompile(`/engine/drivers/terraform$`)
)

// longScenarios spend their time on long histories, so they are raced only in the soak.
var longScenarios = []string{"TestEnvironmentsChange", "TestFastForwardAfterAnUpdate", "TestRewrittenHistory"}

// tofuDifferences are the driver's tests of what OpenTofu does differently from Terraform.
var tofuDifferences = []string{
	"TestPlanApplyAndReadBack",
	"TestEphemeralVariablesArePassedAgain",
	"TestStoredVariableBehavesAsItsWarningSays",
	"TestAStateThatItsBackendDoesNotTakeIsKept",
	"TestAKeptStateThatIsEncryptedIsNotTakenForOneWithoutResources",
	"TestAStateThatIsPrintedIsShownToNobody",
	"TestOnlyALockThatSomebodyHoldsIsSaidToBeHeld",
	"TestAGroupCarriesAValueWithinOneApply",
	"TestAGroupWhoseToolIsKilledGivesBackWhatItWroteAndSaysThatItMayBeLess",
	"TestWhyAMemberIsPlannedOutsideItsGroup",
	"TestProviderIsFetchedOnceAndCheckedAgainstEveryLockFile",
	"TestTheProxyReportsACrashAndRepeatsNoApply",
	"TestNewWorkspacesArePlannedWithoutWriting",
	"TestACloudBlockAppliesLocallyOrIsRefused",
	"TestANewRootPlansWithReadOnlyCredentials",
	"TestTextPlanRendersWithoutItsCheckout",
}

// suites say which runs of go test each make target consists of.
var suites = map[string]func(packages) []goTest{
	"test": fast,
	"race": func(all packages) []goTest {
		return []goTest{raced(goTest{packages: quick(all).without(unraced)})}
	},
	"e2e":          endToEnd,
	"histories":    histories,
	"soak-matrix":  soakMatrix,
	"soak-random":  soakRandom,
	"soak-fuzz":    soakFuzz,
	"soak-mutants": soakMutants,
	"soak": func(all packages) []goTest {
		return slices.Concat(soakMatrix(all), soakRandom(all), soakFuzz(all), soakMutants(all))
	},
}

func plan(ctx context.Context, suite string, patterns []string) ([]goTest, error) {
	runs, ok := suites[suite]
	if !ok {
		return nil, fmt.Errorf("unknown suite %q; the Makefile has the names", suite)
	}
	all, err := list(ctx, patterns)
	return runs(all), err
}

func quick(all packages) packages {
	return all.without(integration).where(func(p goPackage) bool { return len(p.tests[""]) > 0 })
}

func fast(all packages) []goTest {
	all = quick(all)
	return goTest{packages: all}.racing(all.without(unraced))
}

// endToEnd runs what fast does not: the integration packages, and elsewhere the tests with the e2e tag.
func endToEnd(all packages) []goTest {
	var names []string
	tagged := all.where(func(p goPackage) bool { return len(p.tests["e2e"]) > 0 || integration.MatchString(p.path) })
	for _, p := range tagged {
		if names = append(names, p.tests["e2e"]...); integration.MatchString(p.path) {
			names = append(names, p.tests[""]...)
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(longScenarios, name) })
	run := goTest{flags: []string{"-tags=e2e", only(names)}, packages: tagged}
	long := goTest{flags: []string{"-tags=e2e", only(longScenarios)}, packages: tagged.matching(scenarios)}
	return append(run.racing(tagged.matching(scenarios)), long, withTofu(all, only(tofuDifferences)))
}

func histories(all packages) []goTest {
	return []goTest{
		soaking(goTest{flags: []string{"-tags=e2e"}, packages: all.matching(approvals)}),
		soaking(goTest{flags: []string{"-tags=e2e,soak"}, packages: all.matching(judge)}),
	}
}

func soakMatrix(all packages) []goTest {
	return []goTest{
		soaking(goTest{flags: []string{"-tags=e2e,soak"}, packages: all.matching(matrices)}),
		raced(goTest{packages: all.matching(hosts)}),
		raced(goTest{flags: []string{only(longScenarios)}, packages: all.matching(scenarios)}),
		withTofu(all),
		withNewestTerraform(all),
	}
}

func soakRandom(all packages) []goTest {
	random := all.without(matrices).without(mutants).where(func(p goPackage) bool { return p.random || len(p.tests["soak"]) > 0 })
	return []goTest{soaking(goTest{env: []string{"RAPID_CHECKS=1000"}, flags: []string{"-tags=soak"}, packages: random})}
}

// soakFuzz runs each fuzz target by itself, as go test requires.
func soakFuzz(all packages) (runs []goTest) {
	for _, p := range all {
		for _, name := range p.tests[""] {
			if strings.HasPrefix(name, "Fuzz") {
				flags := []string{"-run=^$", "-fuzz=^" + name + "$", "-fuzztime=" + cmp.Or(os.Getenv("FUZZTIME"), "30s"), "-fuzzminimizetime=20x"}
				runs = append(runs, goTest{flags: flags, packages: packages{p}})
			}
		}
	}
	return runs
}

func soakMutants(all packages) []goTest {
	return []goTest{soaking(goTest{flags: []string{"-tags=soak"}, packages: all.matching(mutants)})}
}

func soaking(g goTest) goTest {
	g.env, g.flags = append(g.env, "TEST_SOAK=1"), append(g.flags, "-timeout=3h")
	return g
}

// withTofu repeats the driver's tests with OpenTofu, unless that is the default planner already.
func withTofu(all packages, flags ...string) goTest {
	if _, err := exec.LookPath("terraform"); err != nil {
		return goTest{}
	}
	return goTest{env: []string{"TEST_PLANNER=tofu"}, flags: append(flags, "-tags=e2e"), packages: all.matching(driver)}
}

// withNewestTerraform repeats the driver's tests with the newest Terraform of conda-forge.
func withNewestTerraform(all packages) goTest {
	return goTest{env: []string{"TEST_PLANNER=" + testenv.TerraformPath("newest")}, flags: []string{"-tags=e2e"}, packages: all.matching(driver)}
}

func only(tests []string) string { return "-run=^(" + strings.Join(tests, "|") + ")$" }

// racing runs some of the packages under the race detector if RACE=1.
func (g goTest) racing(some packages) []goTest {
	if os.Getenv("RACE") != "1" {
		return []goTest{g}
	}
	rest := g
	rest.packages = g.packages.where(func(p goPackage) bool { return !slices.Contains(some.paths(), p.path) })
	g.packages = some
	return []goTest{raced(g), rest}
}

func raced(g goTest) goTest {
	// SQLite's translated C keeps its data outside Go's heap, where the detector sees nothing,
	// and runs four times slower if instrumented. Its Go driver stays instrumented.
	const off = "-race=false -d=checkptr=0"
	g.env = slices.Concat(g.env, []string{"CGO_ENABLED=1"})
	g.flags = slices.Concat(g.flags, []string{"-race", "-gcflags=modernc.org/sqlite/lib=" + off, "-gcflags=modernc.org/libc/...=" + off})
	return g
}
