package changelog

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
)

// changesOf reads changes such as "1 create a", "2 move b<a" and "3 replace a failed destroyed". The first word is the time.
func changesOf(text string) (all []ResourceChange) {
	for line := range strings.SplitSeq(text, ", ") {
		if line == "" {
			continue
		}
		words := append(strings.Fields(line), "", "")
		c := ResourceChange{Timestamp: words[0]}
		c.Action = words[1]
		c.Address, c.From, _ = strings.Cut(words[2], "<")
		c.Address, c.Deposed, _ = strings.Cut(c.Address, "/")
		c.Result = record.Result{Outcome: record.Outcome(words[3]), Partly: record.Partly(words[4])}
		if c.Outcome == "" {
			c.Outcome = record.OutcomeApplied
		}
		all = append(all, c)
	}
	return all
}

func TestList(t *testing.T) {
	t.Parallel()
	exact := func(at string, addresses ...string) ResourcePlan {
		return ResourcePlan{At: at, Addresses: addresses, Exact: true}
	}
	loose := func(at string, addresses ...string) ResourcePlan { return ResourcePlan{At: at, Addresses: addresses} }
	// In want, "a@2" was last changed at 2, and "?" marks one that may not exist.
	for name, tt := range map[string]struct {
		plans         []ResourcePlan
		changes, want string
		count         int
		complete      bool
	}{
		"nothing is known":               {},
		"an empty root":                  {plans: []ResourcePlan{exact("1")}, complete: true},
		"only a history":                 {changes: "1 create b, 1 create a, 2 update a", want: "a@2 b@1"},
		"the count confirms the history": {changes: "1 create a, 2 import b", count: 2, want: "a@1 b@2", complete: true},
		"the count contradicts the plan": {plans: []ResourcePlan{exact("1", "a")}, count: 2, want: "a"},
		"adopted resources":              {plans: []ResourcePlan{exact("1", "a", "b")}, changes: "1 update b, 1 create c", want: "a b@1 c@1", complete: true},
		"destroyed and forgotten":        {plans: []ResourcePlan{exact("1", "a", "b", "c")}, changes: "1 delete a, 2 forget b", want: "c", complete: true},
		"created again":                  {changes: "1 create a, 2 delete a, 3 create a", want: "a@3"},
		"removed by hand":                {plans: []ResourcePlan{exact("2", "a")}, changes: "1 create a, 1 create b", want: "a@1", complete: true},
		"imported by hand":               {plans: []ResourcePlan{exact("3", "a")}, changes: "1 create a, 2 forget a", want: "a", complete: true},
		"the newest exact plan counts":   {plans: []ResourcePlan{exact("1", "a"), loose("3", "c"), exact("2", "b")}, want: "b", complete: true},
		"a loose plan is corrected":      {plans: []ResourcePlan{loose("9", "a", "b", "c")}, changes: "1 delete a, 2 move d<b", want: "c d@2"},
		"a move in the plan's run":       {plans: []ResourcePlan{exact("2", "b")}, changes: "1 create a, 2 move b<a", want: "b@2", complete: true},
		"a move after the plan":          {plans: []ResourcePlan{exact("1", "a")}, changes: "2 move b<a, 2 create a", want: "a@2 b@2", complete: true},
		"an unfinished move":             {changes: "1 create a, 2 move b<a unknown", want: "a@2? b@2?"},
		"a deposed object":               {changes: "1 create a, 2 delete a/00ff", want: "a@1"},
		"changes that did not start":     {changes: "1 create a, 2 delete a not-started, 2 create b not-started", want: "a@1"},
		"failed changes":                 {changes: "1 create a failed, 1 update b failed, 1 delete c unknown, 1 replace d failed", want: "a@1? b@1 c@1? d@1?"},
		"halves of replacements":         {changes: "1 create a, 2 replace a failed destroyed, 2 replace b failed created, 2 create c failed tainted", want: "b@2 c@2"},
		"a later plan ends the doubt":    {plans: []ResourcePlan{exact("2", "a")}, changes: "1 create a failed, 1 create b failed", want: "a@1", complete: true},
		"a data source":                  {changes: "1 update data.a.b"},
	} {
		all, complete := ManagedResources(ResourceFacts{Plans: tt.plans, Changes: changesOf(tt.changes), Count: tt.count})
		var got []string
		for _, r := range all {
			text := r.Address
			if r.Last != nil {
				text += "@" + r.Last.Timestamp
			}
			if r.Unsure {
				text += "?"
			}
			got = append(got, text)
		}
		if strings.Join(got, " ") != tt.want || complete != tt.complete {
			t.Errorf("%s: got %q, complete %t; want %q, %t", name, got, complete, tt.want, tt.complete)
		}
	}
}

func TestPlanOf(t *testing.T) {
	t.Parallel()
	doc := &changeset.Document{
		Members: []changeset.Member{
			{Member: "net", Lexicon: "terraform", Status: changeset.Planned},
			{Member: "stack", Lexicon: "aws", Status: changeset.Planned},
			{Member: "failed", Status: changeset.Failed},
			{Member: "preview", Status: changeset.Planned, Provisional: true},
			{Member: "deferred", Status: changeset.Planned, Holes: []changeset.Hole{{Address: "a.b"}}},
		},
		Entries: []changeset.Entry{
			{Member: "net", Address: "a.same", Action: changeset.NoOp},
			{Member: "net", Address: "module.data.a.old", Action: changeset.Delete},
			{Member: "net", Address: "a.new", Action: changeset.Create},
			{Member: "net", Address: "a.imported", Action: changeset.NoOp, Importing: true},
			{Member: "net", Address: "a.deposed", Action: changeset.Delete, Deposed: "00ff"},
			{Member: "net", Address: `module.m["x.y"].data.a.b`, Action: changeset.NoOp},
			{Member: "net", Address: "ephemeral.a.b", Action: changeset.NoOp},
			{Member: "stack", Address: "Bucket", Action: changeset.Update},
		},
	}
	for _, tt := range []struct {
		root    string
		applied bool
		want    ResourcePlan
	}{
		{"net", true, ResourcePlan{At: "1", Addresses: []string{"a.same", "module.data.a.old"}, Exact: true}},
		{"net", false, ResourcePlan{At: "1", Addresses: []string{"a.same", "module.data.a.old"}}},
		{"stack", true, ResourcePlan{At: "1", Addresses: []string{"Bucket"}}},
		{"failed", true, ResourcePlan{}},
		{"preview", true, ResourcePlan{}},
		{"deferred", true, ResourcePlan{}},
		{"absent", true, ResourcePlan{}},
	} {
		got, found := ResourcePlanOf(doc, tt.root, "1", tt.applied)
		if diff := cmp.Diff(tt.want, got); diff != "" || found != (tt.want.At != "") {
			t.Errorf("%s: found %t (-want +got):\n%s", tt.root, found, diff)
		}
	}
}
