package httpd

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/sql/store"
)

// Limits of a repository's page.
const (
	recentPulls = 10
	// recentNumbers is how many of the highest numbers are searched for recent pull requests. Issues and closed pull
	// requests use up some.
	recentNumbers = 200
	maxTroubles   = 20
)

func repositoryURL(repo store.Repo) string { return "/repository?repo=" + url.QueryEscape(repo.Key()) }

func (h *pullPages) repository(r *http.Request) (pages.Page, error) {
	repo, err := h.repos.Get(r.Context(), r.URL.Query().Get("repo"))
	if err != nil {
		return nil, err
	}
	newest, err := h.catalog.newestRuns(r)
	if err != nil {
		return nil, err
	}
	newest = slices.DeleteFunc(newest, func(run storage.ListedRun) bool { return run.RepoKey != repo.Key() })
	view := pages.RepositoryPage{Name: repo.FullName(), ForgeURL: repo.HTMLURL, ChangesURL: "/changes?repo=" + url.QueryEscape(repo.Key()), SignedIn: viewerOf(r).user != nil}
	read, rootsErr := h.reader.readRootsOf(r.Context(), []store.Repo{repo}, newest, func(inventory.Place) bool { return true })
	var applied []int
	for _, run := range newest {
		applied = append(applied, run.Numbers()...)
	}
	for _, roots := range read {
		addRoots(&view, roots)
		applied = append(applied, lastApplied(roots))
	}
	err = errors.Join(rootsErr, h.addPulls(r, &view, repo, applied))
	return pages.Repository{Frame: h.out.frame(r, repo.FullName(), "home"), View: view}, err
}

// lastApplied returns the highest number among the pull requests that the roots have applied, or 0.
func lastApplied(repo repoRoots) (number int) {
	for _, env := range repo.Envs {
		for _, root := range env.Roots {
			number = max(number, root.Applied.Pull)
		}
	}
	return number
}

func addRoots(view *pages.RepositoryPage, repo repoRoots) {
	view.Problems = repo.Problems
	view.Ruled = wording(repo.stored.Instance).ruled(repo.Ruled)
	stopped := []rootstate.State{rootstate.Failed, mergestatus.RootCancelled, rootstate.Frozen, rootstate.Unknown}
	for _, env := range repo.Envs {
		group := repo.view(env, pullLinks{})
		counted := pages.EnvCount{Name: pullview.NameOf(env.Env, env.Project), URL: group.ListURL, Roots: len(group.Roots)}
		for _, root := range group.Sorted() {
			if len(root.Pending) > 0 {
				counted.Behind++
			}
			trouble := pages.Trouble{Env: counted.Name, Root: root.Name, URL: root.URL, Status: root.Status, Reason: root.Reason}
			// List a waiting direct push here, since the page's pull requests do not show it.
			pushed := root.Status == string(rootstate.Waiting) && slices.ContainsFunc(root.Pending, func(m pages.Merge) bool { return len(m.Pulls) == 0 })
			if pushed || slices.Contains(stopped, rootstate.State(root.Status)) {
				view.Troubles = append(view.Troubles, trouble)
			}
			if root.Drift == "drifted" {
				trouble.Status = root.Drift
				trouble.Reason = "it was changed outside Terraform"
				view.Troubles = append(view.Troubles, trouble)
			}
		}
		view.Envs = append(view.Envs, counted)
	}
	view.MoreTroubles = max(0, len(view.Troubles)-maxTroubles)
	view.Troubles = view.Troubles[:len(view.Troubles)-view.MoreTroubles]
}

// addPulls adds the unfinished pull requests, and those with the highest numbers. So its cost does not grow with the repository's age.
func (h *pullPages) addPulls(r *http.Request, view *pages.RepositoryPage, repo store.Repo, applied []int) error {
	subjects, err := h.facts.Subjects.ToSettle(r.Context())
	if err != nil {
		return err
	}
	numbers := append([]int{0}, applied...)
	for _, subject := range subjects {
		if n, err := strconv.Atoi(subject.Name); err == nil && subject.Kind == store.SubjectPull && subject.RepoKey == repo.Key() {
			numbers = append(numbers, n)
		}
	}
	stored, err := h.statesAround(r.Context(), repo, numbers)
	for _, key := range slices.SortedFunc(maps.Keys(stored), func(a, b storage.PullKey) int { return b.Number - a.Number }) {
		states := pullview.Listed(stored[key])
		progress := progressOf(repo, key.Number, states)
		switch {
		case len(progress.Cells) == 0 || pullview.ChangeStateOf(states) == engine.Closed:
		case !slices.ContainsFunc(states, func(state pullview.PullState) bool { return !state.Done }):
			if len(view.Recent) < recentPulls {
				view.Recent = append(view.Recent, progress)
			}
		case slices.ContainsFunc(states, func(state pullview.PullState) bool { return h.needs(r, repo, state) }):
			view.Needed = append(view.Needed, progress)
		default:
			view.Moving = append(view.Moving, progress)
		}
	}
	return err
}

// statesAround returns the states of some pull requests, of those just below the highest, and of all above it.
func (h *pullPages) statesAround(ctx context.Context, repo store.Repo, numbers []int) (map[storage.PullKey][]pullview.PullState, error) {
	all := map[storage.PullKey][]pullview.PullState{}
	highest := slices.Max(numbers)
	for from := max(1, highest-recentNumbers); ; {
		known := highest
		for ; from <= known+recentNumbers; from++ {
			numbers = append(numbers, from)
		}
		var keys []storage.PullKey
		for _, n := range slices.Compact(slices.Sorted(slices.Values(numbers))) {
			keys = append(keys, storage.PullKey{RepoKey: repo.Key(), Number: n})
		}
		found, err := h.facts.PullStates(ctx, keys)
		for key, states := range found {
			if len(states) > 0 {
				all[key] = states
				highest = max(highest, key.Number)
			}
		}
		if err != nil || highest == known {
			return all, err
		}
		numbers = nil
	}
}

// needs reports whether a pull request waits for the viewer in an environment. For an operator, that is for anyone.
func (h *pullPages) needs(r *http.Request, repo store.Repo, state pullview.PullState) bool {
	row := state.Row
	user := viewerOf(r).user
	switch {
	case !row.Phase.NeedsPerson() && row.Phase != note.PhaseReady:
		return false
	case user == nil:
		return true
	case row.Phase == note.PhaseApproval:
		return h.access.mayApprove(r, repo, audienceOfRow(row))
	}
	return strings.EqualFold(state.Author, user.Login)
}

// progressOf returns how far a pull request has got in each environment that it affects.
func progressOf(repo store.Repo, number int, states []pullview.PullState) pages.Progress {
	p := pages.Progress{PullRef: pages.PullRef{Number: number, URL: hosting.PullPath(repo.Key(), number)}, Merged: pullview.ChangeStateOf(states) == engine.Merged}
	for _, state := range states {
		p.Title = state.Title
		p.Author = state.Author
		row := state.Row
		if row.Phase == note.PhaseUnchanged {
			continue
		}
		cell := pages.Cell{Env: pullview.NameOf(state.Env, state.Project), Status: string(row.Phase), Lost: row.Changes.Replace+row.Changes.Destroy+row.Changes.Forget > 0}
		cell.State = strings.TrimLeft(strings.TrimPrefix(wording(repo.Instance).text(note.PlainState(row.State)), cell.Status), ",: ")
		if row.Changes != (note.Counts{}) {
			cell.Changes = note.PlainState(row.ChangesText())
		}
		p.Cells = append(p.Cells, cell)
	}
	return p
}
