package httpd

import (
	"context"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

func (h *historyPages) audit(r *http.Request) (pages.Page, error) {
	repos, err := h.catalog.reposByKey(r.Context())
	if err != nil {
		return nil, err
	}
	name := func(key string) string {
		if repo, found := repos[key]; found {
			return repo.FullName()
		}
		return key
	}
	words := filterOf(r)
	// A filter searches every row.
	hidden := func(e store.AuditEntry) bool { return len(words) == 0 && changedNothing(e) }
	rows, older, err := readable(r, pageSize,
		func(before int64, n int) ([]store.AuditEntry, error) {
			return h.facts.Trail.List(r.Context(), "", before, n)
		},
		func(e store.AuditEntry) (int64, string, bool) {
			e = reworded(e, wording(repos[e.RepoKey].Instance))
			return e.ID, e.RepoKey, !hidden(e) && words.matches(nil, e.Actor, e.Action, e.Result, e.Rule, name(e.RepoKey), e.Digest, e.Detail, e.Delivery)
		})
	if err != nil {
		return nil, err
	}
	if err := h.addOlderChanges(r.Context(), rows); err != nil {
		return nil, err
	}
	page := pages.Audit{Frame: h.out.frame(r, "Audit", "audit")}
	for _, row := range slices.DeleteFunc(rows, hidden) {
		row = reworded(row, wording(repos[row.RepoKey].Instance))
		page.Entries = append(page.Entries, pages.AuditEntry{
			At: row.At, Actor: row.Actor, Action: row.Action, Result: row.Result, Rule: row.Rule,
			Repo: name(row.RepoKey), Digest: row.Digest, Detail: row.Detail, Delivery: row.Delivery,
		})
	}
	page.Older = olderURL(r, older)
	return page, nil
}

// commentAddress matches the details of a command that has only the address of its comment, as earlier versions stored it.
var commentAddress = regexp.MustCompile(`^https?://\S+/(?:pulls?|issues|merge_requests)/(\d+)(?:[/#]\S*)?$`)

// reworded returns a row as the page shows it, which is also what a filter searches.
func reworded(e store.AuditEntry, forge wording) store.AuditEntry {
	e.Actor = forge.name(e.Actor)
	if before, approvers, found := strings.Cut(e.Detail, changelog.ApprovedBy); found {
		e.Detail = before + changelog.ApprovedBy + forge.text(approvers)
	}
	e.Detail = commentAddress.ReplaceAllString(e.Detail, "#$1; $0")
	return e
}

// changedNothing reports whether a row is that of a run without changes.
func changedNothing(e store.AuditEntry) bool {
	return (e.Action == "apply" || e.Action == "repair") && strings.HasSuffix(e.Detail, ": "+changelog.Nothing)
}

// olderApply matches the details that earlier versions stored, which lack the changes.
var olderApply = regexp.MustCompile(`, run (\d+)$`)

// addOlderChanges completes such rows from their runs, which expire sooner.
func (h *historyPages) addOlderChanges(ctx context.Context, rows []store.AuditEntry) error {
	ids := map[int]int64{}
	for i, row := range rows {
		if match := olderApply.FindStringSubmatch(row.Detail); match != nil && row.Action == "apply" {
			ids[i], _ = strconv.ParseInt(match[1], 10, 64) // an invalid ID finds no run
		}
	}
	stored := map[int64]string{}
	err := h.facts.EachRun(ctx, slices.Collect(maps.Values(ids)), func(run hosting.Run) { stored[run.ID] = applying.Changed(run.Apply).String() })
	for i, id := range ids {
		switch result := report.Status(rows[i].Result); {
		case stored[id] != "":
			rows[i].Detail += ": " + stored[id]
		case result == report.Nothing || result == report.Refused:
			rows[i].Detail += ": " + changelog.Nothing
		default:
			rows[i].Detail += ": the run has expired, and may have changed something; see chant audit"
		}
	}
	return err
}
