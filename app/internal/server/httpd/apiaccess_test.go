package httpd

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

var forgeKinds = []engine.ForgeKind{engine.GitHub, engine.GitLab, engine.Forgejo}

// wantConcealed checks that the second repository and its run get the responses of unknown ones.
func (s *apiSite) wantConcealed(token string, status int) {
	s.t.Helper()
	pairs := map[string]string{"/runs/2": "/runs/99", "/runs?repository=" + s.instance.String() + "/2": "/runs?repository=" + s.instance.String() + "/99"}
	for _, path := range apiLists {
		pairs[path+"?repository=acme/hidden"] = path + "?repository=acme/none"
	}
	for hidden, unknown := range pairs {
		a, b := s.call(token, hidden), s.call(token, unknown)
		if a.status != status || b.status != status || a.body != b.body {
			s.t.Errorf("want status %d twice:\n%v\n%v", status, a, b)
		}
	}
}

func TestATokenSeesOnlyTheRepositoriesWhoseCodeItReads(t *testing.T) {
	t.Parallel()
	for _, kind := range forgeKinds {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			s, _ := newEstate(t, kind)
			s.forge.issue("guest", forgeToken{reads: []int64{1}, sees: []int64{2}, noUser: kind != engine.GitLab})
			for _, token := range []string{"alice", "guest"} {
				for _, path := range append([]string{"/runs/1", "/runs?repository=ACME/mine"}, apiLists...) {
					got := s.call(token, path)
					got.want(t, http.StatusOK, "acme/mine")
					got.lacks(t, "hidden")
				}
				s.wantConcealed(token, http.StatusNotFound)
			}
			for _, path := range apiLists {
				got := s.call(operatorToken, path+"?repository=acme/hidden")
				got.want(t, http.StatusOK, "acme/hidden")
				got.lacks(t, "mine")
			}
			s.wantConcealed("", http.StatusUnauthorized)
			s.wantConcealed("revoked", http.StatusUnauthorized)
			if kind != engine.GitHub {
				s.forge.issue("narrow", forgeToken{noScope: true})
				s.wantConcealed("narrow", http.StatusForbidden)
			}
		})
	}
}

func TestAPublicRepositoryIsOpenToEveryAccountOnlyWithSignIn(t *testing.T) {
	t.Parallel()
	for _, kind := range forgeKinds {
		for signIn, stranger := range map[bool]int{true: http.StatusOK, false: http.StatusNotFound} {
			t.Run(fmt.Sprint(kind, signIn), func(t *testing.T) {
				t.Parallel()
				s := newAPISite(t, signIn, kind)
				s.seed(1, "public", report.Failed)
				s.seed(2, "internal", report.Failed)
				s.forge.locked(func() { s.forge.visibility = map[int64]string{1: "public", 2: "internal"} })
				s.forge.issue("stranger", forgeToken{})
				s.forge.issue("member", forgeToken{reads: []int64{1, 2}, pushes: true})
				s.call("stranger", "/runs/1").want(t, stranger, "")
				s.call("member", "/runs/1").want(t, http.StatusOK, "acme/public")
				s.call("made-up", "/runs/1").want(t, http.StatusUnauthorized, "invalid")
				if kind == engine.GitLab {
					s.call("stranger", "/runs/2").want(t, http.StatusNotFound, "")
					s.call("member", "/runs/2").want(t, http.StatusOK, "acme/internal")
				}
			})
		}
	}
}

func TestATokenGoesOnlyToItsForge(t *testing.T) {
	t.Parallel()
	s := newAPISite(t, false, engine.GitHub, engine.Forgejo)
	first, second := s.all[0], s.all[1]
	s.seed(1, "mine", report.Failed)
	first.issue("alice", forgeToken{reads: []int64{1}})
	second.issue("bob", forgeToken{reads: []int64{1}})
	s.call("alice", "/runs").want(t, http.StatusBadRequest, `"parameter":"forge"`)
	s.call(operatorToken, "/runs").want(t, http.StatusOK, "acme/mine")
	s.call(operatorToken, "/runs/1?forge="+second.host()).want(t, http.StatusNotFound, "")
	s.call("reports", "/runs?forge="+first.host()).want(t, http.StatusUnauthorized, "")
	if rec := s.send(http.MethodGet, "Basic YTpi", "/runs?forge="+first.host()); rec.Code != http.StatusUnauthorized || first.requests()+second.requests() > 0 {
		t.Fatalf("status %d after %d and %d requests", rec.Code, first.requests(), second.requests())
	}
	s.call("alice", "/runs?forge="+first.host()).want(t, http.StatusOK, "acme/mine")
	s.call("bob", "/runs?forge="+second.host()).want(t, http.StatusOK, `"items":[]`)
	s.call("bob", "/runs/1?forge="+second.host()).want(t, http.StatusNotFound, "")

	s.advance(signin.PermissionAge)
	first.fail("/", http.StatusFound, "{}", "Location", second.url+"/api/v1/user")
	s.call("alice", "/runs?forge="+first.host()).want(t, http.StatusServiceUnavailable, "")
	for token, other := range map[string]*tokenForge{"alice": second, "bob": first} {
		other.locked(func() {
			if slices.Contains(other.received, token) {
				t.Errorf("the other forge got the token of %s", token)
			}
		})
	}
}

func TestOnLoopbackATokenStillLimitsItsSender(t *testing.T) {
	t.Parallel()
	s, _ := newEstate(t, engine.GitHub)
	s.server.PagesToken = nil
	s.call("", "/runs/2").want(t, http.StatusOK, "acme/hidden")
	s.call("alice", "/runs/2").want(t, http.StatusNotFound, "")
	s.call(" ", "/runs/2").want(t, http.StatusUnauthorized, "")
	s.server.Loopback = false
	s.call("", "/runs/2").want(t, http.StatusUnauthorized, "")
}

func TestAnswersAboutATokenLastAMinute(t *testing.T) {
	t.Parallel()
	s, _ := newEstate(t, engine.GitHub)
	ask := func() int {
		s.call("alice", "/runs/1").want(t, http.StatusOK, "acme/mine")
		s.call("wrong", "/runs/1").want(t, http.StatusUnauthorized, "")
		return s.forge.requests()
	}
	if first, second := ask(), ask(); first != 4 || second != first { // two tokens, a repository, its code
		t.Errorf("%d and then %d requests, want 4", first, second)
	}
	s.forge.issue("alice", forgeToken{})
	s.advance(signin.PermissionAge)
	s.call("alice", "/runs/1").want(t, http.StatusNotFound, "")
	s.forge.locked(func() { delete(s.forge.tokens, "alice") })
	s.advance(signin.PermissionAge)
	s.call("alice", "/runs/1").want(t, http.StatusUnauthorized, "revoked")
}

func TestAForgeThatFailsShortensNoListAndRevealsNothing(t *testing.T) {
	t.Parallel()
	const token = "a-private-token"
	for name, c := range map[string]struct {
		path   string
		status int
		body   string
		header []string
		code   string
	}{
		"down":               {"/", http.StatusBadGateway, token, nil, "unavailable"},
		"for one repository": {"/repositories/2", http.StatusInternalServerError, `"` + token + `"`, nil, "unavailable"},
		"a proxy's refusal":  {"/repositories/", http.StatusForbidden, "<html>", nil, "unavailable"},
		"another answer":     {"/repositories/", http.StatusOK, "{}", nil, "unavailable"},
		"a redirect":         {"/repositories/", http.StatusFound, "", []string{"Location", "https://example.invalid/" + token}, "unavailable"},
		"a spent limit":      {"/repositories/", http.StatusForbidden, "{}", []string{"X-Ratelimit-Remaining", "0"}, "rate-limited"},
		"too many requests":  {"/", http.StatusTooManyRequests, "", []string{"Retry-After", "30"}, "rate-limited"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newAPISite(t, false, engine.GitHub)
			s.seed(1, "mine", report.Failed)
			s.seed(2, "hidden", report.Failed)
			s.forge.issue(token, forgeToken{reads: []int64{1}})
			s.forge.fail(c.path, c.status, c.body, c.header...)
			for _, path := range apiLists {
				got := s.call(token, path)
				got.want(t, http.StatusServiceUnavailable, `"code":"`+c.code+`"`)
				if strings.Contains(got.body, token) {
					t.Errorf("%s repeats the token: %s", path, got.body)
				}
			}
			s.wantConcealed(token, http.StatusServiceUnavailable)
			asked := s.forge.requests()
			wait := s.send(http.MethodGet, "Bearer "+token, "/runs").Header().Get("Retry-After")
			if limited := c.code == "rate-limited"; limited != (wait != "") || limited != (s.forge.requests() == asked) {
				t.Errorf("Retry-After is %q, after %d more requests", wait, s.forge.requests()-asked)
			}
			if strings.Contains(s.log.String(), token) {
				t.Errorf("the log has the token:\n%s", &s.log)
			}
			s.forge.locked(func() { s.forge.fault = nil })
			s.advance(time.Hour)
			s.call(token, "/runs").want(t, http.StatusOK, "acme/mine")
		})
	}
}

func TestATokenReadsNothingOfAFormerForge(t *testing.T) {
	t.Parallel()
	s := newAPISite(t, false, engine.GitHub)
	s.instance.Host = "former.example.com"
	s.seed(1, "hidden", report.Failed)
	s.forge.issue("alice", forgeToken{reads: []int64{1}})
	s.call("alice", "/repositories").want(t, http.StatusOK, `{"items":[]}`)
	s.call("alice", "/runs/1").want(t, http.StatusNotFound, "")
}
