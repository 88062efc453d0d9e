package httpd

import (
	"net/http"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

func TestOnlyAnOperatorSeesWhyAReloadFailed(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	s.seed(1, "mine", report.Failed)
	s.permissions = map[string]forges.Permission{"admin mine": forges.Admin}
	s.server.RefusedReload = func() *RefusedReload { return &RefusedReload{At: s.now, Reason: "<acme/other>"} }
	s.operator().get("/").want(t, http.StatusOK, "The reason: &lt;acme/other&gt;")
	page := s.signedIn("admin").get("/")
	page.want(t, http.StatusOK, "could not reload its settings")
	page.lacks(t, "acme/other")
}
