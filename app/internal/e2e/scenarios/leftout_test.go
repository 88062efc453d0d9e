//go:build e2e || soak

package scenarios_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestAPullRequestSaysThatItsRootIsLeftOut(t *testing.T) {
	onHosts(t, "job", func(t *testing.T, host string) {
		t.Helper()
		var config string
		w := newWorld(t, host, []string{byRoot}, func(w *world, files map[string]string) {
			config = fmt.Sprintf(`{"terraform": {"rules": [{"match": "roots/{name}", "backendConfig": {"path": %q}}]}}`, w.state("{name}"))
			files["chant.config.json"] = config
			delete(files, "a.component.json")
			delete(files, "b.component.json")
		})
		w.react = hosts[host](w)
		change := w.approved("b", "second")
		excluded := strings.Replace(config, `"rules"`, `"exclude": ["roots/b"], "rules"`, 1)
		exclusion := w.open(w.forge.User("bob"), "exclude", map[string]string{"chant.config.json": excluded})
		w.merge(exclusion)
		w.merge(change)
		w.status(change, "chant/apply", "success", "left out: the rules no longer declare b")
		w.lacks(w.noted(change, "prod", "left out"), "applied")
		w.holds("b", "first")
	})
}
