package httpd

import (
	"net/http"

	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine/report"
)

// allRuns is the query parameter that makes a list include the runs that did nothing.
const allRuns = "all"

func asksForAllRuns(r *http.Request) bool { return r.URL.Query().Get(allRuns) == "1" }

// showsIdleRuns reports whether a list includes the runs that did nothing: on request, or when the viewer searches.
func showsIdleRuns(r *http.Request) bool { return asksForAllRuns(r) || query(r) != "" }

// isIdle reports whether a run had nothing to do, or was superseded before it changed anything.
// newest is the ID of its environment's newest run.
func isIdle(run storage.ListedRun, newest int64) bool {
	status := lineOf(run, newest, nil).Status
	if status != string(report.Nothing) && status != "superseded" {
		return false
	}
	if run.Changed == nil {
		return status == string(report.Nothing)
	}
	return len(run.Changed) == 0
}
