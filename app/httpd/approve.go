package httpd

import (
	"net/http"

	"github.com/chant-bot/chant/app/internal/reconciling"
	"github.com/chant-bot/chant/app/web"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
)

// offerApproval adds a button that posts the gate's displayed line to path. A signed approval needs a key
// that the server does not have.
func offerApproval(r *http.Request, g *web.Gate, repoKey, path string) {
	lines := command.Parse(g.Approve, "").Commands
	if len(lines) != 1 || g.Shut != "" || g.SignFlags != "" || lines[0].Digest.String() != g.Digest {
		return
	}
	g.Sources, g.Button = lines[0].Sources, button(r, repoKey, path, actionApprove, "Approve this plan")
}

// addPlans puts into each waiting gate of a run its plan, and below that its button.
func (s shownRun) addPlans(r *http.Request, page *web.Run) {
	for i := range page.Asks {
		g := &page.Asks[i]
		if g.Plan = s.changesAt(*g); g.Plan == nil {
			continue
		}
		if g.PlanURL == s.plan(0) {
			g.Named, page.Named = page.Named, nil
		}
		offerApproval(r, g, s.row.RepoKey, runURL(s.row.ID))
	}
}

// postedLine reads what the page displayed. Looking it up again could approve a plan that nobody saw.
func postedLine(r *http.Request) (_ report.Line, valid bool) {
	plan, err := digest.Parse(r.PostFormValue("plan"))
	line := report.Line{Op: r.PostFormValue("op"), Gate: r.PostFormValue("gate"), Digest: plan, Sources: r.PostFormValue("sources")}
	if err == nil && line.Sources != "" {
		_, err = digest.Parse(line.Sources)
	}
	return line, err == nil && !plan.IsZero() && line.Op != "" && line.Gate != ""
}

func (s *Server) pressOnPlan(w http.ResponseWriter, r *http.Request) {
	row, _, repo, err := s.askedPlan(r)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	s.press(w, r, repo, reconciling.Press{Number: row.Number, URL: planURL(row.ID)}, planURL(row.ID))
}

// confirmApproval confirms a press, and updates the page until its gate no longer waits.
func confirmApproval(r *http.Request, frame *web.Frame, waits bool) {
	if r.URL.Query().Get("requested") != actionApprove {
		return
	}
	if frame.Notice = requested(r); waits {
		frame.Refresh, frame.Every = lookAgain, followOutput
	}
}
