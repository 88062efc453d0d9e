// Package cloudtest fakes Azure Resource Manager and the Google APIs that gcp-apply uses.
package cloudtest

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

// Server serves both APIs. It throttles the first call, denies any path with "denied" in it, and fails
// the operation of any resource with "broken" in its name, and the deletion of one with "stuck".
type Server struct {
	*httptest.Server

	// Latency delays every answer. Set it before the first call.
	Latency time.Duration

	mu         sync.Mutex
	resources  map[string]digest.Value // by path
	operations map[string][]reply      // the remaining answers, by path
	writes     []string
	faults     []Fault
	calls      int
}

type reply struct {
	status int
	body   string
}

// Start starts a server on loopback.
func Start() *Server {
	s := &Server{resources: map[string]digest.Value{}, operations: map[string][]reply{}}
	s.Server = httptest.NewServer(http.HandlerFunc(s.serve))
	return s
}

// Credentials are for subscription sub and project proj.
func (s *Server) Credentials() []string {
	return []string{
		"ARM_ENDPOINT=" + s.URL, "ARM_ACCESS_TOKEN=test-token", "ARM_SUBSCRIPTION_ID=sub",
		"GCP_ENDPOINT_URL=" + s.URL, "GOOGLE_OAUTH_ACCESS_TOKEN=test-token", "GOOGLE_CLOUD_PROJECT=proj",
	}
}

// Get returns the resource at a path.
func (s *Server) Get(at string) digest.Value {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.resources[at]
}

// Set merges a JSON object into the resource at a path.
func (s *Server) Set(at, object string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.resources[at] = patch(s.resources[at], parse(object))
}

// Writes returns the names of the resources that were written, in order.
func (s *Server) Writes() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.writes)
}

func parse(text string) digest.Value {
	v, _ := digest.Decode([]byte(text)) // absent if invalid
	return v
}

func patch(into, with digest.Value) digest.Value {
	if with.Kind() != digest.Object {
		return with
	}
	fields := rest.Fields(into)
	for key, v := range rest.Fields(with) {
		fields[key] = patch(fields[key], v)
	}
	return digest.ObjectOf(fields)
}

func failure(status int, code string) reply {
	return reply{status, fmt.Sprintf(`{"error": {"code": %q, "message": %q}}`, code, http.StatusText(status))}
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	time.Sleep(s.Latency)
	data, _ := io.ReadAll(r.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Retry-After", "0")
	answer := s.answerOrFail(w.Header(), r, data)
	w.WriteHeader(answer.status)
	_, _ = io.Copy(w, strings.NewReader(answer.body))
}

func (s *Server) answer(header http.Header, r *http.Request, data []byte) reply {
	at, answer := r.URL.Path, failure(http.StatusNotFound, "ResourceNotFound")
	switch s.calls++; {
	case s.calls == 1:
		return failure(http.StatusTooManyRequests, "TooManyRequests")
	case r.Header.Get("Authorization") != "Bearer test-token" || strings.Contains(at, "denied"):
		return failure(http.StatusForbidden, "AuthorizationFailed")
	}
	switch special := s.serveProvider(r.Method, at, parse(string(data))); {
	case special.status != 0:
		answer = special
	case len(s.operations[at]) > 0:
		answer, s.operations[at] = s.operations[at][0], s.operations[at][1:]
	case r.Method == http.MethodGet && !s.resources[at].IsAbsent():
		answer = reply{http.StatusOK, s.resources[at].String()}
	case r.Method == http.MethodGet && path.Base(at) == "subscriptions":
		answer = s.subscriptionsOf(path.Dir(at), r.URL.Query().Get("pageToken"))
	case r.Method == http.MethodGet:
	case r.Method == http.MethodDelete && strings.HasPrefix(at, "/subscriptions/"):
		answer = s.deleteAzure(header, r)
	case r.Method == http.MethodDelete:
		answer = s.deleteGoogle(r)
	case strings.HasPrefix(at, "/subscriptions/"):
		answer = s.writeAzure(header, r, parse(string(data)))
	default:
		answer = s.writeGoogle(r, parse(string(data)))
	}
	return answer
}

func (s *Server) store(at string, v digest.Value, generated string) reply {
	s.resources[at], s.writes = patch(v, parse(generated)), append(s.writes, path.Base(at))
	return reply{http.StatusOK, s.resources[at].String()}
}

// writeAzure replaces the whole resource. Storage reports its operation in Location, and the
// other providers in Azure-AsyncOperation.
func (s *Server) writeAzure(header http.Header, r *http.Request, body digest.Value) reply {
	at := r.URL.Path
	group, _, inGroup := strings.Cut(at, "/providers/")
	switch etag := r.Header.Get("If-Match"); {
	case r.URL.Query().Get("api-version") == "":
		return failure(http.StatusBadRequest, "MissingApiVersionParameter")
	case inGroup && s.resources[group].IsAbsent():
		return failure(http.StatusNotFound, "ResourceGroupNotFound")
	case path.Base(at) == "listKeys":
		return reply{http.StatusOK, `{"keys": [{"keyName": "key1", "value": "correct-horse"}]}`}
	case etag != "" && etag != rest.Text(s.resources[at].Get("etag")):
		return failure(http.StatusPreconditionFailed, "PreconditionFailed")
	}
	state, end := "Succeeded", `{"status": "Succeeded"}`
	if strings.Contains(at, "broken") {
		state, end = "Failed", `{"status": "Failed", "error": {"code": "QuotaExceeded", "message": "No quota."}}`
	}
	stored := s.store(at, s.storeSiteConfig(at, body), fmt.Sprintf(`{"id": %q, "name": %q, "etag": "%d", "location": %q, "properties": {"provisioningState": %q, "fqdn": "%[2]s.example.test"}}`,
		at, path.Base(at), s.calls, strings.ToLower(strings.ReplaceAll(rest.Text(body.Get("location")), " ", "")), state))
	switch operation := fmt.Sprint("/operations/", s.calls); {
	case !inGroup:
		return stored
	case strings.Contains(at, "/Microsoft.Storage/"):
		header.Set("Location", s.URL+operation)
		s.operations[operation] = []reply{{status: http.StatusAccepted}, stored}
		return reply{status: http.StatusAccepted}
	default:
		header.Set("Azure-AsyncOperation", s.URL+operation)
		s.operations[operation] = []reply{{http.StatusOK, `{"status": "InProgress"}`}, {http.StatusOK, end}}
		return reply{http.StatusCreated, `{"properties": {"provisioningState": "Updating"}}`}
	}
}

// writeGoogle creates a resource, or replaces the fields in the update mask.
func (s *Server) writeGoogle(r *http.Request, body digest.Value) reply {
	at, query := r.URL.Path, r.URL.Query()
	mask, storage := cmp.Or(query.Get("updateMask"), rest.Text(body.Get("updateMask"))), strings.HasPrefix(at, "/storage/")
	if r.Method == http.MethodPost {
		at += "/" + cmp.Or(query.Get("secretId"), query.Get("serviceId"), rest.Text(body.Get("name")), rest.Text(body.Get("accountId"))+"@proj.iam.gserviceaccount.com")
	}
	if inner := body.Get(strings.TrimSuffix(path.Base(path.Dir(at)), "s")); inner.Kind() == digest.Object {
		body = inner
	}
	old, etag := s.resources[at], cmp.Or(query.Get("ifMetagenerationMatch"), rest.Text(body.Get("etag")))
	switch {
	case old.IsAbsent() == (r.Method == http.MethodPatch), etag != "" && etag != rest.Text(old.Get("etag")):
		return failure(http.StatusConflict, "ABORTED")
	case !body.Get("topic").IsAbsent() && s.resources["/v1/"+rest.Text(body.Get("topic"))].IsAbsent():
		return failure(http.StatusNotFound, "NOT_FOUND")
	case storage:
		body = withoutNulls(patch(old, body))
		body = patch(body, parse(fmt.Sprintf(`{"location": %q, "metageneration": "%d"}`, strings.ToUpper(cmp.Or(rest.Text(body.Get("location")), "us")), s.calls)))
	case r.Method == http.MethodPatch && strings.HasPrefix(at, "/v1/"):
		fields := rest.Fields(old)
		for field := range strings.SplitSeq(mask, ",") {
			fields[field] = body.Get(field)
		}
		body = digest.ObjectOf(fields)
	}
	fields := rest.Fields(body)
	maps.DeleteFunc(fields, func(_ string, v digest.Value) bool { return v.String() == "false" })
	stored := s.store(at, digest.ObjectOf(fields), fmt.Sprintf(`{"etag": "%d"}`, s.calls))
	if !strings.HasPrefix(at, "/v2/") {
		return stored
	}
	end := `{"done": true}`
	if strings.Contains(at, "broken") {
		end = `{"done": true, "error": {"code": 8, "message": "No quota."}}`
		s.resources[at] = patch(s.resources[at], parse(`{"terminalCondition": {"state": "CONDITION_FAILED"}}`))
	}
	return s.startOperation(end)
}

func (s *Server) startOperation(end string) reply {
	operation := fmt.Sprint("projects/proj/locations/l/operations/", s.calls)
	running := reply{http.StatusOK, fmt.Sprintf(`{"name": %q}`, operation)}
	s.operations["/v2/"+operation] = []reply{running, {http.StatusOK, end}}
	return running
}
