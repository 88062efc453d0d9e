package gitlab

import (
	"context"
	"fmt"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
)

// CanReadCode reports whether an account may read a project's repository. Permission gives a
// Guest read access, but a Guest cannot see the code of a private project.
func (c *Conn) CanReadCode(ctx context.Context, repo engine.Repo, login string) (bool, error) {
	user, err := c.user(ctx, login)
	if err != nil {
		return false, err
	}
	pid, err := c.project(ctx, repo)
	if err != nil {
		return false, err
	}
	what := fmt.Sprintf("reading the role of %s in %s", login, repo.FullName())
	m, err := c.member(ctx, what, fmt.Sprintf("projects/%d/members/all/%d", pid, user.ID))
	if err != nil {
		return false, err
	}
	if m.level(c.config.Now()) >= int(gogitlab.ReporterPermissions) {
		return true, nil
	}
	project, err := c.readProject(ctx, engine.Repo{Instance: repo.Instance, ID: pid})
	if err != nil {
		return false, err
	}
	restricted := project.RepositoryAccessLevel == gogitlab.PrivateAccessControl || project.RepositoryAccessLevel == gogitlab.DisabledAccessControl
	return project.Visibility == gogitlab.PublicVisibility && !restricted, nil
}
