package applygates

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// twoMerges has bob's change to net in #1, and then carol's change to app in #2.
func twoMerges(byRoot bool) Scope {
	s := Scope{Env: project.Env{Name: "prod", Gate: "ship", WaveGate: "release", ByRoot: byRoot}, ReviewRules: true, Path: rootstate.GreenApply}
	s.Commits = []string{"c2", "c1"}
	s.Span = s.WithMerges(s.Commits, []record.Merge{
		{Commit: "c2", PR: new(2), Status: "planned", Changed: []string{"app"}, Authors: []string{"carol"}},
		{Commit: "c1", PR: new(1), Status: "planned", Changed: []string{"net"}, Authors: []string{"bob"}},
	})
	return s
}

func planOf(members ...string) *changeset.Document {
	doc := &changeset.Document{}
	for _, name := range members {
		doc.Members = append(doc.Members, changeset.Member{Member: name})
	}
	return doc
}

func TestReview(t *testing.T) {
	t.Parallel()
	repair := Scope{ReviewRules: true, Path: rootstate.Correction, Repair: &record.Repair{By: "dave"}}
	for name, tt := range map[string]struct {
		scope       Scope
		gate        string
		plan        *changeset.Document
		excluded    string
		afterReview bool
	}{
		"a whole":             {twoMerges(false), "ship", planOf("net"), "carol bob", false},
		"an overtaken commit": {twoMerges(false).At(1), "ship", planOf("net"), "bob", false},
		"a round of a whole":  {twoMerges(false), "ship-round-2", planOf("net"), "carol bob", true},
		"one root":            {twoMerges(true), project.RootGate("ship", "net"), planOf("net"), "bob", false},
		"all roots":           {twoMerges(true), "ship", planOf("app", "net"), "", false},
		"a round by root":     {twoMerges(true), "ship-round-2", planOf("app"), "carol", false},
		"a wave by root":      {twoMerges(true), "release-wave-2", planOf("app"), "carol", true},
		"a component":         {twoMerges(true), "app.go", planOf("app"), "carol", true},
		"a repair":            {repair, "app.go", planOf("app"), "dave", false},
	} {
		rule, afterReview := tt.scope.Review(tt.gate, tt.plan)
		if got := strings.Join(rule.Authors, " "); got != tt.excluded || afterReview != tt.afterReview {
			t.Errorf("%s excludes %q and needs a review: %v; want %q and %v", name, got, afterReview, tt.excluded, tt.afterReview)
		}
	}
}

func TestAnAuthorDoesNotApproveWhatTheirOutputChanges(t *testing.T) {
	t.Parallel()
	plan := planOf("app")
	plan.Entries = []changeset.Entry{{Member: "app", Address: "a.b", Action: changeset.Update}}
	for unseen, counts := range map[string]bool{"nothing": true, "a hole": false, "a preview": false} {
		s := twoMerges(true)
		s.Upstream = map[string][]string{"app": {"net"}}
		s.Records[1].Approved = &digest.Digest{}
		s.Records[1].ApprovedSources = map[string]string{"net": "s"}
		s.Records[1].Sources = s.Records[1].ApprovedSources
		switch unseen {
		case "a hole":
			s.Records[1].Readers = []string{"app"}
		case "a preview":
			s.Records[1].Previews = []string{"app"}
		}
		s.Span = s.WithMerges(s.Commits, s.Records)
		s.Approved = func(record.Merge) bool { return true }
		rule := s.RootsRule(plan)
		if i := slices.IndexFunc(rule.Merges, func(m cover.Included) bool { return m.Commit == "c1" }); i < 0 || rule.Merges[i].ApprovedBy([]string{"bob"}, 1) != counts {
			t.Errorf("with %s unseen: %+v", unseen, rule.Merges)
		}
	}
}

func TestWhichApprovalsCoverLaterPlans(t *testing.T) {
	t.Parallel()
	plan, _ := digest.Of("test", digest.StringOf("plan"))
	type covers struct{ ownWhole, ownByRoot, overtaken bool }
	for name, want := range map[string]covers{
		"ship":                            {false, true, true},
		"ship-round-2":                    {false, true, true},
		project.RootGate("ship", "app"):   {false, true, true},
		project.HotfixGate("ship", "app"): {true, true, true},
		"release-wave-2":                  {false, true, false},
		"other-wave-2":                    {},
		"app.go":                          {},
		"ship-drift-1":                    {},
	} {
		line, err := gate.NewResolution(gate.Approval{Act: gate.Act{Op: "green-c2", Gate: name, Env: "prod", By: "github:alice"}, Digest: plan}, nil, time.Unix(1, 0))
		if err != nil {
			t.Fatal(err)
		}
		got := covers{twoMerges(false).ApprovesPlan(0, line), twoMerges(true).ApprovesPlan(0, line), twoMerges(false).ApprovesPlan(1, line)}
		if got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestRevokingOps(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		byRoot     bool
		position   int
		gate, want string
	}{
		"a whole":             {false, 0, "ship", "pr-2 pr-1"},
		"an overtaken commit": {false, 1, "ship", "green-c2 pr-1"},
		"one root":            {true, 0, project.RootGate("ship", "net"), "green-c2 pr-1"},
		"all waiting roots":   {true, 0, "ship", "pr-1"},
	} {
		ops := twoMerges(tt.byRoot).RevokingOps(tt.position, gate.Record{Gate: tt.gate}, planOf("net"))
		if got := strings.Join(ops, " "); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestRevokesUnread(t *testing.T) {
	t.Parallel()
	written := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	after := func(d time.Duration) string { return gate.Timestamp(written.Add(d)) }
	approval := gate.Act{Op: "green-c2", Gate: project.RootGate("ship", "net"), Env: "prod", At: written}
	for name, tt := range map[string]struct {
		edit func(*gate.Record)
		want bool
	}{
		"a later comment":             {func(*gate.Record) {}, true},
		"stored by a slow clock":      {func(l *gate.Record) { l.Timestamp = after(-time.Minute) }, true},
		"an earlier comment":          {func(l *gate.Record) { l.ActedAt = after(-time.Second) }, false},
		"read first in one second":    {func(l *gate.Record) { l.ActedAt = after(0) }, false},
		"later on the command line":   {func(l *gate.Record) { l.ActedAt = "" }, true},
		"earlier on the command line": {func(l *gate.Record) { l.ActedAt, l.Timestamp = "", after(-time.Second) }, false},
		"every environment":           {func(l *gate.Record) { l.Environment = "" }, true},
		"another environment":         {func(l *gate.Record) { l.Environment = "dev" }, false},
		"the commit's main gate":      {func(l *gate.Record) { l.Op = "green-c2" }, true},
		"another root":                {func(l *gate.Record) { l.Op, l.Gate = "green-c2", project.RootGate("ship", "app") }, false},
		"not a revocation":            {func(l *gate.Record) { l.RevokedBy = "" }, false},
	} {
		line := gate.Record{Op: "pr-1", Gate: "ship", Environment: "prod", RevokedBy: "alice", ActedAt: after(time.Second), Timestamp: after(time.Minute)}
		tt.edit(&line)
		if got := twoMerges(true).RevokesUnread(line, approval); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
