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
	// ahead has the parts of ReadAhead. One that is missing is nil.
	ahead map[string][]byte
}

// NewLedgerIndex returns the index of a repository in d.
func NewLedgerIndex(d *DB, repoKey string, now func() time.Time) LedgerIndex {
	return LedgerIndex{db: d, repoKey: repoKey, now: now, ahead: map[string][]byte{}}
}

// Part returns one part, or nil if it is missing or damaged.
func (x LedgerIndex) Part(ctx context.Context, name string) ([]byte, error) {
	if part, known := x.ahead[name]; known {
		return part, nil
	}
	body, err := new(db.Queries).GetIndexPart(ctx, x.db.Read, db.GetIndexPartParams{RepoKey: x.repoKey, Name: name})
	if err != nil && !errors.Is(err, sql.ErrNoRows) {
		return nil, fmt.Errorf("reading the index of the ledger: %w", err)
	}
	part, _ := unpack(body, true)
	return part, nil
}

// IndexParts names some parts of an index.
type IndexParts struct {
	Of    LedgerIndex
	Names []string
}

// ReadAhead reads parts of several indexes in one query, so that their Part needs none.
func ReadAhead(ctx context.Context, d *DB, wanted []IndexParts) error {
	const query = `SELECT i.repo_key, i.name, i.body FROM json_each($1) k CROSS JOIN ledger_index i
		WHERE i.repo_key = k.value ->> 'repo' AND i.name = k.value ->> 'name'`
	type key struct {
		Repo string `json:"repo"`
		Name string `json:"name"`
	}
	var keys []key
	for _, parts := range wanted {
		for _, name := range parts.Names {
			keys = append(keys, key{parts.Of.repoKey, name})
		}
	}
	found := map[key][]byte{}
	err := eachOf(ctx, d, query, keys, func(rows *sql.Rows) error {
		var k key
		var body []byte
		err := rows.Scan(&k.Repo, &k.Name, &body)
		found[k], _ = unpack(body, true) // a damaged part counts as missing
		return err
	})
	if err != nil {
		return fmt.Errorf("reading the indexes of ledgers: %w", err)
	}
	for _, parts := range wanted {
		for _, name := range parts.Names {
			parts.Of.ahead[name] = found[key{parts.Of.repoKey, name}]
		}
	}
	return nil
}

// DropAhead makes Part ask the database again.
func (x LedgerIndex) DropAhead() { clear(x.ahead) }

// Replace stores some parts and deletes all others except those to keep, in one transaction.
func (x LedgerIndex) Replace(ctx context.Context, parts map[string][]byte, keep map[string]bool) error {
	x.DropAhead()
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
