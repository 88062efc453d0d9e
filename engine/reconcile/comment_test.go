package reconcile

import (
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

func TestPick(t *testing.T) {
	t.Parallel()
	d, err := digest.Parse("jcs1-sha256:" + strings.Repeat("a", 64))
	if err != nil {
		t.Fatal(err)
	}
	shown := time.Unix(100, 0)
	before, after := shown.Add(-time.Second), shown.Add(time.Second)
	line := func(op string) report.Line { return report.Line{Op: op, Gate: "apply", Digest: d} }
	at := func(ops ...string) (gates []Gate) {
		for _, op := range ops {
			gates = append(gates, Gate{Line: line(op), Since: shown})
		}
		return gates
	}
	exact := func(op, sources string) report.Line {
		return report.Line{Op: op, Gate: "apply", Digest: d, Sources: sources}
	}
	byRoot := []Gate{{Line: exact("green-b", "one"), Since: shown, ByRoot: true}}
	open, merged, unnamed := Pull{Number: 1}, Pull{Number: 1, Merged: true}, report.Line{Digest: d}
	for name, c := range map[string]struct {
		pull     Pull
		gates    []Gate
		approval Approval
		gate     int
		want     Refusal
	}{
		"the note's line":                       {open, at("pr-1-net", "pr-1"), Approval{line("pr-1"), after}, 1, ""},
		"before the note showed it":             {open, at("pr-1"), Approval{line("pr-1"), before}, 0, NotShown},
		"no gate named, and two plans":          {open, at("pr-1-net", "pr-1"), Approval{unnamed, after}, 0, Ambiguous},
		"no plan":                               {open, nil, Approval{line("pr-1"), after}, -1, NothingWaits},
		"closed":                                {Pull{Number: 1, Closed: true}, at("green-a"), Approval{line("pr-1"), after}, -1, NotOpen},
		"the pull request's op after the merge": {merged, at("green-a-net", "green-a"), Approval{line("pr-1"), after}, 1, ""},
		"the same, before the commit waited":    {merged, at("green-a"), Approval{line("pr-1"), before}, 0, MergedAlready},
		"another pull request's op":             {merged, at("green-a"), Approval{line("pr-2"), after}, 0, NothingWaits},
		"no op, before the commit waited":       {merged, at("green-a"), Approval{unnamed, before}, 0, NotShown},
		"the commit's op, by a slow clock":      {merged, at("green-a"), Approval{line("green-a"), before}, 0, ""},
		"by root, an older commit's line":       {merged, byRoot, Approval{exact("green-a", "one"), after}, 0, ""},
		"the same, for other sources":           {merged, byRoot, Approval{exact("green-a", "two"), after}, 0, NothingWaits},
		"the same, written earlier":             {merged, byRoot, Approval{exact("green-a", "one"), before}, 0, NotShown},
		"a signed gate":                         {open, []Gate{{Line: line("pr-1"), Signed: true}}, Approval{line("pr-1"), after}, 0, NeedsSignature},
		"an unenforced setting":                 {open, []Gate{{Line: line("pr-1"), Unenforced: true}}, Approval{line("pr-1"), after}, 0, Unenforced},
	} {
		if i, got := c.pull.Pick(c.gates, c.approval); i != c.gate || got != c.want {
			t.Errorf("%s: gate %d, refusal %q", name, i, got)
		}
	}
}

func TestAdmitPlan(t *testing.T) {
	t.Parallel()
	own, fork := Pull{Number: 1, Head: "new"}, Pull{Number: 1, Head: "new", Fork: true}
	for _, c := range []struct {
		pull Pull
		head string
		want Refusal
	}{{own, "", ""}, {own, "new", ""}, {own, "old", OtherHead}, {fork, "new", ""}, {fork, "", ForkNeedsHead}, {fork, "old", ForkNeedsHead}} {
		if got := c.pull.AdmitPlan(&project.Declaration{Bot: &project.Bot{Plan: project.PlanPolicy{Forks: "on-command"}}}, c.head); got != c.want {
			t.Errorf("%+v at %q: %q", c.pull, c.head, got)
		}
	}
}

func TestRevokes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		command, gate string
		want          bool
	}{
		{"pr-1 apply", "pr-1 apply", true},
		{"pr-1 apply", "green-a apply", true},
		{"pr-1 apply", "green-a apply-round-2", true},
		{"pr-1 apply", "green-a dev-apply", false},
		{"pr-1 apply", "green-a-net apply", false},
		{"pr-2 apply", "green-a apply", false},
		{"green-a apply", "pr-1 apply", false},
		{"green-a apply", "green-a apply-round-2", false},
	} {
		var command, gate report.Line
		command.Op, command.Gate, _ = strings.Cut(c.command, " ")
		gate.Op, gate.Gate, _ = strings.Cut(c.gate, " ")
		if got := (Pull{Number: 1, Merged: true}).Revokes(command, gate); got != c.want {
			t.Errorf("%s revokes %s: %t", c.command, c.gate, got)
		}
	}
}
