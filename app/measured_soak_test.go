//go:build soak

package app_test

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/store"
)

// Operators search the log by repository, pull request, run or delivery, so each line must name those that it concerns.
func TestLinesOfTheLogNameWhatTheyConcern(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	stop := w.serve()
	w.busy()
	stop()
	log, err := os.ReadFile(filepath.Join(w.Dir, "server.log"))
	if err != nil {
		t.Fatal(err)
	}
	about := []struct {
		concerns, names string
		lines           int
	}{
		{"msg=webhook", `delivery=\S+ .*repository=acme/infra`, 0},
		{"msg=delivery", `delivery=\S+ .*repository=acme/infra`, 0},
		{`msg="job done".* kind=plan`, `repository=acme/infra change=1`, 0},
		{`msg="job done".* kind=command`, `repository=acme/infra change=1`, 0},
		{`msg="job done".* kind=record`, `repository=acme/infra branch=main`, 0},
		{`msg="job done".* kind=apply`, `repository=acme/infra branch=main env=prod run=1`, 0},
	}
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, "event=ping") || strings.Contains(line, "event=installation") {
			continue // these events have no repository
		}
		for i, a := range about {
			if !regexp.MustCompile(a.concerns).MatchString(line) {
				continue
			}
			about[i].lines++
			if !regexp.MustCompile(a.names).MatchString(line) {
				t.Errorf("without %s: %s", a.names, line)
			}
		}
	}
	for _, a := range about {
		if a.lines == 0 {
			t.Errorf("no line is %s", a.concerns)
		}
	}
}

// series are the families that the server serves beside those of the Go runtime
// and the process, with their labels.
var series = []string{
	"chant_apply_duration_seconds status",
	"chant_build_info goversion,version",
	"chant_children_running stage",
	"chant_deliveries_handled_total forge,outcome",
	"chant_deliveries_pending ",
	"chant_deliveries_received_total forge,outcome",
	"chant_forge_rate_limit_remaining forge",
	"chant_forge_requests_total answer,forge,method",
	"chant_job_duration_seconds kind,outcome",
	"chant_jobs kind,state",
	"chant_ledger_appends_total ",
	"chant_ledger_contended_total ",
	"chant_plan_duration_seconds status",
	"chant_pool_workers pool",
	"chant_queue_jobs pool,queue,state",
}

// Every label has only a few possible values, however much the server does. An apply that is resumed because its end
// was not stored is counted once.
func TestNoSeriesGrowsWithWhatIsServed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	stop := w.serve()
	defer stop()
	const applied = `chant_apply_duration_seconds_count{status="applied"} 1` + "\n"
	w.failOnce("apply", "audit", "NEW.action = 'apply' AND NEW.result = 'applied'")
	w.busy()
	if !strings.Contains(w.serverLog(), "the disk is full") {
		t.Error("the end of the apply was stored at once")
	}
	w.await("one apply in the metrics", func() bool { return strings.Contains(w.metrics(), applied) })

	// The queue has a series only while it has a job.
	w.Forge.Faults.Fail(forgetest.Match{Path: "/pulls"}, http.StatusBadGateway, 0)
	w.watch.Busy = true
	w.propose("again", "app", "serves", "answers in")
	var text string
	w.await("a job in the metrics", func() bool {
		text = w.metrics()
		return strings.Contains(text, "chant_jobs{")
	})
	found := map[string]bool{}
	for _, s := range sample.FindAllStringSubmatch(text, -1) {
		var names []string
		for _, l := range label.FindAllStringSubmatch(s[2], -1) {
			name, value := l[1], l[2]
			if name == "le" || name == "quantile" {
				continue
			}
			names = append(names, name)
			for _, foreign := range []string{"acme", "infra", "alice", "bob", "wider", "net", "main"} {
				if value == foreign || grows.MatchString(value) {
					t.Errorf("%s: the label %s is %q", s[1], name, value)
				}
			}
		}
		if strings.HasPrefix(s[1], "chant_") {
			found[suffix.ReplaceAllString(s[1], "")+" "+strings.Join(names, ",")] = true
		}
	}
	var got []string
	for name := range found {
		got = append(got, name)
	}
	slices.Sort(got)
	if diff := cmp.Diff(series, got); diff != "" {
		t.Errorf("series (-want +got):\n%s", diff)
	}
	for _, want := range []string{
		`,outcome="refused"} 1`,
		`chant_plan_duration_seconds_count{status="planned"} 1`,
		`chant_children_running{stage="apply"} 0`,
		`chant_build_info{goversion="go`,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in\n%s", want, text)
		}
	}
	if strings.Contains(text, "chant_ledger_appends_total 0") || !strings.Contains(text, `chant_forge_requests_total{answer="2xx"`) {
		t.Errorf("writes to the ledger or requests to the forge are not counted:\n%s", text)
	}
}

// failOnce has the database refuse a row of a table until a job of a kind is tried for
// the second time.
func (w *world) failOnce(kind, table, which string) {
	w.t.Helper()
	db, err := store.Open(w.ctx, filepath.Join(w.Dir, "server", "chant.db"))
	if err != nil {
		w.t.Fatal(err)
	}
	defer db.Close()
	_, err = db.Write.ExecContext(w.ctx, "CREATE TRIGGER fails BEFORE INSERT ON "+table+" WHEN "+which+
		" AND (SELECT max(attempt) FROM river_job WHERE kind = '"+kind+"') < 2 BEGIN SELECT RAISE(ABORT, 'the disk is full'); END")
	if err != nil {
		w.t.Fatal(err)
	}
}
