package httpd

import (
	"cmp"
	"net/http"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

// hasSignIn reports whether a repository's users can sign in, which buttons need.
func (gr *gateReader) hasSignIn(repo store.Repo) bool {
	return gr.signIn != nil && slices.ContainsFunc(gr.signIn.Providers, func(p signin.Provider) bool { return p.Instance == repo.Instance })
}

func rootsIn(plan *planning.PlanSet) (names []string) {
	for _, m := range plan.Document.Members {
		names = append(names, m.Member)
	}
	return names
}

// addReview adds to waiting gates what an approver must know, and in a list the link to the button.
func (s shownRun) addReview(waiting []pages.Gate) {
	closed := applying.ClosedGates(s.a)
	for i := range waiting {
		g := &waiting[i]
		if s.hasButtons && g.SignFlags == "" && g.Shut == "" {
			g.ReviewURL = note.GateURL(s.url, g.Name)
		}
		if at := slices.IndexFunc(closed, func(c applying.GatedPlan) bool { return c.Name == g.Name }); at >= 0 {
			s.addWarnings(g, closed[at])
		}
	}
}

// addWarnings says whose code a gate approves.
func (s shownRun) addWarnings(g *pages.Gate, at applying.GatedPlan) {
	if s.a.Correction != nil || at.Plan == nil {
		return
	}
	for _, m := range runview.StoryRun(s.a, false).UnapprovedIn(rootsIn(at.Plan)) {
		merge := pages.Merge{Commit: m.Commit}
		if m.PR != nil {
			merge.Pulls = []*pages.PullLink{s.pull(*m.PR)}
		}
		g.AlsoApproves = append(g.AlsoApproves, merge)
	}
}

func (s shownRun) pull(number int) *pages.PullLink {
	for _, pull := range s.pulls {
		if pull.Number == number {
			return pull
		}
	}
	return &pages.PullLink{Number: number, URL: pullURL(s.repo, number)}
}

// askedGate is the gate that a link leads to, or "".
func askedGate(r *http.Request) string { return r.URL.Query().Get("gate") }

// focus leaves only the gate that a link leads to. If that no longer waits, all stay.
func focus(r *http.Request, page *pages.Run, id int64) {
	i := slices.IndexFunc(page.Asks, func(g pages.Gate) bool { return g.Name == askedGate(r) })
	if i >= 0 && len(page.Asks) > 1 {
		page.Asks = page.Asks[i : i+1]
		page.AllGatesURL = runURL(id)
	}
}

// addHotfixes links to the gates at which a component can apply ahead of earlier environments. Such a hotfix is an
// exception, so only the one that the URL asks for has a button.
func (h *runPages) addHotfixes(r *http.Request, page *pages.Run, shown shownRun, run hosting.Run) {
	for _, hotfix := range cmp.Or(shown.rep.Green, &report.Green{}).Hotfixes {
		if hotfix.Gate != askedGate(r) {
			page.Hotfixes = append(page.Hotfixes, pages.Link{Text: hotfix.Component, URL: note.GateURL(runURL(run.ID), hotfix.Gate)})
		} else if at, found := runview.HotfixGate(shown.a, hotfix.Gate); found {
			g := shown.hotfix(hotfix, at)
			about := commands.Press{Run: run, Approve: report.Line{Op: hotfix.Op, Gate: hotfix.Gate, Digest: hotfix.Digest}}
			h.offerer.offers(r, &page.Frame, shown.repo, runURL(run.ID), about).gate(&g, "")
			page.Asks = append(page.Asks, g)
		}
	}
}

func (s shownRun) hotfix(h report.Hotfix, at applying.GatedPlan) pages.Gate {
	g := s.later(h.Gate, h.Digest.String(), "")
	s.describe(&g, at)
	s.offerLine(&g, report.Line{Op: h.Op, Gate: h.Gate, Digest: h.Digest, Sources: h.Sources}, at)
	g.Plan = changesIn(&applying.Pass{Set: at.Plan})
	g.SignFlags = ""
	if h.Sign {
		g.SignFlags = report.SignFlags("")
	}
	s.addWarnings(&g, at)
	return g
}
