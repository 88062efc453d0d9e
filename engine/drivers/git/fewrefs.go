package git

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// git push matches its refspec against every local ref three times, even if the refspec names an object.

// withoutPackedRefs makes an outbox a git directory that shares everything with the clone but its packed refs, and
// returns the variables that select it. It returns none if git could then act differently.
//
// The push still moves the clone's tracking ref, because a loose ref replaces a packed one.
func (r *repository) withoutPackedRefs(outbox string, moves []Move) []string {
	// From an outbox, git could not delete a packed tracking ref. Leases, in refs/chant, have no tracking refs.
	deletesTracked := slices.ContainsFunc(moves, func(m Move) bool { return m.New == "" && !strings.HasPrefix(m.Ref, "refs/chant/") })
	// Conditional includes and some extensions depend on the git directory. A relative remote URL depends on the top of
	// the checkout.
	if deletesTracked || !r.atTop || hasSetting(r.config, "includeif.", "") || hasSetting(r.config, "extensions.", "") {
		return nil
	}
	return r.shareLooseRefs(outbox)
}

func (r *repository) shareLooseRefs(dir string) []string {
	share := func(name string) error {
		return os.Symlink(filepath.Join(r.gitDir(), name), filepath.Join(dir, name))
	}
	err := errors.Join(share("refs"), os.WriteFile(filepath.Join(dir, "HEAD"), []byte("ref: refs/heads/chant/none\n"), 0o600))
	if _, missing := os.Stat(filepath.Join(r.gitDir(), "logs")); missing == nil {
		err = errors.Join(err, share("logs"))
	}
	if err != nil {
		return nil
	}
	return []string{"GIT_DIR=" + dir, "GIT_COMMON_DIR=" + r.gitDir()}
}

// fetchHidingTags runs a fetch that sees no packed refs except the tracking refs, which is faster in a clone
// with many tags. The fetch must not prune. It reports whether it succeeded.
func (f *fetcher) fetchHidingTags(ctx context.Context, fetch call) bool {
	if !f.cmd.cache || !f.repo.hasManyRefs() || hasSetting(f.repo.config, "extensions.", "") {
		return false
	}
	tracking, ok := f.refs.packedRefs(trackingPrefix)
	dir, err := os.MkdirTemp("", "chant-fetch-")
	if err != nil {
		return false
	}
	defer os.RemoveAll(dir)
	var packed strings.Builder
	for _, ref := range tracking {
		packed.WriteString(ref.oid + " " + ref.name + "\n")
	}
	fetch.env = f.repo.shareLooseRefs(dir)
	if !ok || fetch.env == nil || os.WriteFile(filepath.Join(dir, "packed-refs"), []byte(packed.String()), 0o600) != nil {
		return false
	}
	res, err := f.cmd.run(ctx, fetch)
	return err == nil && res.ExitCode == 0
}

// packTags packs the refs of an owned clone that has many loose tags, because only packed refs can be hidden
// from git.
func (f *fetcher) packTags(ctx context.Context) {
	if !f.cmd.cache || !f.repo.manyLooseTags() {
		return
	}
	f.cmd.health.packing.Add(1)
	defer f.cmd.health.packing.Add(-1)
	_, _ = f.cmd.git(ctx, "pack-refs", "--all") // a failure only costs time
}
