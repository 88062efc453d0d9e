package git

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// namedRef is a ref and its object.
type namedRef struct{ name, oid string }

func byName(a, b namedRef) int { return strings.Compare(a.name, b.name) }

// localRefs returns the refs whose names start with prefix, as they are now, sorted by name.
func (c *Clone) localRefs(ctx context.Context, prefix string) ([]namedRef, error) {
	return c.localRefsWhere(ctx, prefix, func(string) bool { return true })
}

// localRefsWhere is localRefs for only the refs that want accepts.
func (c *Clone) localRefsWhere(ctx context.Context, prefix string, want func(ref string) bool) ([]namedRef, error) {
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	loose := map[string]string{}
	// Packing moves refs from files into packed-refs, so this order misses none.
	if isRepository(c.gitDir()) && !hasSetting(c.config, "extensions.refstorage", "") && c.looseRefs(path.Dir(prefix), prefix, want, loose) {
		if packed, ok := c.packedRefs(prefix, want); ok {
			return overlaid(packed, loose), nil
		}
	}
	var refs []namedRef
	out, err := c.git(ctx, "for-each-ref", "--format=%(objectname) %(refname)", prefix+"*", prefix+"*/**")
	for line := range strings.Lines(string(out)) {
		if oid, ref, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " "); want(ref) {
			refs = append(refs, namedRef{ref, oid})
		}
	}
	return refs, err
}

// overlaid merges the loose refs into the sorted packed ones, which they replace.
func overlaid(packed []namedRef, loose map[string]string) []namedRef {
	if len(loose) == 0 {
		return packed
	}
	refs := make([]namedRef, 0, len(packed)+len(loose))
	for _, name := range slices.Sorted(maps.Keys(loose)) {
		ref := namedRef{name, loose[name]}
		i, replaces := slices.BinarySearchFunc(packed, ref, byName)
		refs = append(append(refs, packed[:i]...), ref)
		if replaces {
			i++
		}
		packed = packed[i:]
	}
	return append(refs, packed...)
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

// packedRefs returns the packed refs, sorted. It reports false if git must read them.
func (c *Clone) packedRefs(prefix string, want func(string) bool) (refs []namedRef, ok bool) {
	file, err := os.Open(filepath.Join(c.gitDir(), "packed-refs"))
	if err != nil {
		return nil, errors.Is(err, fs.ErrNotExist)
	}
	defer func() { _ = file.Close() }()
	wanted, lines := []byte(prefix), bufio.NewReaderSize(file, 64<<10)
	for {
		line, err := lines.ReadSlice('\n')
		if err != nil {
			slices.SortStableFunc(refs, byName)
			refs = slices.CompactFunc(refs, func(a, b namedRef) bool { return a.name == b.name })
			return refs, errors.Is(err, io.EOF) && len(line) == 0
		}
		if _, name, _ := bytes.Cut(line, []byte(" ")); !bytes.HasPrefix(name, wanted) {
			continue
		}
		oid, ref, _ := strings.Cut(string(line[:len(line)-1]), " ")
		if !want(ref) {
			continue
		}
		if !IsCommitID(oid) || !validRef(ref) {
			return nil, false
		}
		refs = append(refs, namedRef{ref, oid})
	}
}

// validRef applies the rules of git-check-ref-format(1) to a name below refs/.
func validRef(ref string) bool {
	for i := range len(ref) {
		if notInRef[ref[i]] {
			return false
		}
	}
	if strings.Contains(ref, "//") || strings.Contains(ref, "@{") || strings.HasSuffix(ref, "/") {
		return false
	}
	return !strings.Contains(ref, ".") || !hasAny(ref, "/.", "..", ".lock/") && !strings.HasSuffix(ref, ".") && !strings.HasSuffix(ref, ".lock")
}

// notInRef is a table, because every listing checks thousands of tags.
var notInRef = func() (table [256]bool) {
	for b := range table {
		table[b] = b <= ' ' || b == 0x7f || strings.ContainsRune(`~^:?*[\`, rune(b))
	}
	return table
}()
