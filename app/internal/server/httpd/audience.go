package httpd

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/sql/store"
)

// The reasons why a gate shows the viewer no button and no command.
const (
	needsWriter = "Approving needs write permission on the repository."
	needsOther  = "This plan waits for someone else's approval."
)

// audience is who may approve a gate, according to stored data. Lists use it, because Server.Offers makes several
// requests to the forge for each gate.
type audience struct {
	// approvers has logins and teams. Without any, every writer may approve.
	approvers []string
	// excluded have written the change or approved it already.
	excluded []string
}

func audienceOfRow(row note.Row) audience {
	return audience{approvers: strings.Fields(row.Approvers), excluded: strings.Fields(row.Authors + " " + row.ApprovedBy)}
}

// audience returns who may approve the run's closed gate with a name.
func (s shownRun) audience(closed []applying.GatedPlan, name string) audience {
	words := wording(s.repo.Instance)
	who := audience{approvers: words.names(gate.Approvers{Env: s.a.Policy.Env}.Common())}
	i := slices.IndexFunc(closed, func(g applying.GatedPlan) bool { return g.Name == name })
	if i < 0 {
		return who
	}
	who.excluded = words.names(runview.AuthorsAt(s.a, closed[i]))
	if len(who.approvers) > 0 {
		for _, need := range closed[i].Missing {
			who.approvers = append(who.approvers, words.names(need.Owners)...)
		}
	}
	return who
}

func (a audience) has(login string, inTeam func(org, team string) bool) bool {
	isLogin := func(name string) bool { return strings.EqualFold(name, login) }
	if slices.ContainsFunc(a.excluded, isLogin) {
		return false
	}
	if len(a.approvers) == 0 || slices.ContainsFunc(a.approvers, isLogin) {
		return true
	}
	return slices.ContainsFunc(a.approvers, func(name string) bool {
		org, team, isTeam := strings.Cut(strings.TrimPrefix(name, "@"), "/")
		return isTeam && inTeam(org, team)
	})
}

// mayApprove reports whether a gate waits for the viewer. If the forge does not answer, the gate's own page decides.
func (a *access) mayApprove(r *http.Request, repo store.Repo, who audience) bool {
	v := viewerOf(r)
	if !v.writes(repo.Key()) {
		return false
	}
	return who.has(v.user.Login, func(org, team string) bool {
		if v.teamsUnchecked {
			return true
		}
		ctx, cancel := context.WithTimeout(r.Context(), listTimeout)
		defer cancel()
		member, err := a.permissions.InTeam(ctx, v.user, repo.Repo, org, team)
		if err != nil {
			a.log.Warn("cannot check a user's team", "user", v.user.Login, "error", err)
			v.teamsUnchecked = true
		}
		return member || err != nil
	})
}

// address adapts a gate's buttons and commands to the viewer's account, and reports whether they can approve it. A
// user with only read access cannot.
func (v *viewer) address(repo store.Repo, g *pages.Gate) (canApprove bool) {
	if v.user == nil {
		return true
	}
	if v.writes(repo.Key()) {
		g.Signer = repo.Instance.Principal(v.user.Login)
		return true
	}
	g.ReviewURL = ""
	g.Instead = needsWriter
	return false
}

// shownGates returns waiting gates as a list shows them to the viewer. Only those who can approve a gate get the link to
// its button.
func (a *access) shownGates(r *http.Request, waiting []waitingGate) (gates []pages.Gate) {
	v := viewerOf(r)
	for _, g := range waiting {
		v.address(g.repo, &g.Gate)
		switch {
		case v.user == nil:
			g.ReviewURL = ""
		case g.ReviewURL != "" && !a.mayApprove(r, g.repo, g.audience):
			g.ReviewURL = ""
			g.Instead = needsOther
		}
		gates = append(gates, g.Gate)
	}
	return gates
}
