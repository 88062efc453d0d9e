//go:build e2e || soak

package pipelines

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// actions runs GitHub's and Forgejo's workflows with act.
type actions struct {
	*world

	dir, cache string
	// jobToken returns github.token for a permissions block.
	jobToken    func(permissions map[string]string) string
	forgeToken  string   // the secret CHANT_FORGE_TOKEN
	flags       []string // of act
	last        event
	id, attempt int
	dispatches  int // that have run
}

type event struct{ workflow, name, ref, sha, payload string }

const (
	loopFile = "chant-pr.yml"
	mainRef  = "refs/heads/main"
)

func (a *actions) run(e event, want jobs) {
	a.Helper()
	a.last, a.id, a.attempt = e, a.id+1, 0
	a.rerun(want)
}

func (a *actions) rerun(want jobs) {
	a.Helper()
	a.attempt++
	a.artifacts = a.TempDir()
	out, _ := a.exec(a.laptop, testenv.Program(a, "act"), a.arguments(want)...) // the jobs' results are checked
	got := jobs{}
	var log strings.Builder
	for line := range strings.Lines(out) {
		var entry struct{ JobID, JobResult, Msg string }
		if json.Unmarshal([]byte(line), &entry) != nil {
			entry.Msg = line
		}
		if entry.JobResult != "" && entry.JobResult != "skipped" {
			got[entry.JobID] = entry.JobResult == "success"
		}
		if !strings.HasPrefix(entry.Msg, "LocalRepositoryCache") {
			fmt.Fprintln(&log, entry.JobID, strings.TrimSpace(entry.Msg))
		}
	}
	a.wantJobs(got, want, log.String())
}

func (a *actions) arguments(want jobs) []string {
	e, scratch := a.last, a.TempDir()
	file, payload := filepath.Join(a.laptop, a.dir, e.workflow), filepath.Join(scratch, "event.json")
	a.write(payload, e.payload)
	args := []string{
		e.name, "--json", "-W", file, "-e", payload, "-P", "ubuntu-latest=-self-hosted", "-P", "docker=-self-hosted",
		"--container-daemon-socket=-", "--action-offline-mode", "--no-skip-checkout", "--action-cache-path", scratch,
		"--no-cache-server", "--cache-server-addr=127.0.0.1", "--artifact-server-addr=127.0.0.1",
		"-s", "GITHUB_TOKEN=" + a.secret(a.jobToken(a.permissions(file, want))), "-s", "CHANT_RESUME_KEY=" + resumeKey,
		"-s", "CHANT_REPORT_TOKEN=" + reportToken,
	}
	args = append(args, a.flags...)
	if a.forgeToken != "" {
		args = append(args, "-s", "CHANT_FORGE_TOKEN="+a.forgeToken)
	}
	for _, action := range []string{"actions/checkout", "actions/cache", "actions/upload-artifact", "forgejo/upload-artifact"} {
		args = append(args, "--local-repository", action+"@v4="+forgetest.Must(filepath.Abs("testdata/actions/"+filepath.Base(action))))
	}
	for name, value := range map[string]string{
		"GITHUB_SERVER_URL": a.forge.URL(), "GITHUB_API_URL": strings.TrimSuffix(a.forge.APIURL(), "/"), "GITHUB_GRAPHQL_URL": a.forge.URL() + "/api/graphql",
		"GITHUB_REPOSITORY": a.repo.FullName(), "GITHUB_REF": e.ref, "SHA_REF": e.sha, "RUNNER_ENVIRONMENT": "self-hosted",
		"GITHUB_RUN_ID": strconv.Itoa(a.id), "GITHUB_RUN_ATTEMPT": strconv.Itoa(a.attempt), "CACHE_STORE": a.cache, "ARTIFACT_STORE": a.artifacts,
	} {
		args = append(args, "--env", name+"="+value)
	}
	return args
}

// permissions returns what the jobs of one run declare. act has one token for all of them.
func (a *actions) permissions(file string, run jobs) map[string]string {
	var workflow struct {
		Jobs map[string]struct{ Permissions map[string]string }
	}
	a.check(yaml.Unmarshal(a.read(file), &workflow))
	all := map[string]string{}
	for job := range run {
		maps.Copy(all, workflow.Jobs[job].Permissions)
	}
	return all
}

// plan runs at the pull request's ref with this suffix: merge or head.
func (a *actions) plan(suffix string) {
	a.Helper()
	// GitHub creates the merge ref when the pull request is first read.
	req := forgetest.Must(http.NewRequestWithContext(a.Context(), http.MethodGet, a.forge.APIURL()+"repos/acme/infra/pulls/1", nil))
	req.Header.Set("Authorization", "token "+a.forge.Token(a.alice))
	res, err := http.DefaultClient.Do(req)
	a.check(err)
	a.check(res.Body.Close())
	ref := "refs/pull/1/" + suffix
	payload := fmt.Sprintf(`{"action": "opened", "number": 1, "pull_request": {"number": 1, "title": %q, "base": {"ref": "main", "sha": %q}, "head": {"ref": %q, "sha": %q}}}`,
		title, a.base, branch, a.pull.Head())
	a.run(event{loopFile, "pull_request", ref, gittest.Run(a, a.repo.Dir(), "rev-parse", ref), payload}, jobs{"plan": true})
}

func (a *actions) comment(body string) {
	a.Helper()
	c := forgetest.Must(a.forge.As(a.bob).Comment(a.pull, body))
	payload := fmt.Sprintf(`{"action": "created", "issue": {"number": 1, "title": %q, "pull_request": {"url": %q}}, "comment": {"id": %d, "body": %q}}`, title, a.pull.URL(), c.ID, body)
	a.run(event{loopFile, "issue_comment", mainRef, a.tip(), payload}, jobs{"comment": true})
}

func (a *actions) push(ref string, want jobs) {
	a.Helper()
	a.run(event{loopFile, "push", ref, a.tip(), fmt.Sprintf(`{"ref": %q, "before": %q, "after": %q}`, ref, a.base, a.tip())}, want)
}

func (a *actions) tick() {
	a.Helper()
	a.run(event{"chant-ci-green.yml", "schedule", mainRef, a.tip(), "{}"}, jobs{"tick": true})
}

// status is an event of external CI on a branch's tip.
func (a *actions) status(state, branch string, want jobs) {
	a.Helper()
	payload := fmt.Sprintf(`{"context": "lint", "state": %q, "branches": [{"name": %q}]}`, state, branch)
	a.run(event{"chant-ci-green.yml", "status", mainRef, a.tip(), payload}, want)
}

// review runs the pull request's copy of one workflow, and then the target branch's copy of another.
func (a *actions) review(body string) {
	a.Helper()
	const file = "chant-review.yml"
	forgetest.Must(a.forge.As(a.bob).Review(a.pull, "APPROVE", body))
	a.run(event{file, "pull_request_review", "refs/pull/1/merge", a.pull.Head(), fmt.Sprintf(`{"review": {"body": %q}}`, body)}, jobs{"chant-review": true})
	if text := string(a.read(a.laptop, a.dir, file)); !strings.Contains(text, "\npermissions: {}\n") || strings.Contains(text, "${{") || strings.Contains(text, ": write") {
		a.Errorf("a pull request's code has access:\n%s", text)
	}
	payload := `{"workflow_run": {"name": "chant-review", "event": "pull_request_review", "conclusion": "success", "pull_requests": [{"number": 1}]}}`
	a.run(event{loopFile, "workflow_run", mainRef, a.tip(), payload}, jobs{"comment": true})
}

// dispatched runs the one workflow that a job has dispatched since the last call.
func (a *actions) dispatched(want jobs) {
	a.Helper()
	runs := a.repo.Runs()[a.dispatches:]
	if len(runs) != 1 {
		a.Fatalf("%d workflows were dispatched, want 1", len(runs))
	}
	a.dispatches++
	inputs := map[string]string{}
	maps.Copy(inputs, runs[0].Inputs)
	payload := fmt.Sprintf(`{"inputs": %s}`, forgetest.Must(json.Marshal(inputs)))
	a.run(event{runs[0].Workflow, "workflow_dispatch", "refs/heads/" + runs[0].Ref, a.tip(), payload}, want)
}
