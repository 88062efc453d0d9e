//go:build soak

package scenarios_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// stateServer is an http backend for one state. Like GitLab's, it lets force-unlock release any lock.
type stateServer struct {
	mu          sync.Mutex
	state, lock []byte
}

func (s *stateServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch body := forgetest.Must(io.ReadAll(r.Body)); {
	case r.Method == "LOCK" && s.lock != nil:
		w.WriteHeader(http.StatusLocked)
		_, _ = w.Write(s.lock)
	case r.Method == "LOCK":
		s.lock = body
	case r.Method == "UNLOCK":
		s.lock = nil
	case r.Method == http.MethodPost:
		s.state = body
	default:
		_, _ = w.Write(s.state)
	}
}

func (s *stateServer) call(method, body string) []byte {
	response := httptest.NewRecorder()
	s.ServeHTTP(response, &http.Request{Method: method, Body: io.NopCloser(strings.NewReader(body))})
	return response.Body.Bytes()
}

func (s *stateServer) output() string {
	var state struct {
		Outputs map[string]struct{ Value string }
	}
	_ = json.Unmarshal(s.call(http.MethodGet, ""), &state) // there is no state at first
	return state.Outputs["id"].Value
}

func TestRepairsWithTerraform(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "job", []string{`"prod", "applyBy": "root"`})
	w.terraform = testenv.Planner(t)
	var a, b stateServer
	backend := func(s *stateServer) string {
		server := httptest.NewServer(s)
		t.Cleanup(server.Close)
		return fmt.Sprintf("terraform {\n backend \"http\" {\n address = %[1]q\n lock_address = %[1]q\n unlock_address = %[1]q\n }\n}\n", server.URL)
	}
	files := map[string]string{
		"chant.config.json": `{"lexicons": ["terraform"], "terraform": {"roots": {"a": {"dir": "roots/a"}, "b": {"dir": "roots/b"}}}}`,
		"b.component.json":  `{"name": "b", "dependsOn": ["a"], "deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": "b", "vars": {"id": {"stackOutput": {"stack": "a", "name": "id"}}}}]}]}`,
		"roots/a/main.tf": backend(&a) + `resource "terraform_data" "node" { for_each = toset(["x y"]) }
			output "id" { value = terraform_data.node["x y"].id }`,
		"roots/b/main.tf": backend(&b) + `variable "id" { type = string }
			resource "terraform_data" "reader" { input = var.id }
			output "id" { value = terraform_data.reader.output }`,
	}
	w.react = jobs(w)
	p := w.open(w.forge.User("bob"), "real", files)
	w.say(p, remark{"alice", w.line(p, "prod", "pr-1"), counted("")})
	if w.merge(p); b.output() == "" {
		w.say(p, remark{"alice", w.line(p, "prod", "green-"), counted("")})
	}
	first := a.output()

	a.call("LOCK", `{"ID": "1234-5678", "Who": "laptop"}`)
	for n, step := range [][2]string{{"1234", "another ID"}, {"1234-5678", "is done"}, {"1234-5678", "is not locked"}} {
		w.say(p, remark{"robot-admin", "chant unlock prod a --lock-id " + step[0], counted("Queued")})
		w.repaired(p, n+1, step[1])
	}
	w.say(p, remark{"bob", "chant replace prod a terraform_data.node", counted("Queued")})
	w.repaired(p, 4, "no resource instance")

	w.say(p, remark{"bob", `chant replace prod a terraform_data.node["x y"]`, counted("Queued")})
	w.say(p, remark{"alice", w.repaired(p, 5, "1 to replace"), counted("")})
	second := a.output()
	if second == first || b.output() != first {
		t.Fatalf("before the round, a went from %s to %s and b has %s", first, second, b.output())
	}
	w.say(p, remark{"alice", w.repaired(p, 5, "depend on it are waiting"), counted("")})
	if w.repaired(p, 5, "is done."); a.output() != second || b.output() != second {
		t.Fatalf("after the round, a has %s and b has %s, want %s", a.output(), b.output(), second)
	}

	t.Log("a reader's unapproved merge is left out")
	w.merge(w.open(w.forge.User("bob"), "more", map[string]string{"roots/b/more.tf": `resource "terraform_data" "more" {}`}))
	w.say(p, remark{"bob", `chant replace prod a terraform_data.node["x y"]`, counted("Queued")})
	w.say(p, remark{"alice", w.repaired(p, 6, "1 to replace"), counted("")})
	if w.repaired(p, 6, "is done.\n\n**Not updated:** `b`"); a.output() == second || b.output() != second {
		t.Fatalf("a has %s and b has %s; only b should have %s", a.output(), b.output(), second)
	}
	w.say(p, remark{"reader", "chant correct prod a", refused("write permission")}, remark{"bob", "chant correct prod a", counted("Queued")})
	w.repaired(p, 7, "there is no drift")
	w.check(cli.Audit(t.Context(), newCheckout(w).cliHost(), cli.AuditOptions{}))

	t.Log("the error of a locked state has the whole command")
	locked := w.open(w.forge.User("bob"), "locked", map[string]string{"roots/a/more.tf": `resource "terraform_data" "more" {}`})
	w.say(locked, remark{"alice", w.line(locked, "prod", "pr-3"), counted("")})
	a.call("LOCK", `{"ID": "99", "Who": "laptop"}`)
	w.merge(locked)
	w.noted(locked, "prod", "chant unlock prod a --lock-id 99")
}
