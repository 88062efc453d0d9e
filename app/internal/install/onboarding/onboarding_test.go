package onboarding_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/onboarding"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/forges/github"
	"github.com/chant-bot/chant/forges/gitlab"
)

func must[T any](v T, err error) T { return forgetest.Must(v, err) }

func root(key string) string {
	return fmt.Sprintf("terraform {\n backend \"s3\" {\n bucket = \"b\"\n key = %q\n region = \"r\"\n }\n}\nresource \"aws_sqs_queue\" \"q\" {}\n", key)
}

type fixture struct {
	*onboarding.Repository

	t     *testing.T
	fake  *forgetest.Forge
	repo  *forgetest.Repo
	alice *forgetest.User
}

// eachForge runs a test on an empty repository that has credentials for dev.
func eachForge(t *testing.T, test func(f fixture)) {
	t.Helper()
	for kind, start := range map[engine.ForgeKind]func(forgetest.Options) (*forgetest.Forge, error){
		engine.GitHub: forgetest.NewGitHub, engine.GitLab: forgetest.NewGitLab, engine.Forgejo: forgetest.NewGitea,
	} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			fake := must(start(forgetest.Options{Dir: t.TempDir()}))
			t.Cleanup(func() { _ = fake.Close() })
			repo := must(fake.CreateRepo("acme", "infra"))
			repo.SetPermission(fake.User("chant"), "admin")
			repo.SetPermission(fake.User("alice"), "admin")
			token := fake.Token(fake.User("chant"))
			c := must(config.Load(config.ServerSource{Source: config.Source{Set: map[string]string{
				"externalUrl": "http://chant.test", "stateDir": t.TempDir(), "repositories": "acme/infra", string(kind) + ".webUrl": fake.URL(),
			}, Environ: []string{"CHANT_" + strings.ToUpper(string(kind)) + "_TOKEN=" + token, "CHANT_" + strings.ToUpper(string(kind)) + "_WEBHOOK_SECRETS=s"}}}))
			c.Credentials = []config.Credentials{{Repository: "acme/infra", Env: "dev"}}
			must(0, os.Mkdir(filepath.Join(c.StateDir, "runs"), 0o700))
			named := must(c.Named("acme/infra"))
			var forge forges.Forge
			switch kind {
			case engine.GitHub:
				forge = must(must(github.New(github.Config{Instance: named.Instance, APIURL: fake.APIURL(), Token: token})).For(t.Context(), named))
			case engine.GitLab:
				forge = must(gitlab.New(gitlab.Config{Instance: named.Instance, APIURL: fake.APIURL(), Token: token}))
			case engine.Forgejo:
				forge = must(forgejo.New(forgejo.Config{Instance: named.Instance, APIURL: fake.APIURL(), Token: token}))
			}
			test(fixture{must(onboarding.Find(t.Context(), forge, named, c)), t, fake, repo, fake.User("alice")})
			if left := must(os.ReadDir(filepath.Join(c.StateDir, "runs"))); len(left) > 0 {
				t.Errorf("left behind: %v", left)
			}
		})
	}
}

func (f fixture) commit(branch string, files map[string]string) string {
	return must(f.repo.Commit(branch, files, f.alice))
}

func (f fixture) opens() *forgetest.Pull {
	f.t.Helper()
	result := f.Propose(f.t.Context())
	if result.Number != 1 || result.URL != must(f.repo.Pull(1)).URL() {
		f.t.Fatalf("want #1, got %+v", result)
	}
	return must(f.repo.Pull(1))
}

func (f fixture) refuses(why string) {
	f.t.Helper()
	if result := f.Propose(f.t.Context()); result.InUse() || !strings.Contains(strings.Join(result.Notes, ""), why) {
		f.t.Fatalf("want %q, got %+v", why, result)
	}
}

func TestARepositoryGetsOnePullRequest(t *testing.T) {
	t.Parallel()
	eachForge(t, func(f fixture) {
		f.refuses("no commit yet")
		f.commit("main", map[string]string{"README.md": "hello"})
		f.refuses("found no Terraform root")
		f.commit("main", map[string]string{
			"envs/dev/app/main.tf": root("dev"), "envs/prod/app/main.tf": root("prod"),
			"atlantis.yaml": "version: 3\nprojects:\n- {dir: envs/dev/app}\n- {dir: envs/prod/app, workspace: prod, workflow: company}\n",
		})
		if got := f.Summarize(f.t.Context()); got.Declared || got.Roots != 2 || !slices.Equal(got.Envs, []string{"dev", "prod"}) {
			f.t.Errorf("summary: %+v", got)
		}
		pull := f.opens()
		for _, want := range []string{"`envs/dev/app`", "`workspace`", "anyone with write access", "no credentials for `prod (aws, s3 backend)`,", "`Atlantis`"} {
			if !strings.Contains(pull.Body(), want) {
				f.t.Errorf("the description lacks %q:\n%s", want, pull.Body())
			}
		}

		edited := must(pull.Push(map[string]string{"chant.config.json": "{}"}, f.alice))
		pull.Edit("Ours", "ours", f.alice)
		if f.opens(); pull.Head() != edited || pull.Body() != "ours" {
			f.t.Error("a person's edits were overwritten")
		}
		must(0, pull.Close(f.alice))
		f.refuses("#1 was closed")
		must(0, pull.Reopen(f.alice))
		must(pull.Merge("merge", f.alice))
		must(0, f.repo.DeleteBranch(onboarding.Branch, f.alice))
		if result := f.Propose(f.t.Context()); !result.Declared || result.Number != 0 {
			f.t.Errorf("after the merge: %+v", result)
		}
		must(f.repo.Remove("main", f.alice, "chant.workspace.json"))
		f.refuses("#1 was merged")
	})
}

// failingOpen is a forge that fails between the push and the pull request.
type failingOpen struct {
	forges.Forge
}

func (failingOpen) OpenChange(context.Context, engine.Repo, forges.Proposal) (engine.Change, error) {
	return engine.Change{}, errors.New("status 502")
}

func TestOnlyAnUneditedBranchIsReused(t *testing.T) {
	t.Parallel()
	eachForge(t, func(f fixture) {
		f.commit("main", map[string]string{"app/main.tf": root("app")})
		failing := failingOpen{Forge: f.Forge}
		f.Forge = failing
		f.refuses("status 502")
		f.Forge = failing.Forge

		theirs := f.commit(onboarding.Branch, map[string]string{"notes": "mine"})
		f.refuses("does not overwrite")
		if must(f.repo.Head(onboarding.Branch)) != theirs {
			f.t.Error("the branch moved")
		}
		undone := must(f.repo.Remove(onboarding.Branch, f.alice, "notes"))
		if f.opens().Head() != undone {
			f.t.Error("the branch moved")
		}
	})
}

func TestThePullRequestOpensDespiteALagOrARuleAboutSignatures(t *testing.T) {
	t.Parallel()
	eachForge(t, func(f fixture) {
		const config = `{"terraform": {"plainRoots": true}}`
		base := f.commit("main", map[string]string{"app/main.tf": root("app"), "chant.config.json": config})
		f.fake.LagReads(2)
		if f.Repo.Instance.Kind != engine.Forgejo { // Forgejo has no rule that refuses the push of a new branch
			must(0, f.repo.SetPushRules(forgetest.PushRules{Signed: true}))
		}
		head := f.opens().Head()
		if got := must(f.repo.Files(head)); !slices.Equal(got, []string{"app/main.tf", "chant.config.json", "chant.workspace.json"}) {
			f.t.Errorf("the branch has %q", got)
		}
		if got := must(f.repo.ReadFile(head, "chant.config.json")); !strings.Contains(got, `"dir": "app"`) {
			f.t.Errorf("the existing file was not extended: %s", got)
		}
		if got := must(f.repo.ReadFile(head+"^", "chant.config.json")); got != config || must(f.repo.Head("main")) != base {
			f.t.Errorf("the commit is not on top of main: %s", got)
		}
	})
}
