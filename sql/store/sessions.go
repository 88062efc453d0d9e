package store

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/db"
)

// Session is a user who signed in to the pages.
type Session struct {
	Instance engine.Instance
	Login    string
	Expires  time.Time
	// Account is the ID on the forge, or 0 in a session that an earlier release started.
	Account int64
	// Grant is the encrypted OAuth token. It is set only for a forge on which chant needs it to check that the account
	// is still enabled.
	Grant string
}

// Sessions stores sessions by the hash of their token.
type Sessions struct{ db *DB }

// NewSessions returns the store of sessions in d.
func NewSessions(d *DB) Sessions { return Sessions{d} }

// Add stores a session and deletes the expired ones.
func (s Sessions) Add(ctx context.Context, hash string, session Session, now time.Time) error {
	q := new(db.Queries)
	return s.db.InTx(ctx, func(tx *sql.Tx) error {
		if err := q.DeleteExpiredSessions(ctx, tx, millis(now)); err != nil {
			return fmt.Errorf("deleting expired sessions: %w", err)
		}
		return q.InsertSession(ctx, tx, db.InsertSessionParams{
			TokenHash: hash, Instance: session.Instance.String(), Login: session.Login, ExpiresAt: millis(session.Expires),
			AccountID: session.Account, OauthGrant: session.Grant,
		})
	})
}

// Get returns a session, which may have expired, or ErrNotFound.
func (s Sessions) Get(ctx context.Context, hash string) (Session, error) {
	row, err := new(db.Queries).GetSession(ctx, s.db.Read, hash)
	if err != nil {
		return Session{}, notFound(err, "reading a session")
	}
	return Session{Instance: parseInstance(row.Instance), Login: row.Login, Expires: fromMillis(row.ExpiresAt), Account: row.AccountID, Grant: row.OauthGrant}, nil
}

// SetGrant replaces a session's token after it was refreshed.
func (s Sessions) SetGrant(ctx context.Context, hash, grant string) error {
	return s.db.InTx(ctx, func(tx *sql.Tx) error {
		return new(db.Queries).UpdateSessionGrant(ctx, tx, db.UpdateSessionGrantParams{OauthGrant: grant, TokenHash: hash})
	})
}

// Delete ends a session.
func (s Sessions) Delete(ctx context.Context, hash string) error {
	return s.db.InTx(ctx, func(tx *sql.Tx) error { return new(db.Queries).DeleteSession(ctx, tx, hash) })
}
