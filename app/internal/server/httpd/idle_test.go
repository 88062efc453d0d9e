package httpd

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

func idle(a *applying.Apply) {
	a.Report.Status = report.Nothing
	a.Report.Refusal = ""
	a.Report.Green.Approve = ""
	a.Report.Members = []report.Member{{Member: "net"}}
}

func TestListsHideRunsThatDidNothing(t *testing.T) {
	t.Parallel()
	s := newAPISite(t, false, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	s.seed(2, "running", report.Planned)
	s.declare(nil, "net")
	s.waitingRun(repo, "stage", 3, nil) // superseded by the next
	s.waitingRun(repo, "stage", 4, nil)
	const last = pageSize + 5
	for n := 5; n <= last; n++ {
		s.waitingRun(repo, "prod", n, idle)
	}
	v := s.operator()
	link := func(id int) string { return fmt.Sprintf(`<td class="wraps"><a href="/runs/%d">`, id) }
	for _, path := range []string{"/", "/runs"} {
		page := v.get(path)
		for _, id := range []int{1, 2, 4} {
			page.want(t, http.StatusOK, link(id))
		}
		page.lacks(t, link(3))
		page.lacks(t, link(last))
		page.want(t, http.StatusOK, `href="/runs?all=1"`)
	}
	v.get(v.get("/runs?all=1").find(`href="([^"]+)">Older`)).want(t, http.StatusOK, link(3))
	v.get("/runs?q=nothing").want(t, http.StatusOK, link(last))
	root := v.get("/root?" + rootQuery(placeQuery(repo.Key(), "prod", ""), "net"))
	root.lacks(t, link(last))
	v.get(root.find(`href="([^"]+)">include those`)).want(t, http.StatusOK, link(last))
	if got := s.call(operatorToken, "/runs?limit=200"); strings.Count(got.body, `"status":"nothing"`) != last-4 {
		t.Errorf("the API lacks runs:\n%s", got.body)
	}
}
