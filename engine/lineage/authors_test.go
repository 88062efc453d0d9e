package lineage_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lineage/lineagetest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// failedRun is a run at c1 with one change of #1, to app.x.
func failedRun(action string, outcome record.Outcome, partly record.Partly) []record.Changes {
	c := record.ResourceChange{Address: "x", Action: action, Pulls: []int{1}, Result: record.Result{Outcome: outcome, Partly: partly}}
	return []record.Changes{{Commit: "c1", Roots: []record.RootChanges{{Root: "app", Outcome: record.OutcomeFailed, Resources: []record.ResourceChange{c}}}}}
}

func TestAuthors(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		merges []string
		want   string
	}{
		"inherited through a dependency": {[]string{"app: app.x=1", "net: net.dns=1 app.x=1"}, "c1"},
		"inherited in the same root":     {[]string{"app: app.x=1", "app: app.x=1 app.y=1"}, "c1"},
		"changed again, then inherited":  {[]string{"app: app.x=1", "app: app.x=2", "net: app.x=2"}, "c2 c1"},
		"changed through an output":      {[]string{"app: app.y=1", "net: app.x=1 app.y=1"}, "c2"},
		"reverted, then made again":      {[]string{"app: app.x=1", "app:", "app: app.x=1"}, "c3"},
		"changed again, then restored":   {[]string{"app: app.x=1", "app: app.x=2", "app: app.x=1"}, "c3 c1"},
		"a sensitive value, inherited":   {[]string{"app: app.x=?", "net: app.x=?"}, "c1"},
		"a sensitive value, edited":      {[]string{"app: app.x=?", "app: app.x=?"}, "c2 c1"},
		"in no plan":                     {[]string{"net: net.dns=1"}, "c1"},
	} {
		var got []string
		for _, m := range lineage.Authors(lineagetest.History(tt.merges...), lineage.Part{Root: "app", Name: "x"}) {
			got = append(got, m.Commit)
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestAMergeWithoutAListSharesItsRoots(t *testing.T) {
	t.Parallel()
	r := lineagetest.History("app: app.x=1")
	r.Merges[0].Own = nil
	own, others := lineage.Plan{Doc: lineagetest.Document("app.x=1 net.dns=1"), Changed: []string{"net"}, Base: r}.Split()
	if !slices.Equal(slices.Collect(maps.Keys(own)), []string{"net"}) || !others.HasRoot("app") {
		t.Errorf("own %v, others %v", own, others)
	}
	if _, listed := lineage.Pulls(r, lineage.Part{Root: "app", Name: "x"}); listed {
		t.Error("its change counts as listed")
	}
}

func TestTheRestOfAPartialApplyIsInherited(t *testing.T) {
	t.Parallel()
	entry := func(action changeset.Action, value string) changeset.Entry {
		after, _ := digest.Decode([]byte(value))
		return changeset.Entry{Member: "app", Address: "x", Action: action, Attributes: []changeset.Attribute{{Path: "input", After: after, Unknown: value == ""}}}
	}
	const create, replace = changeset.Create, changeset.Replace
	failed := failedRun("create", record.OutcomeFailed, "")
	known, _ := digest.Decode([]byte("[443, null]"))
	unknown, _ := digest.Decode([]byte("[false, true]"))
	evidence := &terraform.Evidence{Resources: []terraform.ResourceEvidence{{Address: "x", Values: []terraform.ValueEvidence{{Path: "input", After: known, Unknown: unknown}}}}}
	for name, tt := range map[string]struct {
		then, now changeset.Entry
		runs      []record.Changes
		want      string
	}{
		"a value has become known": {entry(create, ""), entry(create, "[443, 7]"), failed, "inherited"},
		"its known part is edited": {entry(create, ""), entry(create, "[22, 7]"), failed, "shared"},
		"nothing has started":      {entry(create, ""), entry(create, "[443, 7]"), nil, "shared"},
		"tainted":                  {entry(create, "1"), entry(replace, "1"), failed, "inherited"},
		"half replaced":            {entry(replace, "1"), entry(create, "1"), failed, "inherited"},
		"another value":            {entry(create, "1"), entry(create, "2"), failed, "shared"},
		"removed":                  {entry(create, "1"), entry(changeset.Delete, "1"), failed, "own"},
		"edited after it applied":  {entry(create, "1"), entry(changeset.Update, "2"), failedRun("create", record.OutcomeApplied, ""), "own"},
	} {
		approved := cover.Side{Doc: &changeset.Document{Entries: []changeset.Entry{tt.then}}}
		if tt.then.Attributes[0].Unknown {
			approved.Evidence = map[string]*terraform.Evidence{"app": evidence}
		}
		own, others := lineage.Plan{
			Doc: &changeset.Document{Entries: []changeset.Entry{tt.now}}, Changed: []string{"app"}, Base: lineagetest.History("app: app.x=0"),
			Runs: tt.runs, Approved: map[string]cover.Side{"c1": approved},
		}.Split()
		got := "own"
		if others.Has(tt.now) && len(own) == 0 {
			got = "inherited"
		} else if len(others.Sharing()) > 0 {
			got = "shared"
		}
		if got != tt.want {
			t.Errorf("%s: got %s", name, got)
		}
	}
}

func TestADestroyIsNotFromAnEarlierUpdate(t *testing.T) {
	t.Parallel()
	r := lineagetest.History("app: app.x=1", "app: app.x=2")
	r.Merges[0].Own.Set("app", "x", "delete 2")
	if pulls, _ := lineage.Pulls(r, lineage.Part{Root: "app", Name: "x"}); !slices.Equal(pulls, []int{2}) {
		t.Errorf("the destroy is credited to %v", pulls)
	}
}

func TestOnlyTheRevertDestroysATaintedObject(t *testing.T) {
	t.Parallel()
	r := lineagetest.History("app: app.x=1", "app: app.x=2")
	r.Merges[1].Own.Set("app", "x", "create 1")
	r.Merges[0].Own.Set("app", "x", "delete 2")
	if pulls, _ := lineage.Pulls(r, lineage.Part{Root: "app", Name: "x"}); !slices.Equal(pulls, []int{2}) {
		t.Errorf("the destroy is credited to %v", pulls)
	}
	r.Merges = r.Merges[1:]
	doc := &changeset.Document{Entries: []changeset.Entry{{Member: "app", Address: "x", Action: changeset.Delete}}}
	if _, others := (lineage.Plan{Doc: doc, Changed: []string{"app"}, Base: r}).Split(); len(others) > 0 {
		t.Errorf("the revert shares it: %v", others)
	}
}

func commitsOf(merges []record.Merge) string {
	var commits []string
	for _, m := range merges {
		commits = append(commits, m.Commit)
	}
	return strings.Join(commits, " ")
}

func TestAReadersChangeIsFromTheMergeThatChangedTheOutput(t *testing.T) {
	t.Parallel()
	r := lineagetest.History("net: net.dns=1")
	r.Merges[0].Readers = []string{"app"}
	doc := lineagetest.Document("app.x=1 app.y=1")
	x, y := doc.Entries[0], doc.Entries[1]
	waiting := map[string][]changeset.Entry{"c1": {x}}

	own, others := lineage.Plan{Doc: doc, Changed: []string{"app"}, Base: r, Waiting: waiting}.Split()
	if got := commitsOf(others[report.PartOf(x)]); got != "c1" || others.Has(y) || len(own["app"]) != 1 {
		t.Errorf("x is from %q, and the next pull request has %v", got, own)
	}
	if _, others := (lineage.Plan{Doc: lineagetest.Document("app.x=2"), Changed: []string{"app"}, Base: r, Waiting: waiting}).Split(); others.Has(x) {
		t.Error("another value than the one that waits is inherited")
	}

	r.Commits = []string{"c2", "c1"}
	r.Merges = slices.Insert(r.Merges, 0, record.Merge{Commit: "c2", PR: new(2), Changed: []string{"app"}, Own: own})
	r.Ahead = map[string]string{"net": "c1"}
	for part, want := range map[lineage.Part]string{report.PartOf(x): "c1", report.PartOf(y): "c2"} {
		if got := commitsOf(lineage.Authors(r, part)); got != want {
			t.Errorf("in the apply, %s is from %q, want %s", part.Name, got, want)
		}
	}
	r.Ahead["app"] = "c1"
	if causes := lineage.Causes(r, "app"); len(causes) > 0 {
		t.Errorf("after the reader has applied: %s", commitsOf(causes))
	}
}

func TestADeposedObjectIsFromTheMergeThatReplacedIt(t *testing.T) {
	t.Parallel()
	deposed := changeset.Entry{Member: "app", Address: "x", Deposed: "00ff", Action: changeset.Delete}
	for effect, want := range map[string]string{"replace 1": "c1", "update 1": ""} {
		r := lineagetest.History("app: app.x=1")
		r.Merges[0].Own.Set("app", "x", effect)
		own, others := lineage.Plan{Doc: &changeset.Document{Entries: []changeset.Entry{deposed}}, Changed: []string{"app"}, Base: r}.Split()
		if got := commitsOf(others[report.PartOf(deposed)]); got != want || (len(own) == 0) != (want != "") {
			t.Errorf("after %q: from %q, own %v", effect, got, own)
		}
	}
}

func TestAFixSharesTheChangeThatFailed(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		later   string
		outcome record.Outcome
		want    []int
	}{
		"it only edits the root":         {"app: app.x=1", record.OutcomeFailed, []int{2}},
		"it has a change of its own":     {"app: app.x=1 app.y=1", record.OutcomeFailed, nil},
		"it edits another root":          {"net: app.x=1", record.OutcomeFailed, nil},
		"the change had not yet started": {"app: app.x=1", record.OutcomeNotStarted, nil},
	} {
		got := lineage.Fixes(lineagetest.History("app: app.x=1", tt.later), failedRun("update", tt.outcome, ""), lineage.Part{Root: "app", Name: "x"})
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}
