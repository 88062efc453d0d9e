package project

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// UndeclaredGate is an entry of identity.gates that guards nothing.
type UndeclaredGate struct {
	Problem
	// Misspelt reports that the name resembles an environment or a declared gate, which was probably meant to require
	// signatures and does not.
	Misspelt bool
}

// UndeclaredGates returns the entries of identity.gates that name neither an environment's gate nor one of others.
// ParseDeclaration accepts them, because old commits must still parse.
func (d *Declaration) UndeclaredGates(others []string) (all []UndeclaredGate) {
	if d.Identity == nil {
		return nil
	}
	envs := d.Envs("")
	for _, name := range slices.Sorted(maps.Keys(d.Identity.Gates)) {
		declared := slices.ContainsFunc(envs, func(e Env) bool { return e.owns(name) }) ||
			slices.ContainsFunc(others, func(gate string) bool { return sameGate(gate, name) })
		if declared || d.Identity.Gates[name].CommandLine {
			continue
		}
		next := "correct or remove it"
		meant := meantGate(BaseGate(name), envs, others)
		if meant != "" {
			next = fmt.Sprintf("write a declared gate, such as %q", meant)
		}
		all = append(all, UndeclaredGate{Misspelt: meant != "", Problem: Problem{
			Code: CodeInvalid, File: d.File, Field: "identity.gates." + name,
			Message: "no environment, component or valid Op declares this gate, so it requires no signature",
			Next:    next + `, or set "commandLine": true in it if --gate or --wave-gate names it`,
		}})
	}
	return all
}

// meantGate returns the gate that a name was probably meant for, or "".
func meantGate(name string, envs []Env, others []string) string {
	gateOf := map[string]string{}
	for _, gate := range others {
		gateOf[gate] = gate
	}
	for _, e := range envs {
		for _, similar := range []string{e.Name, DefaultGate + "-" + e.Name, e.Gate} {
			gateOf[similar] = e.Gate
		}
		gateOf[e.WaveGate] = e.WaveGate
	}
	if similar := closest(name, slices.Collect(maps.Keys(gateOf))); similar != "" {
		return gateOf[similar]
	}
	if strings.HasPrefix(strings.ToLower(name), DefaultGate) {
		return envs[0].Gate
	}
	return ""
}
