package settle

import "testing"

func TestAnApplyJobStartsOncePerCause(t *testing.T) {
	t.Parallel()
	last := cause{Commit: "a", Approvals: 1, Request: "first"}
	for name, c := range map[string]struct {
		now       cause
		due, want bool
	}{
		"the job died before it wrote its mark": {last, true, false},
		"a new commit":                          {cause{"b", 1, "first"}, true, true},
		"a new approval":                        {cause{"a", 2, "first"}, true, true},
		"an approval that a job has seen":       {cause{"a", 2, "first"}, false, false},
		"a new request":                         {cause{"a", 1, "second"}, false, true},
	} {
		if got := c.now.starts(last, c.due); got != c.want {
			t.Errorf("%s: starts is %t", name, got)
		}
	}
}
