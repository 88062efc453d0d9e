package git

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// localRefs returns the object of each ref whose name starts with prefix, as it is now.
func (c *Clone) localRefs(ctx context.Context, prefix string) (map[string]string, error) {
	return c.localRefsWhere(ctx, prefix, func(string) bool { return true })
}

// localRefsWhere is localRefs for only the refs that want accepts.
func (c *Clone) localRefsWhere(ctx context.Context, prefix string, want func(ref string) bool) (map[string]string, error) {
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	refs := map[string]string{}
	// Packing moves refs from files into packed-refs, so this order misses none.
	if isRepository(c.gitDir()) && !hasSetting(c.config, "extensions.refstorage", "") && c.looseRefs(path.Dir(prefix), prefix, want, refs) && c.packedRefs(prefix, want, refs) {
		return refs, nil
	}
	clear(refs)
	out, err := c.git(ctx, "for-each-ref", "--format=%(objectname) %(refname)", prefix+"*", prefix+"*/**")
	for line := range strings.Lines(string(out)) {
		if oid, ref, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " "); want(ref) {
			refs[ref] = oid
		}
	}
	return refs, err
}

// looseRefs adds the refs that have a file below dir. It reports false if git must read one,
// such as a symbolic ref.
func (c *Clone) looseRefs(dir, prefix string, want func(string) bool, refs map[string]string) bool {
	entries, err := os.ReadDir(filepath.Join(c.gitDir(), dir))
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	for _, e := range entries {
		ref := dir + "/" + e.Name()
		switch {
		case !strings.HasPrefix(ref, prefix):
		case e.IsDir():
			if !c.looseRefs(ref, prefix, want, refs) {
				return false
			}
		case want(ref) && validRef(ref): // a lock file is not
			data, err := os.ReadFile(filepath.Join(c.gitDir(), ref))
			oid := strings.TrimSuffix(string(data), "\n")
			if err != nil || !e.Type().IsRegular() || !IsCommitID(oid) || oid == c.hash.none() {
				return false
			}
			refs[ref] = oid
		}
	}
	return true
}

// packedRefs adds the packed refs that have no file.
func (c *Clone) packedRefs(prefix string, want func(string) bool, refs map[string]string) bool {
	data, err := os.ReadFile(filepath.Join(c.gitDir(), "packed-refs"))
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	wanted := []byte(prefix)
	for line := range bytes.Lines(data) {
		oid, name, _ := bytes.Cut(line, []byte(" "))
		if !bytes.HasPrefix(name, wanted) {
			continue
		}
		ref, whole := strings.CutSuffix(string(name), "\n")
		if whole && !want(ref) {
			continue
		}
		if !whole || !IsCommitID(string(oid)) || !validRef(ref) {
			return false
		}
		if refs[ref] == "" {
			refs[ref] = string(oid)
		}
	}
	return true
}

// validRef applies the rules of git-check-ref-format(1) to a name below refs/.
func validRef(ref string) bool {
	for i := range len(ref) {
		if notInRef[ref[i]] {
			return false
		}
	}
	return !hasAny(ref, "//", "/.", "..", "@{", ".lock/") && !strings.HasSuffix(ref, ".") && !strings.HasSuffix(ref, "/") && !strings.HasSuffix(ref, ".lock")
}

// notInRef is a table, because every listing checks thousands of tags.
var notInRef = func() (table [256]bool) {
	for b := range table {
		table[b] = b <= ' ' || b == 0x7f || strings.ContainsRune(`~^:?*[\`, rune(b))
	}
	return table
}()
