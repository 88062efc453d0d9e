//go:build e2e

package pipelines

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges/forgetest"
)

const wave1, wave2 = "apply-wave-1", "apply-wave-2"

// The jobs have only github.token, limited to the permissions that they declare.
func TestGitHubWaves(t *testing.T) {
	t.Parallel()
	w := newWorld(t, forgetest.NewGitHub, "--generate github --wave-gate release --output .github/workflows/chant-pr.yml")
	app := forgetest.Must(w.forge.CreateApp(forgetest.AppOptions{Slug: "github-actions"}))
	a := &actions{world: w, dir: ".github/workflows", cache: t.TempDir(), jobToken: forgetest.Must(app.Install("acme")).JobToken}

	a.plan("merge")
	a.comment(w.wantPlanned("chant-pr-plan"))
	w.wantApprovalInLedger()
	w.merge()
	a.push(mainRef, jobs{"record": true})
	a.tick()
	a.afterTick()
	w.wantApplied("net", false)
	a.dispatched(jobs{wave1: false, wave2: false})
	w.wantPartlyApplied()

	// The next tick does not retry the failure.
	failed, id := a.last, a.id
	w.repair()
	a.afterTick() // the next call of dispatched would notice a second run
	a.run(failed, jobs{wave1: true})
	w.wantPartlyApplied()

	a.id = id
	a.rerun(jobs{wave1: true, wave2: false})
	w.wantResumed("chant-pr-" + wave1)
	a.comment(w.wantWaiting("chant-pr-" + wave2).Waves[1].Approve)
	a.dispatched(jobs{wave1: true, wave2: true})
	w.wantFinished()
}

func TestForgejoSingleApply(t *testing.T) {
	t.Parallel()
	w := newWorld(t, forgetest.NewForgejo, "--generate forgejo --output .forgejo/workflows/chant-pr.yml")
	bot, reader := w.forge.User("robot"), w.forge.User("reader")
	w.repo.SetPermission(bot, "admin")
	w.repo.SetPermission(reader, "read")
	a := &actions{
		world: w, dir: ".forgejo/workflows", cache: t.TempDir(), jobToken: func(map[string]string) string { return w.forge.Token(reader) },
		forgeToken: w.secret(w.forge.ScopedToken(bot, "write:repository", "write:issue", "read:user")),
	}

	a.plan("head")
	a.comment(w.wantPlanned("chant-pr-plan"))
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
	w := newWorld(t, forgetest.NewGitLab, "--generate gitlab --wave-gate release --output .gitlab-ci.yml")
	jobToken, _ := w.repo.AccessToken("read", "read_repository")
	forgeToken, _ := w.repo.AccessToken("maintain", "api")
	g := &gitlab{world: w, cache: t.TempDir(), jobToken: w.secret(jobToken), forgeToken: w.secret(forgeToken)}

	g.run(w.pull.Head(), jobs{"plan": true}, "CI_PIPELINE_SOURCE=merge_request_event", "CI_MERGE_REQUEST_IID=1",
		"CI_MERGE_REQUEST_TARGET_BRANCH_NAME=main", "CI_MERGE_REQUEST_DIFF_BASE_SHA="+w.base)
	forgetest.Must(w.forge.As(w.bob).Comment(w.pull, w.wantPlanned("plan/.chant/pr")))
	tag := "CI_COMMIT_TAG=" + w.merge()
	g.run(w.tip(), jobs{"record": true, "chant-ci-green": true}, "CI_COMMIT_BRANCH=main", "CI_COMMIT_BEFORE_SHA="+w.base)
	w.wantApprovalInLedger()
	w.wantApplied("net", false)
	if w.repo.StartedBy("ci/green/"+w.tip()) == 0 {
		t.Fatal("the green tag started no pipeline")
	}
	g.run(w.tip(), jobs{wave1: false, wave2: false}, tag)
	w.wantPartlyApplied()

	w.repair()
	g.retry(jobs{wave1: true}, wave1)
	g.retry(jobs{wave2: false}, wave2)
	w.wantResumed(wave1 + "/.chant/pr")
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
	return report.CommentLine(r.Op, r.Gate, r.Digest)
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
