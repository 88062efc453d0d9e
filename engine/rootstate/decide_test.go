package rootstate

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
)

// situation has the roots net, app and dns, each with a covered change. app reads net.
type situation struct {
	Apply

	net cover.Verdict
}

func (s *situation) editNet(edit func(*Plan)) {
	p := s.Plans["net"]
	edit(&p)
	s.Plans["net"] = p
}

func (s *situation) hold(cause record.Cause) {
	s.Holds.Add(record.Hold{Cause: cause, Members: []string{"net"}})
}

func (s *situation) uncover(code cover.Code) { s.net.Status, s.net.Code = cover.Uncovered, code }

func TestWhichRootsStop(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	dev := func(applied map[string]time.Time) func(*situation) {
		return func(s *situation) {
			s.Earlier = Chain{{Name: "dev", Wait: time.Hour, Applied: applied}}
			s.Histories = s.Trace(Past{Merges: s.Merges, Code: unrelated})
		}
	}
	const others = "app:not-started dns:not-started "
	for name, tt := range map[string]struct {
		edit          func(*situation)
		byRoot, whole string
	}{
		"all are covered": {func(*situation) {}, "", ""},
		"not approved":    {func(s *situation) { s.uncover(cover.CodeNotApproved) }, "app:dependency net:not-approved", others + "net:not-approved"},
		"frozen":          {func(s *situation) { s.hold(record.Frozen) }, "app:dependency net:frozen", others + "net:frozen"},
		"frozen and not approved": {
			func(s *situation) { s.hold(record.Frozen); s.uncover(cover.CodeNotApproved) }, "app:dependency net:frozen", others + "net:not-approved",
		},
		"frozen without changes": {
			func(s *situation) { s.hold(record.Frozen); s.editNet(func(p *Plan) { p.Empty, p.Runs = true, false }) }, "", "",
		},
		"frozen without changes, in a group that has some": {
			func(s *situation) {
				s.hold(record.Frozen)
				s.editNet(func(p *Plan) { p.Empty = true })
				s.Plans["dns"] = Plan{Runs: true, Group: []string{"dns", "net"}}
			},
			"app:dependency dns:dependency net:frozen", others + "net:frozen",
		},
		"not approved without changes, in a group that has some": {
			func(s *situation) {
				s.uncover(cover.CodeNotApproved)
				s.editNet(func(p *Plan) { p.Empty = true })
			},
			"app:dependency net:not-approved", "app:not-started dns:not-started",
		},
		"failed to plan": {
			func(s *situation) { s.uncover(cover.CodeIncomplete); s.editNet(func(p *Plan) { p.Failed = true }) }, "app:dependency net:plan-failed", others + "net:plan-failed",
		},
		"cancelled":               {func(s *situation) { s.hold(record.Cancelled); s.uncover(cover.CodeHeld) }, "app:dependency net:cancelled", others + "net:cancelled"},
		"approved after a cancel": {func(s *situation) { s.hold(record.Cancelled) }, "", ""},
		"not applied in dev":      {dev(nil), "app:after net:after", "app:after dns:not-started net:after"},
		"within the wait":         {dev(map[string]time.Time{"c1": now.Add(-time.Minute)}), "app:after net:after", "app:after dns:not-started net:after"},
		"after the wait":          {dev(map[string]time.Time{"c1": now.Add(-time.Hour)}), "", ""},
		"no change in dev":        {dev(map[string]time.Time{"c1": {}}), "", ""},
		"a promote ignores dev":   {func(s *situation) { dev(nil)(s); s.Path = Promote }, "", ""},
	} {
		for byRoot, want := range map[bool]string{true: tt.byRoot, false: tt.whole} {
			s := &situation{net: cover.Verdict{Member: "net", Status: cover.Covered}, Apply: Apply{
				Range: Range{Commits: []string{"c1"}, Merges: []record.Merge{merge("c1", 1, "net")}, Upstream: map[string][]string{"app": {"net"}}},
				Path:  GreenApply, ByRoot: byRoot, Plans: map[string]Plan{"net": {Runs: true}, "app": {Runs: true}, "dns": {Runs: true}},
			}}
			tt.edit(s)
			covered := cover.Report{Members: []cover.Verdict{s.net, {Member: "app", Status: cover.Covered}, {Member: "dns", Status: cover.Covered}}}
			s.Approved = !byRoot && covered.Complete()
			if got := describeStops(s.Decide(covered, now)); got != want {
				t.Errorf("%s, by root %v: got %q, want %q", name, byRoot, got, want)
			}
		}
	}
}

func describeStops(stops Stops) string {
	var words []string
	for _, root := range slices.Sorted(maps.Keys(stops)) {
		words = append(words, fmt.Sprint(root, ":", stops[root].Cause))
	}
	return strings.Join(words, " ")
}
