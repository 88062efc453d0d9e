package httpd

import (
	"net/http"
	"time"

	"github.com/chant-bot/chant/app/internal/server/pages"
)

// RefusedReload is a reload that left the old settings in force.
type RefusedReload struct {
	At     time.Time
	Reason string
}

// refusedReload returns the last reload if it failed, or nil. Only operators get the reason, because it can name any
// repository, and the server's files.
func (h *overviewPages) refusedReload(r *http.Request) *pages.RefusedReload {
	if h.lastRefusal == nil {
		return nil
	}
	refused := h.lastRefusal()
	if refused == nil {
		return nil
	}
	shown := &pages.RefusedReload{At: refused.At}
	if viewerOf(r).operator {
		shown.Reason = refused.Reason
	}
	return shown
}
