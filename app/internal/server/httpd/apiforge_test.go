package httpd

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/chant-bot/chant/engine"
)

// forgeToken is what a token may do. The lists have the IDs of repositories.
type forgeToken struct {
	reads   []int64 // repositories whose code it reads, as a member
	sees    []int64 // repositories that it sees without their code, like a guest
	pushes  bool
	noUser  bool // a GitHub installation's, or a Forgejo token without read:user
	noScope bool // lacks the scope to read its user
}

// tokenForge answers what the API asks with a caller's token, as each forge documents it. Repository N is named rN.
type tokenForge struct {
	kind engine.ForgeKind
	url  string

	mu         sync.Mutex
	tokens     map[string]forgeToken
	visibility map[int64]string                              // private by default
	fault      func(http.ResponseWriter, *http.Request) bool // reports whether it has answered
	received   []string                                      // the token of each request
}

func newTokenForge(t *testing.T, kind engine.ForgeKind) *tokenForge {
	t.Helper()
	f := &tokenForge{kind: kind, tokens: map[string]forgeToken{}, visibility: map[int64]string{}}
	root := map[engine.ForgeKind]string{engine.GitHub: "/api/v3", engine.GitLab: "/api/v4", engine.Forgejo: "/api/v1"}[kind]
	server := httptest.NewServer(http.StripPrefix(root, f))
	t.Cleanup(server.Close)
	f.url = server.URL
	return f
}

func (f *tokenForge) host() string { return strings.TrimPrefix(f.url, "http://") }

func (f *tokenForge) locked(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

func (f *tokenForge) issue(name string, token forgeToken) {
	f.locked(func() { f.tokens[name] = token })
}

func (f *tokenForge) requests() (n int) {
	f.locked(func() { n = len(f.received) })
	return n
}

// fail answers the requests whose path has a part with a status and a body.
func (f *tokenForge) fail(part string, status int, body string, header ...string) {
	f.locked(func() {
		f.fault = func(w http.ResponseWriter, r *http.Request) bool {
			if !strings.Contains(r.URL.Path, part) {
				return false
			}
			for pair := range slices.Chunk(header, 2) {
				w.Header().Set(pair[0], pair[1])
			}
			w.WriteHeader(status)
			fmt.Fprint(w, body)
			return true
		}
	})
}

var repositoryRoutes = map[engine.ForgeKind]*regexp.Regexp{
	engine.GitHub:  regexp.MustCompile(`^/repositories/(\d+)$|^/repos/acme/r(\d+)/commits$`),
	engine.Forgejo: regexp.MustCompile(`^/repositories/(\d+)$|^/repos/acme/r(\d+)/branches$`),
	engine.GitLab:  regexp.MustCompile(`^/projects/(\d+)$|^/projects/(\d+)/repository/branches$`),
}

func (f *tokenForge) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	secret := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
	f.received = append(f.received, secret)
	if f.fault != nil && f.fault(w, r) {
		return
	}
	status, body := http.StatusUnauthorized, `{"message":"Bad credentials"}`
	if token, valid := f.tokens[secret]; valid {
		status, body = f.answer(r, token)
	}
	w.WriteHeader(status)
	fmt.Fprint(w, body)
}

func (f *tokenForge) answer(r *http.Request, token forgeToken) (int, string) {
	path := r.URL.Path
	switch {
	case path == "/user" && !token.noUser:
		return http.StatusOK, `{"id":1}`
	case path == "/user" || token.noScope:
		return http.StatusForbidden, map[engine.ForgeKind]string{
			engine.GitHub:  `{"message":"Resource not accessible by integration"}`,
			engine.GitLab:  `{"error":"insufficient_scope"}`,
			engine.Forgejo: `{"message":"token does not have at least one of required scope(s)"}`,
		}[f.kind]
	case path == "/installation/repositories" && token.noUser:
		return http.StatusOK, `{"total_count":1}`
	case path == "/projects" && r.FormValue("min_access_level") == "20":
		after, _ := strconv.ParseInt(r.FormValue("id_after"), 10, 64)
		if slices.Contains(token.reads, after+1) {
			return http.StatusOK, fmt.Sprintf(`[{"id":%d}]`, after+1)
		}
		return http.StatusOK, "[]"
	}
	m := repositoryRoutes[f.kind].FindStringSubmatch(path)
	if m == nil {
		return http.StatusNotImplemented, "{}"
	}
	id, _ := strconv.ParseInt(m[1]+m[2], 10, 64)
	visibility := cmp.Or(f.visibility[id], "private")
	member := slices.Contains(token.reads, id)
	reads := member || visibility != "private"
	switch {
	case !reads && !slices.Contains(token.sees, id):
		return http.StatusNotFound, `{"message":"Not Found"}`
	case m[1] != "" && f.kind == engine.GitLab:
		return http.StatusOK, fmt.Sprintf(`{"id":%d,"visibility":%q}`, id, visibility)
	case m[1] != "":
		return http.StatusOK, fmt.Sprintf(`{"name":"r%d","owner":{"login":"acme"},"private":%t,"permissions":{"push":%t}}`, id, visibility != "public", member && token.pushes)
	case !reads:
		return http.StatusForbidden, `{"message":"Forbidden"}`
	}
	return http.StatusOK, "[]"
}
