//go:build e2e || soak

package cli

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestJobsPushAProtectedLedgerAsAnApp(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", nil)
	app, actions := forgetest.Must(w.forge.CreateApp(forgetest.AppOptions{Slug: "ledger"})), forgetest.Must(w.forge.CreateApp(forgetest.AppOptions{Slug: "github-actions"}))
	forgetest.Must(app.Install("acme"))
	token := forgetest.Must(actions.Install("acme")).JobToken(map[string]string{"contents": "write", "pull-requests": "write", "statuses": "write"})
	w.environ = append(w.environ, "GITHUB_ACTIONS=true", "CHANT_FORGE_TOKEN=", "GITHUB_TOKEN="+token)
	gittest.Run(t, w.dir, "remote", "set-url", "origin", w.repo.GitURL())
	if err := w.repo.Protect("rulesets", fmt.Sprintf(`[{"enforcement": "active", "conditions": {"ref_name": {"include": ["refs/heads/chant/lifecycle"]}},
		"bypass_actors": [{"actor_type": "Integration", "actor_id": %d}, {"actor_type": "Integration", "actor_id": %d}]}]`, app.ID, actions.ID)); err != nil {
		t.Fatal(err)
	}
	w.merge(w.propose("a.txt", "a2"))
	for _, step := range []struct{ variable, problem string }{
		{"CHANT_PUSH_APP_ID=", "set CHANT_PUSH_APP_ID and CHANT_PUSH_APP_KEY"},
		{fmt.Sprint("CHANT_PUSH_APP_ID=", app.ID), "CHANT_PUSH_APP_KEY is not set"},
	} {
		w.environ = append(w.environ, step.variable)
		if w.expect(Failed, call(w.workspace, JobRecord, w.stageFlags(""))); !strings.Contains(w.stderr, step.problem) {
			t.Errorf("want %q in %s", step.problem, w.stderr)
		}
		gittest.Run(t, w.dir, "update-ref", "-d", "refs/heads/chant/lifecycle") // each job has a new checkout
	}
	w.environ = append(w.environ, "CHANT_PUSH_APP_KEY="+string(app.PrivateKeyPEM()))
	w.expect(Done, call(w.workspace, JobRecord, w.stageFlags("")))
	forgetest.Must(w.repo.Head("chant/lifecycle"))
}

func TestAnAppsTokenWritesTheNote(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", nil)
	in := forgetest.Must(forgetest.Must(w.forge.CreateApp(forgetest.AppOptions{Slug: "planner"})).Install("acme"))
	w.environ = append(w.environ, "CHANT_FORGE_LOGIN=planner[bot]", "CHANT_FORGE_TOKEN="+in.JobToken(forgetest.DefaultPermissions()))
	p := w.propose("a.txt", "a2")
	w.planJob(p, "")
	w.approveLine(p)
}

func TestAccountsAreNamedByThePublicAddress(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "forgejo", "", nil)
	internal := "http://localhost:" + forgetest.Must(url.Parse(w.forge.URL())).Port()
	w.environ = append(w.environ, "GITHUB_SERVER_URL="+internal, "GITHUB_API_URL="+internal+"/api/v1", "GITHUB_RUN_ID=7")
	p := w.propose("a.txt", "a2")
	w.planJob(p, "")
	w.say("alice", p, w.approveLine(p))
	w.commentJob(p, "", "")
	if got := forgetest.Must(w.repo.ReadFile("chant/lifecycle", "_gates/pr-1.jsonl")); !strings.Contains(got, "forgejo@"+strings.TrimPrefix(w.forge.URL(), "http://")+":alice") {
		t.Errorf("the ledger has %s", got)
	}
	if got := w.repo.Status(p.Head(), "chant/plan").TargetURL; got != w.forge.URL()+"/acme/infra/actions/runs/7" {
		t.Errorf("the status links to %s", got)
	}
}

func TestAMergeTrainIsNotPlanned(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "gitlab", `, "blockMerge": true`, nil)
	p := w.propose("a.txt", "a2")
	w.planJob(p, "")
	train := forgetest.Must(p.StartMergedResults(w.forge.User("bob")))
	gittest.Run(t, w.dir, "fetch", "-q", "origin", train)
	w.environ = append(w.environ, "CI_MERGE_REQUEST_EVENT_TYPE=merge_train", "CI_MERGE_REQUEST_IID=1")
	for commit, want := range map[string]string{train: "success", p.Head(): "pending"} {
		gittest.Run(t, w.dir, "checkout", "-q", commit)
		w.withoutPlans("", func() { w.expect(Done, call(w.workspace, JobPlan, w.stageFlags("--base origin/main --pr 1"))) })
		if got := w.repo.Status(commit, "chant/plan"); got.State != want {
			t.Errorf("the status is %+v, want %s", got, want)
		}
	}
}

func TestNoApplyIsStartedBesideAnother(t *testing.T) {
	t.Parallel()
	const file = "chant-pr-prod.yml"
	w := newHosted(t, "forgejo", "", nil)
	w.repo.CancelOnDispatch()
	w.generate("--generate forgejo --apply-on-merge")
	p := w.propose("b.txt", "b2")
	w.merge(p)
	w.expect(Done, call(w.workspace, Tick, ""))
	w.expect(Refused, call(w.workspace, JobApply, w.stageFlags("")))

	repo := engine.Repo{Instance: engine.Instance{Kind: engine.Forgejo, Host: "forge"}, Owner: "acme", Name: "infra"}
	conn := forgetest.Must(forgejo.New(forgejo.Config{Instance: repo.Instance, APIURL: w.forge.APIURL(), Token: w.forge.Token(w.forge.User("robot"))}))
	dispatch := func() {
		if err := conn.StartApply(t.Context(), repo, forges.ApplyJob{File: file, Branch: "main"}); err != nil {
			t.Fatal(err)
		}
	}
	dispatch()
	w.say("alice", p, "chant apply")
	w.commentJob(p, "", "")
	if slices.ContainsFunc(w.repo.Comments(p.Number), func(c forgetest.Comment) bool { return strings.Contains(c.Body, "When it ends") }) {
		t.Error("the user is asked to do what the schedule does")
	}
	w.repo.Runs()[0].End("failure")

	// The run of a green tag is not listed, but has the lease.
	leases := lease.Open(forgetest.Must(git.Existing(t.Context(), w.dir, git.Access{})), forgetest.Must(lease.NewHolder()), lease.SystemClock())
	held := forgetest.Must(leases.Acquire(t.Context(), project.LeaseKey("prod", ""), "apply-prod", 5*time.Minute))
	w.commentJob(p, "", "")

	// Without the schedule, the user is told once.
	gittest.Run(t, w.dir, "rm", "-q", ".forgejo/workflows/"+file)
	w.commentJob(p, "", "")
	w.commentJob(p, "", "")
	w.shows(p, "When it ends, comment `chant apply`")

	if err := held.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.commentJob(p, "", "apply=true\n")
	w.expect(Refused, call(w.workspace, JobApply, w.stageFlags("--if-due")))
	w.commentJob(p, "", "")

	dispatch()
	dispatch()
	if got := w.repo.Runs()[1].Conclusion(); got != "cancelled" {
		t.Errorf("the fake ended the earlier run with %q", got)
	}
}

// generate pushes a pipeline to main.
func (w *hosted) generate(flags string) {
	w.t.Helper()
	build := func(_ context.Context, h *Host, o BuildOptions) error { return Build(h, o) }
	w.expect(Done, call(w.workspace, build, "--components --pr-loop "+flags))
	gittest.Run(w.t, w.dir, "add", "-A")
	gittest.Run(w.t, w.dir, "commit", "-qm", "Generate a pipeline")
	gittest.Run(w.t, w.dir, "push", "-q")
}

func TestOneJobFindsEveryDueApply(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", map[string]string{
		"chant.workspace.json": `{"name": "w", "schema": 1, "members": [{"name": "net", "dir": "net", "kind": "chant"}], "x-bot": {"greenOnMerge": true, "envs": [
			{"name": "prod", "branch": "main"}, {"name": "manual", "branch": "main", "gate": "manual"},
			{"name": "served", "branch": "main", "gate": "served", "applyOnMerge": true, "execution": "ci"}]}}`,
		"net/chant.config.json": `{"lexicons": ["terraform"]}`, "net/c.txt": "c", "net/c.component.yaml": component("c", "", "{kind: file-put, source: c.txt}"),
	})
	for _, flags := range []string{"--env prod --apply-on-merge", "--env prod --apply-on-merge net", "--env manual", "--env served --apply-on-merge"} {
		w.generate("--generate github " + flags)
	}
	due := func(files string) {
		t.Helper()
		w.withoutPlans("workflows="+files+"\n", func() {
			w.expect(Done, call(w.workspace, func(ctx context.Context, h *Host, _ struct{}) error { return DueApplies(ctx, h) }, ""))
		})
	}
	due("")
	p := w.propose("b.txt", "b2")
	w.merge(p)
	w.expect(Done, call(w.workspace, Tick, ""))
	due("chant-pr-net-prod.yml chant-pr-prod.yml")
	w.expect(Refused, call(w.workspace, JobApply, w.stageFlags("--env prod --if-due --only-project")))
	due("chant-pr-net-prod.yml")
	w.say("alice", p, "chant apply")
	due("chant-pr-net-prod.yml chant-pr-prod.yml")
}
