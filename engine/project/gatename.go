package project

import (
	"regexp"
	"strconv"
	"strings"
)

// GateSuffix is the kind of a suffix that chant adds to the name of a declared gate.
type GateSuffix string

// The suffixes of RoundGate, WaveGate, DriftGate, RootGate and HotfixGate.
const (
	RoundSuffix  GateSuffix = "round"
	WaveSuffix   GateSuffix = "wave"
	DriftSuffix  GateSuffix = "drift"
	RootSuffix   GateSuffix = "root"
	HotfixSuffix GateSuffix = "hotfix"
)

// GateName is a parsed gate name. For example, "ship-drift-3-round-2" has the Base "ship", the Parent
// "ship-drift-3", the Number 2 and the Drift 3.
type GateName struct {
	// Base is the name without any suffix, and Parent is the name without the last one.
	Base, Parent string
	// Suffix is the kind of the last suffix, or "". Number is the number in it, or 0.
	Suffix GateSuffix
	Number int
	// Drift is the number of the drift correction that the gate belongs to, or 0.
	Drift int
}

var gateSuffix = regexp.MustCompile(`^-(?:(round|wave|drift)-([1-9][0-9]*)|(root|hotfix)-[A-Za-z0-9_]+\.[0-9a-f]{6})$`)

// maxDriftDigits distinguishes the number of a drift correction from a timestamp in a name that a user chose.
const maxDriftDigits = 9

// ParseGate splits the name of a gate. Every text is valid, because users choose the base.
func ParseGate(name string) GateName {
	// A suffix has two hyphens. Matching from there keeps the time linear for a name with many suffixes.
	last := max(0, strings.LastIndexByte(name, '-'))
	start := max(0, strings.LastIndexByte(name[:last], '-'))
	match := gateSuffix.FindStringSubmatch(name[start:])
	if match == nil {
		return GateName{Base: name, Parent: name}
	}
	parsed := GateName{Base: name, Parent: strings.TrimSuffix(name, match[0]), Suffix: GateSuffix(match[1] + match[3])}
	digits := match[2]
	if number, err := strconv.Atoi(digits); err == nil {
		parsed.Number = number
	}
	if parsed.Parent == "" {
		return parsed
	}
	parent := ParseGate(parsed.Parent)
	parsed.Base = parent.Base
	switch {
	case parsed.Suffix == RoundSuffix, parsed.Suffix == WaveSuffix:
		parsed.Drift = parent.Drift
	case parsed.Suffix == DriftSuffix && len(digits) <= maxDriftDigits:
		parsed.Drift = parsed.Number
	}
	return parsed
}

// RoundOf returns the number in the name of a round of gate, or 0 for another name.
func RoundOf(gate, name string) int {
	parsed := ParseGate(name)
	if parsed.Suffix != RoundSuffix || parsed.Parent != gate || parsed.Number < 2 {
		return 0
	}
	return parsed.Number
}

// DriftOf returns the number of the drift correction that a gate belongs to, or 0.
func DriftOf(gate string) int { return ParseGate(gate).Drift }

// IsHotfixGate reports whether a name is that of a HotfixGate.
func IsHotfixGate(name string) bool { return ParseGate(name).Suffix == HotfixSuffix }

// IsRootGate reports whether name is a RootGate of gate.
func IsRootGate(gate, name string) bool {
	parsed := ParseGate(name)
	return parsed.Parent == gate && (parsed.Suffix == RootSuffix || parsed.Suffix == HotfixSuffix)
}

// BaseGate returns a gate's name without the suffixes of rounds, waves, roots and drift corrections.
func BaseGate(gate string) string { return ParseGate(gate).Base }
