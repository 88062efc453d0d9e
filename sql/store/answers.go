package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/db"
)

// Post is what was last written to a target, such as a note or a commit status. The caller chooses the names of
// targets.
type Post struct {
	Hash     string // of the content
	RemoteID int64  // of the comment; 0 where the forge gives none
	PostedAt time.Time
}

// Posts remembers what was last written to the forge, so that nothing is written twice. The loop's stored facts
// (hosting.Fact) use the same table.
type Posts struct{ db *DB }

// NewPosts returns the store of posts in d.
func NewPosts(d *DB) Posts { return Posts{d} }

// Get returns the last post on a target, or ErrNotFound.
func (s Posts) Get(ctx context.Context, repoKey, target string) (Post, error) {
	row, err := new(db.Queries).GetPost(ctx, s.db.Read, db.GetPostParams{RepoKey: repoKey, Target: target})
	if err != nil {
		return Post{}, notFound(err, "reading the post %s", target)
	}
	return Post{Hash: row.Hash, RemoteID: row.RemoteID, PostedAt: fromMillis(row.PostedAt)}, nil
}

// Put records what was just posted.
func (s Posts) Put(ctx context.Context, on Conn, repoKey, target string, p Post) error {
	err := new(db.Queries).UpsertPost(ctx, on, db.UpsertPostParams{
		RepoKey: repoKey, Target: target, Hash: p.Hash, RemoteID: p.RemoteID, PostedAt: millis(p.PostedAt),
	})
	if err != nil {
		return fmt.Errorf("storing the post %s: %w", target, err)
	}
	return nil
}

// Claim is Put for a target that has no post. It reports whether it stored one.
func (s Posts) Claim(ctx context.Context, on Conn, repoKey, target string, p Post) (bool, error) {
	made, err := new(db.Queries).ClaimPost(ctx, on, db.ClaimPostParams{
		RepoKey: repoKey, Target: target, Hash: p.Hash, RemoteID: p.RemoteID, PostedAt: millis(p.PostedAt),
	})
	if err != nil {
		return false, fmt.Errorf("claiming the post %s: %w", target, err)
	}
	return made == 1, nil
}

// Edit replaces the Hash of a post, which is "" at first. Edits of one target wait for each other.
func (s Posts) Edit(ctx context.Context, tx *sql.Tx, repoKey, target string, at time.Time, edit func(old string) (string, error)) error {
	// Writing a row locks it in both databases, until the transaction ends.
	if err := s.Put(ctx, tx, repoKey, "lock:"+target, Post{PostedAt: at}); err != nil {
		return err
	}
	row, err := new(db.Queries).GetPost(ctx, tx, db.GetPostParams{RepoKey: repoKey, Target: target})
	if err != nil && !errors.Is(err, sql.ErrNoRows) {
		return fmt.Errorf("reading the post %s: %w", target, err)
	}
	hash, err := edit(row.Hash)
	if err != nil || hash == row.Hash {
		return err
	}
	return s.Put(ctx, tx, repoKey, target, Post{Hash: hash, PostedAt: at})
}

// CommentOutcome is what became of a comment with commands.
type CommentOutcome string

// The outcomes of a comment. Received means not decided yet.
const (
	CommentReceived CommentOutcome = "received"
	CommentRefused  CommentOutcome = "refused"
	CommentDone     CommentOutcome = "done"
)

// Comments gives each comment exactly one outcome.
type Comments struct{ db *DB }

// NewComments returns the store of comments in d.
func NewComments(d *DB) Comments { return Comments{d} }

// Receive stores a comment as undecided. fresh is false if a repeated webhook or the sweep has stored it before.
func (s Comments) Receive(ctx context.Context, on Conn, repoKey string, ref engine.CommentRef, at time.Time) (fresh bool, err error) {
	n, err := new(db.Queries).InsertComment(ctx, on, db.InsertCommentParams{
		RepoKey: repoKey, Kind: string(ref.Kind), CommentID: ref.ID, ReceivedAt: millis(at),
	})
	if err != nil {
		return false, fmt.Errorf("noting %s %d: %w", ref.Kind, ref.ID, err)
	}
	return n == 1, nil
}

// Outcome returns what became of a comment, or ErrNotFound if it was never received.
func (s Comments) Outcome(ctx context.Context, repoKey string, ref engine.CommentRef) (CommentOutcome, string, error) {
	row, err := new(db.Queries).GetComment(ctx, s.db.Read, db.GetCommentParams{
		RepoKey: repoKey, Kind: string(ref.Kind), CommentID: ref.ID,
	})
	if err != nil {
		return "", "", notFound(err, "reading %s %d", ref.Kind, ref.ID)
	}
	return CommentOutcome(row.Outcome), row.Detail, nil
}

// Decide stores the outcome of a received comment. It returns false, and changes nothing, if the comment has one.
func (s Comments) Decide(ctx context.Context, on Conn, repoKey string, ref engine.CommentRef, o CommentOutcome, detail string, at time.Time) (bool, error) {
	if o == CommentReceived {
		return false, errors.New("received is not an outcome")
	}
	n, err := new(db.Queries).FinishComment(ctx, on, db.FinishCommentParams{
		RepoKey: repoKey, Kind: string(ref.Kind), CommentID: ref.ID, Outcome: string(o), Detail: detail, OutcomeAt: millis(at),
	})
	if err != nil {
		return false, fmt.Errorf("deciding %s %d: %w", ref.Kind, ref.ID, err)
	}
	return n == 1, nil
}

// AuditEntry is one decision or refusal: who asked for what, on which grounds it was decided, and the result.
type AuditEntry struct {
	ID       int64 // set by the store
	At       time.Time
	RepoKey  string
	Actor    string // principal, or a word such as "server"
	Delivery string // GUID, or "" for a decision no delivery led to
	Action   string
	Digest   string
	Rule     string
	Result   string
	Detail   string
}

// Audit is the trail of decisions. Entries are only ever added.
type Audit struct{ db *DB }

// NewAudit returns the trail in d.
func NewAudit(d *DB) Audit { return Audit{d} }

// Record adds an entry. Pass the transaction of the decision, if it has one.
func (s Audit) Record(ctx context.Context, on Conn, e AuditEntry) error {
	err := new(db.Queries).InsertAudit(ctx, on, db.InsertAuditParams{
		At: millis(e.At), RepoKey: e.RepoKey, Actor: e.Actor, Delivery: e.Delivery, Action: e.Action,
		Digest: e.Digest, Rule: e.Rule, Result: e.Result, Detail: e.Detail,
	})
	if err != nil {
		return fmt.Errorf("recording %s: %w", e.Action, err)
	}
	return nil
}

// List pages through the trail, newest first. An empty repoKey means any;
// before is the ID to go on from, 0 for the newest.
func (s Audit) List(ctx context.Context, repoKey string, before int64, limit int) ([]AuditEntry, error) {
	rows, err := new(db.Queries).ListAudit(ctx, s.db.Read, db.ListAuditParams{
		RepoKey: repoKey, Before: orNewest(before), Count: clampLimit(limit),
	})
	if err != nil {
		return nil, fmt.Errorf("reading the audit trail: %w", err)
	}
	out := make([]AuditEntry, len(rows))
	for i, row := range rows {
		out[i] = AuditEntry{
			ID: row.ID, At: fromMillis(row.At), RepoKey: row.RepoKey, Actor: row.Actor, Delivery: row.Delivery,
			Action: row.Action, Digest: row.Digest, Rule: row.Rule, Result: row.Result, Detail: row.Detail,
		}
	}
	return out, nil
}

// Settings are the values that are created at run time, such as a GitHub App's credentials. The caller must encrypt
// secrets.
type Settings struct{ db *DB }

// NewSettings returns the store of settings in d.
func NewSettings(d *DB) Settings { return Settings{d} }

// Get returns a value, or ErrNotFound.
func (s Settings) Get(ctx context.Context, name string) ([]byte, error) {
	value, err := new(db.Queries).GetSetting(ctx, s.db.Read, name)
	if err != nil {
		return nil, notFound(err, "reading the setting %s", name)
	}
	return value, nil
}

// Add stores a value unless the name has one.
func (s Settings) Add(ctx context.Context, name string, value []byte, at time.Time) error {
	err := new(db.Queries).AddSetting(ctx, s.db.Write, db.AddSettingParams{Name: name, Value: blob(value), UpdatedAt: millis(at)})
	if err != nil {
		return fmt.Errorf("storing the setting %s: %w", name, err)
	}
	return nil
}

// Put stores a value.
func (s Settings) Put(ctx context.Context, on Conn, name string, value []byte, at time.Time) error {
	err := new(db.Queries).PutSetting(ctx, on, db.PutSettingParams{Name: name, Value: blob(value), UpdatedAt: millis(at)})
	if err != nil {
		return fmt.Errorf("storing the setting %s: %w", name, err)
	}
	return nil
}
