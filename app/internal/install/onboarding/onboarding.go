// Package onboarding prepares a repository for chant: it opens the pull request with its declaration, and adds
// its webhook and its protection. It stores nothing, so the setup page can use it before a server runs.
package onboarding

import (
	"context"
	"errors"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/forges"
)

// Repository is a repository with the means to read and write it.
type Repository struct {
	Forge  forges.Forge
	Repo   engine.Repo
	Info   forges.RepoInfo
	Auth   git.Auth
	Config *config.Config
	// Listed is the repository under its name in the server's settings, which its credentials are keyed by.
	Listed engine.Repo
}

// Find reads a repository from its forge.
func Find(ctx context.Context, forge forges.Forge, named engine.Repo, c *config.Config) (*Repository, error) {
	repo, info, err := forge.Repository(ctx, named)
	if err != nil {
		return nil, err
	}
	header := func(ctx context.Context) (string, error) { return forge.GitHeader(ctx, repo) }
	return &Repository{Forge: forge, Repo: repo, Info: info, Auth: git.Auth{Header: header}, Config: c, Listed: named}, nil
}

// ErrNotAdministrator refuses the request of anyone else.
var ErrNotAdministrator = errors.New("not an administrator of the repository")

// Request is what an administrator asks for.
type Request struct {
	// Pull asks for the onboarding pull request.
	Pull bool
	// Refs reserves chant's branch and tags. Review requires a review and a plan on the default branch.
	Refs, Review bool
	// ReviewNew is like Review, but only for a repository whose onboarding pull request is open.
	ReviewNew bool
}

// Result is what was done. Its texts are for the administrator.
type Result struct {
	Name string
	// Declared reports that the default branch has a declaration already.
	Declared bool
	// Number and URL are those of the open onboarding pull request, if there is one.
	Number int
	URL    string
	// Protected lists what got a rule, and Notes what could not be done.
	Protected, Notes []string
}

// InUse reports whether the repository has a declaration, or is about to get one.
func (r Result) InUse() bool { return r.Declared || r.Number > 0 }

// timeout limits the fetch and the requests for one pull request.
const timeout = 3 * time.Minute

// Propose opens the onboarding pull request, unless the repository has a declaration or has had that pull request.
func (r *Repository) Propose(ctx context.Context) Result {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	result := Result{Name: r.Repo.FullName()}
	pull, err := r.propose(ctx)
	switch {
	case errors.Is(err, errDeclared):
		result.Declared = true
	case err != nil:
		result.Notes = []string{result.Name + ": no pull request was opened: " + note.Plain(err.Error())}
	default:
		result.Number = pull.Number
		result.URL = r.Info.HTMLURL + r.Repo.Instance.PullPath(pull.Number)
	}
	return result
}
