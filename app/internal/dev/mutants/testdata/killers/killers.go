// Package killers has one test for each way in which a mutant's tests can fail.
package killers

var mutated = false

// sum has each kind of parameter that the overlay must pass on.
func sum(_ string, total int, rest ...int) int {
	for _, n := range rest {
		total += n
	}
	return total
}
