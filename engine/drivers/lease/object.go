package lease

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/engine/drivers/git"
)

const recordFile = "lease.json"

// store writes a record as a commit without parents. A forge may refuse a ref to any other object.
func (l *Leases) store(ctx context.Context, r Record, who git.Person) (string, error) {
	data, err := r.encode()
	if err != nil {
		return "", err
	}
	tree, err := l.clone.WriteTree(ctx, "", map[string][]byte{recordFile: data})
	if err != nil {
		return "", err
	}
	by := git.Signature{Person: who, At: l.clock.Wall()}
	return l.clone.WriteCommit(git.CommitSpec{Tree: tree, Author: by, Committer: by, Message: "Hold a lease"})
}

// load returns the text of a record. It is empty for a commit that has none.
func (l *Leases) load(ctx context.Context, oid string) ([]byte, error) {
	data, _, err := l.clone.ReadFile(ctx, oid, recordFile)
	if errors.Is(err, git.ErrUnknownRevision) { // earlier releases store the record as a blob
		return l.clone.ReadBlob(ctx, oid)
	}
	return data, err
}
