package reconcile

import (
	"testing"
)

func TestWhatRemainsOfAnEdit(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		edit Edit
		want bool
	}{
		"reverted":                              {Edit{"v = 1", "v = 2", "v = 1"}, false},
		"overwritten":                           {Edit{"v = 1", "v = 2", "v = 3"}, false},
		"reverted beside another change":        {Edit{"resource a", "resource a\nresource b", "resource a\nresource c"}, false},
		"a removal restored":                    {Edit{"a = 1\nb = 1", "a = 1", "a = 2\nb = 1"}, false},
		"partly reverted":                       {Edit{"a = 1\nb = 1", "a = 2\nb = 2", "a = 1\nb = 2"}, true},
		"reformatted":                           {Edit{"a=1\nb=2", "a=2\nb=2", "a = 2\nb = 2"}, true},
		"a list extended again":                 {Edit{"l = [a]", "l = [a, b]", "l = [\na,\nb,\nc]"}, true},
		"a list shortened again":                {Edit{"l = [a, b, c]", "l = [a, b]", "l = [a]"}, true},
		"another key of the line":               {Edit{"m = {a = 1, b = 1}", "m = {a = 2, b = 1}", "m = {a = 2, b = 2}"}, true},
		"a removal beside an overwritten value": {Edit{"a = 1\nb = 1", "a = 2", "a = 3"}, true},
		"only the order":                        {Edit{"a\nb", "b\na", "b\na\nc"}, true},
	} {
		if got := c.edit.Remains(); got != c.want {
			t.Errorf("%s: Remains() = %v", name, got)
		}
	}
	e := Edit{After: "resource a\nv = 1"}
	if !e.MovedTo(Edit{After: "x = 1", Later: e.After}) || e.MovedTo(Edit{Later: "resource b\nv = 1"}) || e.MovedTo(Edit{After: e.After, Later: e.After}) {
		t.Error("only a file that gained the lines has them")
	}
}
