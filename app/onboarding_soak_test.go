//go:build soak

package app_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/install/onboarding"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestAMatchIsSilentUntilItIsOnboarded(t *testing.T) {
	t.Parallel()
	for _, kind := range []engine.ForgeKind{engine.GitHub, engine.GitLab, engine.Forgejo} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			w := newMatchingWorld(t, kind)
			w.create("other", "shop")
			w.create("acme", "shop")
			earlier := w.open("earlier", map[string]string{"app/second.tf": `resource "terraform_data" "second" {}`})
			w.wantSilence(earlier)
			if clones := forgetest.Must(os.ReadDir(filepath.Join(w.Dir, "server", "clones"))); len(clones) > 0 {
				t.Errorf("cloned without a declaration: %v", clones)
			}
			if _, err := w.server.Onboard(w.ctx, "other/shop", w.Alice.Login); !errors.Is(err, forges.ErrNotFound) {
				t.Errorf("another owner's repository: %v", err)
			}
			if _, err := w.server.Onboard(w.ctx, "acme/shop", w.Bob.Login); !errors.Is(err, onboarding.ErrNotAdministrator) {
				t.Errorf("a writer's request: %v", err)
			}

			result := forgetest.Must(w.server.Onboard(w.ctx, "acme/shop", w.Alice.Login))
			pull := forgetest.Must(w.Repo.Pull(result.Number))
			ship := func(pull *forgetest.Pull, resource string) {
				w.await("the plan of "+resource, func() bool { return strings.Contains(w.notes(), "terraform_data."+resource) })
				w.idle()
				line := regexp.MustCompile(`(?m)^chant approve .*`).FindString(w.Repo.Comments(pull.Number)[0].Body)
				must(t)(w.Forge.As(w.Alice).Review(pull, "APPROVE", line))
				w.awaitStatus(pull.Head(), "chant/plan", "success", "")
				must(t)(pull.Merge("merge", w.Alice))
				w.awaitStatus(pull.Head(), "chant/apply", "success", "applied")
				if state := forgetest.Must(os.ReadFile(w.StateFile("shop"))); !strings.Contains(string(state), resource) {
					t.Errorf("%s was not applied", resource)
				}
			}
			w.await("a note without a sweep", func() bool { return len(w.Repo.Comments(pull.Number)) > 0 })
			w.wantSilence(earlier)
			must(t)(w.open("meanwhile", map[string]string{"app/third.tf": `resource "terraform_data" "third" {}`}).Merge("merge", w.Alice))
			w.idle()
			must(t)(w.Repo.Commit("main", map[string]string{"db/main.tf": "terraform {\n backend \"pg\" {}\n}\nresource \"terraform_data\" \"db\" {}\n"}, w.Alice))
			w.await("a warning about the new root", func() bool { return regexp.MustCompile("no root is declared for `?db").MatchString(w.notes()) })
			ship(pull, "third")
			ship(earlier, "second")
			if _, err := w.server.Onboard(w.ctx, "acme/shop", w.Alice.Login); !errors.Is(err, forges.ErrNotFound) {
				t.Errorf("it is still offered: %v", err)
			}
		})
	}
}
