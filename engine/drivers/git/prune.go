package git

import (
	"context"
	"regexp"
	"strings"
)

const trackingPrefix = "refs/remotes/origin/"

var missingBranch = regexp.MustCompile(`couldn't find remote ref refs/heads/(\S+)`)

// isBlockedRef reports whether a ref could not be written because another has the name of its directory, or the reverse.
func isBlockedRef(stderr string) bool {
	return hasAny(stderr, "exists; cannot create", "Not a directory", "blocking reference", "refname conflict", "git remote prune")
}

// prune removes the tracking refs of the branches that the remote no longer has.
func (f *fetcher) prune(ctx context.Context) error {
	// Read the local refs before the remote's, so that a branch that is pushed meanwhile is never taken for a deleted
	// one.
	here, err := f.refs.localRefs(ctx, trackingPrefix)
	if err != nil {
		return err
	}
	there, err := f.cmd.listRemote(ctx, "refs/heads/*")
	if err != nil {
		return err
	}
	var gone []Move
	for _, ref := range here {
		if there["refs/heads/"+strings.TrimPrefix(ref.name, trackingPrefix)] == "" {
			gone = append(gone, Move{Ref: ref.name, Old: ref.oid})
		}
	}
	return f.refs.move(ctx, gone...)
}

// forgetMissing removes the tracking ref of the branch that a fetch did not find.
func (f *fetcher) forgetMissing(ctx context.Context, stderr string) {
	found := missingBranch.FindStringSubmatch(stderr)
	if found == nil {
		return
	}
	if oid, err := f.refs.read(ctx, trackingPrefix+found[1]); err == nil {
		_ = f.refs.move(ctx, Move{Ref: trackingPrefix + found[1], Old: oid}) // after a failure, a later prune removes the ref
	}
}
