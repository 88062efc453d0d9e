package httpd

import (
	"net/http"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/engine/changelog"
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
	// Runs without changes are hidden, unless the viewer searches.
	hidden := func(e store.AuditEntry) bool { return len(words) == 0 && changedNothing(e) }
	rows, older, err := readable(r, pageSize,
		func(before int64, n int) ([]store.AuditEntry, error) {
			return h.facts.AuditEntries(r.Context(), before, n)
		},
		func(e store.AuditEntry) (int64, string, bool) {
			e = reworded(e, wording(repos[e.RepoKey].Instance))
			return e.ID, e.RepoKey, !hidden(e) && words.matches(nil, e.Actor, e.Action, e.Result, e.Rule, name(e.RepoKey), e.Digest, e.Detail, e.Delivery)
		})
	if err != nil {
		return nil, err
	}
	page := pages.Audit{Frame: h.out.frame(r, "Audit", "audit")}
	for _, row := range rows {
		row = reworded(row, wording(repos[row.RepoKey].Instance))
		page.Entries = append(page.Entries, pages.AuditEntry{
			At: row.At, Actor: row.Actor, Action: row.Action, Result: row.Result, Rule: row.Rule,
			Repo: name(row.RepoKey), Digest: row.Digest, Detail: row.Detail, Delivery: row.Delivery,
		})
	}
	page.Older = olderURL(r, older)
	return page, nil
}

// reworded returns a row as the page shows it, which is also what a filter searches.
func reworded(e store.AuditEntry, forge wording) store.AuditEntry {
	e.Actor = forge.name(e.Actor)
	if before, approvers, found := strings.Cut(e.Detail, changelog.ApprovedBy); found {
		e.Detail = before + changelog.ApprovedBy + forge.text(approvers)
	}
	return e
}

// changedNothing reports whether a row is that of a run without changes.
func changedNothing(e store.AuditEntry) bool {
	return (e.Action == "apply" || e.Action == "repair") && strings.HasSuffix(e.Detail, ": "+changelog.Nothing)
}
