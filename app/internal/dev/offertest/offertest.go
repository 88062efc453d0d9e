// Package offertest has an apply that waits at each kind of gate, for the tests of everything that prints an approve
// command.
package offertest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// Kinds are the gates that a green commit's apply can offer. The others are only those of deployments.
var Kinds = []applygates.Kind{applygates.Main, applygates.Root, applygates.Hotfix, applygates.Round, applygates.Wave, applygates.Component}

// Names are the resources that the plan destroys, replaces, forgets and runs. Pull request #2 has caused none of that.
var Names = []string{"db.orders", "cache.sessions", "disk.old", "job.migrate", "data.external.version", "action.notify.team"}

const root, mainGate = "app", "pr-apply"

// Waiting is an apply of three merges that changed one root. The approval of pull request #1 is revoked.
type Waiting struct {
	*applying.Apply

	// Gate has the plan, and Line is the start of the command that approves it.
	Gate applying.GatedPlan
	Line string
	// Own is the merge of pull request #2.
	Own record.Merge
}

var folded = regexp.MustCompile(`(?s)<details.*?</details>`)

// Check fails unless a text has the approve command, and lists all of Names outside its folded sections.
func (w Waiting) Check(t *testing.T, surface, text string) {
	t.Helper()
	if !strings.Contains(text, w.Line) {
		t.Errorf("%s at a %s gate lacks %q:\n%s", surface, w.Gate.Kind, w.Line, text)
	}
	for _, name := range Names {
		if !strings.Contains(folded.ReplaceAllString(text, ""), name) {
			t.Errorf("%s at a %s gate does not show %s:\n%s", surface, w.Gate.Kind, name, text)
		}
	}
}

// CheckOrigins is Check for a text that also has to name the other merges.
func (w Waiting) CheckOrigins(t *testing.T, surface, text string) {
	t.Helper()
	w.Check(t, surface, text)
	for _, origin := range []string{"from #1 (approval revoked or invalid)", "from #3"} {
		if !strings.Contains(folded.ReplaceAllString(text, ""), origin) {
			t.Errorf("%s at a %s gate does not say %q:\n%s", surface, w.Gate.Kind, origin, text)
		}
	}
}

// At returns the apply as it waits at one of Kinds.
func At(t *testing.T, kind applygates.Kind) Waiting {
	t.Helper()
	a := planned(t)
	g := applying.GatedPlan{Gate: applygates.Gate{Kind: kind, Op: a.Op, Name: mainGate, Digest: a.Set.Document.Digest}, Plan: a.Set}
	g.Name = map[applygates.Kind]string{
		applygates.Main: mainGate, applygates.Root: mainGate, applygates.Hotfix: project.HotfixGate(mainGate, root),
		applygates.Round: mainGate + "-round-2", applygates.Wave: "release-wave-2", applygates.Component: root + ".go-live",
	}[kind]
	line := applying.LineAt(a, g)
	approve := runview.OfferAt(a, g).Comment()
	pass := &applying.Pass{Set: a.Set, State: a.State}
	closed := applying.AskedGate{Gate: g.Gate}
	closed.State = applygates.Closed
	row := report.Round{Op: a.Op, Gate: g.Name, Digest: g.Digest, Sources: line.Sources, Approve: approve, Status: report.WaveWaiting, Members: []report.RoundMember{{Member: root}}}
	r := &a.Report
	switch kind {
	case applygates.Main:
		a.Policy.Env.ByRoot = false
		r.Status = report.Refused
		r.Refusal = report.NotApproved
		r.Message = "It is not covered." + line.Advice()
		r.Green.Approve = approve
	case applygates.Root:
		row.Roots = true
		closed.Part = pass
		a.Stops = map[string]record.Stop{root: {Cause: record.NotApproved}}
		r.Rounds = []report.Round{row}
	case applygates.Hotfix:
		a.Stops = map[string]record.Stop{root: {Cause: record.After, By: "dev"}}
		r.Members[0].Cause = record.After
		r.Green.Hotfixes = []report.Hotfix{{Component: root, Op: a.Op, Gate: g.Name, Digest: g.Digest, Sources: line.Sources}}
	case applygates.Round:
		pass.Round = 2
		row.Round = 2
		closed.Number = 2
		closed.Later = 1
		a.Later = []*applying.Pass{pass}
		r.Rounds = []report.Round{row}
	case applygates.Wave:
		pass.Wave = 2
		closed.Number = 2
		closed.Later = 1
		a.Later = []*applying.Pass{pass}
		r.Waves = []report.Wave{{Wave: 2, Components: []string{root}, Op: a.Op, Gate: g.Name, Digest: g.Digest, Sources: line.Sources, Approve: approve, Status: report.WaveWaiting}}
	case applygates.Component:
		closed.Component = root
		row.Component = root
		closed.Part = pass
		r.Rounds = []report.Round{row}
	default:
		t.Fatalf("no apply waits at a %s gate", kind)
	}
	a.Gates = applying.GateList{closed}
	return Waiting{Apply: a.ShownWith(a.Report), Gate: g, Line: "chant approve " + a.Op + " " + g.Name + " --plan " + g.Digest.String(), Own: a.Merges[1]}
}

func planned(t *testing.T) *applying.Apply {
	t.Helper()
	a := &applying.Apply{Version: applying.Version, Branch: "main", Members: []string{root}, Pass: applying.Pass{Set: plan(t)}}
	a.Policy.Env = project.Env{Name: "prod", Gate: mainGate, ByRoot: true, ApplyOnMerge: true}
	var rows []report.Merge
	for i, own := range []map[string]string{
		{"db.orders": "delete", "job.migrate": "create"},
		{"app.size": "update"},
		{"cache.sessions": "replace", "disk.old": "forget"},
	} {
		m := record.Merge{
			Commit: strings.Repeat(string(rune('a'+i)), 40), PR: new(i + 1), Env: "prod", Status: string(report.Planned),
			Approved: &a.Set.Document.Digest, Changed: []string{root}, Own: record.OwnChanges{root: own}, ApprovedSources: map[string]string{root: "source"},
		}
		a.Merges = slices.Insert(a.Merges, 0, m)
		a.Range = slices.Insert(a.Range, 0, m.Commit)
		rows = slices.Insert(rows, 0, report.Merge{Commit: m.Commit, PR: m.PR, Approved: m.Approved, ApprovedBy: []string{"reviewer"}})
	}
	rows[2] = report.Merge{Commit: rows[2].Commit, PR: rows[2].PR, Invalid: "the approval was revoked by reviewer"}
	a.Op = project.OpGreen(a.Range[0], "")
	var err error
	a.State, err = run.New(run.Config{Commit: a.Range[0], Env: "prod", Waves: a.Set.Selection.Waves, Units: a.Set.Units})
	if err != nil {
		t.Fatal(err)
	}
	a.Report, err = a.Set.Report(report.Apply)
	if err != nil {
		t.Fatal(err)
	}
	r := &a.Report
	r.Env = "prod"
	r.Head = a.Range[0]
	r.Op = a.Op
	r.Gate = mainGate
	r.Status = report.Waiting
	r.Green = &report.Green{Commit: r.Head, Merges: rows, Cover: []report.Cover{{Member: root, Status: report.Uncovered}}}
	return a.ShownWith(a.Report)
}

func plan(t *testing.T) *planning.PlanSet {
	t.Helper()
	d, err := digest.Of("test", digest.StringOf(root))
	if err != nil {
		t.Fatal(err)
	}
	part := changeset.Part{
		Member:      changeset.Member{Member: root, Lexicon: "terraform", Planner: "terraform", Status: changeset.Planned, PlanDigest: &d, Holes: []changeset.Hole{}},
		SideEffects: []changeset.SideEffect{{Address: "action.notify.team", Type: "notify", Trigger: "job.migrate", Event: "AfterCreate"}},
	}
	for address, action := range map[string]changeset.Action{
		"db.orders": changeset.Delete, "job.migrate": changeset.Create, "app.size": changeset.Update, "cache.sessions": changeset.Replace, "disk.old": changeset.Forget,
	} {
		part.Entries = append(part.Entries, changeset.Entry{Member: root, Lexicon: "terraform", Planner: "terraform", Address: address, Type: "x", Action: action})
	}
	doc, err := changeset.Compose([]changeset.Part{part}, "")
	if err != nil {
		t.Fatal(err)
	}
	code := terraform.RunsCode{Provisioners: []terraform.Provisioner{{Address: "job.migrate", Type: "local-exec"}}, External: []string{"data.external.version"}}
	return &planning.PlanSet{
		Document: doc, Sources: map[string]string{root: "source"}, Selection: graph.Selection{Waves: [][]string{{root}}},
		Members: map[string]*planning.PlannedMember{root: {Component: root, Planned: engine.Planned{Code: code}}},
		Units:   []run.Unit{{Member: root, Component: root, Phase: "deploy", Step: "terraform-apply"}},
	}
}
