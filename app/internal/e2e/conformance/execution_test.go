//go:build e2e || soak

package conformance_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/forgetest"
)

// pipeline plays the CI of a world: it runs the commands of the generated jobs in this process.
type pipeline struct {
	*world

	token, planner string
}

func newPipeline(t *testing.T, d dialect, s setup, env object) pipeline {
	t.Helper()
	h := newHost(t, d)
	if h.app != nil {
		permissions := forgetest.DefaultPermissions()
		permissions["actions"] = "write"
		h.installations[0].SetPermissions(permissions)
	}
	s.repositories = []string{"acme/infra"}
	w := newWorld(t, h, newServer(t, h, s), "acme/infra", policy{env: env})
	p := pipeline{world: w, token: h.token, planner: filepath.Join(w.dir, "terraform")}
	if d.kind != engine.GitLab { // on GitLab, jobs need the server's account
		account := h.forge.User("jobs")
		w.repo.SetPermission(account, "admin")
		p.token = h.forge.Token(account)
	}
	return p
}

func (p pipeline) workflow() map[string]string {
	if p.kind == engine.GitLab {
		return map[string]string{".gitlab-ci.yml": "workflow: {name: chant-pr-prod}\n"}
	}
	return map[string]string{"." + string(p.kind) + "/workflows/infra.yml": "\ufeff# Generated.\r\nname: \"chant-pr-prod\"\r\n"}
}

// job clones the repository as a job would.
func (p pipeline) job() (*cli.Host, cli.CommonOptions) {
	p.t.Helper()
	dir, api := p.t.TempDir(), strings.TrimSuffix(p.forge.APIURL(), "/")
	remote := strings.Replace(p.forge.URL(), "://", "://job:"+p.token+"@", 1) + "/acme/infra.git"
	must(exec.CommandContext(p.ctx, "git", "clone", "-c", "user.name=job", "-c", "user.email=job@example.com", remote, dir).Output())(p.t)
	h := &cli.Host{Stdout: p.t.Output(), Stderr: p.t.Output(), Dir: dir, Version: "test", Now: time.Now, Environ: []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + p.t.TempDir(), "CHANT_FORGE_TOKEN=" + p.token,
		"GITHUB_API_URL=" + api, "GITHUB_REPOSITORY=acme/infra", "CI_API_V4_URL=" + api, "CI_PROJECT_PATH=acme/infra",
	}}
	run := cli.RunOptions{Isolation: "none", Terraform: p.planner, Writable: []string{filepath.Dir(p.state)}}
	return h, cli.CommonOptions{Env: "prod", Forge: string(p.kind), Output: ".chant/pr", Run: run}
}

func (p pipeline) planJob(pr *forgetest.Pull) {
	p.t.Helper()
	h, common := p.job()
	must(0, cli.JobPlan(p.ctx, h, cli.PlanOptions{CommonOptions: common, Base: "HEAD", PR: pr.Number, Head: pr.Head()}))(p.t)
}

func (p pipeline) applyJob(sha string) error {
	p.t.Helper()
	h, common := p.job()
	return cli.JobApply(p.ctx, h, cli.ApplyOptions{CommonOptions: common, Head: sha})
}

// started waits for the nth run, which must be the last and be for sha.
func (p pipeline) started(n int, sha string) *forgetest.Run {
	p.t.Helper()
	p.eventually(fmt.Sprint("run ", n), func() bool { return len(p.repo.Runs()) >= n })
	runs := p.repo.Runs()
	if run := runs[n-1]; len(runs) != n || run.Ref != "ci/green/"+sha && (run.Ref != "main" || run.Inputs["green_sha"] != sha) {
		p.t.Fatalf("%d runs, want %d for %s; it is on %s with %v", len(runs), n, sha, run.Ref, run.Inputs)
	}
	return runs[n-1]
}

// onlyNote waits until prod has one note, by any account, and that contains text.
func (p pipeline) onlyNote(pr *forgetest.Pull, text string) forgetest.Comment {
	p.t.Helper()
	var notes []forgetest.Comment
	p.eventually("one note with "+text, func() bool {
		notes = slices.DeleteFunc(p.repo.Comments(pr.Number), func(c forgetest.Comment) bool { return !strings.HasPrefix(c.Body, noteMarker) })
		return len(notes) == 1 && strings.Contains(notes[0].Body, text)
	})
	return notes[0]
}

func (p pipeline) approves(pr *forgetest.Pull, op string) forgetest.Comment {
	p.t.Helper()
	return p.says(p.alice, pr, approveLine.FindString(p.onlyNote(pr, "chant approve "+op).Body))
}

func TestExecutionInCI(t *testing.T) {
	t.Parallel()
	for _, d := range dialectsOfLevel() {
		t.Run(string(d.kind), func(t *testing.T) {
			t.Parallel()
			p := newPipeline(t, d, setup{terraform: "none"}, object{"execution": "ci", "blockMerge": true})
			must(p.repo.Commit("main", p.workflow(), p.alice))(t)
			p.approvedMerge()
			p.replacement(p.waitingMerge())
			if plans, records, applies := p.jobs("plan"), p.jobs("record"), p.jobs("apply"); plans+records+applies > 0 {
				t.Errorf("the server ran %d plans, %d records and %d applies", plans, records, applies)
			}
		})
	}
}

// approvedMerge applies with the pull request's approval, after a refused start and a job that died.
func (p pipeline) approvedMerge() {
	pr := p.propose("second")
	p.planJob(pr)
	p.status(pr.Head(), "chant/plan", "pending", "waits for approval")
	p.answered(pr, p.says(p.bob, pr, "chant plan"), "re-run the plan job")
	p.approves(pr, opOf(pr))
	p.onlyNote(pr, "Approved by")
	p.status(pr.Head(), "chant/plan", "success", "planned")

	for _, path := range []string{"/dispatches", "/pipeline"} {
		p.forge.Faults.Fail(forgetest.Match{Method: "POST", Path: path}, 403, 1)
	}
	sha := p.merges(pr, "merge")
	p.green(sha)
	p.status(pr.Head(), "chant/apply", "failure", "grant chant")
	p.says(p.bob, pr, "chant apply")
	p.started(1, sha).End("failure")
	p.status(pr.Head(), "chant/apply", "failure", "ended without a result")
	p.says(p.bob, pr, "chant apply")
	run := p.started(2, sha)
	if mark := must(p.repo.ReadFile("chant/lifecycle", "_apply-jobs/prod.json"))(p.t); !strings.Contains(mark, ": -1") {
		p.t.Errorf("the job cannot tell the request from a re-run, which retries every root: %s", mark)
	}
	must(0, p.applyJob(sha))(p.t)
	run.End("success")
	p.applied(pr, "second")
}

// waitingMerge merges without an approval, and approves at the apply's gate: on the ledger after the job has ended, or
// by a comment before that.
func (p pipeline) waitingMerge() (*forgetest.Pull, string) {
	pr := p.propose("third")
	sha := p.merges(pr, "squash")
	p.green(sha)
	run := p.started(3, sha)
	if exit, ok := errors.AsType[*cli.ExitError](p.applyJob(sha)); !ok || exit.Code != cli.Refused {
		p.t.Fatalf("an unapproved apply ended with %v", exit)
	}
	if p.kind == engine.GitHub {
		run.End("failure")
		p.eventually("the end of the run", func() bool { return p.repo.Status(pr.Head(), "chant/apply").TargetURL != "" })
		p.status(pr.Head(), "chant/apply", "pending", "not covered")
		line := approveLine.FindStringSubmatch(p.onlyNote(pr, greenOp(sha)).Body)
		h, _ := p.job()
		var o cli.ApproveOptions
		o.Op, o.Gate, o.Plan, o.Approver = line[1], line[2], line[3], p.instance().Principal("alice")
		must(0, cli.Approve(p.ctx, h, o))(p.t)
	} else {
		p.reacted(pr, p.approves(pr, greenOp(sha)), "+1")
		p.answered(pr, p.says(p.bob, pr, "chant cancel"), "Cancel the job there")
		p.started(3, sha)
		run.End("failure")
	}
	run = p.started(4, sha)
	must(0, p.applyJob(sha))(p.t)
	run.End("success")
	p.applied(pr, "third")
	p.answered(pr, p.says(p.bob, pr, "chant apply"), "nothing of this pull request is stopped")
	p.reacted(pr, p.says(p.alice, pr, "chant revoke "+greenOp(sha)+" pr-apply"), "+1")
	p.started(4, sha)
	return pr, sha
}

// replacement takes one job to plan and one to apply. The approval arrives while the first still runs.
func (p pipeline) replacement(pr *forgetest.Pull, sha string) {
	newest := func() string { all := p.repo.Comments(pr.Number); return all[len(all)-1].Body }
	p.answered(pr, p.says(p.bob, pr, "chant replace prod app terraform_data.service"), "Queued")
	run := p.started(5, sha)
	if exit, ok := errors.AsType[*cli.ExitError](p.applyJob(sha)); !ok || exit.Code != cli.Refused {
		p.t.Fatalf("an unapproved replacement ended with %v: %s", exit, newest())
	}
	p.reacted(pr, p.says(p.alice, pr, approveLine.FindString(newest())), "+1")
	run.End("failure")
	p.started(6, sha)
	if err := p.applyJob(sha); err != nil || !strings.Contains(newest(), "is done.") {
		p.t.Fatalf("%v: %s", err, newest())
	}
}

func TestAJobsNoteCountsOnlyForTheHeadOnItsBase(t *testing.T) {
	t.Parallel()
	p := newPipeline(t, dialects()[2], setup{terraform: "none"}, object{"execution": "ci"})
	base := must(p.repo.Head("main"))(t)
	plan := "jcs1-sha256:" + strings.Repeat("a", 64)
	for i, commits := range []func(head string) string{
		func(string) string { return base + " " + base },
		func(head string) string { return head + " " + head },
	} {
		pr := p.propose(fmt.Sprint("value", i))
		p.status(pr.Head(), "chant/plan", "failure", "no workflow chant-pr-prod")
		p.says(p.bob, pr, noteMarker+"\n<!-- chant-shown "+plan+" "+commits(pr.Head())+" 0 -->\n")
		c := p.says(p.alice, pr, "chant approve --plan "+plan)
		p.eventually("an answer", func() bool { return p.answers(pr, c.ID) != "" || p.approvals(opOf(pr)) > 0 })
		must(pr.Merge("merge", p.alice))(t)
		h, common := p.job()
		must(0, cli.JobRecord(p.ctx, h, cli.RecordOptions{CommonOptions: common}))(t)
		if p.approvals(opOf(pr)) > 0 {
			t.Errorf("a plan of %s was approved", commits(pr.Head()))
		}
	}
}

// The server keeps a second environment throughout, and finds the lost end of a job by its sweep.
func TestAnEnvironmentMovesToCIWithItsApprovals(t *testing.T) {
	t.Parallel()
	p := newPipeline(t, dialects()[2], setup{}, nil)
	declare := func(execution string) {
		files := p.workflow()
		files["chant.workspace.json"] = strings.Replace(p.files(policy{env: object{"execution": execution}})["chant.workspace.json"],
			`"envs": [`, `"envs": [{"name": "docs", "gate": "docs", "components": ["docs-*"]},`, 1)
		must(p.repo.Commit("main", files, p.alice))(t)
	}
	pr := p.propose("second")
	p.approved(pr)
	declare("ci")
	p.planJob(pr)
	if by := p.onlyNote(pr, "Approved by").Author.Login; by != "jobs" {
		t.Errorf("the note is by %s", by)
	}
	p.status(pr.Head(), "chant/plan@docs", "success", "")
	sha := must(pr.Merge("merge", p.alice))(t)
	p.green(sha)
	p.forge.Faults.DropDeliveries("action_run_failure", 1)
	p.started(1, sha).End("failure")
	p.sweep()
	p.status(sha, "chant/apply@prod", "failure", "ended without a result")
	must(0, p.applyJob(sha))(t)
	p.holds("second")
	ran := func(pattern string) int { return len(regexp.MustCompile(pattern).FindAllString(p.log(), -1)) }
	p.sweep()
	p.eventually("the server's record", func() bool { return ran("msg=record .* env=docs commit="+sha) > 0 })
	if ran("msg=plan .* env=prod ") != 1 || ran("msg=record .* env=prod commit="+sha) > 0 || p.jobs("apply") > 0 {
		t.Error("the server ran prod after it had moved")
	}
}

// The approval was given while the environment ran in CI, whose pipeline was then left in place.
func TestAServerAndAPipelineApplyACommitOnce(t *testing.T) {
	t.Parallel()
	p := newPipeline(t, dialects()[2], setup{}, object{"execution": "ci"})
	pr := p.propose("second")
	p.status(pr.Head(), "chant/plan", "failure", "no workflow")
	p.planJob(pr)
	p.approves(pr, opOf(pr))
	p.onlyNote(pr, "Approved by")
	must(p.repo.Commit("main", p.files(policy{}), p.alice))(t)
	p.noted(pr, "Approved by")
	p.onlyNote(pr, "Approved by")

	sha := p.merges(pr, "merge")
	p.green(sha)
	p.awaitTag("green", sha)
	must(0, p.applyJob(sha))(t)
	p.status(pr.Head(), "chant/apply", "success", "")
	p.holds("second")
	if applies := must(os.ReadFile(p.state + ".applies"))(t); string(applies) != "\"second\"\n" {
		t.Errorf("applied %q", applies)
	}
}
