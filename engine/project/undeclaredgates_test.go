package project

import (
	"fmt"
	"testing"
)

func TestUndeclaredGates(t *testing.T) {
	t.Parallel()
	// Each value lists the Misspelt field of the entries that UndeclaredGates returns.
	for entry, want := range map[string]string{
		`"ship": {}`:                       "[]",
		`"waves-wave-2": {}`:               "[]",
		`"migrate": {}`:                    "[]",
		`"release": {"commandLine": true}`: "[]",
		`"release": {}`:                    "[false]",
		`"Ship": {}`:                       "[true]",
		`"wavse": {}`:                      "[true]",
		`"migarte": {}`:                    "[true]",
		`"prod": {}`:                       "[true]",
		`"pr-apply": {}`:                   "[true]",
		`"pr-apply-production": {}`:        "[true]",
	} {
		d := declare(t, with(`"minReader":"0.108.0"`, `"identity":{"gates":{`+entry+`}}`, bot(`{"name":"prod","gate":"ship","waveGate":"waves"}`)))
		var got []bool
		for _, gate := range d.UndeclaredGates([]string{"migrate"}) {
			got = append(got, gate.Misspelt)
		}
		if fmt.Sprint(got) != want {
			t.Errorf("%s: got %v, want %s", entry, got, want)
		}
	}
}
