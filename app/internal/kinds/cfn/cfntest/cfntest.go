// Package cfntest is a fake CloudFormation for tests. Operations finish after one poll, and
// lists have one item per page.
package cfntest

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// Server is one region of one account, with an S3 for templates.
type Server struct {
	URL string

	mu    sync.Mutex
	state State
}

// State is what a Server holds.
type State struct {
	Stacks  map[string]*Stack
	SSM     map[string]string
	Objects map[string]string
	// Transform expands a template that has one.
	Transform func(body string) string
	// Intercept sees each request first. It returns "Code: message" to fail it.
	Intercept func(action string) string
	// Age is how old new stacks and change sets appear.
	Age time.Duration
	// Paused stops updates from finishing.
	Paused bool
	// Undeletable has the reasons why resources cannot be deleted, by logical ID.
	Undeletable map[string]string
	// Written lists the URL of each upload, and Passed the role of each change set that has one.
	Written, Passed []string

	serial    int
	executed  []string // URLs
	byID      map[string]*Stack
	childSets map[string]*changeSet
}

// Start runs a Server until the test ends.
func Start(t testing.TB) *Server {
	t.Helper()
	s := &Server{state: State{Stacks: map[string]*Stack{}, SSM: map[string]string{}, Objects: map[string]string{}}}
	s.state.byID = map[string]*Stack{}
	s.state.childSets = map[string]*changeSet{}
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	s.URL = server.URL
	return s
}

// Env returns credentials that reach only this server.
func (s *Server) Env() []string {
	return []string{"AWS_ENDPOINT_URL=" + s.URL, "AWS_REGION=us-east-1", "AWS_ACCESS_KEY_ID=fake-key-id", "AWS_SECRET_ACCESS_KEY=fake-secret-key", "AWS_EC2_METADATA_DISABLED=true"}
}

// With calls f while no request is served.
func (s *Server) With(f func(*State)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f(&s.state)
}

// Property returns a deployed property, or "".
func (s *Server) Property(stack, resource, name string) (value string) {
	s.With(func(state *State) {
		if st := state.Stacks[stack]; st != nil {
			value = st.resources[resource].properties[name]
		}
	})
	return value
}

// Leftovers lists change sets, empty stacks and the uploads that no executed change set has nested.
func (s *Server) Leftovers() (names []string) {
	s.With(func(state *State) {
		names = slices.DeleteFunc(sorted(state.Objects), func(url string) bool { return slices.Contains(state.executed, url) })
		for name, st := range state.Stacks {
			if names = append(names, sorted(st.sets)...); st.Status == review {
				names = append(names, name)
			}
		}
	})
	return names
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.Method != http.MethodPost {
		if delete(s.state.Objects, s.URL+r.URL.Path); r.Method == http.MethodPut {
			s.state.Objects[s.URL+r.URL.Path] = string(body)
			s.state.Written = append(s.state.Written, s.URL+r.URL.Path)
		}
		return
	}
	form, _ := url.ParseQuery(string(body))
	action, result, failure := form.Get("Action"), "", ""
	if s.state.Intercept != nil {
		failure = s.state.Intercept(action)
	}
	if failure == "" {
		result, failure = s.state.serve(action, form)
	}
	if code, message, failed := strings.Cut(failure, ": "); failed {
		w.WriteHeader(cmp.Or(map[string]int{"AccessDenied": http.StatusForbidden, "ChangeSetNotFound": http.StatusNotFound}[code], http.StatusBadRequest))
		fmt.Fprint(w, wrap("ErrorResponse", wrap("Error", tags("Type", "Sender", "Code", code, "Message", message))))
		return
	}
	fmt.Fprint(w, wrap(action+"Response", wrap(action+"Result", result)))
}

func sorted[T any](m map[string]T) []string { return slices.Sorted(maps.Keys(m)) }

func wrap(name, inner string) string { return "<" + name + ">" + inner + "</" + name + ">" }

// tags renders names and values, without the empty ones.
func tags(pairs ...string) string {
	var all strings.Builder
	for pair := range slices.Chunk(pairs, 2) {
		var escaped strings.Builder
		if _ = xml.EscapeText(&escaped, []byte(pair[1])); pair[1] != "" {
			all.WriteString(wrap(pair[0], escaped.String()))
		}
	}
	return all.String()
}

func list(name string, members ...string) string {
	if len(members) == 0 {
		return wrap(name, "")
	}
	return wrap(name, wrap("member", strings.Join(members, "</member><member>")))
}

func page(form url.Values, name string, members []string) string {
	i, _ := strconv.Atoi(form.Get("NextToken"))
	if i+1 >= len(members) {
		return list(name, members[min(i, len(members)):]...)
	}
	return list(name, members[i]) + tags("NextToken", strconv.Itoa(i+1))
}
