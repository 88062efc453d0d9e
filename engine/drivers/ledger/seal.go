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

// OpenSealed is Open for a writer that has to recognise its own commits. It ends each message with a seal under key.
func OpenSealed(clone *git.Clone, now func() time.Time, key []byte) *Ledger {
	l := Open(clone, now)
	l.key = key
	return l
}

// seal returns the last line of the message of a commit with a tree and a parent.
func (l *Ledger) seal(tree, parent string) string {
	mac := hmac.New(sha256.New, l.key)
	mac.Write([]byte("commit " + tree + " " + parent))
	return fmt.Sprintf("Chant-Seal: %x", mac.Sum(nil))
}

func (l *Ledger) sealed(message, tree, parent string) string {
	if l.key == nil {
		return message
	}
	return strings.TrimRight(message, "\n") + "\n\n" + l.seal(tree, parent)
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
		message, err := l.clone.Message(ctx, c.SHA)
		if err != nil {
			return nil, err
		}
		lines := strings.Split(strings.TrimSpace(message), "\n")
		if l.key == nil || !hmac.Equal([]byte(lines[len(lines)-1]), []byte(l.seal(c.Tree, parent))) {
			c.Parent = parent
			unsealed = append(unsealed, c)
		}
		parent = c.SHA
	}
	return unsealed, nil
}
