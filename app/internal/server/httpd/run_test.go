package httpd

import (
	"net/http"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

func TestARunThatWaitedSaysHowItsApplyContinued(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Applied)
	s.waitingRun(repo, "stage", 2, nil)
	s.waitingRun(repo, "stage", 2, nil)
	s.waitingRun(repo, "stage", 3, func(a *applying.Apply) {
		a.Commit = strings.Repeat("b", 40)
		a.Report.Head = a.Commit
	})
	sameCommit := s.operator().get("/runs/2")
	sameCommit.want(t, http.StatusOK, "in a later run: ")
	sameCommit.want(t, http.StatusOK, `href="/runs/3"`)
	sameCommit.lacks(t, "superseded")
	sameCommit.lacks(t, "<progress")
	s.operator().get("/runs/3").want(t, http.StatusOK, "A later run superseded this one.")
}
