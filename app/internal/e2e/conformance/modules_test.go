//go:build e2e || soak

package conformance_test

import (
	"strings"

	"github.com/chant-bot/chant/engine"
)

func privateModules() []conform {
	return []conform{{
		name: "a private module is fetched with a token of the app", lacking: allBut(engine.GitHub, "only a GitHub App makes such tokens"),
		alone: &setup{modules: "acme/modules"}, policy: policy{real: true},
		run: func(w *world) {
			must(must(w.forge.CreateRepo("acme", "modules"))(w.t).Commit("main", map[string]string{"main.tf": `output "name" { value = "second" }`}, w.alice))(w.t)
			text := strings.Replace(root("NAME"), `"NAME"`, "module.by_ssh.name", 1) +
				"\nmodule \"by_ssh\" {\n  source = \"git::ssh://git@127.0.0.1/acme/modules.git?ref=main\"\n}\n" +
				"\nmodule \"by_http\" {\n  source = \"git::" + w.forge.URL() + "/acme/modules?ref=main\"\n}\n"
			must(w.repo.Commit("modules", map[string]string{mainTF: text}, w.bob))(w.t)
			pr := must(w.repo.OpenPullRequest(w.bob, "modules", "main", "Use a module"))(w.t)
			w.approved(pr)
			w.green(w.merges(pr, "merge"))
			w.applied(pr, "second")
		},
	}}
}
