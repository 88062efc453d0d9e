// Package killers has one test for each way in which a mutant's tests can fail.
package killers

const mutated = false
