package project

import (
	"fmt"
	"regexp"
	"testing"
)

func TestParseGate(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]GateName{
		"ship":                    {Base: "ship", Parent: "ship"},
		"app.go":                  {Base: "app.go", Parent: "app.go"},
		"new-wave-apps":           {Base: "new-wave-apps", Parent: "new-wave-apps"},
		"ship-wave-2":             {Base: "ship", Parent: "ship", Suffix: WaveSuffix, Number: 2},
		"ship-drift-3-round-2":    {Base: "ship", Parent: "ship-drift-3", Suffix: RoundSuffix, Number: 2, Drift: 3},
		RootGate("ship", "a-b"):   {Base: "ship", Parent: "ship", Suffix: RootSuffix},
		HotfixGate("ship", "a/b"): {Base: "ship", Parent: "ship", Suffix: HotfixSuffix},
	} {
		if got := ParseGate(name); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

// Ledgers store gate names, so each must mean what it meant to the releases, which used these patterns.
func TestGateNamesMeanWhatTheyDidInReleases(t *testing.T) {
	t.Parallel()
	const subject = `-[A-Za-z0-9_]+\.[0-9a-f]{6}`
	var (
		base   = regexp.MustCompile(`^(.+?)(?:-(?:round|wave|drift)-[1-9][0-9]*|-(?:root|hotfix)` + subject + `)+$`)
		drift  = regexp.MustCompile(`.-drift-([1-9][0-9]{0,8})(?:-(?:round|wave)-[1-9][0-9]*)*$`)
		round  = regexp.MustCompile(`^ship-round-([2-9]|[1-9][0-9]+)$`)
		root   = regexp.MustCompile(`^ship-(?:root|hotfix)` + subject + `$`)
		hotfix = regexp.MustCompile(`-hotfix` + subject + `$`)
	)
	group := func(pattern *regexp.Regexp, name, otherwise string) string {
		if match := pattern.FindStringSubmatch(name); match != nil {
			return match[1]
		}
		return otherwise
	}
	parts := []string{"", "ship", "a.b", "-", "-round-1", "-round-2", "-round-02", "-wave-3", "-wave-", "-drift-4", "-drift-1234567890", "-root-a.0123ab", "-root-a", "-hotfix-a_b.0123ab"}
	names := []string{""}
	for range 4 {
		var longer []string
		for _, name := range names {
			for _, part := range parts {
				longer = append(longer, name+part)
			}
		}
		names = longer
	}
	for _, name := range names {
		got := fmt.Sprintln(BaseGate(name), DriftOf(name), RoundOf("ship", name), IsRootGate("ship", name), IsHotfixGate(name))
		want := fmt.Sprintln(group(base, name, name), group(drift, name, "0"), group(round, name, "0"), root.MatchString(name), hotfix.MatchString(name))
		if got != want {
			t.Fatalf("%q: got %q, want %q", name, got, want)
		}
	}
}
