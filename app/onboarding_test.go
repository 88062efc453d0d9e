//go:build e2e || soak

package app_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/forgetest"
)

// matchingWorld serves acme/* on a forge. GitHub has an app, and the others a token and one webhook for all repositories.
type matchingWorld struct {
	*world

	bot *forgetest.User
}

func newMatchingWorld(t *testing.T, kind engine.ForgeKind) matchingWorld {
	t.Helper()
	w := matchingWorld{world: newWorld(t)}
	w.Repo.Delete()
	connection := ""
	if start := map[engine.ForgeKind]func(forgetest.Options) (*forgetest.Forge, error){engine.GitLab: forgetest.NewGitLab, engine.Forgejo: forgetest.NewGitea}[kind]; start != nil {
		must(t)(nil, w.Forge.Close())
		w.Forge = forgetest.Must(start(forgetest.Options{Dir: filepath.Join(w.Dir, string(kind))}))
		w.watch.Deliver = w.Forge.Quiesce
		w.Alice = w.Forge.User("alice")
		w.Bob = w.Forge.User("bob")
		w.bot = w.Forge.User("chant")
		connection = fmt.Sprintf("%s: {webUrl: %q, token: %q, webhookSecrets: [%q]}\n", kind, w.Forge.URL(), w.Forge.Token(w.bot), w.Secret)
	}
	stop := w.serveTuned(tuning{text: func(text string) string {
		if connection != "" {
			text = regexp.MustCompile(`(?m)^github:.*\n( .*\n)*`).ReplaceAllLiteralString(text, connection)
		}
		return regexp.MustCompile(`(?m)^repositories:.*\n( .*\n)*`).ReplaceAllString(text, "repositories: [acme/*]\n")
	}})
	t.Cleanup(stop)
	if w.bot != nil {
		w.Forge.Deliver("http://"+w.addr+"/webhooks/"+string(kind), w.Secret)
	}
	return w
}

// create makes the repository that the world's other methods use.
func (w matchingWorld) create(owner, name string) {
	w.Repo = forgetest.Must(w.Forge.CreateRepo(owner, name))
	w.Repo.SetPermission(w.Alice, "admin")
	w.Repo.SetPermission(w.Bob, "write")
	if w.bot != nil {
		w.Repo.SetPermission(w.bot, "admin")
	}
	backend := fmt.Sprintf("terraform {\n backend \"local\" { path = %q }\n}\n", w.StateFile(name))
	must(w.t)(w.Repo.Commit("main", map[string]string{"app/main.tf": backend + `resource "terraform_data" "first" {}`}, w.Alice))
}

func (w matchingWorld) open(branch string, files map[string]string) *forgetest.Pull {
	must(w.t)(w.Repo.Commit(branch, files, w.Bob))
	return forgetest.Must(w.Repo.OpenPullRequest(w.Bob, branch, "main", branch))
}

func (w matchingWorld) wantSilence(pull *forgetest.Pull) {
	w.t.Helper()
	w.sweep()
	w.idle()
	if statuses, comments := w.Repo.Statuses(pull.Head()), w.Repo.Comments(pull.Number); len(statuses)+len(comments) > 0 {
		w.t.Fatalf("#%d has %+v and %+v", pull.Number, statuses, comments)
	}
}

func TestAMatchIsServedWhileItHasADeclaration(t *testing.T) {
	t.Parallel()
	w := newMatchingWorld(t, engine.GitHub)
	w.create("acme", "shop")
	pull := w.open("declare", map[string]string{"chant.workspace.json": `{"name": "shop", "schema": 1}`})
	w.awaitStatus(pull.Head(), "chant/plan", "success", "")
	w.awaitStatus(w.open("yaml", map[string]string{"chant.workspace.yaml": "name: shop"}).Head(), "chant/plan", "failure", "chant.workspace.json")
	other := w.open("other", map[string]string{"README.md": "hello"})
	unrelated := forgetest.Must(w.Repo.QueueGroup(w.Alice, other))
	w.idle()
	w.awaitStatus(forgetest.Must(w.Repo.QueueGroup(w.Alice, pull)), "chant/plan", "success", "merge queue")
	if statuses := w.Repo.Statuses(unrelated); len(statuses) > 0 {
		t.Errorf("a queued commit without a declaration has %+v", statuses)
	}
	must(t)(pull.Merge("merge", w.Alice))

	w.Repo.Rename("store")
	w.awaitStatus(w.open("renamed", map[string]string{"a": "a"}).Head(), "chant/plan", "success", "")

	twoEnvs := map[string]string{
		"chant.workspace.json": `{"name": "shop", "schema": 1, "x-bot": {"defaults": {"branch": "main", "blockMerge": true}, "envs": [{"name": "dev"}, {"name": "prod"}]}}`,
		"chant.config.json":    `{"terraform": {"plainRoots": true, "roots": {"app": {"dir": "app", "env": "prod"}}}}`,
	}
	must(t)(w.Repo.Commit("main", twoEnvs, w.Alice))
	planned := w.open("planned", map[string]string{"app/more.tf": `resource "terraform_data" "more" {}`})
	w.awaitStatus(planned.Head(), "chant/plan@prod", "pending", "approval")
	must(t)(w.Repo.Commit("late", map[string]string{"b": "b"}, w.Bob))
	must(t)(w.Repo.Remove("revert", w.Bob, "chant.workspace.json"))
	revert := w.open("revert", map[string]string{"d": "d"})
	w.awaitStatus(revert.Head(), "chant/plan", "failure", "this removes chant.workspace.json")
	must(t)(revert.Merge("merge", w.Alice))
	w.awaitStatus(planned.Head(), "chant/plan@prod", "success", "not planned")
	w.awaitStatus(planned.Head(), "chant/plan", "success", "")
	if note := w.Repo.Comments(planned.Number)[0].Body; strings.Contains(note, "chant approve") {
		t.Errorf("the note still asks for an approval:\n%s", note)
	}
	late := w.open("late", map[string]string{"c": "c"})
	w.wantSilence(late)
	must(t)(w.Forge.As(w.Bob).Comment(late, "chant plan"))
	w.await("a reply", func() bool { _, err := w.Repo.CommentWith(late.Number, "missing on this branch"); return err == nil })

	must(t)(w.Repo.Commit("main", twoEnvs, w.Alice))
	w.awaitStatus(planned.Head(), "chant/plan@prod", "pending", "approval")
}
