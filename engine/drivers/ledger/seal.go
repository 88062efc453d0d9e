package ledger

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/drivers/git"
)

// Accepted stores, outside of the ledger, the commit up to which the server trusts the records of other writers; see
// OpenSealed.
type Accepted interface {
	// Load returns that commit, which is "" if there was no ledger. known is false before Start.
	Load(ctx context.Context) (commit string, known bool, err error)
	// Start stores the commit, unless one is known.
	Start(ctx context.Context, commit string) error
}

// OpenSealed is Open for a writer that does not trust the others. It ends each commit message with a seal under key, and
// its snapshots have only what [custody.Claims.Keep] keeps of other commits. former are its earlier keys, whose seals
// still count.
func OpenSealed(clone *git.Clone, now func() time.Time, key []byte, accepted Accepted, former ...[]byte) *Ledger {
	l := Open(clone, now)
	l.key = key
	l.former = former
	l.accepted = accepted
	return l
}

// start stores the first tip that a ledger from OpenSealed sees as its accepted commit, unless one is stored already.
func (l *Ledger) start(ctx context.Context, tip string) error {
	if l.key == nil || l.started.Load() {
		return nil
	}
	err := l.accepted.Start(ctx, tip)
	l.started.Store(err == nil)
	return err
}

// AcceptedCommit returns the commit up to which a ledger from OpenSealed trusts the records of other writers, or "".
func (l *Ledger) AcceptedCommit(ctx context.Context) (commit string, known bool, err error) {
	if l.key == nil {
		return "", false, nil
	}
	return l.accepted.Load(ctx)
}

// isSealed reports whether this writer made a commit. It never makes a merge.
func (l *Ledger) isSealed(ctx context.Context, c git.Commit) (bool, error) {
	if l.key == nil || len(c.Parents) > 1 {
		return false, nil
	}
	line, err := l.lastLine(ctx, c.SHA)
	under := func(key []byte) bool { return hmac.Equal([]byte(line), []byte(seal(key, c.Tree, c.Parent))) }
	return under(l.key) || slices.ContainsFunc(l.former, under), err
}

// HasSeal reports whether a commit has a seal, which may be forged or under an unknown key.
func (l *Ledger) HasSeal(ctx context.Context, commit string) (bool, error) {
	line, err := l.lastLine(ctx, commit)
	return strings.HasPrefix(line, sealPrefix), err
}

func (l *Ledger) lastLine(ctx context.Context, commit string) (string, error) {
	message, err := l.clone.Message(ctx, commit)
	lines := strings.Split(strings.TrimSpace(message), "\n")
	return lines[len(lines)-1], err
}

const sealPrefix = "Chant-Seal: "

// seal returns the last line of the message of a commit with a tree and a parent.
func seal(key []byte, tree, parent string) string {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("commit " + tree + " " + parent))
	return fmt.Sprintf("%s%x", sealPrefix, mac.Sum(nil))
}

func (l *Ledger) sealed(message, tree, parent string) string {
	if l.key == nil {
		return message
	}
	return strings.TrimRight(message, "\n") + "\n\n" + seal(l.key, tree, parent)
}

// Unsealed returns the commits after since and up to tip that lack the seal, oldest first. since may be "".
// If it is not among the first parents of tip, the first commit is returned with since as its parent.
func (l *Ledger) Unsealed(ctx context.Context, since, tip string) (unsealed []git.Commit, _ error) {
	line, err := l.clone.FirstParents(ctx, tip, git.Walk{Stop: since})
	if err != nil {
		return nil, err
	}
	parent := since
	for _, c := range slices.Backward(line) {
		c.Parent = parent
		sealed, err := l.isSealed(ctx, c)
		if err != nil {
			return nil, err
		}
		if !sealed {
			unsealed = append(unsealed, c)
		}
		parent = c.SHA
	}
	return unsealed, nil
}
