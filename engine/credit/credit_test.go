package credit

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

// first is by ann, and bob has approved it. It creates x in app.
var first = record.Merge{
	PR: new(1), Op: "pr-1", Authors: []string{"ann"}, MergedBy: "max", Changed: []string{"app"},
	Approval: record.Approval{ApprovedBy: []string{"bob"}}, Own: record.OwnChanges{"app": {"x": "create 1"}},
}

// approvals parses "pr-1 bob, green-1 cat dan".
func approvals(text string) (all []record.UsedApproval) {
	for one := range strings.SplitSeq(text, ",") {
		if words := strings.Fields(one); len(words) > 0 {
			all = append(all, record.UsedApproval{Op: words[0], By: words[1:]})
		}
	}
	return all
}

func describe(all Approvals) string {
	var places []string
	for _, a := range all {
		places = append(places, strings.TrimSpace(a.Op+" "+strings.Join(a.By, " ")))
	}
	return strings.Join(places, ", ")
}

func TestWhoseApprovalAllowedAChange(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		used, action   string
		stands, shared bool
		want           string
	}{
		"its own":                               {"pr-1 bob", "create", true, false, "pr-1 bob"},
		"inherited by a later pull request":     {"pr-2 cat", "create", true, true, "pr-1 bob"},
		"which its author approved":             {"pr-2 ann", "create", true, true, "pr-1 bob"},
		"its own was revoked":                   {"pr-2 cat", "create", false, true, "pr-2 cat"},
		"and its author is one of two":          {"pr-2 ann cat", "create", false, true, "pr-2 cat"},
		"a quorum from two pull requests":       {"pr-1 bob, pr-2 cat", "create", false, true, "pr-1 bob, pr-2 cat"},
		"a quorum with one at the gate":         {"pr-1 bob, green-1 cat", "create", false, false, "pr-1 bob, green-1 cat"},
		"only a fix showed the replacement":     {"pr-2 cat", "replace", true, true, "pr-2 cat"},
		"and its author approved that fix":      {"pr-2 ann", "replace", true, true, "pr-1 bob, pr-2 ann"},
		"approved again at the gate":            {"green-1 cat", "create", true, false, "green-1 cat"},
		"by its author":                         {"green-1 ann", "create", true, false, "pr-1 bob, green-1 ann"},
		"by its author, for another merge":      {"green-2 ann", "create", true, true, "pr-1 bob"},
		"only by its author":                    {"green-1 ann", "create", false, false, "green-1 ann"},
		"a hotfix":                              {"pr-1 bob, green-1 cat", "create", true, false, "pr-1 bob, green-1 cat"},
		"a hotfix under a later pull request's": {"pr-2 dan, green-2 cat", "create", true, true, "pr-1 bob, green-2 cat"},
	} {
		c := record.ResourceChange{Address: "x", Action: tt.action, Pulls: []int{1}}
		root := record.RootChanges{Root: "app", Approvals: approvals(tt.used), Resources: []record.ResourceChange{c}}
		if tt.stands {
			root.StillApproved = []int{1}
		}
		if tt.shared {
			root.Resources = append(root.Resources, record.ResourceChange{Address: "y", Pulls: []int{2}})
		}
		if got := describe(OfChange(first, root, c).Approvals); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
		c.Approvers = ApproversOf(ByPull([]record.Merge{first}), root, c)
		if got := describe(OfChange(first, root, c).Approvals); got != tt.want {
			t.Errorf("%s, as stored with %v: got %q, want %q", name, c.Approvers, got, tt.want)
		}
	}
}

func TestARecordOfAnEarlierReleaseHasOnlyNames(t *testing.T) {
	t.Parallel()
	for under, want := range map[string]string{
		"pr-2 bob ann": "pr-1 bob", "pr-2 bob cat": "pr-1 bob", "pr-2 ann cat": "pr-2 cat", "pr-2": "pr-1 bob",
		"pr-1 bob cat": "pr-1 bob, cat", "green-1 cat": "green-1 cat",
	} {
		old := approvals(under)[0]
		c := record.ResourceChange{Address: "x", Action: "create", Pulls: []int{1}, Approvers: old.By}
		if got := describe(OfChange(first, record.RootChanges{Root: "app", Op: old.Op}, c).Approvals); got != want {
			t.Errorf("under %q: got %q, want %q", under, got, want)
		}
	}
}

func minute(n int) time.Time { return time.Date(2026, 1, 2, 3, n, 0, 0, time.UTC) }

// ran is a run that starts at a minute and ends at the next.
func ran(start int, root string, outcome record.Outcome, used string, pulls ...int) record.Changes {
	r := record.RootChanges{Root: root, Outcome: outcome, Approvals: approvals(used), EndedAt: gate.Timestamp(minute(start + 1))}
	if len(pulls) > 0 {
		r.Resources = []record.ResourceChange{{Address: "x", Action: "create", Pulls: pulls}}
	}
	return record.Changes{Timestamp: gate.Timestamp(minute(start)), Roots: []record.RootChanges{r}}
}

func TestWhatHasBecomeOfEachRoot(t *testing.T) {
	t.Parallel()
	const applied, failed = record.OutcomeApplied, record.OutcomeFailed
	m := first
	m.Changed = []string{"app", "net"}
	m.Feeds = []string{"dns"}
	m.Own = record.OwnChanges{"app": {"x": "create 1"}, "dns": {"x": "create 1"}}
	f := Facts{Merge: m, Later: []record.Merge{{Changed: []string{"net"}}}, Runs: []record.Changes{
		ran(0, "net", applied, "pr-1 bob"), ran(2, "app", failed, "pr-1 bob", 1), ran(4, "app", applied, "green-1 cat", 1),
		ran(6, "app", applied, "pr-2 dan", 2), ran(8, "net", applied, "pr-2 dan"),
	}}
	for finished, reader := range map[bool]string{false: "dns not run []", true: "dns superseded []"} {
		f.Finished = finished
		all := OfMerge(f)
		var got []string
		for _, c := range all {
			got = append(got, fmt.Sprint(c.Root, " ", c.Fate, " ", c.Approvals.Names()))
		}
		if want := []string{"net applied [bob]", "app applied [bob cat]", reader}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if at := all.AppliedAt(); !at.Equal(minute(5)) || all.Of("app").MergedBy != "max" {
			t.Errorf("it applied at %s, want the end of its last run; %+v", at, all.Of("app"))
		}
	}
}

func TestTheActsSinceAMerge(t *testing.T) {
	t.Parallel()
	all := OfMerge(Facts{Merge: first, Runs: []record.Changes{
		ran(4, "app", record.OutcomeFailed, "green-1 cat", 1), ran(6, "app", record.OutcomeApplied, "green-1 cat", 1),
	}})
	freezes := []record.FreezeAct{
		{At: minute(0), By: "before"}, {At: minute(2), By: "eve", Ends: true}, {At: minute(2), By: "elsewhere", Members: []string{"db"}},
	}
	at := gate.Timestamp(minute(3))
	lines := []gate.Record{
		{Op: "green-1", ResolvedBy: "cat", Timestamp: at}, {Op: "green-1", ResolvedBy: "unused", Timestamp: at},
		{Op: "green-1", ResolvedBy: "cat", Waives: "f", Timestamp: gate.Timestamp(minute(2))},
		{Op: "pr-1", RevokedBy: "before", Timestamp: gate.Timestamp(minute(0))}, {Op: "pr-1", RevokedBy: "dan", Timestamp: gate.Timestamp(minute(5))},
	}
	want := []Act{{minute(2), Unfrozen, "eve"}, {minute(3), Approved, "cat"}, {minute(5), Revoked, "dan"}, {minute(6), Retried, ""}}
	if got := all.Acts(minute(1), freezes, lines); !slices.Equal(got, want) || !slices.Equal(all.LaterOps(), []string{"green-1"}) {
		t.Errorf("got %v at %v, want %v", got, all.LaterOps(), want)
	}
}

func TestAReaderOfTwoMergesMayHaveChangedForOne(t *testing.T) {
	t.Parallel()
	m := first
	m.Readers = []string{"dns"}
	for want, pulls := range map[bool][]int{false: {1}, true: {1, 2}} {
		all := OfMerge(Facts{Merge: m, Runs: []record.Changes{ran(0, "app", record.OutcomeApplied, "", pulls...), ran(2, "dns", record.OutcomeApplied, "", pulls...)}})
		if all.Of("dns").Unsure != want || all.Of("app").Unsure {
			t.Errorf("from %v: got %+v", pulls, all)
		}
	}
}
