//go:build e2e || soak

package pipelines

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// gitlab runs pipelines with gitlab-ci-local.
type gitlab struct {
	*world

	cache                string
	jobToken, forgeToken string
	dir                  string // of the last pipeline
	args                 []string
}

var jobResult = regexp.MustCompile(`(?m)^ *(PASS|FAIL) +(\S+)`)

// run starts a pipeline in a checkout like a GitLab runner's: a detached HEAD, no branches, and a
// read-only token in the remote's URL.
func (g *gitlab) run(sha string, want jobs, variables ...string) {
	g.Helper()
	testenv.Program(g, "rsync")
	dir := g.TempDir()
	gittest.Run(g, dir, "init", "-q")
	gittest.Run(g, dir, "remote", "add", "origin", g.remote("gitlab-ci-token", g.jobToken))
	gittest.Run(g, dir, "fetch", "-q", "--no-tags", "origin", sha)
	gittest.Run(g, dir, "checkout", "-q", "--detach", sha)
	state := filepath.Join(dir, ".gitlab-ci-local")
	g.check(os.Mkdir(state, 0o700))
	g.check(os.Symlink(g.cache, filepath.Join(state, "cache")))
	g.artifacts = filepath.Join(state, "artifacts")
	args := []string{"--shell-isolation", "--force-shell-executor", "--no-artifacts-to-source"}
	for _, v := range append([]string{
		"GITLAB_CI=true", "CI_SERVER_URL=" + g.forge.URL(), "CI_API_V4_URL=" + strings.TrimSuffix(g.forge.APIURL(), "/"),
		"CI_PROJECT_PATH=" + g.repo.FullName(), fmt.Sprint("CI_PROJECT_ID=", g.repo.ID), "CI_DEFAULT_BRANCH=main", "CI_COMMIT_BRANCH=",
		"CI_JOB_TOKEN=" + g.jobToken, "CHANT_FORGE_TOKEN=" + g.forgeToken, "CHANT_RESUME_KEY=" + resumeKey,
	}, variables...) {
		args = append(args, "--variable", v)
	}
	g.dir, g.args = dir, args
	g.retry(want)
}

// retry runs the named jobs of the last pipeline, or all of them.
func (g *gitlab) retry(want jobs, names ...string) {
	g.Helper()
	log, _ := g.exec(g.dir, testenv.Program(g, "gitlab-ci-local"), append(names, g.args...)...) // the jobs' results are checked
	got := jobs{}
	for _, m := range jobResult.FindAllStringSubmatch(log, -1) {
		got[m[2]] = m[1] == "PASS"
	}
	g.wantJobs(got, want, log)
}
