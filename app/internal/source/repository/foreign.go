package repository

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/rules/central"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

// Scans stores the scan of one repository's ledger outside of that ledger.
type Scans interface {
	// Load returns nil until the server has first enforced a rule in the repository.
	Load(ctx context.Context) (*central.Scan, error)
	// Start trusts the ledger up to a commit, unless it has been started.
	Start(ctx context.Context, tip string) error
	Save(ctx context.Context, scan central.Scan) error
}

// ScanLedger looks through the commits up to a snapshot for edits that the server did not make. It trusts those
// from before the repository's first enforced rule, and reads nothing without such a rule.
func ScanLedger(ctx context.Context, s *Client, snap *ledger.Snapshot) (central.Scan, error) {
	if len(Central(s).Enforced()) == 0 {
		return central.Scan{}, nil
	}
	scans, tip := s.server.Scans, snap.Tip()
	stored, err := scans.Load(ctx)
	if err == nil && stored == nil {
		err = scans.Start(ctx, tip)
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
	if errors.Is(err, git.ErrUnknownRevision) { // the history was replaced while this clone had none
		scan.Add(central.Edit{Commit: tip, Path: "its whole history"}, s.server.Rules)
	} else if err != nil {
		return scan, err
	}
	scan.Tip = tip
	return scan, scans.Save(ctx, scan)
}

// hasScanned reports whether a scan includes a commit. Another replica may have scanned commits that this clone lacks.
func (s *Site) hasScanned(ctx context.Context, scanned, commit string) (bool, error) {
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

func (s *Site) scanUpTo(ctx context.Context, scan *central.Scan, tip string) error {
	commits, err := s.Ledger.Unsealed(ctx, scan.Tip, tip)
	if err != nil {
		return err
	}
	for _, c := range commits {
		paths, err := s.ledgerChanges(ctx, c)
		if err != nil {
			return err
		}
		for _, path := range paths {
			envs, err := central.Affected(path, func() (before, after []byte, _ error) { return s.ledgerVersions(ctx, c, path) })
			if errors.As(err, new(*git.UnfitError)) {
				envs = []string{""}
			} else if err != nil {
				return err
			}
			for _, env := range envs {
				scan.Add(central.Edit{Commit: c.SHA, Path: path, Env: env}, s.server.Rules)
			}
		}
	}
	return nil
}

func (s *Site) ledgerChanges(ctx context.Context, c git.Commit) ([]string, error) {
	if c.Parent != "" {
		return s.Clone.ChangedFiles(ctx, c.Parent, c.SHA)
	}
	return s.filesBelow(ctx, c.SHA, "")
}

func (s *Site) filesBelow(ctx context.Context, commit, dir string) (paths []string, _ error) {
	entries, err := s.Clone.ListTree(ctx, commit, dir)
	for i := 0; i < len(entries) && err == nil; i++ {
		below := []string{entries[i].Path}
		if entries[i].Type == "tree" {
			below, err = s.filesBelow(ctx, commit, entries[i].Path)
		}
		paths = append(paths, below...)
	}
	return paths, err
}

// ledgerVersions returns nil for a version in which the file does not exist.
func (s *Site) ledgerVersions(ctx context.Context, c git.Commit, path string) (before, after []byte, err error) {
	if c.Parent != "" {
		before, _, err = s.Clone.ReadFile(ctx, c.Parent, path)
	}
	if err == nil {
		after, _, err = s.Clone.ReadFile(ctx, c.SHA, path)
	}
	if strings.Contains("/"+path, "/_holds/") {
		return withoutFreezes(before), withoutFreezes(after), err
	}
	return before, after, err
}

// withoutFreezes leaves out what chant freeze and chant unfreeze write to an environment's holds.
func withoutFreezes(data []byte) []byte {
	holds, err := record.ParseHolds(data)
	if err != nil && data != nil {
		return data
	}
	holds.Holds = slices.DeleteFunc(holds.Holds, func(h record.Hold) bool { return h.Cause == record.Frozen })
	holds.Acts = nil
	holds.Env = ""
	return holds.JSON()
}
