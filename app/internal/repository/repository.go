// Package repository reads one repository: its branches, checkouts, declarations and ledger records, and the users on
// its forge.
//
// The declaration is chant's configuration in the repository, and the ledger is the git branch with chant's records. A
// prefix is one workspace project's directory on it. A line is a list of a branch's commits, newest first. A stage is
// one unit of work, such as a plan or an apply. Central rules are set by the server.
package repository

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/forges"
)

// Client gives one stage access to a repository. It caches fetches and the ledger, so create one per
// stage. For current data, read Ledger directly.
type Client struct {
	Repo   engine.Repo
	Clone  *git.Clone
	Ledger *ledger.Ledger
	Leases *lease.Leases
	// DefaultBranch is the branch of environments that name none. If it is empty, they match any branch.
	DefaultBranch string
	// Forge is nil for a command without one. Stages then skip posting, and fail if they must read it.
	Forge forges.Forge
	// SharedAccount reports that chant uses a person's token, so the author does not identify its comments.
	SharedAccount bool
	// Pipeline is the GitLab head pipeline of the open pull request whose statuses are being posted, or 0.
	Pipeline int64
	// Unreachable is set by a web page that could not fetch, to read the tags as the clone has them. Code that decides
	// anything must not set it.
	Unreachable bool

	server    Server
	fetched   map[string]bool
	Bare      map[string]bool // markers of notes that did not exist at the last check
	snap      *ledger.Snapshot
	reviewers *[]string // cache for the pull request being reconciled
	// resolved caches ResolveAuthors. resolvedMu guards it.
	resolved map[string][]string
}

// Snapshot is the ledger as this stage first read it.
func (s *Client) Snapshot(ctx context.Context) (*ledger.Snapshot, error) {
	if s.snap == nil {
		snap, err := s.Ledger.Snapshot(ctx)
		if err != nil {
			return nil, err
		}
		s.snap = snap
	}
	return s.snap, nil
}

// SetSnapshot replaces the snapshot that Client.Snapshot returns. After nil, it reads the ledger again.
func SetSnapshot(s *Client, snap *ledger.Snapshot) { s.snap = snap }

// Pushed returns an error for a write that did not reach the remote. Use it when another machine may
// need the write.
func Pushed(w ledger.Written, err error) error {
	if err == nil && !w.Pushed && w.Warning != "" {
		return errors.New(w.Warning)
	}
	return err
}
