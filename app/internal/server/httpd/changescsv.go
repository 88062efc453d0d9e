package httpd

import (
	"cmp"
	"encoding/csv"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/record"
)

// changeColumns are the columns of the CSV file. A warning's row fills only result and remark.
var changeColumns = []string{
	"started", "repository", "environment", "project", "root", "address", "action", "source", "pull_request", "title", "url",
	"written_by", "approved_by", "commit", "run_finished", "result", "remark", "merged_by", "approved_on", "applied",
}

// downloadChanges sends a row for each resource of every matching change, whatever the page.
func (h *historyPages) downloadChanges(w http.ResponseWriter, r *http.Request) {
	log, err := h.readChangeLog(r, true)
	switch {
	case err != nil:
		h.out.fail(w, r, err)
		return
	case log.refusal != "":
		h.out.message(w, r, http.StatusBadRequest, "Nothing was downloaded", log.refusal)
		return
	case r.URL.Query().Get("page") != "":
		h.out.message(w, r, http.StatusBadRequest, "Nothing was downloaded", "The download has every page. Remove `page` from the address.")
		return
	case len(log.unread) > 0:
		h.out.message(w, r, http.StatusServiceUnavailable, "Nothing was downloaded", strings.Join(log.unread, "\n"))
		return
	}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	w.Header().Set("Content-Disposition", `attachment; filename="changes.csv"`)
	out := csv.NewWriter(w)
	defer out.Flush()
	write := func(cells []string) {
		safe := make([]string, len(cells))
		for i, text := range cells {
			safe[i] = cell(text)
		}
		_ = out.Write(safe) // the client may be gone
	}
	write(changeColumns)
	// A gap in the history is permanent, so it is reported in the file instead of failing every download.
	for _, warning := range log.warnings {
		cells := make([]string, len(changeColumns))
		cells[slices.Index(changeColumns, "result")] = "warning"
		cells[slices.Index(changeColumns, "remark")] = warning
		write(cells)
	}
	for _, c := range log.changes {
		for _, row := range c.matching {
			write(c.cells(row))
		}
	}
}

// cells returns one row of the CSV file, in the order of changeColumns.
func (c *loggedChange) cells(row changelog.Row) []string {
	var number, title, link string
	source := "unknown"
	if len(c.pulls) > 0 {
		number = strconv.Itoa(c.Pull)
		title = c.pulls[0].Title
		link = c.pulls[0].URL
		source = "pull request"
	} else if c.Push != "" {
		source = "direct push"
	}
	applied := ""
	if !row.AppliedAt.IsZero() {
		applied = row.AppliedAt.Format(time.RFC3339)
	}
	return []string{
		timeOf(c.Timestamp).UTC().Format(time.RFC3339), c.repo.FullName(), c.Env, c.Project, row.Root, row.Address, actionWord(row.Action),
		cmp.Or(c.Cause, source), number, title, link,
		strings.Join(c.authors(), ", "), strings.Join(wording(c.repo.Instance).approvers(row.Approvers), ", "),
		c.Commit, strconv.FormatBool(!c.Partial), string(cmp.Or(row.Outcome, record.OutcomeUnknown)), remarkOnRow(row),
		wording(c.repo.Instance).name(c.MergedBy), strings.Join(row.ApprovedOn, ", "), applied,
	}
}

// formulaAfterBreak matches the start of a spreadsheet formula. It also matches after a semicolon, a tab or a line break,
// because a spreadsheet may split cells there and ignore the quotes.
var formulaAfterBreak = regexp.MustCompile(`(^|[;\t\r\n])([\s"]*[=+\-@＝＋－＠])`)

// cell puts an apostrophe before text that a spreadsheet would run as a formula.
func cell(text string) string { return formulaAfterBreak.ReplaceAllString(note.Plain(text), "$1'$2") }
