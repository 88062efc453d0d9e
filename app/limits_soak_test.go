//go:build soak

package app_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func TestADeepFileFailsOnlyItsPlan(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	defer w.serve()()
	must(t)(w.Repo.Commit("deep", map[string]string{
		"roots/app/module.tf": `module "m" { source = "../../generated" }`,
		"generated/deep.tf":   "locals {\n  a = " + strings.Repeat("[", 200_000) + strings.Repeat("]", 200_000) + "\n}\n",
	}, w.Bob))
	deep := must(t)(w.Repo.OpenPullRequest(w.Bob, "deep", "main", "Generate")).(*forgetest.Pull)
	w.awaitStatus(deep.Head(), "chant/plan", "failure", "")
	w.await("the file and the limit", func() bool {
		return strings.Contains(w.notes(), "generated/deep.tf:2: brackets and operators nest deeper than the limit of 1000 levels")
	})
	w.awaitStatus(w.propose("wider", "app", "listens in", "serves").Head(), "chant/plan", "success", "1 root")
}
