package storage_test

import (
	"context"
	"database/sql"
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

var repo = engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "github.com"}, ID: 42}

func clock() time.Time { return time.Date(2026, 11, 30, 10, 0, 0, 0, time.UTC) }

// reportOf is a report of a stage in prod.
func reportOf(t *testing.T, stage report.Stage, status report.Status) report.Report {
	t.Helper()
	r, err := report.New(stage, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Status, r.Env, r.Head, r.Base = status, "prod", "0123456789012345678901234567890123456789", "9876543210987654321098765432109876543210"
	r.Op, r.Gate = "green-012345678901", "pr-apply"
	return r
}

// An apply can be found by each merge that it includes. If several include one, the newest is found.
func TestTheApplyThatCarriesAMergeIsFoundByIt(t *testing.T) {
	t.Parallel()
	f := storage.New(sqltest.Open(t), clock)
	keep := func(status report.Status, merges ...string) {
		t.Helper()
		r := reportOf(t, report.Apply, status)
		r.Green = &report.Green{Commit: r.Head, Base: r.Base}
		for _, m := range merges {
			r.Green.Merges = append(r.Green.Merges, report.Merge{Commit: m})
		}
		j := f.NewJournal(repo, "prod", "")
		if err := f.DB.InTx(t.Context(), func(tx *sql.Tx) error { return j.SaveTx(t.Context(), tx, new(applying.Apply).ShownWith(r)) }); err != nil {
			t.Fatal(err)
		}
	}
	keep(report.Failed, "m1")
	keep(report.Planned, "m2", "m1")
	keep(report.Nothing)
	for _, merge := range []string{"m1", "m2"} {
		run, found, err := f.RunCarrying(t.Context(), repo, "prod", "", merge)
		if err != nil || !found || run.Apply.Report.Status != report.Planned || run.Status != hosting.RunRunning {
			t.Errorf("%s: %+v, found %v, %v", merge, run, found, err)
		}
	}
	for what, ask := range map[string][3]string{"another env": {"staging", "", "m1"}, "another project": {"prod", "net", "m1"}, "another merge": {"prod", "", "m3"}} {
		if run, found, err := f.RunCarrying(t.Context(), repo, ask[0], ask[1], ask[2]); err != nil || found {
			t.Errorf("%s: found %v, %v: %+v", what, found, err, run)
		}
	}
}

// A list and a run's page agree, also for a run that an earlier version stored without a summary.
func TestAListShowsOfARunWhatItsPageSays(t *testing.T) {
	t.Parallel()
	db := sqltest.Open(t)
	f := storage.New(db, clock)
	waiting := reportOf(t, report.Apply, report.Refused)
	waiting.Refusal = report.NotApproved
	round := reportOf(t, report.Apply, report.Waiting)
	round.Rounds = []report.Round{{Round: 2, Status: report.WaveWaiting}}
	var want []storage.RunSummary
	for _, r := range []report.Report{reportOf(t, report.Apply, report.Planned), reportOf(t, report.Apply, report.Applied), waiting, round} {
		a := &applying.Apply{Branch: "main", Report: r}
		if err := f.DB.InTx(t.Context(), func(tx *sql.Tx) error {
			return f.NewJournal(repo, "prod", "").SaveTx(t.Context(), tx, a.ShownWith(a.Report))
		}); err != nil {
			t.Fatal(err)
		}
		k, _, err := f.NewestRun(t.Context(), repo, "prod", "")
		if err != nil {
			t.Fatal(err)
		}
		want = append([]storage.RunSummary{storage.Summary(k)}, want...)
	}
	if want[3].Status != "running" || want[2].Status != "applied" || want[2].Waits || want[1].Status != "waiting" || !want[1].Waits || !want[0].Waits || want[0].Branch != "main" {
		t.Errorf("summed up as %+v", want)
	}
	// The summary is current, then left stale by an earlier version, then missing.
	for version, next := range []string{"", `summary = '{"status":"running"}' WHERE status != 'running'`, `summary = ''`} {
		if next != "" {
			if _, err := db.Write.ExecContext(t.Context(), "UPDATE runs SET "+next); err != nil {
				t.Fatal(err)
			}
		}
		rows, err := f.ListRuns(t.Context(), 0, 10)
		if err != nil {
			t.Fatal(err)
		}
		var got []storage.RunSummary
		for _, row := range rows {
			got = append(got, row.RunSummary)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%d (-want +got):\n%s", version, diff)
		}
	}
}

// A server that was suspended while another resumed its apply must not overwrite the stored run.
func TestAnApplyThatAnotherServerCarriedOnIsNotWrittenOver(t *testing.T) {
	t.Parallel()
	f := storage.New(sqltest.Open(t), clock)
	apply := &applying.Apply{Report: reportOf(t, report.Apply, report.Planned)}
	newest := func() hosting.Run {
		t.Helper()
		k, found, err := f.NewestRun(t.Context(), repo, "prod", "")
		if err != nil || !found {
			t.Fatal(found, err)
		}
		return k
	}
	still := f.NewJournal(repo, "prod", "")
	if err := errors.Join(still.Save(t.Context(), apply), still.Save(t.Context(), apply)); err != nil {
		t.Fatal(err)
	}
	other := f.Reopen(repo, newest())
	apply.Tries = 7
	if err := other.Save(t.Context(), apply); err != nil {
		t.Fatal(err)
	}
	if err := still.Save(t.Context(), &applying.Apply{Report: apply.Report}); !errors.Is(err, store.ErrOvertaken) {
		t.Errorf("it was saved: %v", err)
	}
	if k := newest(); k.Apply.Tries != 7 {
		t.Errorf("it was written over: %+v", k.Apply)
	}
	// After a failed save, the journal can still save.
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if err := other.Save(gone, apply); err == nil {
		t.Error("saved although it was called off")
	}
	if err := other.Save(t.Context(), apply); err != nil {
		t.Error(err)
	}
}

// Each plan is read back by its own key, exactly as it was shown.
func TestAPlanIsReadBackAsItWasShown(t *testing.T) {
	t.Parallel()
	f := storage.New(sqltest.Open(t), clock)
	save := func(head, tip string, plans ...planning.PullPlan) {
		t.Helper()
		err := f.SavePlans(t.Context(), repo, 7, head, "main", tip, plans, planning.Trust{Changed: true}, func(*sql.Tx) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
	}
	plan := func(env, projectName, hex string) planning.PullPlan {
		r := reportOf(t, report.Plan, report.Planned)
		var err error
		r.Digest, err = digest.Parse("jcs1-sha256:" + hex + "00112233445566778899aabbccddeeff00112233445566778899aabbccddee")
		if err != nil {
			t.Fatal(err)
		}
		r.Env, r.Project = env, projectName
		return planning.PullPlan{Policy: guards.Policy{Env: project.Env{Name: env}}, Project: projectName, Report: r, Tree: "tree of " + hex}
	}
	save("h1", "b1", plan("prod", "", "aa"))
	save("h2", "b1", plan("prod", "", "bb"), plan("staging", "", "bb"))
	save("h2", "b2", plan("prod", "", "cc"))

	kept, err := f.Planned(t.Context(), repo, 7, "h2", "main")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, k := range kept {
		got = append(got, k.Env+" "+k.Tree+" at "+k.BaseTip)
		if !k.TrustChanged || k.Head != "h2" || k.Report.Status != report.Planned {
			t.Errorf("%+v", k)
		}
	}
	if diff := cmp.Diff([]string{"staging tree of bb at b1", "prod tree of cc at b2"}, got); diff != "" {
		t.Errorf("plans of h2 (-want +got):\n%s", diff)
	}
	earlier, err := f.Earlier(t.Context(), repo, 7, "prod", "", kept[1].Report.Digest)
	if err != nil || len(earlier) != 2 || earlier[0].Tree != "tree of bb" || earlier[1].Head != "h1" {
		t.Errorf("earlier plans: %+v, %v", earlier, err)
	}
	if p, found, err := f.PullPlan(t.Context(), repo, 7, "h9", "prod", ""); err != nil || found {
		t.Errorf("a head that was not planned: %+v, %v, %v", p, found, err)
	}
}

func TestAStoredPlanHasItsCauses(t *testing.T) {
	t.Parallel()
	f, r := storage.New(sqltest.Open(t), clock), reportOf(t, report.Plan, report.Nothing)
	r.Details = map[string]report.Details{"net": {Details: terraform.Details{Causes: map[string]terraform.Cause{"a.b": {ImportID: "i-1"}}}}}
	if err := f.SavePlans(t.Context(), repo, 1, r.Head, "main", r.Base, []planning.PullPlan{{Report: r}}, planning.Trust{}, func(*sql.Tx) error { return nil }); err != nil {
		t.Fatal(err)
	}
	plans, err := f.Planned(t.Context(), repo, 1, r.Head, "main")
	if err != nil || len(plans) != 1 || plans[0].Report.Details["net"].Causes["a.b"].ImportID != "i-1" {
		t.Errorf("got %+v, %v", plans, err)
	}
}
