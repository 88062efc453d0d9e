package doctor_test

import (
	"testing"

	"github.com/chant-bot/chant/engine"
)

func TestAnArchivedRepositoryGetsOneWarning(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.GitLab)
	w.repo.SetArchived(true)
	w.config.SubmoduleRepositories = []string{"acme/infra", "acme/absent"}
	w.expect("repository: warning: it is archived…remove its name", `settings: warning: submoduleRepositories[1]: "acme/absent" is no repository`)
}
