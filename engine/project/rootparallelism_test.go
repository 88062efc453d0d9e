package project

import "testing"

func TestParallelismIsReadAndPlansNothing(t *testing.T) {
	t.Parallel()
	at := func(fields string) Project {
		c := config(t, `{"terraform":{"roots":{"net":{"dir":"net"`+fields+`}}}}`)
		return Project{Config: c, Roots: c.Terraform.Roots}
	}
	limited := at(`,"parallelism":3`)
	if got := limited.Roots["net"].Parallelism; got != 3 {
		t.Errorf("it is %d", got)
	}
	if changed := limited.RootsChangedSince(at("")); len(changed) > 0 {
		t.Errorf("it changes %v", changed)
	}
}
