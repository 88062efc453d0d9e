//go:build e2e || soak

package cli

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/forges/forgetest"
)

// behind returns a pull request, its merge base, and a tip of main that was applied after the checkout.
func (w *hosted) behind() (p *forgetest.Pull, old, tip string) {
	old, p = forgetest.Must(w.repo.Head("main")), w.propose("a.txt", "a2")
	gittest.Run(w.t, w.dir, "fetch", "-q")
	gittest.Run(w.t, w.dir, "checkout", "-q", p.Head())
	w.write(filepath.Join(w.targets, "b"), "b2")
	return p, old, forgetest.Must(w.repo.Commit("main", map[string]string{"b.txt": "b2"}, w.forge.User("alice")))
}

func TestAJobPlansAgainstTheTipOfTheTargetBranch(t *testing.T) {
	t.Parallel()
	const actions, gitlab = "GITHUB_BASE_REF=main GITHUB_REF_NAME=1/merge", "CI_MERGE_REQUEST_TARGET_BRANCH_NAME=main CI_MERGE_REQUEST_IID=1"
	for name, tt := range map[string]struct {
		forge, environ string
		tip            bool
	}{
		"GitHub":                        {"github", actions, true},
		"Forgejo":                       {"forgejo", "GITHUB_BASE_REF=main GITHUB_REF_NAME=1/head", true},
		"GitLab":                        {"gitlab", gitlab, true},
		"outside a job":                 {"github", "", false},
		"another pull request's job":    {"github", "GITHUB_BASE_REF=main GITHUB_REF_NAME=2/merge", false},
		"a pipeline in a GitLab fork":   {"gitlab", gitlab + " CI_MERGE_REQUEST_PROJECT_PATH=upstream/infra", false},
		"a pipeline in the own project": {"gitlab", gitlab + " CI_MERGE_REQUEST_PROJECT_PATH=acme/infra", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newHosted(t, tt.forge, "", nil)
			_, old, _ := w.behind()
			w.environ = append(w.environ, strings.Fields(tt.environ)...)
			w.expect(Done, call(w.workspace, JobPlan, w.stageFlags("--pr 1 --base "+old)))
			if undoes := strings.Contains(w.stdout, "b: planned, update 1"); undoes == tt.tip {
				t.Errorf("undoes the change on main: %v\n%s", undoes, w.stdout)
			}
		})
	}
}

func TestAJobThatCannotFetchUsesOnlyACopyThatHasItsBase(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", nil)
	_, old, tip := w.behind()
	gittest.Run(t, w.dir, "fetch", "-q")
	gittest.Run(t, w.dir, "remote", "set-url", "origin", filepath.Join(w.targets, "gone"))
	w.environ = append(w.environ, "GITHUB_BASE_REF=main")
	w.expect(Done, call(w.workspace, JobPlan, w.stageFlags("--pr 1 --base "+old)))
	if !strings.Contains(w.stderr, "main could not be fetched") || !strings.Contains(w.stderr, tip[:7]) {
		t.Errorf("said %s", w.stderr)
	}
	gittest.Run(t, w.dir, "update-ref", "refs/remotes/origin/main", old)
	w.expect(Failed, call(w.workspace, JobPlan, w.stageFlags("--pr 1 --base "+tip)))
}

func TestAJobDeploysAPullRequestMergedIntoTheTip(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", nil)
	p, old, _ := w.behind()
	forgetest.Must(w.repo.Commit("main", map[string]string{"a.txt": "a3"}, w.forge.User("alice")))
	w.environ = append(w.environ, "GITHUB_BASE_REF=main")
	w.write(filepath.Join(w.dir, "own.env"), "KEY=own\n")
	w.expect(Failed, call(w.workspace, PullEnv, w.stageFlags(fmt.Sprint("--credentials own.env --pr ", p.Number, " --base ", old))))
	if !strings.Contains(w.stderr, "conflict") {
		t.Errorf("said %s", w.stderr)
	}
}
