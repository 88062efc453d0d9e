package reconcile

import "testing"

func TestApplyIsDue(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		apply Apply
		want  bool
	}{
		"a new commit":                          {Apply{Unapplied: true}, true},
		"an applied commit, on request":         {Apply{Requested: true}, false},
		"an interrupted run":                    {Apply{Unapplied: true, Last: Interrupted}, true},
		"the job died before it wrote its mark": {Apply{Unapplied: true, Started: true}, false},
		"a new approval":                        {Apply{Unapplied: true, Last: Stopped, Changed: true}, true},
		"an approval that a job has seen":       {Apply{Unapplied: true, Last: Stopped}, false},
		"a new request":                         {Apply{Unapplied: true, Last: Stopped, Started: true, Requested: true}, true},
	} {
		if got := c.apply.Due(); got != c.want {
			t.Errorf("%s: due is %t", name, got)
		}
	}
}
