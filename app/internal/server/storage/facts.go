package storage

// This file stores each hosting.Fact. Facts share the table of posts, because they have the same keys and expire in
// the same way. A fact's encoded value is in the column of a post's hash.

import (
	"context"
	"database/sql"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

// ReadFact implements hosting.Facts.
func (f *Facts) ReadFact(ctx context.Context, repo engine.Repo, name string) (string, bool, error) {
	row, found, err := f.Post(ctx, repo, name)
	return row.Hash, found, err
}

// WriteFact implements hosting.Facts. It does not wait for the disk.
func (f *Facts) WriteFact(ctx context.Context, repo engine.Repo, name, encoded string) error {
	return f.SavePost(ctx, repo, name, hosting.Post{Hash: encoded})
}

// RepoFact is a fact of one repository.
type RepoFact[T any] struct {
	RepoKey string
	Fact    hosting.Fact[T]
}

// FactOf returns a fact of the repository with a key.
func FactOf[T any](repoKey string, fact hosting.Fact[T]) RepoFact[T] {
	return RepoFact[T]{RepoKey: repoKey, Fact: fact}
}

// LoadFacts reads many facts in one query. It leaves out those that have no value.
func LoadFacts[T any](ctx context.Context, db *store.DB, facts []RepoFact[T]) (map[RepoFact[T]]T, error) {
	keys := make([]store.PostKey, len(facts))
	for i, f := range facts {
		keys[i] = store.PostKey{RepoKey: f.RepoKey, Target: f.Fact.Name()}
	}
	stored, err := store.NewPosts(db).Hashes(ctx, keys)
	if err != nil {
		return nil, err
	}
	values := make(map[RepoFact[T]]T, len(stored))
	for i, f := range facts {
		encoded, found := stored[keys[i]]
		if !found {
			continue
		}
		if values[f], err = f.Fact.Decode(encoded); err != nil {
			return nil, err
		}
	}
	return values, nil
}

// SaveTx stores a value in the caller's transaction.
func (f RepoFact[T]) SaveTx(ctx context.Context, db *store.DB, tx *sql.Tx, value T, now time.Time) error {
	encoded, err := f.Fact.Encode(value)
	if err != nil {
		return err
	}
	return store.NewPosts(db).Put(ctx, tx, f.RepoKey, f.Fact.Name(), store.Post{Hash: encoded, PostedAt: now})
}

// EditTx replaces a value, which is zero at first. Edits of one fact wait for each other.
func (f RepoFact[T]) EditTx(ctx context.Context, db *store.DB, tx *sql.Tx, now time.Time, edit func(T) T) error {
	return store.NewPosts(db).Edit(ctx, tx, f.RepoKey, f.Fact.Name(), now, func(stored string) (_ string, err error) {
		var value T
		if stored != "" {
			if value, err = f.Fact.Decode(stored); err != nil {
				return "", err
			}
		}
		return f.Fact.Encode(edit(value))
	})
}
