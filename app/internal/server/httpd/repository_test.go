package httpd

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

// Pull requests merge in any order, so the one with the highest number may not be named by any run or root.
func TestARepositoryListsFinishedPullRequestsAboveItsNewestRun(t *testing.T) {
	t.Parallel()
	s := newAPISite(t, false, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	s.declare(nil, "net")
	numbers := []int{3, recentNumbers, 2 * recentNumbers, 2*recentNumbers + 50}
	for _, n := range numbers {
		const state = `[{"env":"prod","title":"Finished %d","done":true,"closed":true,"result":"applied"}]`
		must(t, s.server.Facts.SavePost(t.Context(), repo, fmt.Sprint("state:", n), hosting.Post{Hash: fmt.Sprintf(state, n)}))
	}
	page := s.operator().get("/repository?" + placeQuery(repo.Key(), "prod", ""))
	for _, n := range numbers {
		page.want(t, http.StatusOK, fmt.Sprintf("Finished %d<", n))
	}
}
