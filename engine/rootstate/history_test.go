package rootstate

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// unrelated is the code of merges that all change something, and undo nothing.
var unrelated = Code{
	Changes: func(record.Merge, string) bool { return true },
	Uses:    func(record.Merge, string) bool { return false },
	Reverts: func(_, _ record.Merge, _ []string) bool { return false },
	Dropped: func(record.Merge, string) Void { return Void{} },
}

// traced is an apply of the root app, whose merges are named by letters. A capital reverts its small letter.
type traced struct {
	Apply
	past Past
}

// newTraced has merges that the root has passed, and merges in the range, each oldest first.
func newTraced(passed, carried string) *traced {
	t := &traced{Apply: Apply{Path: GreenApply, Roots: []string{"app"}, Plans: map[string]Plan{"app": {Runs: true}}, Earlier: Chain{{Name: "dev"}}}}
	t.past.Code = unrelated
	t.past.Code.Reverts = func(later, earlier record.Merge, _ []string) bool {
		return later.Commit[0] != earlier.Commit[0] && strings.EqualFold(later.Commit[:1], earlier.Commit[:1])
	}
	for name := range strings.FieldsSeq(passed + " " + carried) {
		m := record.Merge{Commit: name, Status: "planned", Changed: []string{"app"}}
		t.past.Merges, t.past.Recent = slices.Insert(t.past.Merges, 0, m), append(t.past.Recent, name)
		if slices.Contains(strings.Fields(carried), name) {
			t.Commits, t.Merges = slices.Insert(t.Commits, 0, name), slices.Insert(t.Merges, 0, m)
		}
	}
	return t
}

func (t *traced) passedIdle(commit string, unreviewed bool) *traced {
	t.past.Idle = map[string]record.Idle{"app": {Merges: []record.IdleMerge{{Commit: commit, Unreviewed: unreviewed}}}}
	return t
}

func (t *traced) history() History {
	t.Histories = t.Trace(t.past)
	return t.Histories["app"]
}

func TestWhatARootAwaits(t *testing.T) {
	t.Parallel()
	begunToUse := newTraced("a", "b")
	begunToUse.past.Merges[1].Changed, begunToUse.past.Merges[1].Status = nil, "nothing"
	begunToUse.past.Code.Uses = func(record.Merge, string) bool { return true }
	longAgo := newTraced("a", "b").passedIdle("a", true)
	longAgo.past.Recent = []string{"b"}
	for name, c := range map[string]struct {
		*traced
		want string
	}{
		"what it carries":           {newTraced("a", "b c"), "[b c]"},
		"a revert cancels":          {newTraced("", "a b A"), "[b]"},
		"oldest first":              {newTraced("", "a1 a2 A"), "[a2]"},
		"the change is made again":  {newTraced("", "a1 A a2"), "[a2]"},
		"a rollback waits":          {newTraced("a", "A"), "[A]"},
		"passed with an empty plan": {newTraced("a", "b").passedIdle("a", false), "[a b]"},
		"passed and reverted":       {newTraced("a", "A b").passedIdle("a", false), "[b]"},
		"passed long ago":           {longAgo, "[b]"},
		"used only since":           {begunToUse, "[a b]"},
	} {
		if got := fmt.Sprint(c.history().Awaits); got != c.want {
			t.Errorf("%s: it awaits %s, want %s", name, got, c.want)
		}
	}
}

func TestAnEmptyPlanWaitsOnlyForWhatItReads(t *testing.T) {
	t.Parallel()
	for changed, want := range map[string]record.Cause{"base-net": record.After, "base-dns": "", "app": ""} {
		a := newTraced("", "a")
		a.ByRoot, a.Plans["app"], a.Upstream = true, Plan{Empty: true}, map[string][]string{"app": {"base-net", "app"}}
		a.Earlier[0].Merges = map[string]record.Merge{"a": {Changed: []string{changed}}}
		if a.history(); a.Decide(cover.Report{}, time.Time{})["app"].Cause != want {
			t.Errorf("with an unapplied change of %s, the reader is not stopped for %q", changed, want)
		}
	}
}

func TestAHotfixEndsTheWaitButNotAFreeze(t *testing.T) {
	t.Parallel()
	a := newTraced("", "a")
	a.Plans["app"] = Plan{Runs: true, Hotfix: true}
	if a.history(); a.Waits(time.Time{}) {
		t.Error("the hotfix waits")
	}
	if a.Holds.Add(record.Hold{Cause: record.Frozen}); !a.Waits(time.Time{}) {
		t.Error("the hotfix ignores a freeze")
	}
}

func TestVoidedApprovals(t *testing.T) {
	t.Parallel()
	dropped := newTraced("", "a b c")
	dropped.past.Code.Dropped = func(m record.Merge, _ string) Void {
		return map[string]Void{"a": {Reason: "dropped", Commit: "b"}}[m.Commit]
	}
	if got := fmt.Sprint(dropped.history().Awaits); got != "[b c]" {
		t.Errorf("it awaits %s, although an approval replaces the wait for a", got)
	}
	revoked, reverted := newTraced("", "a b"), newTraced("", "a b A")
	for _, a := range []*traced{revoked, reverted} {
		a.past.Revoked = map[string]Revocation{"a": {By: "alice", Timestamp: "5"}}
		a.history()
	}
	for name, c := range map[string]struct {
		*traced
		plan   cover.Merge
		counts bool
	}{
		"a later pull request does not say that it was dropped": {dropped, cover.Merge{Commit: "c"}, false},
		"a gate before the drop":                                {dropped, cover.Merge{Commit: "a", AtGate: true}, false},
		"the gate of the drop":                                  {dropped, cover.Merge{Commit: "b", AtGate: true}, true},
		"before the revocation":                                 {revoked, cover.Merge{Commit: "b", Timestamp: "4"}, false},
		"after it":                                              {revoked, cover.Merge{Commit: "b", Timestamp: "6"}, true},
		"the revoked merge is reverted":                         {reverted, cover.Merge{Commit: "b", Timestamp: "4"}, true},
	} {
		if why := c.voided(c.plan, "app"); (why == "") != c.counts {
			t.Errorf("%s: the reason is %q", name, why)
		}
	}
}

func TestAPromoteNeedsAnApprovalAfterARevocation(t *testing.T) {
	t.Parallel()
	a := newTraced("", "a")
	a.past.Revoked = map[string]Revocation{"a": {By: "alice", Timestamp: "5"}}
	a.history()
	planned, _ := digest.Of("plan", digest.StringOf("")) // a string always has one
	planOf := func(root, at string, onTopOf ...string) []cover.Merge {
		return []cover.Merge{{Timestamp: at, OnTopOf: onTopOf, Side: cover.Side{Doc: &changeset.Document{Members: []changeset.Member{{Member: root, Status: changeset.Planned, PlanDigest: &planned}}}}}}
	}
	lacking := planOf("app", "6", "a")
	lacking[0].Lacks = map[string]string{"app": "another approver"}
	for name, c := range map[string]struct {
		approved []cover.Merge
		release  string
		passes   bool
	}{
		"no approval":              {},
		"an earlier release":       {release: "4"},
		"a later release":          {release: "6", passes: true},
		"a later plan":             {approved: planOf("app", "6", "a"), passes: true},
		"an earlier plan":          {approved: planOf("app", "4", "a")},
		"a plan of another root":   {approved: planOf("dns", "6", "a")},
		"a plan without the merge": {approved: planOf("app", "6")},
		"one for other roots only": {approved: lacking},
	} {
		if why := a.Revoked(c.approved, c.release); (why == "") != c.passes {
			t.Errorf("%s: the reason is %q", name, why)
		}
	}
}

func TestIdleMerges(t *testing.T) {
	t.Parallel()
	approved := func(a *traced) *traced {
		a.past.Recent, a.past.Merges[0].ApprovedSources = nil, map[string]string{"app": "source"}
		a.past.Approved = []cover.Merge{{Commit: a.past.Merges[0].Commit, Side: cover.Side{Doc: &changeset.Document{}}}}
		return a
	}
	revoked, reviewed, comment := approved(newTraced("", "a")), newTraced("", "a"), newTraced("", "a")
	revoked.past.Approved[0].Revoked, reviewed.past.Merges[0].Reviewed = true, []string{"app"}
	comment.past.Code.Changes = func(record.Merge, string) bool { return false }
	for name, c := range map[string]struct {
		*traced
		want string
	}{
		"unapproved":                  {newTraced("", "a"), "a!"},
		"approved":                    {approved(newTraced("", "a")), "a"},
		"revoked":                     {revoked, "a!"},
		"reviewed, and not yet tried": {reviewed, "a"},
		"a comment":                   {comment, ""},
		"it stays":                    {approved(newTraced("a", "b").passedIdle("a", true)), "a!b"},
		"reverted":                    {newTraced("a", "A").passedIdle("a", true), ""},
	} {
		got := ""
		for _, m := range c.history().Idle {
			got += m.Commit + map[bool]string{true: "!"}[m.Unreviewed]
		}
		if got != c.want {
			t.Errorf("%s: the record has %q, want %q", name, got, c.want)
		}
	}
}

func TestRecordsFollowTheirState(t *testing.T) {
	t.Parallel()
	before := []Identity{{"db", "data", "s1", ""}, {"migrate", "data", "", "shell"}, {"app", "app", "s2", ""}}
	after := []Identity{{"database", "data", "s1", ""}, {"migrate", "data", "", "shell"}, {"app", "app", "s2", ""}}
	frozen := func(e Env) (names []string) {
		for _, name := range []string{"db", "database", "migrate", "app"} {
			if e.Root(name).Freeze != nil {
				names = append(names, name)
			}
		}
		return names
	}
	old := Env{Name: "prod", States: record.States{Idle: map[string]record.Idle{"db": {State: "s1", Merges: []record.IdleMerge{{Commit: "a", Unreviewed: true}}}}}}
	old.Act(record.FreezeAct{Members: []string{"db"}}, before)
	renamed := Env{Name: "production"}
	renamed.Inherit(old)
	renamed.Follow(after)
	if got := fmt.Sprint(frozen(old), frozen(renamed)); got != "[db migrate] [db database migrate]" {
		t.Errorf("frozen before and after the renames: %s", got)
	}
	if got := (Range{}).Unreviewed(renamed.States.Idle, nil); len(got) != 1 || !slices.Equal(got[0].Members, []string{"database"}) {
		t.Errorf("unreviewed after the renames: %+v", got)
	}
	renamed.Act(record.FreezeAct{Members: []string{"database"}, Ends: true}, after)
	if renamed.Inherit(old); frozen(renamed) != nil {
		t.Errorf("still frozen: %v", frozen(renamed))
	}
	renamed.Act(record.FreezeAct{}, nil)
	if renamed.Act(record.FreezeAct{Members: []string{"database"}, Ends: true}, after); fmt.Sprint(frozen(renamed)) != "[db app]" {
		t.Errorf("frozen after an exemption: %v", frozen(renamed))
	}
}

func TestACorrectionLeavesOutFrozenRoots(t *testing.T) {
	t.Parallel()
	a := Apply{Plans: map[string]Plan{"net": {Runs: true}, "app": {Runs: true}, "dns": {Runs: true}}, Range: Range{Upstream: map[string][]string{"app": {"net"}}}}
	a.Holds.Add(record.Hold{Cause: record.Frozen, Members: []string{"net"}})
	if stops := a.Frozen(); len(stops) != 2 || stops["app"].By != "net" {
		t.Errorf("left out: %v", stops)
	}
	a.Plans["dns"] = (Plan{Empty: true})
	if a.Frozen() != nil {
		t.Error("a correction with nothing left does not wait for the unfreeze")
	}
}

func TestAFailedCommandOfACorrectionStaysDue(t *testing.T) {
	t.Parallel()
	var e Env
	e.AfterCommands("c1", map[string]Result{"check": {Status: run.Failed}, "migrate": {Status: run.Applied}})
	if stop := e.Root("check").Stop; stop.Cause != record.Failed || stop.Started != "c1" || len(e.Holds.Stopped) != 1 {
		t.Errorf("stopped: %+v", e.Holds.Stopped)
	}
	if e.AfterCommands("c1", map[string]Result{"check": {Status: run.Applied}}); len(e.Holds.Stopped) > 0 {
		t.Errorf("stopped after it passed: %+v", e.Holds.Stopped)
	}
}

func TestARevokedOutputVoidsTheApprovalsOfItsReaders(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		merges  string
		planned record.Merge
		applied string
		counts  bool
	}{
		"its value was known":       {merges: "a b", planned: record.Merge{Feeds: []string{"app"}}},
		"its value was unknown":     {merges: "a b", planned: record.Merge{Readers: []string{"app"}}},
		"it changes no such output": {merges: "a b", counts: true},
		"it is reverted":            {merges: "a A b", planned: record.Merge{Feeds: []string{"app"}}, counts: true},
		"the reader has applied it": {merges: "a b", planned: record.Merge{Feeds: []string{"app"}}, applied: "a", counts: true},
	} {
		a := newTraced("", tt.merges)
		a.Upstream = map[string][]string{"app": {"net"}}
		a.Ahead = map[string]string{"app": tt.applied}
		for i := range a.past.Merges[1:] {
			m := &a.past.Merges[i+1]
			m.Changed = []string{"net"}
			m.Feeds = tt.planned.Feeds
			m.Readers = tt.planned.Readers
		}
		a.past.Revoked = map[string]Revocation{"a": {By: "alice", Timestamp: "5"}}
		a.history()
		if why := a.voided(cover.Merge{Commit: "b", Timestamp: "4"}, "app"); (why == "") != tt.counts {
			t.Errorf("%s: the reason is %q", name, why)
		}
	}
}
