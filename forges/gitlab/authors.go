package gitlab

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/people"
)

// Older versions lack repository.commit, and all have tree.lastCommit.
const commitQuery = `query($path: ID!, $ref: String!) { project(fullPath: $path) {
  repository { tree(ref: $ref) { lastCommit { sha author { username } } } } } }`

type commitData struct {
	Project struct {
		Repository struct {
			Tree struct {
				LastCommit struct {
					SHA    string `json:"sha"`
					Author struct {
						Username string `json:"username"`
					} `json:"author"`
				} `json:"lastCommit"`
			} `json:"tree"`
		} `json:"repository"`
	} `json:"project"`
}

// CommitAuthors implements forges.CommitAuthors. GitLab maps only the author to an account;
// the other addresses are looked up.
func (c *Conn) CommitAuthors(ctx context.Context, repo engine.Repo, sha string) (authors forges.Authors, err error) {
	pid, err := c.commit(ctx, repo, sha)
	if err != nil {
		return authors, err
	}
	what := "reading the authors of " + sha
	commit, err := answered[*gogitlab.Commit](what, needsRead)(c.client.Commits.GetCommit(pid, sha, nil, with(ctx)))
	if err != nil {
		return authors, err
	}
	project, err := c.readProject(ctx, repo)
	if err != nil {
		return authors, err
	}
	data, err := graphql[commitData](ctx, c, what, commitQuery, map[string]any{"path": project.PathWithNamespace, "ref": sha})
	if err != nil {
		return authors, err
	}
	login := ""
	if last := data.Project.Repository.Tree.LastCommit; last.SHA == sha {
		login = last.Author.Username
	}
	authors.Add(commit.AuthorEmail, login)
	authors.Add(commit.CommitterEmail, "")
	people.AddCoAuthors(&authors, commit.Message)
	return people.Resolve(ctx, authors, c.loginOf)
}

// loginOf finds the account of a private commit address or of a public address.
func (c *Conn) loginOf(ctx context.Context, email string) (string, error) {
	if _, private := c.Instance().LoginOfEmail(email); private {
		// The ID still identifies an account that was renamed.
		number, _, _ := strings.Cut(email, "-")
		if id, err := strconv.ParseInt(number, 10, 64); err == nil {
			user, err := c.userByID(ctx, id)
			if err != nil {
				return "", err
			}
			return user.Username, nil
		}
	}
	found, err := answered[[]*gogitlab.User]("finding the account of "+email, needsRead)(
		c.client.Users.ListUsers(&gogitlab.ListUsersOptions{Search: &email}, with(ctx)))
	if err != nil {
		return "", err
	}
	// The search also matches display names, which anyone can set to an address.
	for _, candidate := range found {
		user, err := c.userByID(ctx, candidate.ID)
		if err != nil {
			return "", err
		}
		if strings.EqualFold(user.PublicEmail, email) || strings.EqualFold(user.Email, email) {
			return user.Username, nil
		}
	}
	return "", nil
}

func (c *Conn) userByID(ctx context.Context, id int64) (*gogitlab.User, error) {
	return answered[*gogitlab.User](fmt.Sprintf("reading account %d", id), needsRead)(
		c.client.Users.GetUser(id, nil, with(ctx)))
}
