//go:build e2e || soak

package scenarios_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/dev/pasted"
	"github.com/chant-bot/chant/forges/forgetest"
)

var volatileAdvice = regexp.MustCompile("adding to `(\\S+)`: `(\\S+)`")

// withAdvice returns the configuration with the block that a note says to add.
func withAdvice(w *world, body string) map[string]string {
	w.t.Helper()
	const name = "chant.config.json"
	file := filepath.Join(w.t.TempDir(), name)
	w.check(os.WriteFile(file, []byte(forgetest.Must(w.repo.ReadFile("main", name))), 0o600))
	advice := volatileAdvice.ReplaceAllString(volatileAdvice.FindString(body), "add to $1: $2")
	if pasted.Follow(w.t, filepath.Dir(file), advice) != 1 {
		w.t.Fatalf("no block to add in:\n%s", body)
	}
	return map[string]string{name: string(forgetest.Must(os.ReadFile(file)))}
}

func TestAValueThatDiffersInEveryPlanIsNamedWithItsFix(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "server", []string{`"prod"`}, withTerraform)
	w.react = server(w)
	p := w.open(w.forge.User("bob"), "timed", map[string]string{
		"roots/a/main.tf": localBackend + `resource "terraform_data" "service" { input = { replicas = 3, redeploy = plantimestamp() } }`,
	})
	w.noted(p, "prod", "`terraform_data.service.input.redeploy`")
	w.say(p, remark{"alice", w.line(p, "prod", "pr-"), counted("")})
	w.lacks(w.noted(p, "prod", "**Next:** Add the `volatile` setting"), "Merge when ready")

	time.Sleep(time.Second) // the resolution of plantimestamp
	w.merge(p)
	body := w.noted(p, "prod", "**Next:** Merge a pull request that adds the `volatile` setting")
	w.lacks(body, "Once approved")

	deliver(w, "volatile", withAdvice(w, body))
	w.status(p, "chant/apply", "success", "applied")
}
