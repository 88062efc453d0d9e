package httpd

import (
	"net/http"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
)

// addPlans puts into each waiting gate of a run its plan, and below that its buttons.
func (s shownRun) addPlans(page *pages.Run, o offered) {
	for i := range page.Asks {
		g := &page.Asks[i]
		g.Plan = s.changesAt(*g)
		if g.Plan == nil {
			viewerOf(o.r).address(o.repo, g)
			continue
		}
		if g.PlanURL == s.plan(0) {
			page.Named = nil // avoid listing the destroys twice; the gate shows them
		}
		o.gate(g, "")
	}
}

// postedLine returns the approve command that the page displayed, from the posted form. Looking it up again could
// approve a plan that nobody saw.
func postedLine(r *http.Request) (_ report.Line, valid bool) {
	plan, err := digest.Parse(r.PostFormValue("plan"))
	line := report.Line{Op: r.PostFormValue("op"), Gate: r.PostFormValue("gate"), Digest: plan, Sources: r.PostFormValue("sources")}
	if err == nil && line.Sources != "" {
		_, err = digest.Parse(line.Sources)
	}
	return line, err == nil && !plan.IsZero() && line.Op != "" && line.Gate != ""
}

func (h *buttons) pressOnPlan(w http.ResponseWriter, r *http.Request) {
	row, _, repo, err := h.catalog.askedPlan(r)
	if err != nil {
		h.out.fail(w, r, err)
		return
	}
	h.press(w, r, repo, commands.Press{Number: row.Number, URL: planURL(row.ID)})
}
