package note

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

// oneRoot is a plan of one root with the given entries.
func oneRoot(t *testing.T, entries ...changeset.Entry) Input {
	t.Helper()
	in := estate(t)
	r := &in.Report
	r.Members, r.Groups, r.RunsCode, r.Selection.Waves = r.Members[3:], nil, nil, [][]string{{"net"}}
	r.ChangeSet = &changeset.Document{Members: r.ChangeSet.Members[3:], Entries: entries}
	return in
}

func updates(resources, attributes int) (entries []changeset.Entry) {
	for i := range resources {
		e := changeset.Entry{Member: "net", Address: fmt.Sprintf("t.r%d", i), Action: changeset.Update}
		for j := range attributes {
			e.Attributes = append(e.Attributes, changeset.Attribute{Path: fmt.Sprintf("a%d", j), Before: str(fmt.Sprint("old", i)), After: str("new")})
		}
		entries = append(entries, e)
	}
	return entries
}

func TestSmallPlanOfOneRoot(t *testing.T) {
	t.Parallel()
	golden(t, "plan-one-root", Render(oneRoot(t, estate(t).Report.ChangeSet.Entries[4:6]...), 65_536))
}

func TestHowMuchIsUnfolded(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		resources, attributes int
		names, values         bool
	}{{24, 2, true, true}, {25, 2, true, false}, {30, 0, true, false}, {31, 1, false, false}} {
		got := Render(oneRoot(t, updates(tt.resources, tt.attributes)...), 65_536)
		open, _, _ := strings.Cut(got, "<details>")
		last := fmt.Sprintf("~ t.r%d", tt.resources-1)
		if strings.Contains(open, last) != tt.names || strings.Contains(open, `"new"`) != tt.values || strings.Contains(open, "| root |") == tt.names {
			t.Errorf("%+v: unfolded is\n%s", tt, open)
		}
		if n := strings.Count(got, `: "new"`); n != tt.resources*tt.attributes || strings.Count(got, last) != 1 {
			t.Errorf("%+v: %d values are shown, or a resource is not listed once:\n%s", tt, n, got)
		}
	}
}

func TestAMemberWithoutAChangeKeepsTheTable(t *testing.T) {
	t.Parallel()
	in := oneRoot(t, updates(1, 1)...)
	in.Report.Members = append(in.Report.Members, report.Member{Member: "dns", Component: "dns", PlanDigest: new(digestOf(t, "ee")), Status: report.MemberPlanned})
	if got := Render(in, 65_536); !strings.Contains(got, "\n| `dns` | 0 | 0 | 0 | 0 |\n") || strings.Contains(got, "wave") {
		t.Errorf("want a table without waves and remarks:\n%s", got)
	}
}

func TestMaskingOneResourceDoesNotHideTheNext(t *testing.T) {
	t.Parallel()
	entries := updates(2, 1)
	entries[0].Attributes[0].Path = "-----BEGIN RSA PRIVATE KEY-----"
	entries[1].Attributes[0].After = str("visible")
	if got := Render(oneRoot(t, entries...), 65_536); !strings.Contains(got, `"visible"`) {
		t.Errorf("the second resource is hidden:\n%s", got)
	}
}

func TestUndoneDriftIsMarkedAndCounted(t *testing.T) {
	t.Parallel()
	in := planned(t, `{"resource_drift":[
		{"address":"logs.audit","change":{"actions":["update"],"before":{"days":14},"after":{"days":365}}},
		{"address":"topic.old","change":{"actions":["delete"],"before":{"name":"old"}}}],
	"resource_changes":[
		{"address":"logs.audit","change":{"actions":["update"],"before":{"name":"audit","days":365},"after":{"name":"audit","days":14}}},
		{"address":"topic.old","change":{"actions":["create"],"after":{"name":"old"}}},
		{"address":"topic.new","change":{"actions":["create"],"after":{"name":"new"}}}]}`)
	in.LogURL = "https://chant.example/logs/1"
	golden(t, "plan-undoes-drift", Render(in, 65_536))
	if file, err := in.Report.JSON(); err != nil || strings.Contains(string(file), `"resources"`) {
		t.Errorf("the report file has unchanged values: %v\n%s", err, file)
	}
}

func TestManyIdenticalChangesAreUnfolded(t *testing.T) {
	t.Parallel()
	entries := updates(60, 1)
	for i := range entries {
		entries[i].Attributes = entries[0].Attributes
	}
	got := Render(oneRoot(t, entries...), 65_536)
	if strings.Count(got, `"new"`) != 1 || strings.Count(got, "in t.r") != 60 || strings.Contains(got, "<details>") {
		t.Error(got)
	}
}
