//go:build soak

package histories

import "testing"

func TestMoreHistoriesThatFoundFaults(t *testing.T) {
	t.Parallel()
	playSeeds(t, map[string]uint64{
		"replacement applied as destroy":     20,
		"another object destroyed":           18,
		"known part of an unknown value":     142,
		"another output value":               108,
		"moved module":                       67,
		"revocation during an apply":         52,
		"cancelled apply resumed":            51,
		"round that nobody can approve":      65,
		"merge before the first recording":   1798271841,
		"roots that are approved separately": 26,
		"root held by its reader's merge":    31,
		"approval voided by another root":    50,
		"revert lost after a run":            221,
		"freeze ended with a wider one":      179,
		"failure in dev skipped":             182,
		"root destroyed before its reader":   188,
		"own change approved with a rename":  230,
		"approver added without an approval": 263,
		"drift held by a frozen root":        656,
		"root held by another root's author": 1798618677,
		"another's rename in a plan":         1798679975,
		"trial disabled before the merge":    1798679897,
		"failed check renamed":               5138,
		"approval of a failed check":         5048,
	})
}

func TestAHistoryWithOwnersAndDenials(t *testing.T) {
	t.Parallel()
	newSuite(t).try(t, 154)
}
