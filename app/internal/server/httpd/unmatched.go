package httpd

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// unmatched lists the settings that match nothing. Each is shown to operators, and to users who administer every
// repository that it is about. An error is only logged, so that the overview still renders.
func (h *overviewPages) unmatched(r *http.Request) (shown []pages.Unmatched) {
	v := viewerOf(r)
	if h.findUnmatched == nil || !v.operator && !slices.Contains(slices.Collect(maps.Values(v.permissions)), forges.Admin) {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), listTimeout)
	defer cancel()
	findings, err := h.findUnmatched(ctx)
	if err != nil {
		h.log.Warn("cannot compare every setting with the repositories", "error", err)
	}
	foreign := func(repo engine.Repo) bool { return v.permissions[repo.Key()] != forges.Admin }
	for _, f := range findings {
		if v.operator || len(f.About) > 0 && !slices.ContainsFunc(f.About, foreign) {
			shown = append(shown, pages.Unmatched{Message: f.Message, Fix: f.Fix})
		}
	}
	return shown
}
