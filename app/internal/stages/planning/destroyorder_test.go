package planning

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

func TestDestroysOutOfOrder(t *testing.T) {
	t.Parallel()
	deletes := []changeset.Entry{{Address: "a.x", Action: changeset.Delete}}
	replaces := []changeset.Entry{{Address: "a.y", Action: changeset.Replace}}
	net := func(group string, destroys []changeset.Entry) destroyer {
		return destroyer{name: "net", component: "net", group: group, destroys: destroys}
	}
	app := func(group string, destroys []changeset.Entry) destroyer {
		return destroyer{name: "app", component: "app", group: group, destroys: destroys, unplanned: destroys == nil, upstream: []string{"mid", "net"}}
	}
	for name, c := range map[string]struct {
		all  []destroyer
		want string
	}{
		"both destroy":           {[]destroyer{net("", deletes), app("", replaces)}, "root net destroys a.x before its dependent app destroys a.y. "},
		"in one group":           {[]destroyer{net("g1", deletes), app("g1", deletes)}, ""},
		"in two groups":          {[]destroyer{net("g1", replaces), app("g2", deletes)}, "root net destroys a.y before its dependent app destroys a.x. "},
		"unplanned":              {[]destroyer{net("", deletes), app("", nil)}, "root net destroys a.x before its dependent app is planned, which may destroy something too. "},
		"unplanned, replacement": {[]destroyer{net("", replaces), app("", nil)}, ""},
		"unrelated":              {[]destroyer{net("", deletes), {name: "dns", component: "dns", destroys: deletes}}, ""},
		"a later step":           {[]destroyer{net("", deletes), {name: "dns", component: "net", step: 1, destroys: deletes}}, "root net destroys a.x before its dependent dns destroys a.x. "},
	} {
		if got := strings.TrimSuffix(strings.Join(destroysOutOfOrder(c.all), "\n"), report.DestroyOrderAdvice); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
