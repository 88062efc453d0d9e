package git

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// A new clone is made beside the broken one, which is then kept until the next repair.
const (
	nextSuffix   = ".next"
	brokenSuffix = ".broken"
)

// repair clones again if the clone is broken. If that fails, the next fetch reports it.
func (c *Clone) repair(ctx context.Context) {
	if !c.cmd.cache || !c.cmd.health.due(time.Now()) {
		return
	}
	_ = c.fetcher.queue.do(ctx, "clone again", func(ctx context.Context) error {
		if !c.cmd.health.due(time.Now()) { // another caller came first
			return nil
		}
		err := cloneAgain(ctx, c.cmd.dir, c.cmd.auth, c.cmd.remoteURL())
		c.Close()
		c.http.listed.forget()
		if ctx.Err() == nil {
			c.cmd.health.cloned(time.Now(), err)
		}
		return err
	})
}

// cloneAgain replaces the repository with a new one that has the remote's branches and ci tags, and the refs
// that only this one has. Worktrees are copies, so running steps lose nothing.
func cloneAgain(ctx context.Context, dir string, auth Auth, remoteURL string) error {
	next, broken := dir+nextSuffix, dir+brokenSuffix
	err := makeNext(ctx, dir, next, auth, remoteURL)
	if err == nil {
		err = RemoveWorktree(broken)
	}
	if err == nil {
		err = os.Rename(dir, broken)
	}
	if err != nil {
		return fmt.Errorf("the clone %s is broken, and cloning again failed: %w", dir, errors.Join(err, os.RemoveAll(next)))
	}
	return os.Rename(next, dir)
}

// finishCloning puts a new clone in place, if a crash came between the two renames of cloneAgain.
func finishCloning(dir string) error {
	_, missing := os.Stat(dir)
	_, brokenErr := os.Stat(dir + brokenSuffix)
	if _, err := os.Stat(dir + nextSuffix); err == nil && brokenErr == nil && errors.Is(missing, fs.ErrNotExist) {
		return os.Rename(dir+nextSuffix, dir)
	}
	return nil
}

func makeNext(ctx context.Context, old, dir string, auth Auth, remoteURL string) error {
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	next, err := create(ctx, dir, auth)
	if err == nil {
		err = next.configure(ctx, remoteURL)
	}
	if err != nil {
		return err
	}
	defer next.Close()
	if err := next.fetcher.fetch(ctx, []string{originRefspec, ciTagRefspec}); err != nil {
		return err
	}
	own, err := ownRefs(old)
	if err != nil {
		return err
	}
	var moves []Move
	complete := true
	for ref, oid := range own {
		_, err := next.objects.cat.info(ctx, oid)
		complete = complete && err == nil
		moves = append(moves, Move{Ref: ref, New: oid})
	}
	if complete {
		return next.MoveRefs(ctx, moves...)
	}
	if err := next.refs.rescue(ctx, old, moves); err != nil {
		return fmt.Errorf("it has ledger commits that the remote lacks, and they cannot be read; check that nobody has reset the ledger, then stop the server and move the clone away: %w", err)
	}
	return nil
}

// rescue sets refs whose objects are only in the repository from, and copies those objects.
func (rs *refStore) rescue(ctx context.Context, from string, moves []Move) error {
	alternates := filepath.Join(rs.repo.objectDir, "info", "alternates")
	if err := os.WriteFile(alternates, []byte(filepath.Join(from, "objects")+"\n"), 0o600); err != nil {
		return err
	}
	if err := rs.move(ctx, moves...); err != nil {
		return err
	}
	if _, err := rs.cmd.git(ctx, "repack", "-a", "-d", "--quiet"); err != nil {
		return err
	}
	return os.Remove(alternates)
}

// isOwnRef reports whether a fetch cannot restore a ref. Such a ref has unpushed commits, or records the last
// trusted tip of the ledger.
func isOwnRef(ref string) bool {
	return strings.HasPrefix(ref, "refs/heads/") || strings.HasPrefix(ref, "refs/chant/ledger-")
}

// ownRefs reads the refs that isOwnRef accepts. It reads the files itself, because git may refuse a damaged
// repository.
func ownRefs(dir string) (map[string]string, error) {
	refs, files := map[string]string{}, os.DirFS(dir)
	add := func(ref, oid string) {
		if isOwnRef(ref) && validRef(ref) && IsCommitID(oid) {
			refs[ref] = oid
		}
	}
	packed, err := fs.ReadFile(files, "packed-refs")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for line := range strings.Lines(string(packed)) {
		oid, ref, _ := strings.Cut(strings.TrimSpace(line), " ")
		add(ref, oid)
	}
	err = fs.WalkDir(files, "refs", func(ref string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && isOwnRef(ref) {
			var oid []byte
			oid, err = fs.ReadFile(files, ref)
			add(ref, strings.TrimSpace(string(oid)))
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	return refs, err
}
