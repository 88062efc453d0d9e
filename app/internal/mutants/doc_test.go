// Package mutants breaks one safety rule at a time and expects a test to fail. The compiler
// reads the broken file from an overlay, so the tree is not changed.
//
// make e2e checks that each mutant still finds its code, and make soak runs them.
package mutants
