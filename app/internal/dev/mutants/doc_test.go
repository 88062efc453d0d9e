// Package mutants breaks one safety rule at a time and expects a test to fail. The compiler
// reads all mutants from an overlay, so the tree is not changed, and the linker turns one on.
//
// A mutant dies if a test that it names fails twice with it and passes without it.
// make e2e checks that each mutant still finds its code, and make soak-mutants runs them.
// These variables select mutants, and can be combined:
//
//	MUTANTS_IN='engine/gate app'  those whose code is in or below these paths
//	MUTANTS_SINCE=COMMIT          those whose package, or that of their tests, has changed
//	MUTANTS_PART=2/4              the second of four parts
package mutants
