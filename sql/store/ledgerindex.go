package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/sql/db"
)

// LedgerIndex stores what pages show of one repository's ledger, in named parts.
type LedgerIndex struct {
	db      *DB
	repoKey string
	now     func() time.Time
}

// NewLedgerIndex returns the index of a repository in d.
func NewLedgerIndex(d *DB, repoKey string, now func() time.Time) LedgerIndex {
	return LedgerIndex{db: d, repoKey: repoKey, now: now}
}

// Part returns one part, or nil if it is missing or damaged.
func (x LedgerIndex) Part(ctx context.Context, name string) ([]byte, error) {
	body, err := new(db.Queries).GetIndexPart(ctx, x.db.Read, db.GetIndexPartParams{RepoKey: x.repoKey, Name: name})
	if err != nil && !errors.Is(err, sql.ErrNoRows) {
		return nil, fmt.Errorf("reading the index of the ledger: %w", err)
	}
	part, _ := unpack(body, true)
	return part, nil
}

// Replace stores some parts and deletes all others except those to keep, in one transaction.
func (x LedgerIndex) Replace(ctx context.Context, parts map[string][]byte, keep map[string]bool) error {
	var rows []db.PutIndexPartParams
	for _, name := range slices.Sorted(maps.Keys(parts)) { // replicas must lock rows in the same order
		rows = append(rows, db.PutIndexPartParams{RepoKey: x.repoKey, Name: name, UpdatedAt: millis(x.now()), Body: pack(parts[name])})
	}
	q := new(db.Queries)
	err := x.db.InTx(ctx, func(tx *sql.Tx) error {
		for _, row := range rows {
			if err := q.PutIndexPart(ctx, tx, row); err != nil {
				return err
			}
		}
		names, err := q.IndexPartNames(ctx, tx, x.repoKey)
		for _, name := range names {
			if err == nil && !keep[name] && parts[name] == nil {
				err = q.DeleteIndexPart(ctx, tx, db.DeleteIndexPartParams{RepoKey: x.repoKey, Name: name})
			}
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("storing the index of the ledger: %w", err)
	}
	return nil
}
