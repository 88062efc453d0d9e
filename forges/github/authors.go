package github

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/people"
)

// Only GraphQL gives the accounts of co-authors.
const authorsQuery = `query($owner: String!, $name: String!, $oid: GitObjectID!) {
  repository(owner: $owner, name: $name) { object(oid: $oid) { ... on Commit {
    message committer { email user { login } } authors(first: 100) { nodes { email user { login } } } } } } }`

type gitActor struct {
	Email string `json:"email"`
	User  struct {
		Login string `json:"login"`
	} `json:"user"`
}

type authorsData struct {
	Repository struct {
		Object struct {
			Message   string   `json:"message"`
			Committer gitActor `json:"committer"`
			Authors   struct {
				Nodes []gitActor `json:"nodes"`
			} `json:"authors"`
		} `json:"object"`
	} `json:"repository"`
}

// CommitAuthors implements forges.CommitAuthors.
func (c *Conn) CommitAuthors(ctx context.Context, repo engine.Repo, sha string) (authors forges.Authors, err error) {
	if err := checkSHA(sha); err != nil {
		return authors, err
	}
	if repo, err = c.current(ctx, repo); err != nil {
		return authors, err
	}
	what := "reading the authors of " + sha
	data, err := graphql[authorsData](ctx, c, what, "contents:read", authorsQuery, map[string]any{"owner": repo.Owner, "name": repo.Name, "oid": sha})
	if err != nil {
		return authors, err
	}
	commit := data.Repository.Object
	if len(commit.Authors.Nodes) == 0 {
		return authors, fmt.Errorf("%s: %w", what, forges.ErrNotFound)
	}
	for _, who := range append(commit.Authors.Nodes, commit.Committer) {
		authors.Add(who.Email, who.User.Login)
	}
	people.AddCoAuthors(&authors, commit.Message) // co-authors that GitHub omitted stay unresolved
	return authors, nil
}
