package app

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/sql/store"
)

// AcceptLedger makes the server trust a repository's ledger as the remote has it now, after an operator has checked why
// it was refused. It may run beside the server. It returns the newly trusted tip, or "" if there is no ledger.
func AcceptLedger(ctx context.Context, c *config.Config, repository string) (tip string, err error) {
	repo, err := c.Named(repository)
	if err != nil {
		return "", err
	}
	if !c.Allows(repo) {
		return "", fmt.Errorf("%s is not a configured repository", repository)
	}
	connections, err := connect(c, direct)
	if err != nil {
		return "", err
	}
	forge, err := connections.For(ctx, repo)
	if err != nil {
		return "", err
	}
	s := &sites{config: c, forges: connections, now: time.Now, clones: newClones(c.StateDir, "")}
	known, err := s.ask(ctx, forge, repo)
	if err != nil {
		return "", err
	}
	o, err := s.openClone(ctx, known)
	if err != nil {
		return "", err
	}
	defer o.clone.Close()
	if err := o.clone.Fetch(ctx, o.ledger.Refspec()); err != nil {
		return "", err
	}
	snap, err := o.ledger.Offline(ctx)
	if err != nil {
		return "", err
	}
	// The database goes first. Otherwise a running server could undo the records that are being accepted.
	if err := acceptRecords(ctx, c, known.Key(), snap.Tip()); err != nil {
		return "", err
	}
	_, err = o.ledger.Accept(ctx)
	return snap.Tip(), err
}

// acceptRecords makes the server believe the ledger records that other hosts wrote, up to a commit.
func acceptRecords(ctx context.Context, c *config.Config, repoKey, tip string) error {
	db, err := openExisting(ctx, c)
	if err != nil {
		return err
	}
	return errors.Join(acceptedLedger{db, repoKey}.accept(ctx, tip), ledgerScans{db, repoKey}.accept(ctx, tip), db.Close())
}

// acceptedLedger stores the commit up to which the server believes the ledger records that other hosts wrote.
type acceptedLedger struct {
	db      *store.DB
	repoKey string
}

func (a acceptedLedger) row() string { return "ledger believed " + a.repoKey }

// Load implements ledger.Accepted.
func (a acceptedLedger) Load(ctx context.Context) (commit string, known bool, _ error) {
	value, err := store.NewSettings(a.db).Get(ctx, a.row())
	if errors.Is(err, store.ErrNotFound) {
		return "", false, nil
	}
	return string(value), err == nil, err
}

// Start implements ledger.Accepted.
func (a acceptedLedger) Start(ctx context.Context, commit string) error {
	return store.NewSettings(a.db).Add(ctx, a.row(), []byte(commit), time.Now())
}

func (a acceptedLedger) accept(ctx context.Context, commit string) error {
	return store.NewSettings(a.db).Put(ctx, a.db.Write, a.row(), []byte(commit), time.Now())
}
