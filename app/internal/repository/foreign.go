package repository

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
)

// Scans stores how far one repository's ledger has been checked for edits by others. It must not be on that ledger.
type Scans interface {
	// Load returns nil until the server has first enforced a central rule in the repository.
	Load(ctx context.Context) (*central.Scan, error)
	// Start trusts the ledger up to a commit, unless it has been started.
	Start(ctx context.Context, tip string) error
	Save(ctx context.Context, scan central.Scan) error
}

// ScanLedger looks through the commits up to a snapshot for edits that the server did not make. It trusts those from
// before the repository's first enforced central rule, and reads nothing without one.
func ScanLedger(ctx context.Context, s *Client, snap *ledger.Snapshot) (central.Scan, error) {
	if len(Central(s).Enforced()) == 0 {
		return central.Scan{}, nil
	}
	scans, tip := s.server.Scans, snap.Tip()
	pushed, err := s.Ledger.Offline(ctx)
	if err != nil {
		return central.Scan{}, err
	}
	stored, err := scans.Load(ctx)
	if err == nil && stored == nil {
		err = scans.Start(ctx, pushed.Tip())
		if err == nil {
			stored, err = scans.Load(ctx)
		}
	}
	if err != nil {
		return central.Scan{}, err
	}
	scan := *stored
	if done, err := s.hasScanned(ctx, scan.Tip, tip); err != nil || done {
		return scan, err
	}
	err = s.scanUpTo(ctx, &scan, tip)
	if errors.Is(err, git.ErrUnknownRevision) { // the last scanned commit is gone: the ledger was rewritten
		scan.Add(central.Edit{Commit: tip, Path: "its whole history"}, s.server.Rules)
	} else if err != nil {
		return scan, err
	}
	if tip != pushed.Tip() { // do not store an unpushed tip: other replicas could not find it
		return scan, nil
	}
	scan.Tip = tip
	return scan, scans.Save(ctx, scan)
}

// hasScanned reports whether a scan includes a commit. Another replica may have scanned commits that this clone lacks.
func (s *Client) hasScanned(ctx context.Context, scanned, commit string) (bool, error) {
	if scanned == commit || commit == "" || scanned == "" {
		return scanned == commit || commit == "", nil
	}
	if lacks(ctx, s, scanned+"^{commit}") {
		if _, err := s.Ledger.Snapshot(ctx); err != nil || lacks(ctx, s, scanned+"^{commit}") {
			return false, err
		}
	}
	return s.Clone.IsAncestor(ctx, commit, scanned)
}

func (s *Client) scanUpTo(ctx context.Context, scan *central.Scan, tip string) error {
	commits, err := s.Ledger.Unsealed(ctx, scan.Tip, tip)
	if err != nil {
		return err
	}
	for _, c := range commits {
		changes, changesErr := s.Ledger.Changes(ctx, c, central.Concerns)
		hasSeal, err := s.Ledger.HasSeal(ctx, c.SHA)
		if err := errors.Join(changesErr, err); err != nil {
			return err
		}
		for _, change := range changes {
			for _, env := range central.Affected(change) {
				scan.Add(central.Edit{Commit: c.SHA, Path: change.Path, Env: env, HasSeal: hasSeal}, s.server.Rules)
			}
		}
	}
	return nil
}
