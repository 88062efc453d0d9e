package httpd

import (
	"cmp"
	"fmt"
	"log/slog"
	"net/http"
	"slices"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/sql/store"
)

// maxAddresses is how many resources the page lists for one change.
const maxAddresses = 50

// historyPages serves the lists of applied changes, audit rows and webhook deliveries.
type historyPages struct {
	catalog *catalog
	out     *renderer
	reader  *rootReader
	facts   *storage.Facts
	inbox   store.Deliveries
	log     *slog.Logger
}

func (h *historyPages) changes(w http.ResponseWriter, r *http.Request) {
	log, err := h.readChangeLog(r, false)
	if err != nil {
		h.out.fail(w, r, err)
		return
	}
	page := pages.Changes{Frame: h.out.frame(r, "Changes", "changes"), List: log.view()}
	page.Notice = "" // the list has its own warnings about unreadable repositories
	status := http.StatusOK
	if page.List.Refusal != "" {
		status = http.StatusBadRequest
	}
	h.out.render(w, r, status, page)
}

func (log changeLog) view() pages.ChangesPage {
	f := log.filter
	list := pages.ChangesPage{
		Envs: log.envs, Env: f.env, From: f.from, To: f.to, Filtered: len(f.asked) > 0,
		Refusal: log.refusal, Problems: slices.Concat(log.unread, log.warnings), Total: len(log.changes) + log.older,
	}
	for _, repo := range log.repos {
		list.Repos = append(list.Repos, pages.FilterOption{Value: repo.Key(), Text: repo.FullName(), Selected: repo.Key() == f.repo})
	}
	pageCount := max(1, (list.Total+pageSize-1)/pageSize)
	if list.Refusal == "" && f.page > pageCount {
		list.Refusal = fmt.Sprintf("There is no page %d. The last one is %d.", f.page, pageCount)
	}
	if list.Refusal != "" {
		return list
	}
	list.First = (f.page-1)*pageSize + 1
	list.Last = min(f.page*pageSize, list.Total)
	for _, c := range log.changes[list.First-1 : list.Last] {
		list.Lines = append(list.Lines, c.view())
	}
	if f.page > 1 {
		list.NewerURL = f.url("/changes", f.page-1)
	}
	if f.page < pageCount {
		list.OlderURL = f.url("/changes", f.page+1)
	}
	if len(log.unread) == 0 {
		list.DownloadURL = f.url("/changes.csv", 1)
	}
	return list
}

func (c *loggedChange) view() pages.LoggedChange {
	done, possible := c.Counts()
	line := pages.LoggedChange{
		At: timeOf(c.Timestamp), Repo: c.repo.FullName(), Env: joinKnown(" / ", c.Env, c.Project), Roots: c.Roots(),
		Source: c.source(), Authors: c.authors(), Approvers: wording(c.repo.Instance).approvers(c.Approvers()),
		Status: c.status(), Done: countsOf(done), Possible: countsOf(possible), Matching: len(c.matching), Total: len(c.Rows),
	}
	switch outcome := c.Outcome(); {
	case outcome == record.OutcomeUnknown:
		line.Remark = "The run is still going, or ended without recording every result."
	case outcome == record.OutcomeApplied && c.Partial:
		line.Remark = "Another part of this run did not finish."
	case outcome == record.OutcomeApplied && len(line.Done) == 0:
		line.Remark = "No resource changed. It may have changed outputs, or run a command."
	}
	kept := slices.DeleteFunc(slices.Clone(c.matching), loses)
	lost := slices.DeleteFunc(slices.Clone(c.matching), func(row changelog.Row) bool { return !loses(row) })
	for _, row := range slices.Concat(lost, kept)[:min(maxAddresses, line.Matching)] {
		line.Rows = append(line.Rows, pages.ChangeRow{Root: row.Root, Address: row.Address, Action: actionWord(row.Action), Remark: remarkOnRow(row), Lost: loses(row)})
	}
	return line
}

func loses(row changelog.Row) bool {
	return slices.Contains([]changeset.Action{changeset.Delete, changeset.Replace, changeset.Forget}, changeset.Action(row.Action))
}

func remarkOnRow(row changelog.Row) string {
	remark := remarkOn(row.ResourceChange)
	if row.Address == "" {
		remark = cmp.Or(remark, "no resource changed")
	}
	if row.RootNow != row.Root {
		remark = joinKnown("; ", remark, "the root is now "+row.RootNow)
	}
	return remark
}

func countsOf(n changelog.Counts) []pages.Count {
	return slices.DeleteFunc([]pages.Count{
		{Number: n.Delete, Verb: "destroyed", Lost: true},
		{Number: n.Replace, Verb: "replaced", Lost: true},
		{Number: n.Forget, Verb: "forgotten", Lost: true},
		{Number: n.Create, Verb: "created"},
		{Number: n.Update, Verb: "updated"},
		{Number: n.Import, Verb: "imported"},
		{Number: n.Move, Verb: "moved"},
	}, func(c pages.Count) bool { return c.Number == 0 })
}
