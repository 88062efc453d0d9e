package forgejo

import (
	"context"
	"fmt"
	"strings"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/people"
)

// CommitAuthors implements forges.CommitAuthors.
func (c *Conn) CommitAuthors(ctx context.Context, repo engine.Repo, sha string) (authors forges.Authors, err error) {
	if err := checkSHA(sha); err != nil {
		return authors, err
	}
	r := request{"reading the authors of " + sha, needsRepository}
	commit, err := get(ctx, c, repo, r, func(client *gitea.Client, owner, name string) (*gitea.Commit, *gitea.Response, error) {
		return client.GetSingleCommit(owner, name, sha)
	})
	if err != nil {
		return authors, err
	}
	if commit.RepoCommit == nil {
		return authors, fmt.Errorf("%s: the response has no commit", r.what)
	}
	addAuthor(&authors, commit.Author, commit.RepoCommit.Author)
	addAuthor(&authors, commit.Committer, commit.RepoCommit.Committer)
	people.AddCoAuthors(&authors, commit.RepoCommit.Message)
	return people.Resolve(ctx, authors, c.loginOf)
}

func addAuthor(authors *forges.Authors, account *gitea.User, signature *gitea.CommitUser) {
	email, login := "", ""
	if signature != nil {
		email = signature.Email
	}
	if who := actor(account); who.ID > 0 {
		login = who.Login
	}
	authors.Add(email, login)
}

// loginOf finds the account that shows an address. An account that hides its address shows
// [ID+]login@domain, which only a search for the login finds.
func (c *Conn) loginOf(ctx context.Context, email string) (string, error) {
	local, _, _ := strings.Cut(email, "@")
	r := request{"finding the account of " + email, "scope read:user"}
	for _, keyword := range []string{email, local[strings.IndexByte(local, '+')+1:]} {
		found, err := call(ctx, c, r, func(client *gitea.Client) ([]*gitea.User, *gitea.Response, error) {
			return client.SearchUsers(gitea.SearchUsersOption{KeyWord: keyword, ListOptions: gitea.ListOptions{Page: 1, PageSize: pageSize}})
		})
		if err != nil {
			return "", err
		}
		for _, user := range found {
			if strings.EqualFold(user.Email, email) {
				return user.UserName, nil
			}
		}
	}
	return "", nil
}
