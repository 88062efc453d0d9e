//go:build e2e || soak

package cli

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/kindtest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// hosted is a workspace on a fake forge, with the components a and b applied.
type hosted struct {
	*workspace

	forge *forgetest.Forge
	repo  *forgetest.Repo
	flags string
	// opened counts the drivers that were opened, and credentials has those of the last plan.
	opened      atomic.Int64
	credentials atomic.Pointer[[]string]
	failing     atomic.Bool // makes the apply of b fail
	// applyCredentials has those of the last apply.
	applyCredentials atomic.Pointer[[]string]
	// planCredentials go into the file of each poll's --plan-credentials.
	planCredentials []string
	// beforeApply may be nil.
	beforeApply func(member string)
}

type watchedDriver struct {
	kinds.Driver

	w *hosted
}

func (d watchedDriver) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
	d.w.credentials.Store(&t.Credentials)
	return d.Driver.Plan(ctx, t, sink)
}

func (d watchedDriver) Apply(ctx context.Context, p engine.Planned, sink engine.Sink) (engine.Outcome, error) {
	d.w.applyCredentials.Store(&p.Target.Credentials)
	if d.w.beforeApply != nil {
		ready := p.Target.Ready
		p.Target.Ready = func() error { defer d.w.beforeApply(p.Target.Member); return ready() }
	}
	if d.w.failing.Load() && p.Target.Member == "b" {
		return engine.Outcome{Error: "quota exceeded"}, nil
	}
	return d.Driver.Apply(ctx, p, sink)
}

// newHosted takes further fields of the environment, and further files.
func newHosted(t *testing.T, forge, envFields string, more map[string]string) *hosted {
	t.Helper()
	start := map[string]func(forgetest.Options) (*forgetest.Forge, error){"github": forgetest.NewGitHub, "gitlab": forgetest.NewGitLab, "forgejo": forgetest.NewForgejo}
	f := forgetest.Must(start[forge](forgetest.Options{}))
	t.Cleanup(func() { _ = f.Close() })
	w := &hosted{workspace: &workspace{t: t, dir: t.TempDir(), targets: t.TempDir(), now: f.Now}, forge: f, repo: forgetest.Must(f.CreateRepo("acme", "infra"))}
	w.kind, w.flags = kindtest.FileKind(w.targets), " --forge "+forge
	open := w.kind.Open
	w.kind.Open = func(r kinds.Runtime) (kinds.Driver, error) {
		w.opened.Add(1)
		d, err := open(r)
		return watchedDriver{d, w}, err
	}
	for _, user := range []string{"alice", "bob"} {
		w.repo.SetPermission(f.User(user), "write")
	}
	w.repo.SetPermission(f.User("robot"), "admin")
	w.repo.SetPermission(f.User("reader"), "read")
	files := twoComponents()
	files["chant.config.json"] = `{"lexicons": ["terraform"]}`
	files["chant.workspace.json"] = `{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true, "envs": [{"name": "prod", "branch": "main"` + envFields + `}]}}`
	maps.Copy(files, more)
	w.write(filepath.Join(w.targets, "a"), "a")
	w.write(filepath.Join(w.targets, "b"), "b")
	forgetest.Must(w.repo.Commit("main", files, f.User("alice")))
	token, remote := f.Token(f.User("robot")), forgetest.Must(url.Parse(w.repo.GitURL()))
	remote.User = url.UserPassword("robot", token)
	gittest.Run(t, w.dir, "clone", "-q", remote.String(), ".")
	w.environ = []string{
		"CHANT_FORGE_TOKEN=" + token, "GITHUB_REPOSITORY=acme/infra", "GITHUB_API_URL=" + f.APIURL(), "GITHUB_SERVER_URL=" + f.URL(),
		"CI_PROJECT_PATH=acme/infra", "CI_API_V4_URL=" + f.APIURL(), "CI_SERVER_URL=" + f.URL(), "GITHUB_OUTPUT=" + filepath.Join(w.targets, "outputs"),
	}
	return w
}

func (w *hosted) stageFlags(flags string) string {
	return flags + w.flags + " --isolation none --terraform " + testenv.Planner(w.t)
}

func (w *hosted) propose(file, text string) *forgetest.Pull {
	forgetest.Must(w.repo.Commit(text, map[string]string{file: text}, w.forge.User("bob")))
	return forgetest.Must(w.repo.OpenPullRequest(w.forge.User("bob"), text, "main", "Change"))
}

func (w *hosted) say(user string, p *forgetest.Pull, body string) {
	w.forge.Advance(2 * time.Second)
	forgetest.Must(w.forge.As(w.forge.User(user)).Comment(p, body))
	w.forge.Advance(2 * time.Second)
}

func (w *hosted) merge(p *forgetest.Pull) { forgetest.Must(p.Merge("merge", w.forge.User("alice"))) }

// shows returns the one comment that contains text.
func (w *hosted) shows(p *forgetest.Pull, text string) string {
	w.t.Helper()
	all := w.repo.Comments(p.Number)
	found := slices.DeleteFunc(slices.Clone(all), func(c forgetest.Comment) bool { return !strings.Contains(c.Body, text) })
	if len(found) != 1 {
		w.t.Fatalf("%d comments contain %q: %+v\n%s%s", len(found), text, all, w.stdout, w.stderr)
	}
	return found[0].Body
}

func (w *hosted) approveLine(p *forgetest.Pull) string {
	w.t.Helper()
	return regexp.MustCompile(`(?m)^chant approve .*`).FindString(w.shows(p, "To approve "))
}

func (w *hosted) poll(want int, flags string) {
	w.t.Helper()
	if len(w.planCredentials) > 0 {
		file := filepath.Join(w.t.TempDir(), "plan.env")
		w.write(file, strings.Join(w.planCredentials, "\n"))
		flags += " --plan-credentials " + file
	}
	w.expect(want, call(w.workspace, CIServe, w.stageFlags("--once "+flags)))
}

// useCredentials gives credentials to the process, and to the plans of its polls.
func (w *hosted) useCredentials(pairs ...string) {
	w.environ = append(w.environ, pairs...)
	w.planCredentials = append(w.planCredentials, pairs...)
}

func (w *hosted) planJob(p *forgetest.Pull, flags string) {
	w.t.Helper()
	gittest.Run(w.t, w.dir, "fetch", "-q")
	w.expect(Done, call(w.workspace, JobPlan, w.stageFlags(fmt.Sprintf("--base origin/main --pr %d --head %s %s", p.Number, p.Head(), flags))))
}

// commentJob also checks the job's outputs, and that it planned nothing.
func (w *hosted) commentJob(p *forgetest.Pull, flags, outputs string) {
	w.t.Helper()
	w.withoutPlans(outputs, func() {
		w.expect(Done, call(w.workspace, JobComment, fmt.Sprint("--pr ", p.Number, w.flags, " ", flags)))
	})
}

func (w *hosted) withoutPlans(outputs string, do func()) {
	w.t.Helper()
	w.opened.Store(0)
	w.write(filepath.Join(w.targets, "outputs"), "")
	do()
	w.has("outputs", outputs)
	if w.opened.Load() > 0 {
		w.t.Fatalf("something was planned:\n%s%s", w.stdout, w.stderr)
	}
}
