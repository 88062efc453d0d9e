package app_test

// generate copies this file into the release's package app, so it uses that release's API and test helpers.

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	osexec "os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/demo"
	"github.com/chant-bot/chant/app/internal/dev/servertest"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

// TestWriteServer lets one server serve three repositories. A rule selects prod in ruled and in other.
func TestWriteServer(t *testing.T) {
	g := newGenerator(t)
	plain := g.repository("plain", declaration, sharedRoots())
	ruled := g.repository("ruled", declaration, sharedRoots())
	other := g.repository("other", strings.Replace(declaration, `"dev"`, `"dev", "minApprovals": 2`, 1), otherRoots())
	g.App = forgetest.Must(g.Forge.CreateApp(forgetest.AppOptions{Slug: "chant", Owner: "acme"}))
	installation := forgetest.Must(g.App.Install("acme"))
	g.ids = map[string]int64{"alice": g.Alice.ID, "bob": g.Bob.ID, "app": g.App.ID, "installation": installation.ID}
	stop := g.serveTuned(tuning{text: g.settings})

	g.playShared(plain)
	g.playShared(ruled)
	g.playOther(other)
	stop()

	// Webhooks would be most of the database, so the server's next sweep deletes them. The demo's database has some.
	forget := func(c *config.Config) { c.Deliveries.Retention = config.Duration(time.Millisecond) }
	stop = g.serveTuned(tuning{text: g.settings, config: forget})
	g.sweep()
	stop()

	for _, repo := range []*forgetest.Repo{plain, ruled, other} {
		gittest.Run(t, repo.Dir(), "bundle", "create", "-q", filepath.Join(g.out, repo.Name()+".bundle"), "--branches", "--tags")
	}
	g.writeForge(plain)
	g.writeForge(ruled)
	g.writePlanCache()
	must(t)(nil, osexec.Command("sqlite3", g.watch.Database, "VACUUM INTO '"+os.Getenv("WRITE_DATABASE")+"'").Run())
}

// playShared has a pull request for each state that an approval can be in.
func (g *generator) playShared(repo *forgetest.Repo) {
	g.start(repo)

	applied := g.change("applied", "first", "second", "prod/net")
	g.post(applied, "approve")
	g.land(applied)
	g.expectState("prod/app", "second")

	recorded := g.change("recorded", "second", "third", "prod/net")
	g.review(recorded)
	g.mergeOnly(recorded)

	g.post(g.change("commented", "first", "second", "prod/commented"), "approve")
	g.review(g.change("reviewed", "first", "second", "dev/reviewed", "prod/reviewed"))

	waived := g.change("waived", "first", "second", "prod/waived")
	g.post(waived, "waive")
	g.post(waived, "approve")

	revoked := g.change("revoked", "first", "second", "prod/revoked")
	g.post(revoked, "approve")
	g.command(revoked, "chant revoke")

	frozen := g.change("frozen", "first", "second", "prod/frozen")
	g.post(frozen, "approve")
	g.command(frozen, `chant freeze prod prod-frozen --reason "an incident"`)

	g.post(g.change("secret", "first", "second", "prod/vault"), "approve")
}

// playOther stores the rarer fields of the ledger, and a plan that can be reused.
func (g *generator) playOther(repo *forgetest.Repo) {
	g.start(repo)

	// alice approves the pull request, and carol completes the quorum at the green gate.
	quorum := g.change("quorum", "first", "second", "dev/pair")
	g.post(quorum, "approve")
	g.land(quorum)
	carol := g.Forge.User("carol")
	repo.SetPermission(carol, "write")
	must(g.t)(g.Forge.As(carol).Comment(quorum, g.offered(quorum, "approve green-")))
	g.expectState("dev/pair", "second")

	g.mergeOnly(g.change("mistake", "first", "second", "prod/reverted"))
	revert := g.change("revert", "second", "first", "prod/reverted")
	g.post(revert, "approve")
	g.land(revert)

	must(g.t)(g.Repo.Remove("abandon", g.Bob, "envs/prod/abandoned/main.tf"))
	abandon := g.open("abandon", map[string]string{
		"chant.config.json":     strings.Replace(rootRules, `"compose"`, `"abandon": ["prod-abandoned"], "compose"`, 1),
		"envs/prod/net/main.tf": strings.Replace(g.main("envs/prod/net/main.tf"), "first", "second", 1),
	})
	g.post(abandon, "approve")
	g.land(abandon)

	g.command(revert, "chant replace prod prod-reverted terraform_data.it")
	g.post(revert, "approve green-repair")

	// Nothing can be planned with a sensitive output, so its reader waits at a round.
	secret := g.change("secret", "first", "second", "prod/vault")
	g.post(secret, "approve")
	g.land(secret)
	g.post(secret, "approve green-")
	g.expectState("prod/client", "second")

	cached := g.change("cached", "length = 1", "length = 2", "prod/cached")
	g.watch.Busy = true // texts are rendered after their jobs
	g.await(fmt.Sprint("the text of #", cached.Number), func() bool {
		return slices.ContainsFunc(g.cacheKeys(), func(key string) bool { return strings.HasPrefix(key, "text of ") })
	})
}

const (
	declaration = `{
  "name": "estate", "schema": 1, "minReader": "0.108.0",
  "ci": {"green": {"branch": "main", "window": "24h", "phases": {"check": ["lint", "unit"]}, "require": ["check"]}},
  "x-bot": {
    "note": "combined",
    "defaults": {"applyOnMerge": true, "approveOnReview": true},
    "envs": [{"name": "dev"}, {"name": "prod"}],
    "policies": [{"name": "never", "roots": ["prod-waived"], "command": "echo this root must not change; exit 1"}]
  }
}
`
	rootRules = `{"terraform": {"compose": "off", "rules": [{"match": "envs/{env}/{app}", "name": "{env}-{app}", "env": "{env}"}]}}` + "\n"

	resource = `resource "terraform_data" "it" { input = "first" }` + "\n"
	output   = resource + `output "value" { value = terraform_data.it.input }` + "\n"
	secret   = resource + "output \"value\" {\n  value     = \"fake-password-${terraform_data.it.input}\"\n  sensitive = true\n}\n"
	reads    = "data \"terraform_remote_state\" \"up\" {\n  backend = \"http\"\n  config  = { address = \"STATES/%s\" }\n}\n"
	reader   = reads + `resource "terraform_data" "it" { input = data.terraform_remote_state.up.outputs.value }` + "\n"
	pet      = `terraform {
  required_providers {
    random = { source = "registry.terraform.io/hashicorp/random" }
  }
}
resource "random_pet" "it" { length = 1 }
output "length" { value = random_pet.it.length }
`
)

type root struct{ dir, code string }

// sharedRoots has each root before its readers.
func sharedRoots() []root {
	return []root{
		{"prod/net", output}, {"prod/app", fmt.Sprintf(reader, "prod/net")},
		{"prod/vault", secret}, {"prod/client", fmt.Sprintf(reader, "prod/vault")},
		{"dev/reviewed", resource}, {"prod/reviewed", resource}, {"prod/commented", resource},
		{"prod/waived", resource}, {"prod/revoked", resource}, {"prod/frozen", resource},
	}
}

func otherRoots() []root {
	return []root{
		{"prod/net", output}, {"prod/cached", pet},
		{"prod/vault", secret}, {"prod/client", fmt.Sprintf(reader, "prod/vault")},
		{"dev/pair", resource}, {"prod/reverted", resource}, {"prod/abandoned", resource}, {"prod/waived", resource},
	}
}

type generator struct {
	*world

	out    string
	states sync.Map // by path
	ids    map[string]int64
	opened map[*forgetest.Repo][]event
}

func newGenerator(t *testing.T) *generator {
	dir := t.TempDir()
	forge := forgetest.Start(t)
	w := &demo.World{
		Dir: dir, State: t.TempDir(), Terraform: filepath.Join(dir, "terraform"), Secret: "a webhook secret",
		Forge: forge, Alice: forge.User("alice"), Bob: forge.User("bob"),
	}
	watch := servertest.Server{Database: filepath.Join(dir, "server", "chant.db"), Deliver: forge.Quiesce}
	g := &generator{world: &world{World: w, t: t, ctx: t.Context(), watch: watch}, out: os.Getenv("WRITE_SERVER"), opened: map[*forgetest.Repo][]event{}}

	// The backend is a proxy, so that the addresses in the code have no port.
	backend := httptest.NewServer(http.HandlerFunc(g.serveState))
	t.Cleanup(backend.Close)
	settings := fmt.Sprintf("planner=%q\nexport CHECKPOINT_DISABLE=1 HTTP_PROXY=%s\n", testenv.Planner(t), backend.URL)
	must(t)(nil, os.WriteFile(filepath.Join(dir, "settings"), []byte(settings), 0o600))
	must(t)(nil, os.WriteFile(w.Terraform, forgetest.Must(os.ReadFile(filepath.Join(g.out, "../../terraform"))), 0o700))
	return g
}

func (g *generator) serveState(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet {
		g.states.Store(r.URL.Path, forgetest.Must(io.ReadAll(r.Body)))
	} else if state, found := g.states.Load(r.URL.Path); found {
		w.Write(state.([]byte))
	} else {
		http.NotFound(w, r)
	}
}

// settings leaves the port out of the forge's name, which is part of each approver and of each repository's key.
func (g *generator) settings(text string) string {
	text = strings.Replace(text, "[acme/infra]", "[acme/plain, acme/ruled, acme/other]", 1)
	text = strings.Replace(text, "webUrl: "+g.Forge.URL(), "webUrl: http://forge.invalid", 1)
	return text + "providerMirror: " + testenv.Providers(g.t) + `
rules: [{name: production, contact: platform, repositories: [acme/ruled, acme/other], envs: [prod], minApprovals: 1}]
`
}

// repository creates one whose roots were applied by hand.
func (g *generator) repository(name, declaration string, roots []root) *forgetest.Repo {
	files := map[string]string{"chant.workspace.json": declaration, "chant.config.json": rootRules}
	for _, r := range roots {
		code := fmt.Sprintf("terraform {\n  backend \"http\" { address = \"STATES/%s\" }\n}\n%s", r.dir, r.code)
		code = strings.ReplaceAll(code, "STATES", "http://states.invalid/"+name)
		files["envs/"+r.dir+"/main.tf"] = code
		dir := g.t.TempDir()
		must(g.t)(nil, os.WriteFile(filepath.Join(dir, "main.tf"), []byte(code), 0o600))
		for _, args := range [][]string{{"init", "-plugin-dir", testenv.Providers(g.t)}, {"apply", "-auto-approve"}} {
			cmd := osexec.Command(g.Terraform, args...)
			cmd.Dir = dir
			if out, err := cmd.CombinedOutput(); err != nil {
				g.t.Fatalf("%s: %v\n%s", r.dir, err, out)
			}
		}
	}
	repo := forgetest.Must(g.Forge.CreateRepo("acme", name))
	repo.SetPermission(g.Alice, "admin")
	repo.SetPermission(g.Bob, "write")
	must(g.t)(repo.Commit("main", files, g.Bob))
	return repo
}

func (g *generator) start(repo *forgetest.Repo) {
	g.Repo = repo
	g.green(forgetest.Must(repo.Head("main")))
	g.idle()
}

func (g *generator) change(branch, old, now string, dirs ...string) *forgetest.Pull {
	files := map[string]string{}
	for _, dir := range dirs {
		path := "envs/" + dir + "/main.tf"
		files[path] = strings.ReplaceAll(g.main(path), old, now)
	}
	return g.open(branch, files)
}

func (g *generator) open(branch string, files map[string]string) *forgetest.Pull {
	pr := g.proposeFiles(branch, files)
	opened := event{Kind: "pull", Number: pr.Number, Branch: branch, Head: pr.Head(), Base: forgetest.Must(g.Repo.Head("main"))}
	g.opened[g.Repo] = append(g.opened[g.Repo], opened)
	g.idle()
	return pr
}

// post lets alice copy a line that chant offers.
func (g *generator) post(pr *forgetest.Pull, start string) {
	g.t.Helper()
	g.command(pr, g.offered(pr, start))
}

func (g *generator) offered(pr *forgetest.Pull, start string) string {
	g.t.Helper()
	offer := regexp.MustCompile(`(?m)^\s*(chant ` + start + `.* --plan .*)$`)
	var line, all string
	for _, c := range g.Repo.Comments(pr.Number) {
		all += c.Body + "\n"
		if found := offer.FindStringSubmatch(c.Body); found != nil && c.Author != g.Alice {
			line = found[1]
		}
	}
	if line == "" {
		g.t.Fatalf("#%d of %s offers no %q:\n%s", pr.Number, g.Repo.Name(), start, all)
	}
	return line
}

func (g *generator) command(pr *forgetest.Pull, line string) {
	g.t.Helper()
	c := g.said(pr, line)
	g.await("a thumb up for "+line, func() bool { return g.reacted(pr, c.ID, "+1") })
}

func (g *generator) review(pr *forgetest.Pull) {
	time.Sleep(2 * time.Second) // a review in the second of the note may not count
	must(g.t)(g.Forge.As(g.Alice).Review(pr, "APPROVE", ""))
	g.await("the review on the ledger", func() bool { return g.approvals(fmt.Sprint("pr-", pr.Number)) > 0 })
}

func (g *generator) mergeOnly(pr *forgetest.Pull) string {
	merge := forgetest.Must(pr.Merge("merge", g.Alice))
	g.idle()
	return merge
}

func (g *generator) land(pr *forgetest.Pull) {
	g.green(g.mergeOnly(pr))
	g.idle()
}

func (g *generator) expectState(dir, value string) {
	g.t.Helper()
	g.await(value+" in "+dir, func() bool {
		state, _ := g.states.Load("/" + g.Repo.Name() + "/" + dir)
		return !strings.Contains(string(state.([]byte)), "first") && strings.Contains(string(state.([]byte)), value)
	})
}

// event is a pull request, a comment or an approving review.
type event struct {
	ID        int64     `json:"id"`
	Kind      string    `json:"kind"`
	Number    int       `json:"number"`
	At        time.Time `json:"at"`
	Author    string    `json:"author"`
	Branch    string    `json:"branch,omitempty"`
	Head      string    `json:"head,omitempty"`
	Base      string    `json:"base,omitempty"`
	Body      string    `json:"body,omitempty"`
	Reactions []string  `json:"reactions,omitempty"`
}

type apiObject struct {
	ID        int64
	User      struct{ Login string }
	Created   time.Time `json:"created_at"`
	Submitted time.Time `json:"submitted_at"`
}

func askForge[T apiObject | []apiObject](g *generator, repo *forgetest.Repo, path string, number int) (answer T) {
	request := forgetest.Must(http.NewRequest(http.MethodGet, g.Forge.APIURL()+"repos/"+repo.FullName()+fmt.Sprintf(path, number), nil))
	request.Header.Set("Authorization", "Bearer "+g.Forge.Token(g.Alice))
	response := forgetest.Must(http.DefaultClient.Do(request))
	defer response.Body.Close()
	must(g.t)(nil, json.NewDecoder(response.Body).Decode(&answer))
	return answer
}

// writeForge saves what the forge and the backend have of a repository, apart from its commits.
func (g *generator) writeForge(repo *forgetest.Repo) {
	saved := struct {
		IDs    map[string]int64           `json:"ids"`
		Events []event                    `json:"events"`
		States map[string]json.RawMessage `json:"states"`
	}{IDs: maps.Clone(g.ids), States: map[string]json.RawMessage{}}
	saved.IDs["repository"] = repo.ID
	for _, opened := range g.opened[repo] {
		n := opened.Number
		pull := askForge[apiObject](g, repo, "/pulls/%d", n)
		opened.ID = pull.ID
		opened.At = pull.Created
		opened.Author = pull.User.Login
		saved.Events = append(saved.Events, opened)
		comments := repo.Comments(n)
		for i, c := range askForge[[]apiObject](g, repo, "/issues/%d/comments", n) {
			saved.Events = append(saved.Events, event{
				ID: c.ID, Kind: "comment", Number: n, At: c.Created, Author: c.User.Login,
				Body: comments[i].Body, Reactions: slices.Sorted(maps.Keys(comments[i].Reactions)),
			})
		}
		for _, r := range askForge[[]apiObject](g, repo, "/pulls/%d/reviews", n) {
			saved.Events = append(saved.Events, event{ID: r.ID, Kind: "review", Number: n, At: r.Submitted, Author: r.User.Login})
		}
	}
	slices.SortFunc(saved.Events, func(a, b event) int { return int(a.ID - b.ID) })
	for path, state := range g.states.Range {
		if strings.HasPrefix(path.(string), "/"+repo.Name()+"/") {
			saved.States[path.(string)] = state.([]byte)
		}
	}
	writeJSON(g, repo.Name()+".json", saved)
}

func (g *generator) cacheKeys() (keys []string) {
	db := forgetest.Must(sql.Open("sqlite", "file:"+g.watch.Database+"?mode=ro&_pragma=busy_timeout(60000)"))
	defer db.Close()
	rows := forgetest.Must(db.Query("SELECT cache_key FROM plan_cache"))
	for rows.Next() {
		var key string
		must(g.t)(nil, rows.Scan(&key))
		keys = append(keys, key)
	}
	return keys
}

// writePlanCache saves the values as the release reads them, since the drivers' tests cannot open a database.
func (g *generator) writePlanCache() {
	cache := store.NewPlanCache(sqltest.OpenAt(g.t, g.watch.Database))
	values := map[string]string{}
	for _, key := range g.cacheKeys() {
		values[key] = string(forgetest.Must(cache.Get(g.ctx, key, time.Now())))
	}
	writeJSON(g, "plan-cache.json", values)
}

func writeJSON[T any](g *generator, name string, value T) {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", " ")
	must(g.t)(nil, encoder.Encode(value))
	must(g.t)(nil, os.WriteFile(filepath.Join(g.out, name), []byte(text.String()), 0o644))
}
