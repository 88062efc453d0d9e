package terraform

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
)

func TestDetailsHaveNoSensitiveValue(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change string
		shown  bool // whether the text "plain" must be shown
	}{
		"a nested leaf":    {`"before":{"x":[{"a":"hunter1"}]},"after":{"x":[{"a":"hunter2","b":"plain"}]},"after_sensitive":{"x":[{"a":true}]}`, true},
		"no longer marked": {`"before":{"x":{"a":"hunter1"}},"after":{"x":{"a":"hunter2","b":"plain"}},"before_sensitive":{"x":{"a":true}}`, true},
		"moved and marked": {`"before":{"x":["hunter1"]},"after":{"x":["plain","hunter1"]},"after_sensitive":{"x":[false,true]}`, true},
		"a new shape":      {`"before":{"x":"hunter1"},"after":{"x":{"a":"hunter2","b":"plain"}},"after_sensitive":{"x":{"a":true}}`, true},
		"keys": {`"before":{"x":{}},"after":{"x":{"m":{"hunter1":1},"b":"plain"}},"after_unknown":{"x":{"m":{"hunter2":true}}},` +
			`"after_sensitive":{"x":{"m":true}},"replace_paths":[["x","m","hunter1"]]`, true},
		"an element of a set": {`"before":{"x":[]},"after":{"x":[{"a":"hunter1","b":"plain"}]},"after_sensitive":{"x":[{"a":true}]},"replace_paths":[["x",{"a":"hunter1"}]]`, true},
		"an unmarked secret":  {`"after":{"x":{"a":"hunter1","b":"hunter-unmarked","c":"plain"}},"after_sensitive":{"x":{"a":true}}`, false},
		"a whole resource":    {`"before":{"name":"hunter1"},"after":{"name":"hunter1","x":["plain"]},"after_sensitive":true`, false},
		"a marked name":       {`"before":{"name":"hunter1","host":"plain"},"before_sensitive":{"name":true}`, true},
		"a copy in a name":    {`"before":{"name":"a-hunter1","pin":"hunter1","host":"plain"},"before_sensitive":{"pin":true}`, true},
		"any other string":    {`"before":{"id":"a:hunter1","endpoint":"hunter1","host":"plain"}`, true},
	} {
		for _, action := range []string{"update", "delete", "read"} {
			plan := planFrom(t, `{"resource_changes":[{"address":"a.b","change":{"actions":["`+action+`"],`+c.change+`}}]}`)
			plan = HideWhere(plan, func(v digest.Value) bool { return strings.Contains(v.String(), "unmarked") })
			got, _ := json.Marshal(DetailsOf(plan, nil))
			if strings.Contains(string(got), "hunter") || action == "update" && strings.Contains(string(got), "plain") != c.shown {
				t.Errorf("%s, %s: %s", name, action, got)
			}
			if got, _ = json.Marshal(DetailsOf(Hide(plan), nil)); strings.Contains(string(got), "plain") {
				t.Errorf("%s, %s, in a root that reads a secret: %s", name, action, got)
			}
		}
	}
}
