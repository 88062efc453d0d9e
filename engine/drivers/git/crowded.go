package git

import (
	"compress/zlib"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// git fetch parses the object of every local ref, even if it brings nothing, and git push that of every
// ref that the remote lists. With a tag for each merge, that soon costs more than the rest of a run.

// manyRefs is roughly the number of refs from which it pays to keep git from parsing them all.
const manyRefs = 256

// hasManyRefs reports whether the clone has at least about manyRefs refs.
func (r *repository) hasManyRefs() bool {
	const packedBytes = 128 // of an annotated tag
	if info, err := os.Stat(filepath.Join(r.gitDir(), "packed-refs")); err == nil && info.Size() >= manyRefs*packedBytes {
		return true
	}
	return r.manyLooseTags()
}

func (r *repository) manyLooseTags() bool {
	dir, err := os.Open(filepath.Join(r.gitDir(), "refs", "tags", "ci", "green"))
	if err != nil {
		return false
	}
	defer func() { _ = dir.Close() }()
	names, _ := dir.Readdirnames(manyRefs)
	return len(names) == manyRefs
}

// outdated returns the refspecs whose local refs differ from the remote's. If it cannot tell, it returns all.
func (f *fetcher) outdated(ctx context.Context, refspecs []string) ([]string, error) {
	var kinds []string // unlike a ref pattern, these flags limit what the remote sends
	for _, spec := range refspecs {
		switch {
		case strings.HasPrefix(spec, "+refs/heads/"):
			kinds = append(kinds, "--heads")
		case strings.HasPrefix(spec, "+refs/tags/"):
			kinds = append(kinds, "--tags")
		case !strings.HasPrefix(spec, "+refs/"):
			return refspecs, nil
		}
	}
	if len(kinds) == 0 {
		return refspecs, nil
	}
	if len(kinds) < len(refspecs) { // ls-remote has no flag for other refs, such as leases
		kinds = nil
	}
	res, err := f.cmd.run(ctx, call{remote: true, large: true, args: slices.Concat([]string{"ls-remote", "--quiet", "--refs"}, kinds, []string{"--", f.cmd.remote})})
	if err == nil {
		err = failure("git ls-remote", res)
	}
	if errors.Is(err, ErrUnreachable) {
		return nil, fmt.Errorf("fetching %s: %w", strings.Join(refspecs, " "), err)
	}
	if err != nil {
		return refspecs, nil //nolint:nilerr // the fetch reports it
	}
	lines := string(res.Stdout)
	return slices.DeleteFunc(slices.Clone(refspecs), func(spec string) bool { return f.refs.holds(ctx, spec, lines) }), nil
}

// packer collects the objects that one push must send.
type packer struct {
	repo    *repository
	objects *objectStore
}

// outbox is a temporary object directory with only what one push needs, so that git skips all other refs.
type outbox struct {
	packer packer
	dir    string
}

// openOutbox creates an outbox, and returns its directory, which the caller must remove. It supports a deletion,
// a root commit and a child of the remote's commit. For other pushes, or in a clone with few refs, it returns
// "".
func (p packer) openOutbox(ctx context.Context, sha, expected string) string {
	if !p.repo.hasManyRefs() || p.repo.grafted() || hasSetting(p.repo.config, "remote.", ".promisor") || hasSetting(p.repo.config, "extensions.partialclone", "") {
		return ""
	}
	dir, err := os.MkdirTemp("", "chant-push-")
	if err != nil {
		return ""
	}
	if sha != "" && (outbox{p, dir}).addCommit(ctx, sha, expected) != nil {
		_ = os.RemoveAll(dir)
		return ""
	}
	return dir
}

var errNotOneCommit = errors.New("the push is not of one commit")

// addition is an object that a commit adds. old is the version that it replaces, or "".
type addition struct {
	id, old string
	isTree  bool
}

// additions lists the objects of a commit without parents, or those that a child of expected adds. The commit is first.
func (p packer) additions(ctx context.Context, sha, expected string) ([]addition, error) {
	commit, ok := p.objects.readCommit(ctx, sha)
	otherParent := commit.Parent != "" && commit.Parent != expected
	if !ok || !IsCommitID(sha) || len(commit.Parents) > 1 || otherParent {
		return nil, errNotOneCommit
	}
	var parent Commit
	if commit.Parent != "" {
		if parent, ok = p.objects.readCommit(ctx, commit.Parent); !ok {
			return nil, errNotOneCommit
		}
	}
	return p.addTree(ctx, []addition{{id: sha, old: commit.Parent}}, commit.Tree, parent.Tree)
}

// addTree appends a tree and the objects in it that its old version lacks.
func (p packer) addTree(ctx context.Context, added []addition, id, oldID string) ([]addition, error) {
	now, nowErr := p.objects.readTree(ctx, id)
	old, oldErr := p.objects.readTree(ctx, oldID)
	err := errors.Join(nowErr, oldErr)
	added = append(added, addition{id: id, old: oldID, isTree: true})
	for i, j := 0, 0; err == nil && i < len(now.starts); i++ {
		for now.against(i, old, j) > 0 {
			j++
		}
		var before string
		if now.against(i, old, j) == 0 {
			if slices.Equal(now.line(i), old.line(j)) {
				continue
			}
			before = old.entry(j).oid
		}
		if e := now.entry(i); e.isTree() {
			added, err = p.addTree(ctx, added, e.oid, before)
		} else {
			added = append(added, addition{id: e.oid, old: before})
		}
	}
	return added, err
}

// objectOf reads an object. A tree is usually in the cache.
func (s *objectStore) objectOf(ctx context.Context, id string, isTree bool) (object, error) {
	if !isTree {
		return s.cat.contents(ctx, id)
	}
	t, err := s.readTree(ctx, id)
	if err != nil {
		return object{}, err
	}
	return object{oid: id, kind: "tree", data: t.raw}, nil
}

// addCommit copies the objects that a commit adds. It also copies their old versions, which tell git what not to
// send.
func (o outbox) addCommit(ctx context.Context, sha, expected string) error {
	added, err := o.packer.additions(ctx, sha, expected)
	if err != nil {
		return err
	}
	for _, a := range added {
		if err := errors.Join(o.copy(ctx, a.id, a.isTree), o.copy(ctx, a.old, a.isTree)); err != nil {
			return err
		}
	}
	return o.endHistoryAt(added[0].old)
}

// boundaryFile lists, like the shallow file of a clone, the commit whose parents an outbox lacks.
const boundaryFile = "boundary"

func shallowAt(outbox string) string {
	return "GIT_SHALLOW_FILE=" + filepath.Join(outbox, boundaryFile)
}

// endHistoryAt marks a commit as having no parents. Newer versions of git fail if they find an ancestor missing.
func (o outbox) endHistoryAt(id string) error {
	if id == "" {
		return nil
	}
	return os.WriteFile(filepath.Join(o.dir, boundaryFile), []byte(id+"\n"), 0o600)
}

func (o outbox) copy(ctx context.Context, id string, isTree bool) error {
	if id == "" {
		return nil
	}
	object, err := o.packer.objects.objectOf(ctx, id, isTree)
	if err != nil {
		return err
	}
	return o.write(id, object.kind, object.data)
}

func (o outbox) write(id, kind string, data []byte) error {
	path := filepath.Join(o.dir, id[:2], id[2:])
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if os.Link(o.packer.objects.loosePath(id), path) == nil {
		return nil
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, os.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(deflate(f, zlib.NoCompression, kind, data), f.Close())
}
