package setup_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/forges/forgetest"
)

func (f forge) addRoots(repo *forgetest.Repo) {
	files := map[string]string{}
	for _, env := range []string{"dev", "prod"} {
		files["envs/"+env+"/app/main.tf"] = "terraform {\n backend \"gcs\" { bucket = \"" + env + "\" }\n}\nresource \"terraform_data\" \"x\" {}\n"
	}
	must(repo.Commit("main", files, f.User("alice")))
}

func (f forge) declare(repo *forgetest.Repo) {
	must(repo.Commit("main", map[string]string{"chant.workspace.json": `{"name": "x", "schema": 1}`}, f.User("alice")))
}

func TestSetupScansAndOpensThePullRequest(t *testing.T) {
	t.Parallel()
	f, s := newForge(t, forgetest.NewGitLab), newServer(t, "")
	f.addRoots(f.infra)
	b := s.connect(s.link(), "gitlab", f, f.Token(f.User("chant"))).
		shows(ok, `"acme/infra" checked`, `"acme/apps">`, `"acme/*">`, "roots: 2", "acme/infra in dev", "acme/infra in prod", `"onboard" checked`)
	b.submit("repository", "acme/infra", "repository", "acme/apps", "onboard", "on", "c1planvars", "A=1", "c2repository", "acme/infra", "c2env", "production", "c2planvars", "A=2").
		shows(ok, "the pull request that configures acme/infra", "acme/apps: no pull request was opened", "credentials for production, but its environments are dev, prod")
	if body := must(f.infra.Pull(1)).Body(); !strings.Contains(body, "no credentials for `dev (gcs backend)`,") {
		t.Errorf("only dev lacks credentials:\n%s", body)
	}
	await(t, "the server to find the pull request", func() bool { return len(f.infra.Comments(1)) > 0 })
}

func TestSetupAsksOnlyForCredentialsThatAreNeeded(t *testing.T) {
	t.Parallel()
	f, s := newForge(t, forgetest.NewGitLab), newServer(t, "")
	const offline, cloud = `resource "terraform_data" "x" {}`, `resource "aws_iam_role" "x" {}`
	must(f.infra.Commit("main", map[string]string{"envs/dev/app/main.tf": offline, "envs/prod/app/main.tf": cloud, "global/iam/main.tf": cloud}, f.User("alice")))
	b := s.connect(s.link(), "gitlab", f, f.Token(f.User("chant"))).
		shows(ok, "acme/infra in prod", "It uses aws.", "acme/infra in shared", "This environment is a guess, for global/iam.")
	if strings.Contains(b.page, "acme/infra in dev") || strings.Count(b.page, "is a guess") != 1 {
		t.Errorf("dev needs nothing, and only shared is a guess:\n%s", b.page)
	}

	must(f.infra.Remove("main", f.User("alice"), "envs/prod/app/main.tf", "global/iam/main.tf"))
	if b.open(s.url+"/setup/repositories").shows(ok, "New entry"); strings.Contains(b.page, `class="entry" open`) {
		t.Errorf("the page asks for credentials:\n%s", b.page)
	}
}

func TestAMatchWithADeclarationGetsItsWebhook(t *testing.T) {
	t.Parallel()
	for name, file := range map[string]string{"from the page": "", "from the file": "repositories: [acme/*]"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, s := newForge(t, forgetest.NewGitLab), newServer(t, file)
			f.declare(f.infra)
			f.addRoots(f.apps)
			s.connect(s.link(), "gitlab", f, f.Token(f.User("chant"))).shows(ok, "acme/apps in dev").submit("repository", "acme/*", "onboard", "on").shows(ok, "chant is connected")
			await(t, "the webhook", func() bool { return len(f.infra.WebhookURLs()) > 0 })
			f.delivers(t, f.infra)
			if _, err := f.apps.Pull(1); err == nil || len(f.apps.WebhookURLs()) > 0 {
				t.Error("a match without a declaration was changed")
			}

			scratch := must(f.CreateRepo("acme", "scratch"))
			scratch.SetPermission(f.User("chant"), "admin")
			must(scratch.Commit("main", map[string]string{"README.md": "scratch"}, f.User("alice")))
			if got := s.firstRequestOfExercise("acme/scratch"); !strings.Contains(got, "to merge the declaration") {
				t.Errorf("the exercise of a match ends with %q", got)
			}

			moved := strings.Replace(s.url, "127.0.0.1", "localhost", 1)
			newBrowser(t).open(s.newLink(false)).submit("externalUrl", moved, "forge", "keep").submit("repository", "acme/*", "c0planvars", "A=1").shows(ok, "chant is connected")
			c := s.config()
			if apps := must(c.Named("acme/apps")); len(c.EntriesOf(apps, "dev")) != 1 || c.Lists(apps) {
				t.Errorf("want credentials for acme/apps, and nothing more:\n%s", c.Redacted())
			}
			await(t, "a webhook for the new address", func() bool { return slices.Contains(f.infra.WebhookURLs(), moved+"/webhooks/gitlab") })
		})
	}
}

// firstRequestOfExercise runs doctor's exercise until it needs a person.
func (s *server) firstRequestOfExercise(name string) (last string) {
	ctx, cancel := context.WithCancel(s.t.Context())
	defer cancel()
	c := s.config()
	c.Terraform = "terraform"
	must(app.Exercise(ctx, c, app.ExerciseOptions{Repository: name, Wait: time.Minute, Progress: func(text string) {
		last = text
		if strings.Contains(text, "for you") {
			cancel()
		}
	}}))
	return last
}
