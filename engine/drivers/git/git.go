// Package git reads and writes a repository's commits, trees, tags and refs. It changes a remote's ref only if
// that has the expected value. It never runs a repository's hooks, filters or merge drivers, and does not
// interpret its files.
package git

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"
)

// ErrUnknownRevision says that a revision, branch or object is not in the
// repository.
var ErrUnknownRevision = errors.New("unknown revision")

// ErrUnreachable means that the remote did not answer, or refused the credentials.
var ErrUnreachable = errors.New("remote is unreachable")

// ErrStaleLock means that a git .lock file is in the way. Chant's own writers do not cause it, so the process
// that made the file may be gone.
var ErrStaleLock = errors.New("a git lock file is in the way")

// ErrRefMoved says that a ref no longer held the value it was to be moved
// from; nothing was changed.
var ErrRefMoved = errors.New("ref was moved by another writer")

// ErrTagExists says that a tag of that name is already there. Tags never move.
var ErrTagExists = errors.New("tag already exists")

// Rejected is a push the remote refused. The remote is unchanged.
//
//nolint:errname // an outcome that callers branch on, named as one
type Rejected struct {
	Ref string
	// Reason is the message of the remote or of git.
	Reason string
	// Stale says that the remote ref was not what the lease expected: fetch,
	// decide again, and try again. Otherwise the remote forbids the push.
	Stale bool
	// Remote holds the remote's own messages, one per line, without credentials.
	Remote string
}

func (r *Rejected) Error() string {
	text := fmt.Sprintf("push of %s was rejected: %s", r.Ref, r.Reason)
	if r.Remote != "" {
		text += "; remote: " + strings.ReplaceAll(r.Remote, "\n", " ")
	}
	return text
}

// Auth gives the credentials of a remote. The zero value has none.
type Auth struct {
	// Header returns one HTTP header, "Authorization: Basic ...". It is asked
	// before each command that talks to the remote and may return "".
	Header func(ctx context.Context) (string, error)
	// Refused is called when the remote refuses the header. If it reports that there is a new one,
	// the command is repeated. It may be nil.
	Refused func() bool
	// Allowed returns the source of a submodule or LFS address that may be fetched with
	// credentials. Other addresses, and all of them if it is nil, are fetched anonymously.
	Allowed func(ctx context.Context, address *url.URL) (Source, bool, error)
	// Account returns the name and address of the account that pushes. It may be nil.
	Account func(ctx context.Context) (Person, error)
}

// Person is an author, committer, tagger or co-author as the commit spells it.
type Person struct{ Name, Email string }

// Commit is one commit. Its time is as its committer stated it, and is not verified.
type Commit struct {
	SHA           string
	Parent        string   // first parent, "" for a root
	Parents       []string // all of them
	Tree          string
	CommitterTime time.Time
	CoAuthors     []Person // every Co-authored-by line of the message
}

// TreeEntry is one entry of a tree.
type TreeEntry struct {
	Mode string // six octal digits as ls-tree prints them
	Type string // blob, tree or commit (a submodule)
	OID  string
	Path string // from the root of the tree
}

// TagRef is one ci tag.
type TagRef struct {
	Name      string // without refs/tags/
	Object    string // what the ref points at
	Commit    string // what it peels to; "" when that is no commit
	Annotated bool
	Message   string    // annotation, "" for a lightweight tag
	At        time.Time // the tagger's time, zero for a lightweight tag
}
