package gate_test

import (
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
)

var denial = terraform.Objection{Rule: "tags", Message: "no owner tag", Owners: []string{"sec"}, Count: 1}

// twoRoots plans an action on a database in db, and an update in app. The sources tell versions of their code apart.
func twoRoots(t *testing.T, action changeset.Action, db, app string, objections ...terraform.Objection) gate.Plan {
	t.Helper()
	part := func(name, kind string, action changeset.Action) changeset.Part {
		d, _ := digest.Of("test", digest.StringOf(name+string(action)))
		return changeset.Part{
			Member:  changeset.Member{Member: name, Lexicon: "terraform", Planner: "terraform", Status: changeset.Planned, PlanDigest: &d},
			Entries: []changeset.Entry{{Member: name, Lexicon: "terraform", Planner: "terraform", Address: kind + ".x", Type: kind, Action: action}},
		}
	}
	doc, err := changeset.Compose([]changeset.Part{part("db", "aws_db_instance", action), part("app", "aws_instance", changeset.Update)}, "")
	if err != nil {
		t.Fatal(err)
	}
	return gate.Plan{Side: cover.Side{Doc: doc, Sources: map[string]string{"db": db, "app": app}, Evidence: map[string]*terraform.Evidence{"db": {Objections: objections}}}}
}

func TestOwnersAndWaivers(t *testing.T) {
	t.Parallel()
	rules := []project.Rule{{Name: "data", Types: []string{"aws_db_*"}, Actions: []string{"destroy"}, Approvers: []string{"dba", "dbb", "author"}, MinApprovals: 2}}
	other := denial
	other.Message = "public"
	plans := map[string]gate.Plan{
		"update": twoRoots(t, changeset.Update, "1", "1"), "replace": twoRoots(t, changeset.Replace, "1", "1"), "destroy": twoRoots(t, changeset.Delete, "1", "1"),
		"otherApp": twoRoots(t, changeset.Delete, "1", "2"), "otherDB": twoRoots(t, changeset.Delete, "2", "1"),
		"denied": twoRoots(t, changeset.Update, "1", "1", denial), "deniedTwice": twoRoots(t, changeset.Update, "1", "1", denial, other),
		"deniedOtherDB": twoRoots(t, changeset.Update, "2", "1", denial),
	}
	// An act is WHO, with ! for a waiver, and with :PLAN if it is for another plan than the first word.
	for history, want := range map[string]gate.Code{
		"update alice":                    "",
		"replace alice":                   gate.CodeNoOwner,
		"destroy alice dba dbb":           "",
		"destroy alice dba dba":           gate.CodeNoOwner,
		"destroy alice dba author":        gate.CodeNoOwner,
		"destroy alice dba dbb!":          gate.CodeNoOwner,
		"destroy dba dbb":                 gate.CodeNotListed,
		"destroy dba revoke alice dbb":    gate.CodeNoOwner,
		"destroy dba:otherApp alice dbb":  "",
		"destroy dba:otherDB alice dbb":   gate.CodeNoOwner,
		"destroy dba:replace alice dbb":   gate.CodeNoOwner,
		"denied alice sec":                gate.CodeDenied,
		"denied alice alice!":             gate.CodeDenied,
		"denied sec!":                     gate.CodeNotApproved,
		"denied alice sec!":               "",
		"denied alice sec!:deniedOtherDB": gate.CodeDenied,
		"deniedTwice alice sec!":          gate.CodeDenied,
		"denied alice:update sec!":        gate.CodeOtherSources,
	} {
		words := strings.Fields(history)
		plan, needs := plans[words[0]], map[string][]gate.Need{}
		f := gate.Facts{
			Plan: &plan, Approvers: gate.Approvers{Env: project.Env{Approvers: []string{"alice", "sec"}}, Review: &gate.ReviewRule{Authors: []string{"author"}}},
			Owners: gate.Owners{Asked: gate.Record{Sources: plan.Hash()}, Needs: plan.Needs(rules), NeedsOf: func(r gate.Record) []gate.Need { return needs[r.Timestamp] }},
		}
		for i, word := range words[1:] {
			who, name, _ := strings.Cut(word+":"+words[0], ":")
			seen := plans[strings.Split(name, ":")[0]]
			r := gate.Record{Op: "pr-1", Gate: "g", ResolvedBy: strings.TrimSuffix(who, "!"), PlanDigest: seen.Doc.Digest, Sources: seen.Hash(), Timestamp: gate.Timestamp(time.Unix(int64(i), 0))}
			if who != r.ResolvedBy {
				r.Waives = denial.ID("db")
			} else if who == "revoke" {
				r.Kind, r.RevokedBy = gate.KindPending, "alice"
			}
			f.Lines, needs[r.Timestamp] = append(f.Lines, r), seen.Needs(rules)
		}
		if v := gate.Decide(gate.Query{Op: "pr-1", Gate: "g", Digest: plan.Doc.Digest}, f); v.Code != want || v.Open != (want == "") {
			t.Errorf("%s: open %t, %+v, want %q", history, v.Open, v.Reason, want)
		}
	}
}

func TestCoverageNeedsOwnersAndWaivers(t *testing.T) {
	t.Parallel()
	clean, denied := twoRoots(t, changeset.Update, "1", "1").Side, twoRoots(t, changeset.Update, "1", "1", denial).Side
	for want, approved := range map[cover.Code]cover.Merge{
		"": {Side: denied}, cover.CodeDenied: {Side: clean}, cover.CodeNoOwner: {Side: denied, Lacks: map[string]string{"db": "a waiver"}},
	} {
		if got := cover.Decide([]cover.Merge{approved}, denied, nil).Members; got[0].Code != "" || got[1].Code != want {
			t.Errorf("got %+v, want %q for db only", got, want)
		}
	}
}

func TestAMergeApprovesOnlyItsPullRequest(t *testing.T) {
	t.Parallel()
	d := twoRoots(t, changeset.Update, "1", "1").Doc.Digest
	for _, c := range []struct {
		op             string
		declared, want bool
		needs          []gate.Need
	}{{"pr-1", true, true, nil}, {"pr-1", false, false, nil}, {"green-abc", true, false, nil}, {"pr-1", true, false, []gate.Need{{Member: "db", Count: 1}}}} {
		line := gate.Record{Op: c.op, Gate: "g", ResolvedBy: gate.Nobody, Origin: gate.OriginMerge, PlanDigest: d, Timestamp: gate.Timestamp(time.Unix(1, 0))}
		q := gate.Query{Op: c.op, Gate: "g", Digest: d, Rule: project.Env{MergeApproves: c.declared}.Rule(nil)}
		if v := gate.Decide(q, gate.Facts{Lines: []gate.Record{line}, Owners: gate.Owners{NeedsOf: func(gate.Record) []gate.Need { return c.needs }}}); v.Open != c.want {
			t.Errorf("%+v: %+v", c, v.Reason)
		}
	}
}

func TestAWaiverAtARelatedGate(t *testing.T) {
	t.Parallel()
	then, now := twoRoots(t, changeset.Update, "1", "1", denial), twoRoots(t, changeset.Update, "1", "2", denial)
	at := func(second int64) string { return gate.Timestamp(time.Unix(second, 0)) }
	revoke := func(second int64) func(*gate.Query, *gate.Facts) {
		return func(_ *gate.Query, f *gate.Facts) {
			f.Owners.Related = append(f.Owners.Related, gate.Record{Kind: gate.KindPending, Op: "pr-1", Gate: "g", RevokedBy: "bob", Timestamp: at(second)})
		}
	}
	wrote := func(own, other string) func(*gate.Query, *gate.Facts) {
		return func(_ *gate.Query, f *gate.Facts) {
			f.Approvers.Review = &gate.ReviewRule{Merges: []cover.Included{{Authors: []string{"sec"}, Members: []string{own}}, {Authors: []string{"bob"}, Members: []string{other}}}}
		}
	}
	for name, edit := range map[string]func(*gate.Query, *gate.Facts){
		"counts after a revocation":       revoke(1),
		"counts by another root's author": wrote("app", "db"),
		"revoked":                         revoke(3),
		"by its author":                   wrote("db", "app"),
		"used": func(q *gate.Query, _ *gate.Facts) {
			q.Related.Used = func(op, _ string) bool { return op == "green-1" }
		},
		"in another environment":            func(_ *gate.Query, f *gate.Facts) { f.Owners.Related[0].Environment = "dev" },
		"of a correction":                   func(_ *gate.Query, f *gate.Facts) { f.Owners.Related[0].Gate = "g-drift-1" },
		"counts from a pull request":        func(_ *gate.Query, f *gate.Facts) { f.Owners.Related[0].Op = "pr-1" },
		"for another plan of the same root": func(_ *gate.Query, f *gate.Facts) { f.Owners.Needs[0].Fingerprint = "other" },
	} {
		q := gate.Query{Op: "green-2", Gate: "g", Digest: now.Doc.Digest}
		f := gate.Facts{
			Plan: &now, Lines: []gate.Record{{Op: q.Op, Gate: "g", ResolvedBy: "alice", PlanDigest: q.Digest, Sources: now.Hash(), Timestamp: at(4)}},
			Owners: gate.Owners{
				Asked: gate.Record{Sources: now.Hash()}, Needs: now.Needs(nil), NeedsOf: func(gate.Record) []gate.Need { return then.Needs(nil) },
				Related: []gate.Record{{Op: "green-1", Gate: "g-root-db", ResolvedBy: "sec", Waives: denial.ID("db"), PlanDigest: then.Doc.Digest, Sources: then.Hash(), Timestamp: at(2)}},
			},
		}
		edit(&q, &f)
		if v := gate.Decide(q, f); v.Open != strings.HasPrefix(name, "counts") {
			t.Errorf("%s: open %t, %+v", name, v.Open, v.Reason)
		}
	}
}

func TestAnOwnerOfAPullRequestHasNotApprovedItsHotfix(t *testing.T) {
	t.Parallel()
	plan := twoRoots(t, changeset.Update, "1", "1")
	needs := plan.Needs([]project.Rule{{Name: "data", Roots: []string{"db"}, Approvers: []string{"dba"}, MinApprovals: 1}})
	approval := func(op, name, who string) []gate.Record {
		return []gate.Record{{Op: op, Gate: name, ResolvedBy: who, PlanDigest: plan.Doc.Digest, Sources: plan.Hash(), Timestamp: gate.Timestamp(time.Unix(1, 0))}}
	}
	for name, want := range map[string]gate.Code{"g": "", project.HotfixGate("g", "db"): gate.CodeNoOwner} {
		q := gate.Query{Op: "green-1", Gate: name, Digest: plan.Doc.Digest}
		q.Related.OnPull = func(gate.Record) bool { return true }
		owners := gate.Owners{
			Asked: gate.Record{Sources: plan.Hash()}, Needs: needs, NeedsOf: func(gate.Record) []gate.Need { return needs }, Related: approval("pr-1", "g", "dba"),
		}
		if v := gate.Decide(q, gate.Facts{Plan: &plan, Lines: approval(q.Op, name, "alice"), Owners: owners}); v.Code != want {
			t.Errorf("at %s: got %+v, want %q", name, v.Reason, want)
		}
	}
}
