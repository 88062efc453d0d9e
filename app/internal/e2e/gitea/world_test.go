//go:build e2e || soak

package gitea_test

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/dev/servertest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

type object = giteatest.Object

// world is an organisation with one repository on a real Gitea, and the server beside it.
// A method that acts as a user returns when the server has nothing left to do.
type world struct {
	*giteatest.Server
	*relay

	t     testing.TB
	dir   string
	org   string
	repo  string // owner/name, as it is called now
	token string // of the account we write as
	env   string // whose note is read
	stop  func()

	settings object // override those of serve
	database string // the server's, once it runs
	sweeps   int    // how many the server has been made to start
}

const hookSecret = "the webhook secret of a journey"

var organisations atomic.Int64

// newWorld makes a repository of some files, with people, a CI and the webhook that
// docs/getting-started/install-forgejo.md asks for. The roots keep their states below dir/state.
func newWorld(t testing.TB, dir string, files map[string]string) *world {
	t.Helper()
	w := &world{t: t, dir: dir, org: fmt.Sprint("acme", organisations.Add(1)), env: "prod", stop: func() {}}
	w.Server = gitea.Get(t, "alice", "bob", "ci", "chant")
	w.relay = newRelay(t, w.URL)
	t.Cleanup(func() { w.stop() })
	w.token = w.grant("write:repository write:issue read:user")
	w.create(map[string]string{"alice": "write", "bob": "write", "ci": "write", "chant": "admin"})
	if files != nil {
		w.commit("alice", "main", files)
	}
	w.hook()
	return w
}

// create makes the organisation and its repository.
func (w *world) create(permissions map[string]string) {
	w.t.Helper()
	w.repo = w.org + "/infra"
	w.Do(w.t, giteatest.Admin, "POST", "orgs", object{"username": w.org}, nil)
	w.Do(w.t, giteatest.Admin, "POST", "orgs/"+w.org+"/repos", object{"name": "infra", "auto_init": true, "default_branch": "main", "private": true}, nil)
	for user, permission := range permissions {
		w.as(giteatest.Admin, "PUT", "collaborators/"+user, object{"permission": permission}, nil)
	}
}

// hook creates the webhook and checks its events, because Gitea silently drops unknown ones and expands broad ones.
func (w *world) hook() {
	w.t.Helper()
	events := []string{
		"create", "delete", "issue_comment", "pull_request", "pull_request_comment", "pull_request_review", "pull_request_sync", "push", "status",
	}
	var made struct{ Events []string }
	w.Do(w.t, giteatest.Admin, "POST", "orgs/"+w.org+"/hooks", object{
		"type": "gitea", "active": true, "events": events,
		"config": object{"url": w.hooks.URL, "content_type": "json", "secret": hookSecret},
	}, &made)
	for _, event := range events {
		if !slices.Contains(made.Events, event) {
			w.t.Fatalf("the webhook is not for %s: %v", event, made.Events)
		}
	}
}

// serve starts the server.
func (w *world) serve() {
	w.t.Helper()
	c := must(config.Load(config.ServerSource{Source: config.Source{Path: w.configure(w.settings)}}))(w.t)
	file := must(os.OpenFile(w.logPath(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600))(w.t)
	log := slog.New(slog.NewTextHandler(file, &slog.HandlerOptions{Level: slog.LevelDebug}))
	made := must(app.New(w.t.Context(), c, "test", log))(w.t)
	ctx, cancel := context.WithCancel(context.WithoutCancel(w.t.Context()))
	addr, done, err := servertest.Start(ctx, made, c.Listen)
	if err != nil {
		cancel()
		w.t.Fatal(err)
	}
	w.stop = func() {
		w.stop = func() {}
		cancel()
		if err := <-done; err != nil {
			w.t.Error(err)
		}
		_ = file.Close()
		if w.t.Failed() {
			text := must(os.ReadFile(w.logPath()))(w.t)
			w.t.Logf("server log:\n%s", text[max(0, len(text)-12000):])
		}
	}
	w.started(addr)
}

// started sends the deliveries to a server from now on, and waits for its first sweep.
func (w *world) started(address string) {
	w.t.Helper()
	w.take()
	w.target, w.database = "http://"+address+"/webhooks/forgejo", filepath.Join(w.dir, "server", "chant.db")
	w.sweeps++
	w.idle()
}

func (w *world) logPath() string { return filepath.Join(w.dir, "server.log") }

// configure writes chant.yaml; JSON is YAML. The name is the one the repository
// had first.
func (w *world) configure(more object) string {
	w.t.Helper()
	isolation := exec.WallAuto
	if _, err := exec.DetectWall(w.t.Context(), exec.WallAuto); err != nil {
		isolation = exec.WallNone
	}
	settings := object{
		"listen": "127.0.0.1:0", "externalUrl": "http://localhost", "stateDir": filepath.Join(w.dir, "server"),
		"repositories": []string{w.org + "/infra"}, "terraform": testenv.Planner(w.t), "writablePaths": []string{filepath.Join(w.dir, "state")},
		"isolation": isolation, "workers": pool, "logLevel": "debug", "sweepInterval": "24h",
		"forgejo": object{"token": w.token, "webhookSecrets": []string{hookSecret}, "webUrl": w.URL, "apiUrl": w.api.URL + "/api/v1/"},
	}
	maps.Copy(settings, more)
	text := must(json.Marshal(settings))(w.t)
	path := filepath.Join(w.dir, "chant.yaml")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		w.t.Fatal(err)
	}
	return path
}

// as sends a request about the repository, as a user.
func (w *world) as(user, method, path string, body, into any) {
	w.t.Helper()
	w.Do(w.t, user, method, "repos/"+w.repo+"/"+path, body, into)
}

// read returns a file of a branch.
func (w *world) read(branch, path string) string {
	w.t.Helper()
	var got struct{ Content string }
	w.as("alice", "GET", "contents/"+path+"?ref="+url.QueryEscape(branch), nil, &got)
	return string(must(base64.StdEncoding.DecodeString(got.Content))(w.t))
}

// commit writes files on top of main, on a branch that is made when it is not
// main.
func (w *world) commit(user, branch string, files map[string]string) {
	w.t.Helper()
	var tree struct{ Tree []struct{ Path, SHA string } }
	w.as(user, "GET", "git/trees/main?recursive=true", nil, &tree)
	var writes []object
	for path, text := range files {
		write := object{"operation": "create", "path": path, "content": base64.StdEncoding.EncodeToString([]byte(text))}
		for _, entry := range tree.Tree {
			if entry.Path == path {
				write["operation"], write["sha"] = "update", entry.SHA
			}
		}
		writes = append(writes, write)
	}
	body := object{"branch": "main", "message": "Change " + branch, "files": writes}
	if branch != "main" {
		body["new_branch"] = branch
	}
	w.as(user, "POST", "contents", body, nil)
}

// pull is a pull request, and the head it was opened with.
type pull struct {
	number int
	head   string
}

func (p pull) op() string { return fmt.Sprintf("pr-%d", p.number) }

// propose opens a pull request of bob's.
func (w *world) propose(branch, title string, files map[string]string) pull {
	w.t.Helper()
	return w.proposeAs("bob", branch, title, files)
}

func (w *world) proposeAs(user, branch, title string, files map[string]string) pull {
	w.t.Helper()
	w.commit(user, branch, files)
	return w.open(user, branch, title)
}

func (w *world) open(user, branch, title string) pull {
	w.t.Helper()
	var made struct {
		Number int
		Head   struct{ SHA string }
	}
	w.as(user, "POST", "pulls", object{"head": branch, "base": "main", "title": title}, &made)
	w.react()
	return pull{made.Number, made.Head.SHA}
}

// edits is a file of main with one text in place of another.
func (w *world) edits(path, old, now string) map[string]string {
	w.t.Helper()
	text := w.read("main", path)
	if !strings.Contains(text, old) {
		w.t.Fatalf("%s does not contain %q: %s", path, old, text)
	}
	return map[string]string{path: strings.ReplaceAll(text, old, now)}
}
