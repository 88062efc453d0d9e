package httpd

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"

	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/sql/store"
)

// openPulls returns the open pull requests of the viewer's repositories, highest number first,
// and the gates that they wait at. It reads what reconciliation stored, not the forge.
func (gr *gateReader) openPulls(r *http.Request, repos []store.Repo) (pulls []pages.Pull, gates []waitingGate, err error) {
	subjects, err := store.NewSubjects(gr.facts.DB).ToSettle(r.Context())
	if err != nil {
		return nil, nil, err
	}
	numbers := map[string][]int{}
	var keys []storage.PullKey
	for _, subject := range subjects {
		if n, err := strconv.Atoi(subject.Name); err == nil && subject.Kind == store.SubjectPull && subject.Open {
			numbers[subject.RepoKey] = append(numbers[subject.RepoKey], n)
			keys = append(keys, storage.PullKey{RepoKey: subject.RepoKey, Number: n})
		}
	}
	stored, err := gr.facts.PullStates(r.Context(), keys)
	if err != nil {
		return nil, nil, err
	}
	for _, repo := range repos {
		for _, number := range slices.Backward(slices.Sorted(slices.Values(numbers[repo.Key()]))) {
			states := stored[storage.PullKey{RepoKey: repo.Key(), Number: number}]
			states = slices.DeleteFunc(states, func(state pullview.PullState) bool { return state.Closed || state.Former })
			if len(states) > 0 {
				pull := pullOf(r, repo, number, states)
				pulls, gates = append(pulls, pull), append(gates, gr.pullGates(repo, pull, states)...)
			}
		}
	}
	return pulls, gates, nil
}

func pullOf(r *http.Request, repo store.Repo, number int, states []pullview.PullState) pages.Pull {
	pull := pages.Pull{Repo: repo.FullName(), Number: number, URL: pullURL(repo, number), Title: states[0].Title, Author: states[0].Author}
	pull.PageURL = hosting.PullPath(repo.Key(), number)
	var planning, onServer bool
	for _, state := range states {
		plan := pages.PullPlan{Env: state.Env, Project: state.Project, Verdict: wording(repo.Instance).text(cmp.Or(state.Verdict, state.Status))}
		switch {
		case state.PlanID != 0:
			plan.URL = planURL(state.PlanID)
		case state.Planning && viewerOf(r).readsLogs(repo.Key()):
			plan.URL = steplog.OfPlan(repo.Repo, number, state.Head).Path()
		}
		pull.Plans = append(pull.Plans, plan)
		if !(project.Env{Execution: state.Execution}).InCI() {
			onServer = true
			planning = planning || state.Planning
		}
	}
	switch path := "/pulls/" + strconv.Itoa(number); {
	case planning:
		pull.Button = button(r, repo.Key(), path, actionCancel, "Cancel plan")
	case onServer && !states[0].Fork: // a fork is planned only by a comment that names its head
		pull.Button = button(r, repo.Key(), path, actionRetry, "Plan again")
	}
	return pull
}

func (gr *gateReader) pullGates(repo store.Repo, pull pages.Pull, states []pullview.PullState) []waitingGate {
	var gates []waitingGate
	for i, state := range states {
		if state.Gate.Approve != "" {
			g := wording(repo.Instance).pullGate(pull.Number, state.Gate)
			g.Repo, g.RepoURL, g.Env, g.PlanURL = repo.FullName(), repo.HTMLURL, state.Env, pull.Plans[i].URL
			g.Pulls = []*pages.PullLink{{Number: pull.Number, URL: pull.URL, PageURL: pull.PageURL, Title: pull.Title, Author: pull.Author}}
			if gr.hasSignIn(repo) && state.PlanID != 0 && g.SignFlags == "" {
				g.ReviewURL = g.PlanURL
			}
			at := store.RunTarget{RepoKey: repo.Key(), Env: state.Env, Project: state.Project}
			gates = append(gates, waitingGate{Gate: g, at: at, kind: api.PullGate, repo: repo, audience: audienceOfRow(state.Row)})
		}
	}
	return gates
}

func (w wording) pullGate(number int, g pullview.PullGate) pages.Gate {
	title := "#" + strconv.Itoa(number) + ": before the merge"
	return pages.Gate{Title: title, Op: g.Op, Name: g.Name, Digest: g.Digest, Status: "waiting", Approve: g.Approve, SignFlags: g.SignFlags, Notices: w.text(g.Notices)}
}
