//go:build e2e || soak

package soundness_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/sql/sqltest"
)

// replicas are two servers on one PostgreSQL database, behind a load balancer.
type replicas struct {
	*world
	database *sqltest.Server
	running  [2]*server

	mu      sync.Mutex
	listens [2]string
	turn    int
}

func newReplicas(t *testing.T, p project, s settings) *replicas {
	t.Helper()
	testenv.Postgres(t)
	database, err := sqltest.Start(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := database.Remove(); err != nil {
			t.Error(err)
		}
	})
	s.more += "database: " + database.URL + "\n"
	r := &replicas{world: newWorld(t, p, s), database: database}
	r.watch.Database = database.URL
	balancer := httptest.NewServer(http.HandlerFunc(r.balance))
	t.Cleanup(balancer.Close)
	for i := range r.running {
		r.run(i)
	}
	t.Cleanup(func() {
		for i := range r.running {
			r.kill(i)
			if text, err := os.ReadFile(r.logOf(i)); err == nil && t.Failed() {
				t.Logf("log of replica %d:\n%s", i, tail(string(text)))
			}
		}
	})
	r.App.Deliver(balancer.URL+"/webhooks/github", r.Secret)
	return r
}

func (r *replicas) logOf(i int) string { return filepath.Join(r.Dir, fmt.Sprintf("replica-%d.log", i)) }

// run starts a replica, whose state directory is its own.
func (r *replicas) run(i int) {
	r.t.Helper()
	own := fmt.Sprintf("stateDir: %s-%d\n", filepath.Join(r.Dir, "server"), i)
	shared := fmt.Sprintf("stateDir: %s\n", filepath.Join(r.Dir, "server"))
	text := strings.Replace(string(must(os.ReadFile(r.config))(r.t)), shared, own, 1)
	path := filepath.Join(r.Dir, fmt.Sprintf("replica-%d.yaml", i))
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		r.t.Fatal(err)
	}
	running, listen := start(r.t, path, r.logOf(i), r.settings.env...)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.running[i], r.listens[i] = running, listen
}

// inTurn returns the replicas' addresses, rotating which comes first.
func (r *replicas) inTurn() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.turn++
	return []string{r.listens[r.turn%2], r.listens[(r.turn+1)%2]}
}

func (r *replicas) kill(i int) {
	if r.running[i].running() {
		r.running[i].kill()
	}
}

// balance hands a delivery to one replica, and to the other if that one does not
// take it.
func (r *replicas) balance(w http.ResponseWriter, request *http.Request) {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	for _, listen := range r.inTurn() {
		on, err := http.NewRequestWithContext(request.Context(), request.Method, "http://"+listen+request.URL.Path, bytes.NewReader(body))
		if err != nil {
			continue
		}
		on.Header = request.Header.Clone()
		answer, err := http.DefaultClient.Do(on)
		if err != nil {
			continue
		}
		_ = answer.Body.Close()
		if answer.StatusCode < http.StatusInternalServerError {
			w.WriteHeader(answer.StatusCode)
			return
		}
	}
	w.WriteHeader(http.StatusServiceUnavailable)
}

// applier returns the replica that has a step on its disk.
func (r *replicas) applier() (i int, stateDir string) {
	r.t.Helper()
	for i := range r.running {
		stateDir = filepath.Join(r.Dir, fmt.Sprintf("server-%d", i))
		if len(must(filepath.Glob(filepath.Join(stateDir, "runs/apply-*/members/*/apply")))(r.t)) > 0 {
			return i, stateDir
		}
	}
	r.t.Fatal("no replica is applying")
	return 0, ""
}

func TestAnotherReplicaFinishesTheApplyOfOneThatStops(t *testing.T) {
	t.Parallel()
	r := newReplicas(t, chain("root"), settings{})
	pr, _, net := r.applyingNet("start")
	i, stateDir := r.applier()
	r.terminate(r.running[i])
	net.release()
	<-r.running[i].exited
	must(0, os.RemoveAll(filepath.Join(stateDir, "runs")))(t) // the other one has its own disk
	r.awaitStatus(pr.Head(), "chant/apply", "success", "applied: 2 roots")
	r.holds("app", "two")
	if n := r.tool.runs("apply"); n != 2 {
		t.Errorf("terraform applied %d times, want once for each root", n)
	}
}
