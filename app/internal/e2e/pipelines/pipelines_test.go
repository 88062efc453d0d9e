//go:build e2e || soak

package pipelines

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges/forgetest"
)

const wave1, wave2 = "apply-wave-1", "apply-wave-2"

// The jobs have only github.token, limited to the permissions that they declare.
func TestGitHubWaves(t *testing.T) {
	t.Parallel()
	var reported atomic.Bool
	reports := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		reported.Store(r.Header.Get("Authorization") == "Bearer "+reportToken)
	}))
	t.Cleanup(reports.Close)
	w := newWorld(t, forgetest.NewGitHub, "--install true --generate github --wave-gate release --output .github/workflows/chant-pr.yml --report-url "+reports.URL)
	a := onGitHub(w)

	a.plan("merge")
	a.review(w.wantPlanned("chant-pr-plan"))
	w.wantApprovalInLedger()
	w.merge()
	a.push(mainRef, jobs{"record": true})
	a.tick()
	w.wantApplied("net", false)
	a.dispatched(jobs{wave1: false, wave2: false})
	w.wantPartlyApplied()

	// The next tick does not retry the failure.
	failed, id := a.last, a.id
	w.repair()
	a.tick() // a second run would fail the next call of dispatched
	a.run(failed, jobs{wave1: true})
	w.wantPartlyApplied()

	a.id = id
	a.rerun(jobs{wave1: true, wave2: false})
	w.wantResumed("chant-pr-" + wave1)
	a.comment(w.wantWaiting("chant-pr-" + wave2).Waves[1].Approve)
	a.dispatched(jobs{wave1: true, wave2: true})
	w.wantFinished()
	if !reported.Load() {
		t.Error("no report with the token was posted")
	}
}

func onGitHub(w *world) *actions {
	app := forgetest.Must(w.forge.CreateApp(forgetest.AppOptions{Slug: "github-actions"}))
	return &actions{world: w, dir: ".github/workflows", cache: w.TempDir(), jobToken: forgetest.Must(app.Install("acme")).JobToken}
}

func TestGitHubForksAndQueues(t *testing.T) {
	t.Parallel()
	w := newWorld(t, forgetest.NewGitHub, "--generate github --output .github/workflows/chant-pr.yml")
	a := onGitHub(w)
	a.run(event{loopFile, "pull_request", "refs/pull/1/merge", w.pull.Head(), `{"pull_request": {"number": 1, "head": {"repo": {"full_name": "alice/infra"}}}}`}, jobs{})

	group := forgetest.Must(w.repo.QueueGroup(w.bob, w.pull))
	a.run(event{loopFile, "merge_group", "refs/heads/gh-readonly-queue/main/pr-1", group, fmt.Sprintf(`{"merge_group": {"head_sha": %q}}`, group)}, jobs{"queue": true})
	w.wantStatus(group, "chant/plan", "success")
}

func TestForgejoSingleApply(t *testing.T) {
	t.Parallel()
	w := newWorld(t, forgetest.NewForgejo, "--install true --generate forgejo --output .forgejo/workflows/chant-pr.yml")
	bot, reader := w.forge.User("robot"), w.forge.User("reader")
	w.repo.SetPermission(bot, "admin")
	w.repo.SetPermission(reader, "read")
	a := &actions{
		world: w, dir: ".forgejo/workflows", cache: t.TempDir(), jobToken: func(map[string]string) string { return w.forge.Token(reader) },
		forgeToken: w.secret(w.forge.ScopedToken(bot, "write:repository", "write:issue", "read:user")),
	}

	a.plan("head")
	forgetest.Must(w.forge.As(w.bob).Review(w.pull, "APPROVE", w.wantPlanned("chant-pr-plan")))
	a.run(event{loopFile, "schedule", mainRef, w.tip(), "{}"}, jobs{"comment": true})
	w.wantApprovalInLedger()
	tag := w.merge()
	a.push(mainRef, jobs{"record": true})
	a.tick()
	a.push("refs/tags/"+tag, jobs{"apply": false})
	w.wantPartlyApplied()

	w.repair()
	a.rerun(jobs{"apply": false})
	w.wantResumed("chant-pr-apply")
	rounds := w.wantWaiting("chant-pr-apply").Rounds
	a.comment(rounds[len(rounds)-1].Approve)
	a.dispatched(jobs{"apply": true})
	w.wantFinished()
}

func TestGitLabWaves(t *testing.T) {
	t.Parallel()
	w := newWorld(t, forgetest.NewGitLab, "--install true --generate gitlab --wave-gate release")
	jobToken, _ := w.repo.AccessToken("read", "read_repository")
	forgeToken, _ := w.repo.AccessToken("maintain", "api")
	g := &gitlab{world: w, cache: t.TempDir(), jobToken: w.secret(jobToken), forgeToken: w.secret(forgeToken)}

	g.run(w.pull.Head(), jobs{"plan": true}, "CI_PIPELINE_SOURCE=merge_request_event", "CI_MERGE_REQUEST_IID=1",
		"CI_MERGE_REQUEST_TARGET_BRANCH_NAME=main", "CI_MERGE_REQUEST_DIFF_BASE_SHA="+w.base)
	forgetest.Must(w.forge.As(w.bob).Comment(w.pull, w.wantPlanned("plan/.chant/pr")))
	tag := "CI_COMMIT_TAG=" + w.merge()
	g.run(w.tip(), jobs{"lint": true, "record": true, "chant-ci-green": true}, "CI_COMMIT_BRANCH=main", "CI_COMMIT_BEFORE_SHA="+w.base)
	w.wantApprovalInLedger()
	w.wantApplied("net", false)
	if w.repo.StartedBy("ci/green/"+w.tip()) == 0 {
		t.Fatal("the green tag started no pipeline")
	}
	if testenv.Soak { // the first wave fails, and its job is retried
		g.run(w.tip(), jobs{wave1: false, wave2: false}, tag)
		w.wantPartlyApplied()

		w.repair()
		g.retry(jobs{wave1: true}, wave1)
		g.retry(jobs{wave2: false}, wave2)
		w.wantResumed(wave1 + "/.chant/pr")
	} else {
		w.repair()
		g.run(w.tip(), jobs{wave1: true, wave2: false}, tag)
	}
	digest := w.wantWaiting(wave2 + "/.chant/pr").Waves[1].Digest
	w.chant("approve pr-1 release-wave-2 --plan " + digest.String() + " --approver gitlab@" + strings.TrimPrefix(w.forge.URL(), "http://") + ":bob")
	g.run(w.tip(), jobs{"comment": true, "scheduled-apply": true, "chant-ci-green": true}, "CI_COMMIT_BRANCH=main", "CI_PIPELINE_SOURCE=schedule")
	w.wantFinished()
}

// wantPlanned returns the approve command.
func (w *world) wantPlanned(artifact string) string {
	w.Helper()
	r := w.report(artifact, "pr-plan.json")
	w.wantStatus(w.pull.Head(), "chant/plan", "success")
	_, err := w.repo.CommentWith(1, r.Digest.String())
	w.check(err)
	return report.Line{Op: r.Op, Gate: r.Gate, Digest: r.Digest}.Comment()
}

func (w *world) wantInLedger(path, text string) {
	w.Helper()
	if got, err := w.repo.ReadFile("chant/lifecycle", path); !strings.Contains(got, text) {
		w.Fatalf("%s = %q, %v; want %s in it", path, got, err, text)
	}
}

func (w *world) wantApprovalInLedger() {
	w.Helper()
	w.wantInLedger("_gates/pr-1.jsonl", ":bob")
}

// merge merges the pull request and passes its check. It returns the green tag that is now due.
func (w *world) merge() string {
	sha := forgetest.Must(w.pull.Merge("merge", w.bob))
	forgetest.Must(w.repo.SetCheck(sha, "lint", "completed", "success"))
	return "ci/green/" + sha
}

func (w *world) repair() { w.write(filepath.Join(w.state, "ready"), "") }

func (w *world) wantPartlyApplied() {
	w.Helper()
	w.wantApplied("net", true)
	w.wantApplied("app", false)
	w.wantStatus(w.tip(), "chant/apply", "failure", "failed")
}

// wantResumed checks that the job restored the resume record.
func (w *world) wantResumed(artifact string) {
	w.Helper()
	if r := w.report(artifact, "pr-apply.json").Resumed; r == nil || !slices.Equal(r.Applied, []string{"net"}) {
		w.Fatalf("resumed = %+v, want net", r)
	}
}

func (w *world) wantWaiting(artifact string) report.Report {
	w.Helper()
	r := w.report(artifact, "pr-apply.json")
	if r.Status != report.Waiting {
		w.Fatalf("status is %s (%s), want waiting", r.Status, r.Message)
	}
	w.wantApplied("app", false)
	return r
}

func (w *world) wantFinished() {
	w.Helper()
	w.wantApplied("app", true)
	w.wantStatus(w.tip(), "chant/apply", "success")
	w.wantInLedger("_green-applies/prod.json", w.tip())
	w.wantNoSecretsInTerraform()
}
