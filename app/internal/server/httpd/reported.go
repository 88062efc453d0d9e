package httpd

import (
	"crypto/subtle"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/reports"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/sql/store"
)

// reportReceiver stores the reports of runs on other machines.
type reportReceiver struct {
	facts        *storage.Facts
	log          *slog.Logger
	reports      store.Reports
	reportsToken []byte
}

// takeReport handles POST /api/v1/reports. It stores the progress of a run on another machine, which only pages read.
func (h *reportReceiver) takeReport(w http.ResponseWriter, r *http.Request) {
	given, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if subtle.ConstantTimeCompare([]byte(given), h.reportsToken) != 1 {
		plain(w, http.StatusUnauthorized, "authentication required: send reports.token as a bearer token")
		return
	}
	body, err := reports.Parse(http.MaxBytesReader(w, r.Body, reports.MaxBody))
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		plain(w, http.StatusRequestEntityTooLarge, fmt.Sprintf("a report is limited to %d bytes", reports.MaxBody))
		return
	}
	if err != nil {
		plain(w, http.StatusBadRequest, note.Plain(err.Error()))
		return
	}
	text, err := json.Marshal(body)
	if err == nil {
		err = h.facts.DB.InTx(r.Context(), func(tx *sql.Tx) error {
			return h.reports.Put(r.Context(), tx, store.Report{
				Repo: body.Run.Repo, RunID: body.Run.ID, Progress: body.Progress(), Body: text,
			}, h.facts.Now())
		})
	}
	if err != nil {
		h.log.Error("storing a report", "error", err)
		plain(w, http.StatusInternalServerError, "the report could not be stored; see the server log")
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// reportedLines are the newest runs that were reported.
func (c *catalog) reportedLines(r *http.Request) ([]pages.RunLine, error) {
	const shown = 20
	v, limit := viewerOf(r), shown
	if query(r) != "" {
		limit *= 50
	} else if !v.operator || !showsIdleRuns(r) {
		limit *= 10
	}
	rows, err := c.reports.List(r.Context(), limit)
	if err != nil {
		return nil, err
	}
	repos, err := c.repos.List(r.Context())
	if err != nil {
		return nil, err
	}
	rows = slices.DeleteFunc(rows, func(row store.Report) bool { return !v.reads(repoNamed(repos, row.Repo)) })
	var lines []pages.RunLine
	for _, row := range rows {
		if len(lines) == shown {
			break
		}
		var b reports.Body
		if err := json.Unmarshal(row.Body, &b); err != nil {
			return nil, fmt.Errorf("report %d: %w", row.ID, err)
		}
		line := pages.RunLine{
			URL: fmt.Sprintf("/reports/%d", row.ID), Repo: b.Run.Repo, Env: b.Run.Env, Stage: b.Run.Stage,
			Status: b.Status(), What: b.Run.Commit[:min(12, len(b.Run.Commit))], Verdict: reportedVerdict(b), At: row.Received,
		}
		if note.Cancelled(b.SoFar()) {
			line.Status = cancelled
		}
		if (line.Status != string(report.Nothing) || showsIdleRuns(r)) && filterOf(r).matchesRun(line) {
			lines = append(lines, line)
		}
	}
	return lines, nil
}

// reported serves the page of a run on another machine.
func (h *runPages) reported(r *http.Request) (pages.Page, error) {
	row, b, err := h.catalog.report(r)
	if err != nil {
		return nil, err
	}
	rep := b.SoFar()
	page := pages.Run{
		Frame: h.out.frame(r, "Reported "+b.Run.Stage+" of "+b.Run.Repo, "runs"), Repo: b.Run.Repo, Env: b.Run.Env, Stage: b.Run.Stage,
		Status: b.Status(), Verdict: reportedVerdict(b), Head: b.Run.Commit, Base: rep.Base, Digest: rep.Digest.String(), Message: rep.Message,
		Started: row.Received, Weight: pages.WeightOf(rep.ChangeSet), Waves: pages.WavesOf(rep, nil), Members: pages.MembersOf(rep, nil),
		WaveRows: pages.WaveRowsOf(rep), Groups: pages.GroupsOf(rep), Fallbacks: pages.FallbacksOf(rep), Rounds: reportedRounds(rep),
	}
	page.Notice = "External run. This server only displays its report."
	if page.Status == string(run.Running) {
		page.Refresh, page.Follow = 2, fmt.Sprintf("/reports/%d/events?after=%d", row.ID, len(b.Events))
	} else {
		page.Ended = row.Updated
	}
	for _, e := range b.Events[max(0, len(b.Events)-batch):] {
		if text := eventText(e); text != "" {
			page.Log = append(page.Log, pages.LogLine{At: row.Updated, Member: e.Member, Text: text})
		}
	}
	page.LogLeftOut = max(0, len(b.Events)-batch)
	markCancelled(&page, rep)
	repos, err := h.catalog.reposByKey(r.Context())
	wording(repos[repoNamed(slices.Collect(maps.Values(repos)), row.Repo)].Instance).run(&page)
	return page, err
}

// report is the reported run that a request names.
func (c *catalog) report(r *http.Request) (store.Report, reports.Body, error) {
	var b reports.Body
	id, err := pathID(r)
	if err != nil {
		return store.Report{}, b, err
	}
	row, err := c.reports.Get(r.Context(), id)
	if err != nil {
		return store.Report{}, b, err
	}
	if err := json.Unmarshal(row.Body, &b); err != nil {
		return store.Report{}, b, fmt.Errorf("report %d: %w", id, err)
	}
	return row, b, nil
}

// ofReport returns the events of a run on another machine, as far as it was reported.
func (c *catalog) ofReport(r *http.Request, after int64) (news []store.RunEvent, over bool, err error) {
	row, b, err := c.report(r)
	if err != nil {
		return nil, false, err
	}
	from := min(int(after), len(b.Events))
	for i, e := range b.Events[from:min(from+batch, len(b.Events))] {
		text, err := json.Marshal(e)
		if err != nil {
			return nil, false, fmt.Errorf("event %d of report %d: %w", from+i+1, row.ID, err)
		}
		news = append(news, store.RunEvent{Seq: int64(from + i + 1), At: row.Updated, Event: text})
	}
	return news, b.Status() != string(run.Running), nil
}
