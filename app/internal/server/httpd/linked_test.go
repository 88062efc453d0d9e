package httpd

import (
	"net/http"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

func TestALinkOpensOnlyTheCommitThatItWasMadeFor(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	s.seed(1, "infra", report.Failed)
	const pages = "https://chant.test"
	host := hosting.Host{Pages: pages}
	for commit, want := range map[string]int{strings.Repeat("a", 40): http.StatusOK, strings.Repeat("b", 40): http.StatusNotFound} {
		for _, link := range []string{host.RunURL(1, commit), host.PlanURL(hosting.Plan{ID: 1, Head: commit})} {
			s.operator().get(strings.TrimPrefix(link, pages)).want(t, want, "")
		}
	}
}
