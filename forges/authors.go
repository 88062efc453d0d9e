package forges

import (
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
)

// CommitAuthors maps the addresses in a commit to accounts.
type CommitAuthors interface {
	// CommitAuthors returns the author, committer and co-authors of one commit.
	CommitAuthors(ctx context.Context, repo engine.Repo, sha string) (Authors, error)
}

// CodingAgents reads who asked a coding agent for a pull request. It is optional: only GitHub has it.
type CodingAgents interface {
	// Requester returns that person's login. It returns "" if no agent opened the pull request, or the forge does not say.
	Requester(ctx context.Context, repo engine.Repo, change engine.Change) (string, error)
}

// Add records an address and its account. An empty login means that the account is unknown.
func (a *Authors) Add(email, login string) {
	email = strings.ToLower(strings.TrimSpace(email))
	if login == "" {
		if a.ByEmail[email] == "" {
			a.Unresolved = insert(a.Unresolved, email)
		}
		return
	}
	if a.ByEmail == nil {
		a.ByEmail = map[string]string{}
	}
	a.ByEmail[email] = login
	a.Logins = insert(a.Logins, login)
	a.Unresolved = slices.DeleteFunc(a.Unresolved, func(other string) bool { return other == email })
}

func insert(sorted []string, s string) []string {
	at, found := slices.BinarySearch(sorted, s)
	if found {
		return sorted
	}
	return slices.Insert(sorted, at, s)
}
