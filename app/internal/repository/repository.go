// Package repository reads one repository: its branches, checkouts, declarations and ledger
// records, and the people on its forge.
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

// Site is one repository as one stage sees it: make a new one for each. What it
// fetched or read of the ledger once is not fetched again, so a stage decides
// from one state; a step that must look again asks the ledger itself.
type Site struct {
	Repo   engine.Repo
	Clone  *git.Clone
	Ledger *ledger.Ledger
	Leases *lease.Leases
	// DefaultBranch is what envs that name no branch are on; empty where nobody
	// told, and then they are on any.
	DefaultBranch string
	// Forge is nil on a command line that was given none; stages that need to
	// read it then refuse, stages that only post leave it out.
	Forge forges.Forge
	// SharedAccount: we write as a person's own account, a token in place of an
	// app, so who wrote a comment does not tell ours from theirs.
	SharedAccount bool
	// Pipeline is the GitLab head pipeline of the open pull request being settled, or 0.
	Pipeline int64

	fetched   map[string]bool
	Bare      map[string]bool // markers of notes that nobody has written, when last looked
	snap      *ledger.Snapshot
	reviewers *[]string // of the pull request that is settled, once they were read
}

// Snapshot is the ledger as this stage first read it.
func (s *Site) Snapshot(ctx context.Context) (*ledger.Snapshot, error) {
	if s.snap == nil {
		snap, err := s.Ledger.Snapshot(ctx)
		if err != nil {
			return nil, err
		}
		s.snap = snap
	}
	return s.snap, nil
}

// SetSnapshot replaces the snapshot that Site.Snapshot returns. After nil, it reads the ledger again.
func SetSnapshot(s *Site, snap *ledger.Snapshot) { s.snap = snap }

// Pushed makes a write that stayed in a person's checkout an error, where what
// comes next may run elsewhere and rests on it.
func Pushed(w ledger.Written, err error) error {
	if err == nil && !w.Pushed && w.Warning != "" {
		return errors.New(w.Warning)
	}
	return err
}
