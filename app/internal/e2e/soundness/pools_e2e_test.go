//go:build e2e || soak

package soundness_test

import (
	"bytes"
	"compress/gzip"
	"database/sql"
	"encoding/base64"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/sqltest"
)

// fleet is processes on one PostgreSQL database, each with a name and a state directory of its own.
type fleet struct {
	*world

	db        *sql.DB
	processes map[string]*server
	addresses map[string]string
}

func newFleet(t *testing.T, p project, more string) *fleet {
	t.Helper()
	testenv.Postgres(t)
	database := must(sqltest.Start(t.Context()))(t)
	t.Cleanup(func() { must(0, database.Remove())(t) })
	f := &fleet{world: newWorld(t, p, settings{more: more + "database: " + database.URL + "\n"}), processes: map[string]*server{}, addresses: map[string]string{}}
	f.watch.Database = database.URL
	f.db = must(sql.Open("pgx", database.URL))(t)
	t.Cleanup(func() {
		_ = f.db.Close()
		for name, s := range f.processes {
			if s.running() {
				s.kill()
			}
			if text, err := os.ReadFile(f.disk(name) + ".log"); err == nil && t.Failed() {
				t.Logf("log of %s:\n%s", name, tail(string(text)))
			}
		}
	})
	return f
}

func (f *fleet) disk(name string) string { return filepath.Join(f.Dir, "disk-"+name) }

// run starts a process. The one named front gets the webhooks.
func (f *fleet) run(name, pool string, env ...string) {
	f.t.Helper()
	f.processes[name], f.addresses[name] = start(f.t, f.config, f.disk(name)+".log", append(env, "CHANT_STATE_DIR="+f.disk(name), "CHANT_POOL="+pool)...)
	if name == "front" {
		f.App.Deliver("http://"+f.addresses[name]+"/webhooks/github", f.Secret)
	}
}

// crash kills a process, and spares the test the time until the others notice.
func (f *fleet) crash(name string) {
	f.t.Helper()
	f.processes[name].kill()
	must(f.db.ExecContext(f.ctx, `UPDATE replicas SET seen_at = 0 WHERE id LIKE $1`, fmt.Sprintf("%%:%d:%%", f.processes[name].cmd.Process.Pid)))(f.t)
}

func (f *fleet) get(name, path string) (status int, body string) {
	f.t.Helper()
	request := must(http.NewRequestWithContext(f.ctx, http.MethodGet, "http://"+f.addresses[name]+path, nil))(f.t)
	response := must(http.DefaultClient.Do(request))(f.t)
	defer response.Body.Close()
	return response.StatusCode, string(must(io.ReadAll(response.Body))(f.t))
}

func (f *fleet) texts(query string) (all []string) {
	f.t.Helper()
	rows := must(f.db.QueryContext(f.ctx, query))(f.t)
	defer rows.Close()
	for rows.Next() {
		var text string
		must(0, rows.Scan(&text))(f.t)
		all = append(all, text)
	}
	return must(all, rows.Err())(f.t)
}

var runLine = regexp.MustCompile(`(?m)^init .*/disk-([^/]+)/.*/roots/([^/\n]+)$`)

// ran counts how often Terraform has initialised a root, by keys such as "net on front".
func (f *fleet) ran() map[string]int {
	data, _ := os.ReadFile(filepath.Join(f.tool.dir, "runs")) // there may be none yet
	counts := map[string]int{}
	for _, m := range runLine.FindAllStringSubmatch(string(data), -1) {
		counts[m[2]+" on "+m[1]]++
	}
	return counts
}

func TestEachPoolRunsOnlyItsOwnJobs(t *testing.T) {
	t.Parallel()
	const noWorker = "waits for the pool prod, which has no worker"
	f := newFleet(t, project{
		envs: []object{
			{"name": "dev", "branch": "main", "components": []string{"sandbox"}, "gate": "dev-apply", "applyOnMerge": true},
			{"name": "prod", "branch": "main", "components": []string{"shop"}, "applyOnMerge": true},
		},
		roots: []root{{name: "sandbox", tf: plain("one")}, {name: "shop", tf: plain("one")}},
	}, `pools: [{name: prod, repositories: [acme/infra], envs: [prod]}, {name: dev, repositories: [acme/infra]}]
credentials: [{repository: acme/infra, env: prod, apply: {env: {KEY: "env:PROD_KEY"}}}]
`)
	runProd := func() { f.run("prod", "prod", "PROD_KEY=only-on-this-worker") }
	f.run("front", "none")
	f.run("dev", "dev")
	runProd()
	head := must(f.Repo.Commit("main", map[string]string{"README.md": "A world.\n"}, f.Alice))(t)
	f.green(head)
	f.awaitStatus(head, "chant/apply@prod", "success", "nothing to apply")

	f.processes["prod"].stop()
	f.watch.Busy = true
	pr := f.propose("two", map[string]string{"roots/sandbox/main.tf": plain("two"), "roots/shop/main.tf": plain("two")})
	f.lineIn(pr, "dev", opOf(pr))
	f.awaitStatus(pr.Head(), "chant/plan@prod", "pending", noWorker)
	if s := f.Repo.Status(pr.Head(), "chant/plan"); s.State != "pending" {
		t.Errorf("without a plan in prod, the combined status is %+v", s)
	}
	_, metrics := f.get("dev", "/metrics")
	for _, want := range []string{`chant_queue_jobs{pool="prod",queue="plan-prod",state="waiting"} 1`, `chant_pool_workers{pool="prod"} 0`, `chant_pool_workers{pool="dev"} 1`} {
		if !strings.Contains(metrics, want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
	if status, _ := f.get("dev", "/runs"); status != http.StatusNotFound {
		t.Errorf("a worker answers a request for a page with %d", status)
	}

	must(f.Forge.As(f.Alice).Comment(pr, "chant cancel"))(t)
	f.awaitStatus(pr.Head(), "chant/plan@prod", "failure", "cancelled")
	must(f.Repo.Commit("two", map[string]string{"README.md": "Changed.\n"}, f.Bob))(t)
	f.awaitStatus(pr.Head(), "chant/plan@prod", "pending", noWorker)
	must(f.Repo.Commit("two", map[string]string{"README.md": "Changed again.\n"}, f.Bob))(t)
	f.awaitStatus(pr.Head(), "chant/plan@prod", "pending", noWorker)
	f.await("only the newest head's plan in the queue", func() bool {
		return cmp.Equal(f.texts(`SELECT args ->> 'head' FROM river_job WHERE kind = 'plan' AND finalized_at IS NULL`), []string{pr.Head()})
	})

	// A job for all environments, in the queue and the form of the releases without pools.
	must(f.db.ExecContext(f.ctx, `UPDATE river_job SET queue = 'plan', args = args - 'env', unique_key = NULL WHERE queue = 'plan-prod' AND state = 'available'`))(t)
	runProd()
	f.watch.Busy = false
	for _, line := range []string{f.lineIn(pr, "dev", opOf(pr)), f.lineIn(pr, "prod", opOf(pr))} {
		must(f.Forge.As(f.Alice).Comment(pr, line))(t)
	}
	f.awaitNote(pr, "Approved by")
	logs := regexp.MustCompile(`/logs/[0-9a-f]+`).FindString(f.note(pr))
	f.watch.Busy = true // a log is stored a moment after its step
	f.await("the worker's log on the page", func() bool { _, page := f.get("front", logs); return strings.Contains(page, "shop: plan") })

	f.processes["prod"].stop()
	merge := must(pr.Merge("squash", f.Alice))(t)
	f.green(merge)
	f.awaitStatus(pr.Head(), "chant/apply@dev", "success", "applied")
	f.awaitStatus(pr.Head(), "chant/apply@prod", "pending", noWorker)
	f.awaitNote(pr, "chant serve --pool prod")
	f.await("the pool in the list of roots", func() bool {
		_, list := f.get("front", "/api/v1/roots?env=prod")
		return strings.Contains(list, noWorker)
	})
	must(f.Forge.As(f.Alice).Comment(pr, "chant apply prod"))(t)
	f.await("the pool in the reply", func() bool { return strings.Contains(f.shown(), "Nothing happens in `prod` yet") })

	// A job of production that is in dev's queue, as after a change of the mapping.
	must(f.db.ExecContext(f.ctx, `UPDATE river_job SET queue = 'record-dev' WHERE queue = 'record-prod' AND state = 'available'`))(t)
	f.await("the job back in its pool", func() bool {
		return len(f.texts(`SELECT kind FROM river_job WHERE queue = 'record-prod' AND finalized_at IS NULL`)) == 1
	})
	f.holds("shop", "")
	runProd()
	f.watch.Busy = false
	f.awaitStatus(pr.Head(), "chant/apply@prod", "success", "applied")
	f.holds("shop", "two")

	before := f.ran()
	for _, s := range f.processes {
		s.stop()
	}
	for name, pool := range map[string]string{"front": "none", "dev": "dev", "prod": "prod"} {
		f.run(name, pool, "PROD_KEY=key", "CHANT_DRIFT_INTERVAL=24h")
	}
	f.idle()
	if diff := cmp.Diff([]string{"sandbox on dev", "shop on prod"}, slices.Sorted(maps.Keys(f.ran()))); diff != "" {
		t.Errorf("Terraform has run (-want +got):\n%s", diff)
	}
	for at, n := range f.ran() {
		if n != before[at]+1 {
			t.Errorf("the drift check has planned %s %d times", at, n-before[at])
		}
	}
}

const partSecret = "correct-horse-battery-staple"

// manyKinds has independent roots, a group that passes a secret on, and a root that cannot be planned until an output
// is known.
func manyKinds() (p project, change map[string]string) {
	p.groups, change = true, map[string]string{}
	add := func(r root, changed string) {
		r.tf = plain("old")
		p.roots = append(p.roots, r)
		change["roots/"+r.name+"/main.tf"] = changed
	}
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		add(root{name: name}, plain(name))
	}
	add(root{name: "masked"}, plain("new")+`resource "terraform_data" "login" {
  input = { password = "looks-like-one", id = terraform_data.service.id, big = 123456789012345678901234567890 }
}
resource "terraform_data" "key" { input = sensitive("`+partSecret+`") }
`)
	add(root{name: "vault"}, `terraform {
  backend "local" {}
}
output "value" {
  value     = "`+partSecret+`"
  sensitive = true
}
`)
	add(root{name: "user", vars: readsFrom("vault")}, plain("new")+"variable \"from\" {\n  type = string\n  sensitive = true\n}\n"+`resource "terraform_data" "copy" { input = var.from }`+"\n")
	add(root{name: "net"}, plain("new"))
	add(root{name: "reader", vars: readsFrom("net")}, plain("new")+"variable \"from\" { type = string }\n"+`resource "terraform_data" "many" { count = length(var.from) }`+"\n") // no group can plan it
	return p, change
}

// storedPlan returns the newest stored plan, without the time at which it began.
func (f *fleet) storedPlan() string {
	f.t.Helper()
	row := f.texts(`SELECT convert_from(document || report || sources, 'UTF8') FROM plans ORDER BY id DESC LIMIT 1`)[0]
	return regexp.MustCompile(`"started":"[^"]*"`).ReplaceAllString(row, "")
}

func (f *fleet) awaitParts(state string, n int) {
	f.t.Helper()
	f.await(fmt.Sprint(n, " parts that are ", state), func() bool {
		return len(f.texts(`SELECT kind FROM river_job WHERE kind = 'part' AND state = '`+state+`'`)) == n
	})
}

// holder returns the process that runs the only running job of a kind.
func (f *fleet) holder(kind string) string {
	f.t.Helper()
	id := f.texts(`SELECT attempted_by[cardinality(attempted_by)] FROM river_job WHERE state = 'running' AND kind = '` + kind + `'`)[0]
	for name, s := range f.processes {
		if strings.Contains(id, fmt.Sprintf(":%d:", s.cmd.Process.Pid)) {
			return name
		}
	}
	f.t.Fatalf("no process is %s", id)
	return ""
}

// holdOnePart starts a plan, and returns once all parts but one have ended.
func (f *fleet) holdOnePart(parts int, begin func()) *stop {
	f.t.Helper()
	for _, old := range must(filepath.Glob(filepath.Join(f.tool.dir, "plan.start*")))(f.t) {
		must(0, os.Remove(old))(f.t)
	}
	held := f.tool.at(f.t, "plan", "start")
	begin()
	held.wait(f.ctx)
	f.awaitParts("completed", parts-1)
	return held
}

func TestASharedPlanEqualsThatOfOneMachine(t *testing.T) {
	t.Parallel()
	const parts = 8
	p, change := manyKinds()
	f := newFleet(t, p, "")
	f.run("front", "")
	pr := f.propose("all", change)
	line, alone := f.line(pr, opOf(pr)), f.storedPlan()
	for _, want := range []string{`"groups"`, `"holes":[{`, `"inexact"`, `"evidence"`} {
		if !strings.Contains(strings.Join(strings.Fields(alone), ""), want) {
			t.Fatalf("the plan has no %s:\n%s", want, alone)
		}
	}
	planAlone := f.tool.runs("plan")
	f.processes["front"].stop()
	f.run("front", "none")
	f.run("one", "default")
	f.run("two", "default")
	again := func() { must(f.Forge.As(f.Alice).Comment(pr, "chant plan"))(t) }

	kinds := []string{"part"}
	if testenv.Soak {
		kinds = append(kinds, "plan")
	}
	for i, kind := range kinds {
		before := f.tool.runs("plan")
		held := f.holdOnePart(parts, again)
		f.noSecretInParts()
		lost := f.holder(kind)
		f.crash(lost)
		held.release()
		f.await("the new plan", func() bool { return len(f.texts(`SELECT env FROM plans`)) == i+2 })
		if diff := cmp.Diff(strings.Split(alone, "\n"), strings.Split(f.storedPlan(), "\n")); diff != "" || f.line(pr, opOf(pr)) != line {
			t.Errorf("after the loss of the worker of a %s, the plan differs from that of one machine:\n%s", kind, diff)
		}
		// The held part has at most three plans: its group's, and then one for each of two roots.
		if n := f.tool.runs("plan") - before; n < planAlone || n > planAlone+3 {
			t.Errorf("the loss of the worker of a %s took %d plans, and one machine needs %d", kind, n, planAlone)
		}
		must(0, os.RemoveAll(f.disk(lost)))(t)
		f.run(lost, "default")
	}
	for _, name := range []string{"one", "two"} {
		if !strings.Contains(fmt.Sprint(f.ran()), "on "+name) {
			t.Errorf("the worker %s has planned nothing: %v", name, f.ran())
		}
	}
	if testenv.Soak {
		f.pushEndsTheParts(pr, parts, again)
	}
}

// noSecretInParts looks into the results, which are compressed.
func (f *fleet) noSecretInParts() {
	f.t.Helper()
	for _, packed := range f.texts(`SELECT metadata -> 'output' ->> 'result' FROM river_job WHERE kind = 'part' AND state = 'completed'`) {
		reader := must(gzip.NewReader(bytes.NewReader(must(base64.StdEncoding.DecodeString(packed))(f.t))))(f.t)
		if text := string(must(io.ReadAll(reader))(f.t)); strings.Contains(text, partSecret) || strings.Contains(text, f.disk("")) {
			f.t.Errorf("a part's result has a secret, or the path of a plan file: %s", text)
		}
	}
}

// pushEndsTheParts never releases the held part, so only a cancel can end it.
func (f *fleet) pushEndsTheParts(pr *forgetest.Pull, parts int, again func()) {
	f.t.Helper()
	f.holdOnePart(parts, again)
	f.tool.paused--
	head := must(f.Repo.Commit("all", tf("a", plain("pushed")), f.Bob))(f.t)
	f.awaitStatus(head, "chant/plan", "success", "")
	f.awaitNote(pr, "pushed")
}
