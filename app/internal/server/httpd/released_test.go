package httpd

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

const releasedFixtures = "../../../../cmd/chant/testdata/released"

var apiReleases = []string{"fe3da051", "8deae10d"}

func TestReleasedAPIAnswersAreTheSame(t *testing.T) {
	t.Parallel()
	// The generator of the fixtures runs this file in the source tree of the release.
	if dir := os.Getenv("WRITE_API"); dir != "" {
		writeAPI(t, dir)
		return
	}
	for _, release := range apiReleases {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join(releasedFixtures, release)
			server := releasedServer(t, dir)
			var answers map[string]apiAnswer
			must(t, json.Unmarshal(fixture(t, dir, "answers.json"), &answers))
			if len(answers) == 0 {
				t.Fatal("the fixture has no answers")
			}
			for path, released := range answers {
				now := askAPI(t, server, path)
				if now.Status != released.Status {
					t.Errorf("%s: status %d, want %d: %s", path, now.Status, released.Status, now.Body)
					continue
				}
				compareAnswer(t, path+" ", released.Body, now.Body)
			}
		})
	}
}

type apiAnswer struct {
	Status int             `json:"status"`
	Body   json.RawMessage `json:"body"`
}

func fixture(t *testing.T, dir, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(dir, name))
	must(t, err)
	return data
}

// releasedServer serves a copy of the database and the repository that a release's demo left.
func releasedServer(t *testing.T, dir string) http.Handler {
	t.Helper()
	packed, err := gzip.NewReader(bytes.NewReader(fixture(t, dir, "chant.db.gz")))
	must(t, err)
	data, err := io.ReadAll(packed)
	must(t, err)
	work := t.TempDir()
	must(t, os.WriteFile(filepath.Join(work, "chant.db"), data, 0o600))
	must(t, os.WriteFile(filepath.Join(work, "demo.bundle"), fixture(t, dir, "demo.bundle"), 0o600))
	db := sqltest.OpenAt(t, filepath.Join(work, "chant.db"))
	remote := gittest.Bare(t)
	gittest.Run(t, remote, "fetch", "-q", filepath.Join(work, "demo.bundle"), "refs/*:refs/*")
	client := stagetest.NewClient(t, remote)
	client.DefaultBranch = "main"
	renderer, err := pages.New()
	must(t, err)
	fault := func(_ context.Context, err error) string {
		t.Error(err)
		return ""
	}
	server := &Server{
		Loopback: true, Pages: renderer, Repos: store.NewRepos(db), Facts: storage.New(db, time.Now), Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
		API: &api.Options{ExternalURL: "https://chant.example.com", Tokens: signin.NewTokens(nil, time.Now)},
		Roots: &inventory.Reader{
			Stage: &stage.Stage{Dir: t.TempDir(), DefaultEnv: "prod", NewID: rand.Text, Fault: fault},
			Open:  func(context.Context, string) (*repository.Client, error) { return client, nil },
		},
	}
	return server.Handler()
}

func askAPI(t *testing.T, server http.Handler, path string) apiAnswer {
	t.Helper()
	rec := httptest.NewRecorder()
	server.ServeHTTP(rec, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/api/v1"+path, http.NoBody))
	return apiAnswer{Status: rec.Code, Body: rec.Body.Bytes()}
}

func writeAPI(t *testing.T, dir string) {
	t.Helper()
	server := releasedServer(t, dir)
	var runs api.Page[api.Run]
	must(t, json.Unmarshal(askAPI(t, server, "/runs").Body, &runs))
	paths := []string{
		"/repositories", "/roots", "/runs", "/gates", "/drift",
		"/repositories?repository=acme/infra", "/roots?env=prod", "/runs?status=waiting", "/runs?env=dev&limit=1", "/gates?env=prod",
		"/runs?limit=0", "/runs/999",
	}
	for _, run := range runs.Items {
		paths = append(paths, fmt.Sprint("/runs/", run.ID))
	}
	document := askAPI(t, server, "/openapi.yaml").Body
	if bytes.Contains(document, []byte("/pulls/{id}:")) { // older releases lack these routes
		paths = append(paths, "/rules")
		for number := 1; number <= 6; number++ { // the demo has five
			paths = append(paths, fmt.Sprintf("/pulls/%d?repository=acme/infra", number))
		}
	}
	answers := map[string]apiAnswer{}
	for _, path := range paths {
		answers[path] = askAPI(t, server, path)
	}
	text, err := json.MarshalIndent(answers, "", " ")
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "answers.json"), append(text, '\n'), 0o644))
	must(t, os.WriteFile(filepath.Join(dir, "openapi.yaml"), document, 0o644))
}

// freeFields are for people, or opaque. They must stay, but their text may change.
var freeFields = []string{"message", "next", "nextCursor", "reason", "remark", "summary", "text", "title", "verdict"}

func isFree(at, name string) bool {
	// The state of a pull request is an enum, but that of its environments is for people.
	return slices.Contains(freeFields, name) || name == "state" && strings.Contains(at, ".envs[")
}

// compareAnswer allows new fields, and no other difference.
func compareAnswer(t *testing.T, at string, released, now json.RawMessage) {
	t.Helper()
	if now == nil || now[0] != released[0] {
		t.Errorf("%s is %q, and was %s", at, now, released)
		return
	}
	switch released[0] {
	case '{':
		var before, after map[string]json.RawMessage
		must(t, json.Unmarshal(released, &before))
		must(t, json.Unmarshal(now, &after))
		for name, value := range before {
			if after[name] == nil || !isFree(at, name) {
				compareAnswer(t, at+"."+name, value, after[name])
			}
		}
	case '[':
		var before, after []json.RawMessage
		must(t, json.Unmarshal(released, &before))
		must(t, json.Unmarshal(now, &after))
		if len(after) != len(before) {
			t.Errorf("%s has %d items, and had %d", at, len(after), len(before))
			return
		}
		for i := range before {
			compareAnswer(t, at+"["+strconv.Itoa(i)+"]", before[i], after[i])
		}
	default:
		if !bytes.Equal(now, released) {
			t.Errorf("%s is %s, and was %s", at, now, released)
		}
	}
}

// The answers have only some fields and statuses. Other tests compare today's document with the routes and types.
func TestReleasedAPIDocumentStillHolds(t *testing.T) {
	t.Parallel()
	now := promisesOf(t, []byte(new(api.Options).Document()))
	for _, release := range apiReleases {
		released := promisesOf(t, fixture(t, filepath.Join(releasedFixtures, release), "openapi.yaml"))
		if !released["get /runs 200 .items[].status = applied"] || !released["get /runs query env is optional"] {
			t.Fatalf("%s: the document was not read whole: %v", release, released)
		}
		for _, promise := range slices.Sorted(maps.Keys(released)) {
			if !now[promise] {
				t.Errorf("%s: %q was released and no longer holds", release, promise)
			}
		}
	}
}

// apiNode is a parameter, a response or a schema of an OpenAPI document.
type apiNode struct {
	Ref                    string `yaml:"$ref"`
	Name, In, Type, Format string
	Enum                   []string
	Required               yaml.Node // a boolean in a parameter, and a list in a schema
	Schema, Items          *apiNode
	AllOf                  []apiNode `yaml:"allOf"`
	Properties, Content    map[string]apiNode
}

// promises has a line for each thing that a client can rely on. References are resolved, so a schema can be renamed.
type promises struct {
	Paths map[string]map[string]struct {
		Parameters []apiNode
		Responses  map[string]apiNode
	}
	Components map[string]map[string]apiNode

	lines map[string]bool
}

func promisesOf(t *testing.T, text []byte) map[string]bool {
	t.Helper()
	p := promises{lines: map[string]bool{}}
	must(t, yaml.Unmarshal(text, &p))
	for path, methods := range p.Paths {
		for method, op := range methods {
			route := method + " " + path
			var needed []string
			for _, parameter := range op.Parameters {
				parameter = p.resolve(parameter)
				at := route + " " + parameter.In + " " + parameter.Name
				if parameter.Required.Value == "true" {
					needed = append(needed, parameter.Name)
				} else {
					p.lines[at+" is optional"] = true
				}
				p.add(at, parameter.Schema)
			}
			p.lines[fmt.Sprint(route, " needs only ", needed)] = true
			for status, response := range op.Responses {
				p.lines[route+" "+status] = true
				for mediaType, content := range p.resolve(response).Content {
					p.lines[route+" "+status+" is "+mediaType] = true
					p.add(route+" "+status+" ", content.Schema)
				}
			}
		}
	}
	return p.lines
}

func (p promises) resolve(n apiNode) apiNode {
	if kind, name, found := strings.Cut(strings.TrimPrefix(n.Ref, "#/components/"), "/"); found {
		return p.Components[kind][name]
	}
	return n
}

func (p promises) add(at string, schema *apiNode) {
	if schema == nil {
		return
	}
	s := p.resolve(*schema)
	p.lines[at+" has type "+s.Type] = true
	if s.Format != "" {
		p.lines[at+" has format "+s.Format] = true
	}
	for _, value := range s.Enum {
		p.lines[at+" = "+value] = true
	}
	for _, name := range s.Required.Content {
		p.lines[at+"."+name.Value+" is always set"] = true
	}
	for _, part := range s.AllOf {
		p.add(at, &part)
	}
	for name, field := range s.Properties {
		p.add(at+"."+name, &field)
	}
	p.add(at+"[]", s.Items)
}
