package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/forges/forgetest"
)

// world is a forge on loopback with one repository of many roots, the program that serves it, and the postOffice that
// relays its webhooks.
type world struct {
	*server
	others     []*server // further replicas, which get no webhooks
	dir, state string
	roots      int
	code       rootCode
	forge      *forgetest.Forge
	app        *forgetest.App
	repo       *forgetest.Repo
	alice, bob *forgetest.User
	post       *postOffice
	firstStart time.Duration
}

// pool is how many Terraform processes the server may run at once. The baseline runs as many.
const pool = 2

// settings of a world.
type settings struct {
	program     string // empty for the one being measured
	roots       int
	terraform   string
	planEnv     map[string]string // what plans find in their environment
	logIn       string            // variable that names a file where planners may write
	replicaIn   string            // variable that tells plans the name of their replica
	credentials []string          // KEY=VALUE for plans and applies
	code        rootCode          // nil for one terraform_data
	path        []string          // more directories for PATH
	isolation   string            // empty is the sandbox that works here
	files       map[string]string // added to the first commit
	state       string            // directory of the roots' states; empty for one of the world's own
	mirror      string            // of providers
	database    string            // URL of PostgreSQL; empty for SQLite
	others      int               // replicas besides the first

	noSchemaCache bool
	// history adds to the forge's git directory before the server starts. It may be nil.
	history func(dir string) error
}

// rootCode returns the files of a root that holds a value.
type rootCode func(root, value string) map[string]string

func dataRoot(_, value string) map[string]string {
	return map[string]string{"main.tf": rootText(value)}
}

func newWorld(ctx context.Context, b *bench, s settings) (*world, error) {
	w := &world{roots: s.roots, code: s.code, post: &postOffice{}}
	if w.code == nil {
		w.code = dataRoot
	}
	if err := w.build(ctx, b, s); err != nil {
		w.close()
		return nil, fmt.Errorf("making a forge and a server: %w", err)
	}
	return w, nil
}

func (w *world) build(ctx context.Context, b *bench, s settings) (err error) {
	w.dir, err = b.tempDir("world")
	if err != nil {
		return err
	}
	w.state = cmp.Or(s.state, filepath.Join(w.dir, "state"))
	if err := os.MkdirAll(w.state, 0o700); err != nil {
		return err
	}
	w.forge, err = forgetest.NewGitHub(forgetest.Options{Dir: filepath.Join(w.dir, "forge")})
	if err != nil {
		return err
	}
	if err := w.populate(s.files); err != nil {
		return err
	}
	if s.history != nil {
		if err := w.addHistory(s.history); err != nil {
			return err
		}
	}
	w.server, err = newServer(ctx, cmp.Or(s.program, b.chant), filepath.Join(w.dir, "server"))
	if err != nil {
		return err
	}
	w.server.database = s.database
	w.server.path = s.path
	if sandbox, err := osexec.LookPath("bwrap"); err == nil && !strings.Contains(systemPath, filepath.Dir(sandbox)) {
		w.server.path = append(w.server.path, filepath.Dir(sandbox))
	}
	if err := w.addReplicas(ctx, s.others); err != nil {
		return err
	}
	if err := w.configure(ctx, s); err != nil {
		return err
	}
	address, err := w.post.open(w.server.url() + "/webhooks/github")
	if err != nil {
		return err
	}
	w.firstStart, err = w.server.start(ctx)
	if err != nil {
		return err
	}
	for _, other := range w.others {
		if _, err := other.start(ctx); err != nil {
			return err
		}
	}
	w.app.Deliver(address, secret)
	if err := w.swept(ctx); err != nil {
		return err
	}
	return w.quiet(ctx)
}

// addHistory also has the forge read the new refs, which would otherwise hold up the server's first push.
func (w *world) addHistory(history func(dir string) error) error {
	if err := history(w.repo.Dir()); err != nil {
		return err
	}
	_, err := w.repo.Commit("imported", map[string]string{"imported": "yes"}, w.alice)
	return err
}

// addReplicas makes n more servers like the first, each with its own address and state directory.
func (w *world) addReplicas(ctx context.Context, n int) error {
	for i := range n {
		other, err := newServer(ctx, w.program, filepath.Join(w.dir, fmt.Sprintf("server-%d", i+2)))
		if err != nil {
			return err
		}
		other.database = w.database
		other.path = w.path
		w.others = append(w.others, other)
	}
	return nil
}

func (w *world) replicas() []*server { return append([]*server{w.server}, w.others...) }

func replicaName(i int) string { return fmt.Sprintf("bench-replica-%d", i+1) }

// swept waits for the server's first sweep. If that came during a measurement, it would find the changes before their
// webhooks arrive.
func (w *world) swept(ctx context.Context) error {
	return w.await(ctx, "the first sweep", func() (bool, error) {
		var n int
		err := w.server.ask(ctx, "SELECT count(*) FROM river_job WHERE kind = 'sweep' AND state = 'completed'", &n)
		return n > 0, err
	})
}

// close stops the servers and the forge. It ignores errors, which can no longer change a figure.
func (w *world) close() {
	for _, other := range w.others {
		_ = other.stop()
	}
	if w.server != nil {
		_ = w.server.stop()
	}
	w.post.close()
	if w.forge != nil {
		_ = w.forge.Close()
	}
	_ = os.RemoveAll(w.dir)
}

const secret = "the webhook secret of a benchmark" //nolint:gosec // of its own forge

func (w *world) populate(more map[string]string) error {
	w.alice, w.bob = w.forge.User("alice"), w.forge.User("bob")
	w.forge.Org("acme")
	var err error
	w.repo, err = w.forge.CreateRepo("acme", "infra")
	if err != nil {
		return err
	}
	w.repo.SetPermission(w.alice, "admin")
	w.repo.SetPermission(w.bob, "write")
	files, err := w.files("first")
	if err != nil {
		return err
	}
	maps.Copy(files, more)
	if _, err := w.repo.Commit("main", files, w.alice); err != nil {
		return err
	}
	w.app, err = w.forge.CreateApp(forgetest.AppOptions{Slug: "chant", Owner: "acme"})
	if err != nil {
		return err
	}
	_, err = w.app.Install("acme")
	return err
}

// rootName numbers the roots.
func rootName(i int) string { return fmt.Sprintf("r%02d", i) }

// files is the repository whose roots all hold a value.
func (w *world) files(value string) (map[string]string, error) {
	files := map[string]string{"chant.workspace.json": declaration}
	roots := map[string]any{}
	for i := range w.roots {
		name := rootName(i)
		roots[name] = map[string]any{"dir": "roots/" + name, "backendConfig": map[string]any{"path": w.stateFile(w.state, name)}}
		files[name+".component.json"] = fmt.Sprintf(component, name, name)
		w.addRoot(files, name, value)
	}
	text, err := json.Marshal(map[string]any{
		"lexicons": []string{"terraform"}, "terraform": map[string]any{"binary": "terraform", "roots": roots},
	})
	files["chant.config.json"] = string(text)
	return files, err
}

func (w *world) stateFile(dir, root string) string { return filepath.Join(dir, root+".tfstate") }

func (w *world) addRoot(files map[string]string, root, value string) {
	for name, text := range w.code(root, value) {
		files[filepath.Join("roots", root, name)] = text
	}
}

func rootFile(name string) string { return "roots/" + name + "/main.tf" }

func rootText(value string) string {
	return fmt.Sprintf("terraform {\n  backend \"local\" {}\n}\n\nresource \"terraform_data\" \"this\" {\n  input = %q\n}\n", value)
}

const declaration = `{
  "name": "bench",
  "schema": 1,
  "minReader": "0.108.0",
  "ci": {"green": {"branch": "main", "window": "24h", "phases": {"check": ["unit"]}, "require": ["check"]}},
  "x-bot": {"envs": [{"name": "prod", "branch": "main", "applyOnMerge": true}]}
}`

const component = `{"name": %q, "dependsOn": [], "deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": %q}]}]}`

// configure writes chant.yaml. JSON is YAML.
func (w *world) configure(ctx context.Context, s settings) error {
	key := filepath.Join(w.dir, "app.pem")
	if err := os.WriteFile(key, w.app.PrivateKeyPEM(), 0o600); err != nil {
		return err
	}
	config := map[string]any{
		"repositories": []string{"acme/infra"}, "terraform": s.terraform, "writablePaths": []string{w.state},
		"isolation": cmp.Or(s.isolation, isolation(ctx)), "workers": pool, "sweepInterval": "24h",
		"github": map[string]any{
			"appId": w.app.ID, "privateKey": "file:" + key, "webhookSecrets": []string{secret},
			"apiUrl": strings.TrimSuffix(w.forge.APIURL(), "/"), "webUrl": w.forge.URL(),
		},
	}
	if s.noSchemaCache {
		config["noSchemaCache"] = true
	}
	if s.mirror != "" {
		config["providerMirror"] = s.mirror
	}
	if s.database != "" { // replicas must agree on these
		config["externalUrl"] = w.url()
		config["setupKey"] = strings.Repeat("5e", 32)
		config["groupKey"] = strings.Repeat("6f", 32)
	}
	if s.logIn != "" {
		s.planEnv[s.logIn] = logPrefix + filepath.Join(w.state, plannersLog)
	}
	if len(s.planEnv) > 0 || s.replicaIn != "" {
		config["credentials"] = []any{map[string]any{"repository": "acme/infra", "env": "prod", "plan": map[string]any{"env": s.planEnv}}}
	}
	if s.credentials != nil {
		entry := map[string]any{"repository": "acme/infra", "env": "prod"}
		for _, kind := range []string{"plan", "apply"} {
			file := filepath.Join(w.dir, kind+".env")
			if err := os.WriteFile(file, []byte(strings.Join(s.credentials, "\n")), 0o600); err != nil {
				return err
			}
			entry[kind] = map[string]string{"file": file}
		}
		config["credentials"] = []any{entry}
	}
	for i, replica := range w.replicas() {
		if s.replicaIn != "" {
			s.planEnv[s.replicaIn] = replicaName(i) // the configuration shares this map
		}
		if err := replica.configure(config); err != nil {
			return err
		}
	}
	return nil
}

// isolation returns the server's isolation setting: auto, or none if no sandbox works on this machine.
func isolation(ctx context.Context) string {
	if _, err := exec.DetectWall(ctx, exec.WallAuto); err != nil {
		return exec.WallNone
	}
	return exec.WallAuto
}

// change sets the value of the first n roots on a branch and opens a pull
// request of it.
func (w *world) change(branch, value string, n int) (*forgetest.Pull, error) {
	files := map[string]string{}
	for i := range n {
		w.addRoot(files, rootName(i), value)
	}
	if _, err := w.repo.Commit(branch, files, w.bob); err != nil {
		return nil, err
	}
	return w.repo.OpenPullRequest(w.bob, branch, "main", "Change to "+value)
}

// quiet waits until every delivery was answered and nothing is left to do.
func (w *world) quiet(ctx context.Context) error {
	return w.await(ctx, "the server to have nothing to do", func() (bool, error) {
		if err := w.forge.Quiesce(ctx); err != nil {
			return false, err
		}
		left, err := w.server.left(ctx)
		return left == 0, err
	})
}

// noted reports whether the pull request's note has the plan of its head.
func (w *world) noted(pr *forgetest.Pull) bool {
	for _, c := range w.repo.Comments(pr.Number) {
		if strings.HasPrefix(c.Body, "<!-- chant-pr:") {
			return true
		}
	}
	return false
}

// rendered waits until the server is idle and has rendered the text plans, which would slow the next sample down.
func (w *world) rendered(ctx context.Context) error {
	if err := w.quiet(ctx); err != nil {
		return err
	}
	time.Sleep(1200 * time.Millisecond) // logs are stored once a second
	return w.await(ctx, "the text plans", func() (bool, error) {
		open := 0
		err := w.server.ask(ctx, "SELECT count(*) FROM step_logs WHERE NOT done", &open)
		return open == 0, err
	})
}
