package forges

import (
	"context"

	"github.com/chant-bot/chant/engine"
)

// FileLister lists files without a clone.
type FileLister interface {
	// TopFiles returns the names in a commit's top directory. An empty sha means the tip of the default branch.
	// An empty repository has no names, or is ErrNotFound.
	TopFiles(ctx context.Context, repo engine.Repo, sha string) ([]string, error)
}
