//go:build e2e || soak

package conformance_test

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/dev/servertest"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// server is the whole program in this process, connected to one forge or more.
type server struct {
	dir, url string
	relays   map[*host]*relay
	log      string // path
}

// setup says what differs from the usual server.
type setup struct {
	repositories []string // without their host, on every forge
	others       []*host  // more forges of the same kind
	terraform    string   // "" for the stand-in
	modules      string   // a repository for moduleRepositories
}

// newServer starts a server and lets the forges deliver to it.
func newServer(t testing.TB, h *host, s setup) *server {
	t.Helper()
	dir := t.TempDir()
	srv := &server{dir: dir, relays: map[*host]*relay{}, log: filepath.Join(dir, "server.log")}
	path := srv.configure(t, h, s)
	c := must(config.Load(config.ServerSource{Source: config.Source{Path: path}}))(t)
	file := must(os.Create(srv.log))(t)
	log := slog.New(slog.NewTextHandler(file, &slog.HandlerOptions{Level: slog.LevelDebug}))
	made := must(app.New(t.Context(), c, "test", log))(t)
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	addr, done, err := servertest.Start(ctx, made, c.Listen)
	if err != nil {
		cancel()
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
		_ = file.Close()
	})
	srv.url = "http://" + addr
	srv.connect(t, h, "/webhooks/"+string(h.kind))
	// The first sweep must not see half of a case's setup.
	if err := srv.watcher(h).Idle(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, other := range s.others {
		srv.connect(t, other, "/webhooks/"+string(other.kind)+"/"+other.instance().Host)
	}
	return srv
}

func (s *server) watcher(h *host) *servertest.Server {
	return &servertest.Server{Database: filepath.Join(s.dir, "server", "chant.db"), Deliver: h.forge.Quiesce}
}

// connect puts a relay between a forge and its endpoint.
func (s *server) connect(t testing.TB, h *host, endpoint string) {
	t.Helper()
	r := newRelay(t, h.decoder(t))
	r.target = s.url + endpoint
	s.relays[h] = r
	h.deliver(r.server.URL)
}

// configure writes chant.yaml; JSON is YAML. The server is connected to forges of the other kinds too, at addresses
// where nothing listens.
func (s *server) configure(t testing.TB, h *host, more setup) string {
	t.Helper()
	state := filepath.Join(s.dir, "state")
	if err := os.Mkdir(state, 0o700); err != nil {
		t.Fatal(err)
	}
	c := map[string]any{
		"listen": "127.0.0.1:0", "externalUrl": "http://localhost", "stateDir": filepath.Join(s.dir, "server"),
		"terraform": cmp.Or(more.terraform, stagetest.StandIn(t, s.dir, testenv.Planner(t))), "writablePaths": []string{state}, "isolation": "none",
		"sweepInterval": "24h", "logLevel": "debug", "workers": 4,
	}
	for _, d := range dialects() {
		c[string(d.kind)] = map[string]any{"token": "none", "webUrl": "http://" + string(d.kind) + ".test", "webhookSecrets": []string{h.secret}}
	}
	c[string(h.kind)] = h.connection(t, s.dir)
	var repositories []string
	for _, name := range more.repositories {
		repositories = append(repositories, h.instance().Host+"/"+name)
	}
	var others []any
	for _, other := range more.others {
		others = append(others, other.connection(t, s.dir))
		for _, name := range more.repositories {
			repositories = append(repositories, other.instance().Host+"/"+name)
		}
	}
	if len(others) > 0 {
		c["otherForges"] = map[string]any{string(h.kind): others}
	}
	c["repositories"] = repositories
	if more.modules != "" {
		c["moduleRepositories"] = []string{h.instance().Host + "/" + more.modules}
	}
	path := filepath.Join(s.dir, "chant.yaml")
	if err := os.WriteFile(path, must(json.Marshal(c))(t), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// endpoint is where another kind of forge would deliver to.
func (s *server) endpoint(kind engine.ForgeKind) string { return s.url + "/webhooks/" + string(kind) }

// about are the lines of the server's log that name one of some texts.
func (s *server) about(names ...string) string {
	text, _ := os.ReadFile(s.log)
	var out strings.Builder
	for line := range strings.Lines(string(text)) {
		if slices.ContainsFunc(names, func(name string) bool { return strings.Contains(line, name) }) {
			out.WriteString(line)
		}
	}
	return out.String()
}

// merged returns the fields of under, overridden by those of over.
func merged(under, over map[string]any) map[string]any {
	out := maps.Clone(under)
	maps.Copy(out, over)
	return out
}
