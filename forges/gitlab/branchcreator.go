package gitlab

import (
	"context"
	"fmt"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// CreateBranch implements forges.BranchCreator. The push rule against unsigned commits exempts those of the API.
func (c *Conn) CreateBranch(ctx context.Context, repo engine.Repo, b forges.NewBranch) error {
	pid, err := c.project(ctx, repo)
	if err != nil {
		return err
	}
	options := &gogitlab.CreateCommitOptions{Branch: &b.Name, StartSHA: &b.Parent, CommitMessage: &b.Message}
	for _, f := range b.Files {
		action := gogitlab.FileCreate
		if f.Exists {
			action = gogitlab.FileUpdate
		}
		options.Actions = append(options.Actions, &gogitlab.CommitActionOptions{Action: &action, FilePath: &f.Path, Content: &f.Content})
	}
	if _, _, err := c.client.Commits.CreateCommit(pid, options, with(ctx)); err != nil {
		return typed(fmt.Sprintf("creating the branch %s in %s", b.Name, repo.FullName()), "the scope api and the role Developer", err)
	}
	return nil
}
