package setup_test

import (
	"io"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

const (
	reloaded    = "reloaded the settings"
	notReloaded = "continuing with the old ones"
)

// reloadWith returns once the server has logged the outcome.
func (s *server) reloadWith(file, outcome string) {
	s.t.Helper()
	before := strings.Count(s.output(), outcome)
	check(s.t, os.WriteFile(s.source.Path, []byte(file), 0o600))
	s.reload <- syscall.SIGHUP
	s.awaitLog(outcome, before+1)
}

func (s *server) overview(token string) (status int, page string) {
	s.t.Helper()
	request := must(http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.url, http.NoBody))
	request.Header.Set("Authorization", "Bearer "+token)
	response := must(newBrowser(s.t).client.Do(request))
	defer response.Body.Close()
	return response.StatusCode, string(must(io.ReadAll(response.Body)))
}

func TestAFailedReloadLeavesTheOldSettings(t *testing.T) {
	t.Parallel()
	const (
		first   = "the-first-pages-token"
		second  = "the-second-pages-token"
		start   = "externalUrl: http://chant.test\nrepositories: [acme/infra]\n"
		forge   = "forgejo: {webUrl: 'http://127.0.0.1:1', token: x, webhookSecrets: [abc]}\n"
		rotated = "pages: {token: " + second + "}\n"
	)
	s := newServer(t, start+forge+"pages: {token: "+first+"}\n")
	s.start(serving)
	for file, want := range map[string]string{
		start + forge + rotated + "rules: [{name: floor, contact: platform, warnOnly: true, minApprovals: -1}]\n": s.source.Path + ": rules[0].minApprovals",
		start + forge + rotated + "writablePaths: [/nonexistent]\n":                                               "/nonexistent is not a directory",
		start + forge + rotated + "database: /nonexistent/chant.db\n":                                             "database needs a restart",
		start + rotated: "the settings have no forge any more",
		"":              "the file is empty",
	} {
		s.reloadWith(file, notReloaded)
		if status, page := s.overview(first); status != ok || !strings.Contains(page, want) || !strings.Contains(s.output(), want) {
			t.Errorf("want %q in the log and on the overview, which is %d:\n%s", want, status, page)
		}
	}

	s.reloadWith(start+forge+rotated, reloaded)
	if status, _ := s.overview(first); status != http.StatusUnauthorized {
		t.Errorf("the old token gets %d", status)
	}
	if status, page := s.overview(second); status != ok || strings.Contains(page, "could not reload") {
		t.Errorf("the new token gets %d:\n%s", status, page)
	}
	if strings.Contains(s.output(), "stopping") {
		t.Error("the server stopped")
	}
}

func TestAReloadAddsAndRemovesForgesAndRepositories(t *testing.T) {
	t.Parallel()
	const token = "the-only-pages-token"
	f := newForge(t, forgetest.NewGitLab)
	settings := func(repositories, forge string) string {
		return "externalUrl: http://chant.test\npages: {token: " + token + "}\nrepositories: [" + repositories + "]\n" + forge
	}
	gitlab := "gitlab: {webUrl: '" + f.URL() + "', token: " + f.Token(f.User("chant")) + ", webhookSecrets: [abc]}\n"
	s := newServer(t, settings("acme/other", "forgejo: {webUrl: 'http://127.0.0.1:1', token: x, webhookSecrets: [abc]}\n"))
	s.start(serving)
	for _, next := range [][2]string{{"acme/infra", "acme/other"}, {"acme/apps", "acme/infra"}} {
		s.reloadWith(settings(next[0], gitlab), reloaded)
		await(t, "only "+next[0], func() bool {
			_, page := s.overview(token)
			return strings.Contains(page, ">"+next[0]+"</a>") && !strings.Contains(page, next[1])
		})
	}
}

func TestOnlyAResetReturnsToTheSetupPages(t *testing.T) {
	t.Parallel()
	f, s := newForge(t, forgetest.NewGitLab), newServer(t, "logLevel: debug\n")
	s.connect(s.link(), "gitlab", f, f.Token(f.User("chant"))).submit("repository", "acme/infra").shows(ok, "chant is connected")
	s.awaitLog(serving, 1)
	s.reloadWith("", notReloaded)
	s.reloadWith("{}\n", reloaded)

	link := s.newLink(true)
	s.awaitLog("waiting for setup", 2)
	newBrowser(t).open(s.url+"/runs").shows(http.StatusServiceUnavailable, "not set up yet")
	s.connect(link, "gitlab", f, f.Token(f.User("chant"))).submit("repository", "acme/apps").shows(ok, "chant is connected")
	s.awaitLog(serving, 3)
	f.delivers(t, f.apps)
}
