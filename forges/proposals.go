package forges

import (
	"context"

	"github.com/chant-bot/chant/engine"
)

// Proposal is a pull request that chant opens. Both branches are in one repository, and Body is Markdown.
type Proposal struct {
	Branch, Base string
	Title, Body  string
}

// Proposer opens chant's own pull requests.
type Proposer interface {
	// OpenChange opens a pull request from a branch that was just pushed.
	// It returns *Rejected if the branch already has an open one.
	OpenChange(ctx context.Context, repo engine.Repo, p Proposal) (engine.Change, error)
	// ChangesFrom lists the pull requests from one of the repository's own branches, in any state, newest first.
	// The branch may have been deleted.
	ChangesFrom(ctx context.Context, repo engine.Repo, branch string) ([]engine.Change, error)
}

// NewBranch is a branch with one commit on top of Parent, whose tree is ParentTree.
type NewBranch struct {
	Name, Message      string
	Parent, ParentTree string
	Files              []BranchFile
}

// BranchFile is a file that a commit writes. Exists reports that the parent has it.
type BranchFile struct {
	Path, Content string
	Exists        bool
}

// BranchCreator has the forge commit for chant's account. Unlike a pushed commit, that passes a branch protection
// which requires signatures. It is optional: Forgejo lacks it.
type BranchCreator interface {
	// CreateBranch fails if the branch exists.
	CreateBranch(ctx context.Context, repo engine.Repo, b NewBranch) error
}
