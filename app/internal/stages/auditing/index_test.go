package auditing

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// shelf counts the bytes that are read and written.
type shelf struct {
	parts         map[string][]byte
	read, written int
	full          error
}

func (s *shelf) Part(_ context.Context, name string) ([]byte, error) {
	s.read += len(s.parts[name])
	return s.parts[name], nil
}

func (s *shelf) Replace(_ context.Context, parts map[string][]byte, keep map[string]bool) error {
	if s.full != nil {
		return s.full
	}
	maps.DeleteFunc(s.parts, func(name string, _ []byte) bool { return !keep[name] })
	for name, data := range parts {
		s.parts[name] = data
		s.written += len(data)
	}
	return nil
}

// growing is a ledger of prod, to which a test adds pull requests.
type growing struct {
	t      *testing.T
	remote string
	client *repository.Client
	shelf  *shelf
	files  map[string][]byte
	clock  time.Time
	merges int
}

func newGrowing(t *testing.T) *growing {
	t.Helper()
	remote := gittest.Bare(t)
	gittest.Write(t, remote, gittest.Commit{Branch: "main"})
	return &growing{t: t, remote: remote, client: stagetest.NewClient(t, remote), shelf: &shelf{parts: map[string][]byte{}}, files: map[string][]byte{}, clock: time.Unix(1e9, 0)}
}

func commitOf(n int) string { return fmt.Sprintf("%02x%038x", n*37%256, n+1) }

func (g *growing) tick() string {
	g.clock = g.clock.Add(time.Hour)
	return gate.Timestamp(g.clock)
}

// merge records the next pull request.
func (g *growing) merge(root string, renamed map[string]string) {
	g.merges++
	m := record.Merge{
		Env: "prod", Commit: commitOf(g.merges), Base: commitOf(g.merges - 1), PR: new(g.merges), Timestamp: g.tick(), Changed: []string{root},
		Authors: []string{fmt.Sprint("author", g.merges)}, Approval: record.Approval{Status: "pending"}, Renamed: renamed,
	}
	g.files[record.MergePath("", "prod", m.Commit)] = m.JSON()
}

func (g *growing) run(n int, cause string, root record.RootChanges) {
	run := record.Changes{Env: "prod", Commit: commitOf(n), Timestamp: g.tick(), Cause: cause, Roots: []record.RootChanges{root}}
	g.files[record.ChangesPath("", "prod", run.Commit, fmt.Sprint(g.clock.Unix()))] = run.JSON()
}

// ship adds pull requests of several kinds. Some are applied only with the next.
func (g *growing) ship(count int, roots ...string) {
	for range count {
		name := roots[g.merges%len(roots)]
		g.merge(name, nil)
		n := g.merges
		change := record.ResourceChange{Address: fmt.Sprint("a.r", n%11), Action: []string{"create", "update", "update", "delete", "create"}[n%5], Pulls: []int{n}}
		root := record.RootChanges{Root: name, Outcome: record.OutcomeApplied, Resources: []record.ResourceChange{change}}
		switch n % 13 {
		case 2, 3:
			continue
		case 4:
			root.Resources = nil
		case 6:
			root.Resources[0].From = "a.r1"
		case 8:
			g.run(n, "", record.RootChanges{Root: name, Outcome: record.OutcomeFailed, Resources: []record.ResourceChange{change, {Address: "a.other", Action: "create"}}})
		}
		g.run(n, "", root)
		applied := record.Apply{Env: "prod", Commit: commitOf(n), Base: commitOf(n - 1), Via: record.ViaNothing, Timestamp: g.tick()}
		g.files[record.AppliesPath("", "prod", applied.Commit)] = applied.JSON()
		g.files[record.GreenApplyPath("", "prod")] = applied.JSON()
	}
}

func (g *growing) open() *Index {
	g.t.Helper()
	if len(g.files) > 0 {
		gittest.Write(g.t, g.remote, gittest.Commit{Branch: ledger.Branch, Files: g.files})
		g.files = map[string][]byte{}
	}
	stagetest.Must(g.t, g.client.Clone.Fetch(g.t.Context(), g.client.Ledger.Refspec()))
	g.shelf.read = 0
	g.shelf.written = 0
	x, err := OpenIndex(g.t.Context(), g.client, &project.Declaration{}, g.shelf)
	stagetest.Must(g.t, err)
	return x
}

// check compares the index with all records.
func (g *growing) check(what string, x *Index, roots ...string) {
	t, ctx := g.t, g.t.Context()
	t.Helper()
	a := x.auditor()
	records, err := a.environment("prod", "").readLog(ctx)
	stagetest.Must(t, err)
	log, err := x.Log(ctx, "", changelog.Days{}, math.MaxInt)
	stagetest.Must(t, err)
	slices.SortStableFunc(log.Lines, func(a, b changelog.Line) int { return strings.Compare(b.Timestamp, a.Timestamp) })
	if want := changelog.Lines(records); len(want) == 0 || fmt.Sprint(log.Lines) != fmt.Sprint(want) || len(log.Warnings) != len(a.warnings()) {
		t.Fatalf("%s: warnings %q and lines\n%v\nwant %q and\n%v", what, log.Warnings, log.Lines, a.warnings(), want)
	}
	for _, name := range roots {
		f := Filter{Env: "prod", Root: name}
		all, err := Changes(ctx, g.client, x.current, f)
		stagetest.Must(t, err)
		for i := range all.Changes {
			all.Changes[i].Root = name
		}
		root, err := x.Root(ctx, RootQuery{Filter: f})
		stagetest.Must(t, err)
		if root.Total != len(all.Changes) || fmt.Sprint(root.Newest) != fmt.Sprint(all.Changes[:min(NewestChanges, len(all.Changes))]) {
			t.Fatalf("%s: %s has %d changes\n%v\nwant %d\n%v", what, name, root.Total, root.Newest, len(all.Changes), all.Changes)
		}
		slices.Reverse(all.Changes)
		got, _ := changelog.ManagedResources(root.Facts)
		if want, _ := changelog.ManagedResources(changelog.ResourceFacts{Changes: factsOf(all.Changes)}); !reflect.DeepEqual(got, want) {
			t.Fatalf("%s: %s has the resources %v, want %v", what, name, got, want)
		}
	}
}

func TestAnIndexSaysWhatAllRecordsSay(t *testing.T) {
	t.Parallel()
	g := newGrowing(t)
	for _, count := range []int{1, 1, 1, 1, 30, 2, 150, 7, 7} {
		g.ship(count, "net", "db")
		g.check(fmt.Sprint("after merge ", g.merges), g.open(), "net", "db")
	}
	drift := record.RootChanges{Root: "net", Outcome: record.OutcomeApplied, Resources: []record.ResourceChange{{Address: "a.r2", Action: "update"}}}
	broken := record.ChangesPath("", "prod", commitOf(g.merges), "broken")
	for _, step := range []struct {
		name string
		do   func()
	}{
		{"a correction of the newest commit", func() { g.run(g.merges, record.ForDrift, drift) }},
		{"a run of a closed commit", func() { g.run(5, record.ForDrift, drift) }},
		{"a change from an old pull request", func() {
			g.run(g.merges, "", record.RootChanges{Root: "net", Resources: []record.ResourceChange{{Address: "a.late", Action: "create", Pulls: []int{9}}}})
		}},
		{"an unreadable record", func() { g.files[broken] = []byte("{") }},
		{"its deletion", func() { g.files[broken] = nil }},
		{"a rename", func() { g.merge("network", map[string]string{"net": "network"}) }},
		{"merges after it", func() { g.ship(40, "network", "db") }},
		{"a rewound ledger", func() { gittest.Run(t, g.remote, "update-ref", "refs/heads/"+ledger.Branch, ledger.Branch+"^") }},
		{"another history", func() {
			gittest.Run(t, g.remote, "update-ref", "-d", "refs/heads/"+ledger.Branch)
			g.merges = 0
			g.ship(40, "db")
		}},
		{"lost parts", func() {
			maps.DeleteFunc(g.shelf.parts, func(name string, _ []byte) bool { return name != CatalogName })
		}},
		{"a damaged catalog", func() { g.shelf.parts[CatalogName] = []byte("{") }},
		{"a full disk", func() {
			g.shelf.full = errors.New("full")
			g.ship(40, "db")
		}},
	} {
		step.do()
		g.check(step.name, g.open(), "network", "db")
	}
}

func TestARedactionRebuildsTheIndex(t *testing.T) {
	t.Parallel()
	g := newGrowing(t)
	g.ship(1, "net")
	g.open()
	g.files[ledger.RedactionsDir+"/1.json"] = []byte("{")
	log, err := g.open().Log(t.Context(), "", changelog.Days{}, 1)
	if err != nil || len(log.Lines) != 1 || !strings.Contains(fmt.Sprint(log.Warnings), "is not the record of a redaction") {
		t.Errorf("got %v, %v", log, err)
	}
}

func TestAPageReadsAndWritesLittleOfALongHistory(t *testing.T) {
	t.Parallel()
	g := newGrowing(t)
	g.ship(2000, "net")
	g.open()
	whole := g.shelf.written
	for range 4 {
		g.ship(5, "net")
		x := g.open()
		log, logErr := x.Log(t.Context(), "", changelog.Days{}, 50)
		root, err := x.Root(t.Context(), RootQuery{Filter: Filter{Env: "prod", Root: "net"}})
		stagetest.Must(t, errors.Join(logErr, err))
		if len(log.Lines) < 50 || len(root.Newest) != NewestChanges || g.shelf.written > whole/4 || g.shelf.read > whole/3 {
			t.Errorf("%d lines and %d changes took %d bytes read and %d written, of %d", len(log.Lines), len(root.Newest), g.shelf.read, g.shelf.written, whole)
		}
	}
	x := g.open()
	if g.shelf.written > 0 {
		t.Error("an index was written again although the ledger is the same")
	}
	all, err := x.Log(t.Context(), "", changelog.Days{}, math.MaxInt)
	stagetest.Must(t, err)
	for _, days := range []changelog.Days{{}, {From: "2001-11-01"}, {To: "2001-11-01"}, {From: "2001-10-03", To: "2001-12-09"}} {
		want := slices.DeleteFunc(slices.Clone(all.Lines), func(l changelog.Line) bool { return !days.Include(l.Timestamp) })
		log, err := x.Log(t.Context(), "prod", days, 50)
		stagetest.Must(t, err)
		if len(log.Lines)+log.Older != len(want) || len(log.Lines) > 4*volumeLines || !reflect.DeepEqual(log.Lines[:50], want[:50]) {
			t.Errorf("%v: %d lines and %d older ones, want the newest of %d", days, len(log.Lines), log.Older, len(want))
		}
	}
}
