//go:build e2e || soak

package exercise_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os/exec"
	"path"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/dev/servertest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

func must[T any](v T, err error) T { return forgetest.Must(v, err) }

const secret = "the-webhook-secret"

// world is a fake forge with a scratch repository, a server, and an operator.
type world struct {
	t      *testing.T
	config *config.Config
	forge  *forgetest.Forge
	repo   *forgetest.Repo
	alice  *forgetest.User
	wait   time.Duration
	// approve is what the operator does when asked to approve.
	approve func(*forgetest.Pull)
}

func newWorld(t *testing.T, kind engine.ForgeKind) *world {
	t.Helper()
	start := forgetest.NewGitLab
	if kind == engine.GitHub {
		start = forgetest.NewGitHub
	}
	f := must(start(forgetest.Options{Dir: t.TempDir()}))
	t.Cleanup(func() { _ = f.Close() })
	w := &world{t: t, forge: f, repo: must(f.CreateRepo("acme", "scratch")), alice: f.User("alice"), wait: time.Minute}
	w.approve = w.review
	w.repo.SetPermission(w.alice, "admin")
	must(w.repo.Commit("main", map[string]string{"README.md": "Scratch\n"}, w.alice))
	address := "127.0.0.1:" + testenv.Port(t)
	key := string(kind) + "."
	set := map[string]string{
		"listen": address, "externalUrl": "http://" + address, "stateDir": t.TempDir(), "repositories": "acme/scratch", "isolation": "none",
		"terraform": testenv.Planner(t), key + "webUrl": f.URL(), key + "apiUrl": f.APIURL(), key + "webhookSecrets": secret,
	}
	deliver := f.Deliver
	if kind == engine.GitHub {
		bot := must(f.CreateApp(forgetest.AppOptions{Slug: "chant"}))
		must(bot.Install("acme"))
		set[key+"appId"] = fmt.Sprint(bot.ID)
		set[key+"privateKey"] = string(bot.PrivateKeyPEM())
		deliver = bot.Deliver
	} else {
		set[key+"token"], _ = w.repo.AccessToken("maintain", "api")
	}
	w.config = must(config.Load(config.ServerSource{Source: config.Source{Set: set}}))
	w.serve(*w.config)
	deliver("http://"+address+"/webhooks/"+string(kind), secret)
	return w
}

func (w *world) serve(c config.Config) {
	server := must(app.New(w.t.Context(), &c, "test", slog.New(slog.DiscardHandler)))
	_, done, err := servertest.Start(w.t.Context(), server, c.Listen)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { <-done })
}

// review lets time pass, because a review from the same second as the note does not count.
func (w *world) review(p *forgetest.Pull) {
	w.forge.Advance(2 * time.Second)
	must(w.forge.As(w.alice).Review(p, "APPROVE", ""))
}

// obey does what a line of progress asks for.
func (w *world) obey(text string) {
	if !strings.Contains(text, "for you to") {
		return
	}
	p := must(w.repo.Pull(must(strconv.Atoi(path.Base(text)))))
	switch {
	case !strings.HasSuffix(text, p.URL()):
		w.t.Fatalf("%q does not link to %s", text, p.URL())
	case strings.Contains(text, "to comment"):
		must(w.forge.As(w.alice).Comment(p, "chant explain"))
	case strings.Contains(text, "to approve"):
		w.approve(p)
	default:
		must(p.Merge("squash", w.alice))
	}
}

func (w *world) refs() string {
	return string(must(exec.CommandContext(w.t.Context(), "git", "-C", w.repo.Dir(), "for-each-ref").Output()))
}

// expect runs an exercise, and checks the first result that is not ok.
func (w *world) expect(ctx context.Context, check, text string) app.ExerciseReport {
	w.t.Helper()
	report := must(app.Exercise(ctx, w.config, app.ExerciseOptions{Repository: "acme/scratch", Wait: w.wait, Timeout: time.Minute, Progress: w.obey}))
	if refs := w.refs(); strings.Contains(refs, "exercise-") {
		w.t.Errorf("test refs remain:\n%s", refs)
	}
	var got string
	for _, c := range report.Checks {
		if c.Status != "ok" && got == "" {
			got = c.Check + ": " + c.Message + "; " + c.Fix
		}
	}
	if !strings.HasPrefix(got, check+": ") || !strings.Contains(got, text) {
		w.t.Fatalf("want %s with %q:\n%s", check, text, report.Summary().Text())
	}
	return report
}

func TestExerciseOnGitHub(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.GitHub)
	report := w.expect(t.Context(), "ledger-protection", "must refuse")
	responses := string(must(json.Marshal(report.Responses)))
	for text, want := range map[string]bool{".merge_commit_sha: string": true, "webhook pull_request_review": true, "ghs_": false, "alice": false, "acme": false} {
		if strings.Contains(responses, text) != want {
			t.Errorf("the responses contain %q: want %v", text, want)
		}
	}
}
