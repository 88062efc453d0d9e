//go:build e2e || soak

package cli

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds/cloudtest"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// topicRepo is a polled repository whose steps deploy Pub/Sub topics.
type topicRepo struct {
	*hosted

	cloud *cloudtest.Server
	pulls int
	envs  []string
}

type edits = map[string]string

const (
	prune = ", delete: owned-only"
	keep  = ", delete: never"
)

func topicStep(name, dependsOn, fields string) string {
	return component(name, dependsOn, "{kind: gcp-apply, manifest: "+name+".yaml"+fields+"}")
}

func topics(names ...string) (manifest string) {
	for _, name := range names {
		manifest += "---\n{apiVersion: pubsub.cnrm.cloud.google.com/v1beta1, kind: PubSubTopic, metadata: {name: " + name + "}}\n"
	}
	return manifest
}

// newTopicRepo has applied shop, with the topics orders and carts, and store, with stock.
func newTopicRepo(t *testing.T, applyBy, shopFields string) *topicRepo {
	t.Helper()
	r := &topicRepo{hosted: newHosted(t, "forgejo", `, "applyOnMerge": true, "applyBy": "`+applyBy+`"`, nil), cloud: cloudtest.Start(), envs: []string{"prod"}}
	t.Cleanup(r.cloud.Close)
	r.useCredentials(r.cloud.Credentials()...)
	r.ship(Done, r.open(edits{
		"shop.component.yaml": topicStep("shop", "", shopFields), "shop.yaml": topics("orders", "carts"),
		"store.component.yaml": topicStep("store", "", prune), "store.yaml": topics("stock"),
	}))
	return r
}

// open opens a pull request and plans it, without applying anything.
func (r *topicRepo) open(files edits, removed ...string) *forgetest.Pull {
	r.t.Helper()
	r.pulls++
	branch, bob := fmt.Sprint("change-", r.pulls), r.forge.User("bob")
	if len(files) > 0 {
		forgetest.Must(r.repo.Commit(branch, files, bob))
	}
	if len(removed) > 0 {
		forgetest.Must(r.repo.Remove(branch, bob, removed...))
	}
	p := forgetest.Must(r.repo.OpenPullRequest(bob, branch, "main", "Change"))
	for _, env := range r.envs {
		r.poll(Done, "--env "+env)
	}
	return p
}

// ship approves, merges and applies.
func (r *topicRepo) ship(want int, p *forgetest.Pull) {
	r.t.Helper()
	r.say("alice", p, r.approveLine(p))
	r.land(want, p)
}

func (r *topicRepo) land(want int, p *forgetest.Pull) {
	r.t.Helper()
	r.merge(p)
	r.poll(want, "--apply-on-merge")
}

func (r *topicRepo) hasTopics(want string) {
	r.t.Helper()
	all := slices.DeleteFunc([]string{"carts", "first", "orders", "second", "stock"}, func(name string) bool {
		return r.cloud.Get("/v1/projects/proj/topics/" + name).IsAbsent()
	})
	if got := strings.Join(all, " "); got != want {
		r.t.Fatalf("the topics are %q, want %q:\n%s%s", got, want, r.stdout, r.stderr)
	}
}

func (r *topicRepo) notes(p *forgetest.Pull, pattern string) {
	r.t.Helper()
	if note := r.shows(p, "**State:**"); !regexp.MustCompile(pattern).MatchString(note) {
		r.t.Fatalf("the note does not match %q:\n%s", pattern, note)
	}
}

func (r *topicRepo) moveRenameAndRemove() {
	p := r.open(edits{"shop.yaml": topics("orders"), "store.yaml": topics("stock", "carts")})
	r.notes(p, "what step store declares: .*carts")
	r.land(Done, p)
	r.hasTopics("carts orders stock")

	r.ship(Done, r.open(edits{"depot.component.yaml": topicStep("depot", "", prune), "depot.yaml": topics("carts")}, "store.component.yaml", "store.yaml"))
	r.hasTopics("carts orders")

	p = r.open(nil, "shop.component.yaml", "shop.yaml")
	r.notes(p, "step shop is removed, so this plan destroys")
	r.land(Refused, p)
	r.hasTopics("carts orders")
	r.say("alice", p, r.approveLine(p))
	r.poll(Done, "--apply-on-merge")
	r.hasTopics("carts")

	p = r.open(edits{"chant.config.json": `{"terraform": {"abandon": ["depot"]}}`}, "depot.component.yaml", "depot.yaml")
	r.notes(p, "abandon`, so these are left behind: .*carts")
	r.land(Done, p)
	r.hasTopics("carts")
}

func (r *topicRepo) withoutPruning() {
	r.shows(r.open(edits{"shop.yaml": topics("orders")}), "no longer declares PubSubTopic/proj/carts")
	r.shows(r.open(nil, "shop.component.yaml", "shop.yaml"), "restore it with that field")
	r.land(Done, r.open(edits{"mall.component.yaml": component("mall", "", "{kind: gcp-apply, manifest: shop.yaml}")}, "shop.component.yaml"))
	r.land(Done, r.open(edits{"shop.component.yaml": topicStep("shop", "", "")}, "mall.component.yaml"))

	p := r.open(edits{"shop.component.yaml": topicStep("shop", "", keep), "shop.yaml": topics("orders")})
	r.notes(p, "left behind: .*carts")
	r.land(Done, p)
	p = r.open(nil, "shop.component.yaml", "shop.yaml")
	r.notes(p, "is removed and does not have .* left behind: .*orders")
	r.land(Done, p)
	r.hasTopics("carts orders stock")
}

// leftBehindBeforeTheRest applies the step in one run, and the rest of its pull request in a later one. The note must
// still name the topic that was not deleted.
func (r *topicRepo) leftBehindBeforeTheRest() {
	p := r.open(edits{"shop.yaml": topics("orders"), "a.txt": "a2"})
	r.land(Refused, p)
	r.ship(Done, r.open(edits{"a.txt": "a3"}))
	r.shows(p, ": applied")
	r.notes(p, "left behind: .*carts")
}

// revertOfTwoFailures deletes what each failed apply has created.
func (r *topicRepo) revertOfTwoFailures() {
	for _, name := range []string{"first", "second"} {
		p := r.open(edits{"shop.yaml": topics("orders", "carts", name, "zzz")})
		r.cloud.Inject(cloudtest.Fault{Method: http.MethodPut, Path: "/zzz", Status: http.StatusBadRequest})
		r.ship(Failed, p)
	}
	r.hasTopics("carts first orders second stock")
	r.ship(Done, r.open(edits{"shop.yaml": topics("orders", "carts")}))
	r.hasTopics("carts orders stock")
}

// revertOfAnUnapprovedMerge does not delete a topic that the step has only declared.
func (r *topicRepo) revertOfAnUnapprovedMerge() {
	r.cloud.Set("/v1/projects/proj/topics/first", `{"name": "projects/proj/topics/first"}`)
	r.land(Refused, r.open(edits{"shop.yaml": topics("orders", "carts", "first", "second")}))
	r.ship(Refused, r.open(edits{"a.txt": "a2"}))
	p := r.open(edits{"shop.yaml": topics("orders", "carts")})
	r.notes(p, "a merge that has not applied; .*first")
	r.land(Done, p)
	r.hasTopics("carts first orders stock")
}

// revertOfARun deletes the topics that chant run deployed from merges that never applied, except one that a run stopped
// managing.
func (r *topicRepo) revertOfARun() {
	run := func(files edits) {
		r.merge(r.open(files))
		gittest.Run(r.t, r.dir, "pull", "-q")
		r.expect(Done, call(r.workspace, RunComponents, "--components all --env prod --isolation none"))
	}
	run(edits{"shop.yaml": topics("orders", "carts", "first")})
	run(edits{"shop.yaml": topics("orders", "carts", "second")})
	r.hasTopics("carts orders second stock")
	run(edits{"shop.component.yaml": topicStep("shop", "", keep), "shop.yaml": topics("orders", "carts")})
	run(edits{"shop.component.yaml": topicStep("shop", "", prune), "new.component.yaml": topicStep("new", "", prune), "new.yaml": topics("first")})
	r.hasTopics("carts first orders second stock")
	r.ship(Done, r.open(nil, "new.component.yaml", "new.yaml"))
	r.hasTopics("carts orders second stock")
}

// overlappingMove has one pull request delete a topic that another one takes over.
func (r *topicRepo) overlappingMove() {
	removal := r.open(edits{"shop.yaml": topics("orders")})
	r.say("alice", removal, r.approveLine(removal))
	r.land(Done, r.open(edits{"store.yaml": topics("stock", "carts")}))
	r.land(Done, removal)
	r.hasTopics("carts orders stock")
}

// moveToAFrozenStep has a topic leave the files again before its new step has applied.
func (r *topicRepo) moveToAFrozenStep() {
	move := r.open(edits{"shop.yaml": topics("orders"), "store.yaml": topics("stock", "carts", "first")})
	r.say("alice", move, `chant freeze prod store --reason "sale"`)
	r.ship(Refused, move)
	removal := r.open(edits{"store.yaml": topics("stock", "first")})
	r.ship(Refused, removal)
	r.say("alice", removal, "chant unfreeze prod store")
	r.poll(Done, "--apply-on-merge")
	r.shows(removal, "<!-- chant-final -->")
	r.notes(removal, "has not applied; any that exist are left behind: .*carts")
	r.hasTopics("carts first orders stock")
}

// moveToAHole moves a topic to steps that cannot be planned yet, because their project or manifest is an unknown
// output.
func (r *topicRepo) moveToAHole() {
	const output = "{stackOutput: {stack: c, name: content}}"
	files := edits{"shop.yaml": topics("orders"), "new.yaml": topics("carts"), "c.component.yaml": component("c", "", "{kind: file-put, source: a.txt}")}
	files["new.component.yaml"] = topicStep("new", "", ", project: "+output)
	r.notes(r.open(files), "what step new declares: .*carts")
	files["new.component.yaml"] = component("new", "", "{kind: gcp-apply, manifest: "+output+"}")
	r.shows(r.open(files), "it is unknown what step new declares")
}

// jobWithoutTheLedger compares with the base branch.
func (r *topicRepo) jobWithoutTheLedger() {
	head := forgetest.Must(r.repo.Commit("change", edits{"shop.yaml": topics("orders")}, r.forge.User("bob")))
	gittest.Run(r.t, r.dir, "fetch", "-q")
	gittest.Run(r.t, r.dir, "remote", "set-url", "origin", filepath.Join(r.targets, "missing"))
	r.expect(Done, call(r.workspace, PlanPull, "--base origin/main --pr 9 --isolation none --head "+head))
	if note, _ := os.ReadFile(filepath.Join(r.dir, ".chant", "pr", "pr-note.md")); !strings.Contains(string(note), "1 to destroy") {
		r.t.Errorf("the note is:\n%s", note)
	}
}

// removalOfAFailedStep destroys a step that has never finished.
func (r *topicRepo) removalOfAFailedStep() {
	p := r.open(edits{"new.component.yaml": topicStep("new", "shop", prune), "new.yaml": topics("first", "zzz")})
	r.cloud.Inject(cloudtest.Fault{Method: http.MethodPut, Path: "/zzz", Status: http.StatusBadRequest})
	r.ship(Failed, p)
	r.ship(Done, r.open(nil, "new.component.yaml", "new.yaml", "shop.component.yaml", "shop.yaml"))
	r.hasTopics("stock")
	if !regexp.MustCompile(`(?s)applying new.*applying shop`).MatchString(r.stderr) {
		r.t.Errorf("new is not destroyed before its upstream:\n%s", r.stderr)
	}
}

// renameOfAFailedStep removes the old name without an error, which does not resolve the failure.
func (r *topicRepo) renameOfAFailedStep() {
	fault := cloudtest.Fault{Method: http.MethodPut, Path: "/zzz", Status: http.StatusBadRequest}
	r.cloud.Inject(fault, fault)
	p := r.open(edits{"shop.yaml": topics("orders", "carts", "zzz")})
	r.ship(Failed, p)
	r.ship(Failed, r.open(edits{"mall.component.yaml": component("mall", "", "{kind: gcp-apply, manifest: shop.yaml"+prune+"}")}, "shop.component.yaml"))
	if alert := r.shows(p, "the apply of `shop`"); strings.Contains(alert, "Resolved") {
		r.t.Errorf("the comment is:\n%s", alert)
	}
}

// renameOfAFrozenStep also renames and edits the step's manifest.
func (r *topicRepo) renameOfAFrozenStep() {
	p := r.open(edits{"mall.component.yaml": topicStep("mall", "", prune), "mall.yaml": topics("orders", "first")}, "shop.component.yaml", "shop.yaml")
	r.say("alice", p, `chant freeze prod shop --reason "sale"`)
	r.poll(Done, "--apply-on-merge")
	r.ship(Refused, p)
	r.hasTopics("carts orders stock")
	r.say("alice", p, "chant unfreeze prod shop mall")
	r.poll(Done, "--apply-on-merge")
	r.hasTopics("first orders stock")
}

// renamedAndRemovedInDev has a change fail in dev. Prod waits through the step's rename, a move of its file and an
// edit. Its message names the merge that removes the step.
func renamedAndRemovedInDev(t *testing.T) {
	t.Parallel()
	step := func(name, source string) string {
		return component(name, "", "{kind: file-put, source: "+source+prune+"}")
	}
	r := &topicRepo{hosted: newHosted(t, "forgejo", "", edits{"b.component.yaml": step("b", "a.txt"), "chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {
		"greenOnMerge": true, "defaults": {"branch": "main", "applyOnMerge": true, "applyBy": "root"},
		"envs": [{"name": "dev", "gate": "dev", "components": ["b*"], "minApprovals": 0}, {"name": "prod", "components": ["a"], "after": "dev"}]}}`})}
	for _, name := range []string{"b", "b1", "b2"} {
		r.write(filepath.Join(r.targets, "fail-"+name), "")
	}
	r.envs = []string{"dev", "prod"}
	land := func(inDev int, p *forgetest.Pull) {
		r.merge(p)
		r.poll(inDev, "--env dev --apply-on-merge")
		r.poll(Refused, "--env prod --apply-on-merge")
	}
	change := r.open(edits{"a.txt": "a2"})
	r.say("alice", change, r.approveLine(change))
	land(Failed, change)
	land(Failed, r.open(edits{"b1.component.yaml": step("b1", "a.txt")}, "b.component.yaml"))
	land(Failed, r.open(edits{"b2.component.yaml": step("b2", "moved.txt"), "moved.txt": "a2"}, "b1.component.yaml"))
	land(Failed, r.open(edits{"moved.txt": "a3"}))
	if note := r.shows(change, "<!-- chant-pr:prod -->"); !strings.Contains(note, "waits for `dev`") || strings.Contains(note, "disabled or removed") {
		t.Fatalf("after the rename:\n%s", note)
	}
	removal := r.open(nil, "b2.component.yaml")
	unrelated := r.open(edits{"b3.component.yaml": component("b3", "", "{kind: file-put, source: b.txt}")})
	r.merge(removal)
	land(Done, unrelated)
	if note := r.shows(change, "<!-- chant-pr:prod -->"); !regexp.MustCompile("#5`? disabled or removed").MatchString(note) {
		t.Errorf("after the removal:\n%s", note)
	}
	r.has("a", "a")
	if note := r.shows(change, "<!-- chant-pr:dev -->"); !strings.Contains(note, "`dev`: superseded") {
		t.Errorf("in dev, where it only failed:\n%s", note)
	}
}

func TestStepsRemoveWhatTheyDeployed(t *testing.T) {
	t.Parallel()
	type history struct {
		applyBy, shop string
		play          func(*topicRepo)
	}
	cases := map[string]history{
		"move, rename and remove": {"root", prune, (*topicRepo).moveRenameAndRemove},
	}
	if testenv.Soak {
		t.Run("renamed and removed in dev", renamedAndRemovedInDev)
		maps.Copy(cases, map[string]history{
			"without pruning":                  {"root", "", (*topicRepo).withoutPruning},
			"revert of an unapproved merge":    {"root", prune, (*topicRepo).revertOfAnUnapprovedMerge},
			"move to a frozen step":            {"root", prune, (*topicRepo).moveToAFrozenStep},
			"left behind before the rest":      {"root", keep, (*topicRepo).leftBehindBeforeTheRest},
			"revert of two failures":           {"root", prune, (*topicRepo).revertOfTwoFailures},
			"revert of two failures, as whole": {"environment", prune, (*topicRepo).revertOfTwoFailures},
			"revert of a run":                  {"root", prune, (*topicRepo).revertOfARun},
			"rename of a failed step":          {"root", prune, (*topicRepo).renameOfAFailedStep},
			"move to a hole":                   {"root", prune + ", project: proj", (*topicRepo).moveToAHole},
			"job without the ledger":           {"root", prune, (*topicRepo).jobWithoutTheLedger},
			"rename of a frozen step":          {"root", prune, (*topicRepo).renameOfAFrozenStep},
			"overlapping move":                 {"root", prune, (*topicRepo).overlappingMove},
			"removal of a failed step":         {"root", prune, (*topicRepo).removalOfAFailedStep},
		})
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tc.play(newTopicRepo(t, tc.applyBy, tc.shop))
		})
	}
}
