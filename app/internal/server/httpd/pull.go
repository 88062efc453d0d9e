package httpd

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

// storedPull is what reconciliation last stored of a pull request. Its page may be empty.
type storedPull struct {
	repo   store.Repo
	number int
	states []pullview.PullState
	page   pullview.Page
}

func (c *catalog) readPull(ctx context.Context, repo store.Repo, number int) (storedPull, error) {
	states, statesErr := pullview.StatesFact(number).Load(ctx, c.facts, repo.Repo)
	page, err := pullview.PageFact(number).Load(ctx, c.facts, repo.Repo)
	if err := errors.Join(statesErr, err); err != nil {
		return storedPull{}, err
	}
	if len(states) == 0 {
		return storedPull{}, store.ErrNotFound
	}
	return storedPull{repo: repo, number: number, states: pullview.Listed(states), page: page}, nil
}

func (p storedPull) status() engine.ChangeState { return pullview.ChangeStateOf(p.states) }

// pullPages serves the pages of a pull request, of its plans, and of a repository's pull requests.
type pullPages struct {
	access   *access
	catalog  *catalog
	offerer  *offerer
	out      *renderer
	reader   *rootReader
	stepLogs *logPages
	facts    *storage.Facts
	repos    store.Repos
}

func (h *pullPages) pull(r *http.Request) (pages.Page, error) {
	number, err := strconv.Atoi(r.URL.Query().Get("number"))
	if err != nil {
		return nil, store.ErrNotFound
	}
	repo, err := h.repos.Get(r.Context(), r.URL.Query().Get("repo"))
	if err != nil {
		return nil, err
	}
	p, err := h.catalog.readPull(r.Context(), repo, number)
	if err != nil {
		return nil, err
	}
	view := pages.PullPage{
		Progress: progressOf(repo, number, p.states), Repo: repo.FullName(), RepoURL: repositoryURL(repo), ForgeURL: pullURL(repo, number),
		Branch: p.states[0].BaseBranch, Status: string(p.status()), MergedBy: p.page.MergedBy, Note: p.page.Note, Timeline: timelineOf(p.page.Events),
	}
	page := pages.PullRequest{Frame: h.out.frame(r, strings.TrimSpace("#"+strconv.Itoa(number)+" "+view.Title), "home"), View: view}
	if slices.ContainsFunc(p.states, func(state pullview.PullState) bool { return isMoving(state.Row.Phase) }) || requested(r) != "" {
		page.Refresh = lookAgain
		page.Every = lookAgain
	}
	newest, err := h.catalog.newestRuns(r)
	h.addPullActions(r, &page, p, newest)
	return page, err
}

func isMoving(phase note.Phase) bool {
	return phase == note.PhaseApplying || phase == note.PhasePending
}

// addPullActions adds the buttons that would work. An approval is given on the page that has the whole plan.
func (h *pullPages) addPullActions(r *http.Request, page *pages.PullRequest, p storedPull, newest []storage.ListedRun) {
	key := p.repo.Key()
	add := func(b pages.Button) {
		if b.URL != "" {
			b.URL += "?pull=" + strconv.Itoa(p.number)
			page.Buttons = append(page.Buttons, b)
		}
	}
	if p.status() == engine.Open {
		add(pullOf(r, p.repo, p.number, p.states).Button)
	}
	var stopped []string
	for _, state := range p.states {
		row, name := state.Row, pullview.NameOf(state.Env, state.Project)
		i := slices.IndexFunc(newest, func(run storage.ListedRun) bool { return run.ID == state.RunID })
		switch {
		case state.Gate.Approve != "" && state.Gate.SignFlags == "" && state.PlanID != 0 && !state.Closed:
			if h.access.mayApprove(r, p.repo, audienceOfRow(row)) {
				page.View.Approve = append(page.View.Approve, pages.NamedLink{Text: name, URL: planURL(state.PlanID)})
			}
		case state.Done:
		case i >= 0 && row.Phase == note.PhaseFailed && newest[i].Run.Status != string(hosting.RunRunning):
			add(button(r, key, runURL(state.RunID), actionRetry, "Retry the apply in "+name))
		case state.Resumable:
			stopped = append(stopped, name)
		case i >= 0 && newest[i].Run.Status == string(hosting.RunRunning):
			add(button(r, key, runURL(state.RunID), actionCancel, "Cancel the apply in "+name))
		}
	}
	// Offer to resume only this pull request, because retrying the run would also resume what others have cancelled.
	if len(stopped) > 0 {
		add(button(r, key, "/pulls/"+strconv.Itoa(p.number), actionResume, "Retry this pull request in "+strings.Join(stopped, ", ")))
	}
}

// timelineOf returns a pull request's events for its page. It joins equal ones that happened in several environments in
// the same second, because a row shows one time.
func timelineOf(events []pullview.Event) (all []pages.Event) {
	for _, e := range events {
		env := pages.NamedLink{Text: pullview.NameOf(e.Env, e.Project), URL: e.URL}
		last := len(all) - 1
		repeats := last >= 0 && slices.ContainsFunc(all[last].Envs, func(known pages.NamedLink) bool { return known.Text == env.Text })
		if last < 0 || repeats || all[last].Text != e.Text || e.At.Unix() != all[last].At.Unix() {
			all = append(all, pages.Event{At: e.At, Text: e.Text})
			last++
		}
		if e.Env != "" {
			all[last].Envs = append(all[last].Envs, env)
		}
	}
	return all
}
