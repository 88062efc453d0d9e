package app

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/app/config"
)

// AcceptLedger takes the ledger of one served repository as its remote has it
// now, in the server's own clone, after an operator looked at why it was refused.
// It may run beside the server, which goes on with the next thing it settles. It
// returns the tip that is trusted now, "" for a ledger that is not there.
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
	if _, err := o.ledger.Accept(ctx); err != nil {
		return "", err
	}
	snap, err := o.ledger.Snapshot(ctx)
	if err != nil {
		return "", err
	}
	return snap.Tip(), acceptRecords(ctx, c, known.Key(), snap.Tip())
}

// acceptRecords ends the stop that an edit by someone else causes under the server's rules.
func acceptRecords(ctx context.Context, c *config.Config, repoKey, tip string) error {
	if len(c.Rules) == 0 {
		return nil
	}
	db, err := openExisting(ctx, c)
	if err != nil {
		return err
	}
	return errors.Join(ledgerScans{db, repoKey}.accept(ctx, tip), db.Close())
}
