//go:build soak

package httpd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/dev/browsertest"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/sql/store"
)

// A browser that shows a failed run refreshes it periodically, until a later run exists.
func TestABrowserLooksAgainAtARunThatWaitsForAPerson(t *testing.T) {
	t.Parallel()
	f := newFollowed(t, [][]string{{"net"}}, nil)
	f.start("net")
	f.settle("net", run.Outcome{Error: "the disk is full"})
	f.over()
	page := fmt.Sprintf("/runs/%d", f.journal.ID())
	behind, err := url.Parse(f.url)
	if err != nil {
		t.Fatal(err)
	}
	proxy, fetched := unseenProxy(behind), make(chan bool, 20)
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		proxy.ServeHTTP(w, r)
		if r.URL.Path == page {
			fetched <- true
		}
	}))
	t.Cleanup(front.Close)
	browsertest.Start(t).Open(front.URL + page)
	await(t, "the page", fetched)
	await(t, "the page again", fetched)
	f.journal = storage.New(f.db, time.Now).NewJournal(engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "github.com"}, ID: 7}, "prod", "")
	f.over()
	await(t, "the page once more, which leads to the later run", fetched)
	select {
	case <-fetched:
		t.Error("the browser looks again at a run that went on in another")
	case <-time.After(2 * lookAgain * time.Second):
	}
}

// The other pages are in the test against Gitea.
func TestPagesOfBlockedRootsFitTheScreen(t *testing.T) {
	t.Parallel()
	s := newBlockedSite(t)
	s.server.SignIn, s.server.PagesToken = nil, nil
	b := browsertest.Start(t)
	for name, path := range map[string]string{"graph-blocked": "/graph", "run-failed": "/runs/2", "run-plan": "/runs/2/plans/0", "report": "/reports/1", "delivery": "/deliveries/1"} {
		b.Open(s.url + path)
		b.WaitText("acme/infra")
		b.Look(name)
	}
	b.Follow(`nav a[href="/roots"]`)
	b.Look("roots-blocked")
	b.Follow(`a[href$="name=net"]`)
	b.WaitText("the quota is exceeded")
	b.Look("root-failed")
	s.declareUnderRules()
	b.Open(s.url + repositoryURL(store.Repo{Repo: engine.Repo{Instance: s.instance, ID: 1}}))
	b.WaitText("two-people")
	b.Look("repository-rules")
}

func TestABrowserFindsAResourceAndItsChanges(t *testing.T) {
	t.Parallel()
	s, _ := newChangedSite(t)
	s.server.SignIn = nil
	s.server.PagesToken = nil
	b := browsertest.Start(t)
	b.Open(s.url + "/roots")
	b.Follow(`a[href$="name=net"]`)
	b.WaitText("aws_vpc.adopted")
	b.Look("root-resources")
	b.Follow(`nav a[href="/changes"]`)
	b.Click(".changes tr:last-child summary")
	b.Look("changes")
	b.Fill("input[name=q]", "aws_subnet.old")
	b.Follow(".filter button")
	b.WaitText("1 of 3 match")
	b.Look("changes-filtered")
	b.Fill("input[name=env]", "nowhere")
	b.Follow(".filter button")
	b.WaitText("There is no environment")
	b.Look("changes-refused")
	b.Follow(`nav a[href="/runs"]`)
	b.Look("runs-without-idle")
	b.Follow(`a[href="/runs?all=1"]`)
	b.WaitText("Hide the runs that did nothing")
}
