package httpd

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

const incomplete = "This list may be incomplete"

func (s *site) rootPath(name string) string {
	return "/root?env=prod&repo=" + s.repoKeyOf(s.t, 0) + "&name=" + name
}

func TestARootListsItsResourcesOutputsAndReaders(t *testing.T) {
	t.Parallel()
	s, _ := newChangedSite(t)
	v := s.operator()
	net := v.get(s.rootPath("net"))
	net.wantRows(t, `aws_subnet.new.*Drift correction.*before that: <a [^>]*>#1 Title.*2026-02-04.*>alice<`, `aws_vpc.adopted.*no change recorded`, `module.network.*#1 Title.*2026-02-01`)
	net.want(t, http.StatusOK, "<code>id</code>, <code>subnets</code></dd>")
	if net.find(`(read by.*>app</a>, .*>db</a></dd>)`) == "" {
		t.Errorf("app and db are not its readers:\n%s", net.body)
	}
	net.lacks(t, "a-value")
	net.lacks(t, incomplete)
	byPull := v.get(s.rootPath("net") + "&q=%231")
	byPull.wantRows(t, "aws_subnet.new", "module.network")
	byPull.want(t, http.StatusOK, "aws_subnet.old") // in the root's history

	db := v.get(s.rootPath("db"))
	db.wantRows(t, `main\[0\]</code></a></td>.*#2`, `main\[1\].*may not exist.*failed`)
	db.want(t, http.StatusOK, incomplete)
}

func TestAnAdoptedRootListsThePlanOfAStoredRun(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	s.declare(nil, "net")
	v := s.operator()
	v.get(s.rootPath("net")).want(t, http.StatusOK, incomplete)
	var entries []string
	for i := range 3000 {
		entries = append(entries, fmt.Sprintf("no-op a.r%04d", i))
	}
	s.waitingRun(repo, "prod", 1, func(a *applying.Apply) {
		idle(a)
		a.Set.Document = planOf(t, entries...)
		a.Set.Members = map[string]*planning.PlannedMember{"net": {Planned: engine.Planned{NoChanges: true}}}
	})
	first := v.get(s.rootPath("net"))
	first.lacks(t, incomplete)
	first.want(t, http.StatusOK, "1 to 100 of 3000")
	v.get(first.find(`href="([^"]+)">Next`)).want(t, http.StatusOK, "a.r0100")
	v.get(s.rootPath("net")+"&q=r2999").wantRows(t, "a.r2999")

	s.waitingRun(repo, "prod", 2, func(a *applying.Apply) {
		a.Set.Document = planOf(t, "create a.waiting")
		a.Set.Members = map[string]*planning.PlannedMember{"net": {}}
	})
	v.get(s.rootPath("net")+"&q=waiting").want(t, http.StatusOK, "No resource matches")
}

func TestResourcesFollowARenamedRoot(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	s.seed(1, "infra", report.Failed)
	remote, merges := s.declare(nil, "old", "new")
	merges[1].Renamed = map[string]string{"old": "new"}
	merges[1].Timestamp = day(2)
	gittest.Write(t, remote, gittest.Commit{Branch: ledger.Branch, Files: map[string][]byte{record.MergePath("", "prod", merges[1].Commit): merges[1].JSON()}})
	s.record(remote,
		record.Changes{Commit: merges[0].Commit, Timestamp: day(1), Roots: appliedIn("old", did("create", "a.first", 1))},
		record.Changes{Commit: strings.Repeat("c", 40), Timestamp: day(3), Roots: appliedIn("old", did("create", "a.second", 3))},
	)
	v := s.operator()
	v.get(s.rootPath("new")).wantRows(t, "a.first")
	v.get(s.rootPath("old")).wantRows(t, "a.second")
	v.get("/changes?q=new").wantRows(t, "a.first.*the root is now new")
}
