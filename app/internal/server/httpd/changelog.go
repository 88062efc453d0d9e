package httpd

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/sql/store"
)

// changeLog is the answer to a request for changes, for the page and the download.
type changeLog struct {
	filter changeFilter
	repos  []store.Repo // all that the viewer may read
	envs   []string
	// changes match the filter, and are newest first.
	changes []loggedChange
	// older is the number of changes that come after the filter's page.
	older int
	// unread says which repositories are missing, and warnings what the others may lack.
	unread, warnings []string
	// refusal is what is wrong with the filter.
	refusal string
}

// loggedChange is a change from the ledger, with its pull request from the database.
type loggedChange struct {
	changelog.Line

	repo  store.Repo
	pulls []*pages.PullLink // none or one
	// matching are the rows that the filter's words select.
	matching []changelog.Row
}

// readChangeLog reads the changes up to the end of the filter's page, or all of them.
func (h *historyPages) readChangeLog(r *http.Request, all bool) (log changeLog, err error) {
	log.filter, log.refusal = changeFilterOf(r)
	f := log.filter
	needed := f.needed()
	if all {
		needed = math.MaxInt
	}
	log.repos, err = h.catalog.readableRepos(r)
	if err != nil || log.refusal != "" {
		return log, err
	}
	asked := slices.DeleteFunc(slices.Clone(log.repos), func(repo store.Repo) bool { return f.repo != "" && f.repo != repo.Key() })
	if viewerOf(r).unchecked != nil && (f.repo == "" || len(asked) == 0) {
		log.unread = append(log.unread, "The forge did not confirm your access to every repository, so changes may be missing.")
	} else if f.repo != "" && len(asked) == 0 {
		log.refusal = "That repository does not exist, or your account cannot read it. Choose one from the list."
		return log, nil
	}
	h.addLedgers(r.Context(), &log, asked, needed)
	links := log.keepNewest(needed)
	if f.env != "" && len(log.unread) == 0 && !slices.Contains(log.envs, f.env) {
		log.refusal = fmt.Sprintf("There is no environment %q.", f.env)
		if len(log.envs) > 0 {
			log.refusal += " Choose one of: " + strings.Join(log.envs, ", ") + "."
		}
	}
	err = errors.Join(r.Context().Err(), links.fill(r.Context(), h.facts))
	for i := range log.changes {
		log.changes[i].match(f.words)
	}
	log.changes = slices.DeleteFunc(log.changes, func(c loggedChange) bool { return len(c.matching) == 0 })
	return log, err
}

// keepNewest sorts the changes, drops all but n, and returns their pull requests.
func (log *changeLog) keepNewest(n int) pullLinks {
	slices.SortStableFunc(log.changes, func(a, b loggedChange) int { return strings.Compare(b.Timestamp, a.Timestamp) })
	n = min(n, len(log.changes))
	log.older += len(log.changes) - n
	log.changes = log.changes[:n]
	links := pullLinks{}
	for i, c := range log.changes {
		if c.Pull != 0 {
			log.changes[i].pulls = links.to(c.repo, c.Pull)
		}
	}
	return links
}

// addLedgers adds at least the newest n changes of each repository on the filter's days.
func (h *historyPages) addLedgers(ctx context.Context, log *changeLog, repos []store.Repo, n int) {
	ledgers, errs := h.reader.readLedgers(ctx, repos, log.filter, n)
	for i, repo := range repos {
		switch gone := errors.Is(errs[i], store.ErrNotFound); {
		case gone && log.filter.repo == "": // only warn, or every later download would fail
			log.warnings = append(log.warnings, repo.FullName()+" is no longer served, so its changes are not listed.")
		case gone:
			log.unread = append(log.unread, repo.FullName()+" is no longer served, so its changes are not listed.")
		case errs[i] != nil && ctx.Err() == nil:
			h.log.Error("reading changes", "repository", repo.FullName(), "error", errs[i])
			log.unread = append(log.unread, "Cannot read "+repo.FullName()+", so its changes are missing. The server log has the reason.")
		}
		log.envs = lists.Union(log.envs, ledgers[i].envs)
		for _, warning := range ledgers[i].Warnings {
			log.warnings = append(log.warnings, repo.FullName()+": "+warning)
		}
		for _, line := range ledgers[i].Lines {
			log.changes = append(log.changes, loggedChange{Line: line, repo: repo})
		}
		log.older += ledgers[i].Older
	}
	slices.Sort(log.envs)
}

// match sets c.matching to the rows that have every search word, in their own fields or in those of the whole change.
func (c *loggedChange) match(words filter) {
	c.matching = c.Rows
	if len(words) == 0 {
		return
	}
	forge := wording(c.repo.Instance)
	shared := append(c.authors(), c.repo.FullName(), c.Env, c.Project)
	// The fields of the whole change are searched only once, because it can have thousands of rows.
	rest := slices.DeleteFunc(words.besides(c.source().Label, c.status()), func(word string) bool { return filter{word}.matches(c.pulls, shared...) })
	c.matching = slices.DeleteFunc(slices.Clone(c.Rows), func(row changelog.Row) bool {
		return !rest.besides(actionWord(row.Action)).matches(nil, append(forge.names(row.Approvers), row.Root, row.RootNow, row.Address, row.From)...)
	})
}

// authors are those of the merge record, or else the one who opened the pull request.
func (c *loggedChange) authors() []string {
	rule := applygates.AuthorsRule(c.Authors)
	names := append(wording(c.repo.Instance).names(rule.Authors), rule.Unresolved...)
	if merged := c.Cause == "" || c.Cause == record.ForRelease; merged && len(names) == 0 && len(c.pulls) > 0 && c.pulls[0].Author != "" {
		return []string{c.pulls[0].Author}
	}
	return names
}

func (c *loggedChange) source() pages.ChangeSource {
	if c.Push != "" {
		return pages.ChangeSource{Label: "Direct push", Commit: c.Push}
	}
	return sourceOf(c.Cause, c.Commit, c.pulls)
}

func (c *loggedChange) status() string {
	outcome := c.Outcome()
	if outcome == record.OutcomeFailed && slices.ContainsFunc(c.Rows, func(row changelog.Row) bool { return !row.MayHaveApplied() }) {
		return "failed, partly applied"
	}
	return string(outcome)
}
