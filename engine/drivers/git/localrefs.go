package git

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sort"
	"strings"
)

// namedRef is a ref and its object.
type namedRef struct{ name, oid string }

func byName(a, b namedRef) int { return strings.Compare(a.name, b.name) }

// localRefs returns the refs whose names start with prefix, as they are now, sorted by name.
func (rs *refStore) localRefs(ctx context.Context, prefix string) ([]namedRef, error) {
	return rs.localRefsWhere(ctx, prefix, func(string) bool { return true })
}

// localRefsWhere is localRefs for only the refs that want accepts.
func (rs *refStore) localRefsWhere(ctx context.Context, prefix string, want func(ref string) bool) ([]namedRef, error) {
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	loose := map[string]string{}
	// Packing moves refs from files into packed-refs, so this order misses none.
	if rs.hasRefFiles() && rs.looseRefs(path.Dir(prefix), prefix, want, loose) {
		if packed, ok := rs.packedRefs(prefix); ok {
			return overlaid(slices.DeleteFunc(slices.Clone(packed), func(ref namedRef) bool { return !want(ref.name) }), loose), nil
		}
	}
	var refs []namedRef
	out, err := rs.cmd.git(ctx, "for-each-ref", "--format=%(objectname) %(refname)", prefix+"*", prefix+"*/**")
	for line := range strings.Lines(string(out)) {
		if oid, ref, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " "); want(ref) {
			refs = append(refs, namedRef{ref, oid})
		}
	}
	return refs, err
}

func (rs *refStore) hasRefFiles() bool {
	return isRepository(rs.repo.gitDir()) && !hasSetting(rs.repo.config, "extensions.refstorage", "")
}

// namedRefs returns the objects of those refs that are here. The cost does not depend on the number of others.
func (rs *refStore) namedRefs(ctx context.Context, refs []string) (map[string]string, error) {
	wanted := make(map[string]bool, len(refs))
	for _, ref := range refs {
		wanted[ref] = true
	}
	want := func(ref string) bool { return wanted[ref] }
	objects := map[string]string{}
	if rs.hasRefFiles() && rs.readNamed(refs, want, objects) {
		return objects, context.Cause(ctx)
	}
	found, err := rs.localRefsWhere(ctx, "refs/", want)
	clear(objects)
	for _, ref := range found {
		objects[ref.name] = ref.oid
	}
	return objects, err
}

// readNamed adds some refs from the files. It reports false if git must read them.
func (rs *refStore) readNamed(refs []string, want func(string) bool, objects map[string]string) bool {
	dirs := map[string]bool{}
	for _, ref := range refs {
		dirs[path.Dir(ref)] = true
	}
	for dir := range dirs {
		if !rs.looseRefs(dir, dir+"/", want, objects) {
			return false
		}
	}
	packed, ok := rs.packedRefs("")
	for _, ref := range refs {
		if i, found := slices.BinarySearchFunc(packed, namedRef{name: ref}, byName); found && objects[ref] == "" {
			objects[ref] = packed[i].oid
		}
	}
	return ok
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
func (rs *refStore) looseRefs(dir, prefix string, want func(string) bool, refs map[string]string) bool {
	entries, err := os.ReadDir(filepath.Join(rs.repo.gitDir(), dir))
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	for _, e := range entries {
		ref := dir + "/" + e.Name()
		switch {
		case !strings.HasPrefix(ref, prefix):
		case e.IsDir():
			if !rs.looseRefs(ref, prefix, want, refs) {
				return false
			}
		case want(ref) && validRef(ref): // validRef also skips lock files
			data, err := os.ReadFile(filepath.Join(rs.repo.gitDir(), ref))
			oid := strings.TrimSuffix(string(data), "\n")
			if err != nil || !e.Type().IsRegular() || !IsCommitID(oid) || oid == rs.repo.hash.none() {
				return false
			}
			refs[ref] = oid
		}
	}
	return true
}

// packedFile is one version of packed-refs. Git replaces the file to change it.
type packedFile struct {
	info  fs.FileInfo
	refs  []namedRef // sorted
	valid bool
}

func (p *packedFile) is(info fs.FileInfo) bool {
	return p != nil && os.SameFile(p.info, info) && p.info.Size() == info.Size() && p.info.ModTime().Equal(info.ModTime())
}

// packedRefs returns the packed refs with a prefix, sorted. They are shared, so they must not be changed. It
// reports false if git must read them.
func (rs *refStore) packedRefs(prefix string) (refs []namedRef, ok bool) {
	file, err := os.Open(filepath.Join(rs.repo.gitDir(), "packed-refs"))
	if err != nil {
		return nil, errors.Is(err, fs.ErrNotExist)
	}
	defer func() { _ = file.Close() }()
	info, err := file.Stat()
	if err != nil {
		return nil, false
	}
	packed := rs.packed.Load()
	if !packed.is(info) {
		var text strings.Builder
		text.Grow(int(info.Size()))
		if _, err := io.Copy(&text, file); err != nil {
			return nil, false
		}
		packed = parsePacked(info, text.String())
		rs.packed.Store(packed)
	}
	first, _ := slices.BinarySearchFunc(packed.refs, namedRef{name: prefix}, byName)
	refs = packed.refs[first:]
	return refs[:sort.Search(len(refs), func(i int) bool { return !strings.HasPrefix(refs[i].name, prefix) })], packed.valid
}

func parsePacked(info fs.FileInfo, text string) *packedFile {
	var refs []namedRef
	for line := range strings.Lines(text) {
		line, whole := strings.CutSuffix(line, "\n")
		if whole && (strings.HasPrefix(line, "#") || strings.HasPrefix(line, "^")) {
			continue
		}
		oid, ref, _ := strings.Cut(line, " ")
		if !whole || !IsCommitID(oid) || !validRef(ref) {
			return &packedFile{info: info}
		}
		refs = append(refs, namedRef{ref, oid})
	}
	slices.SortStableFunc(refs, byName)
	return &packedFile{info: info, refs: slices.CompactFunc(refs, func(a, b namedRef) bool { return a.name == b.name }), valid: true}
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
	if !strings.Contains(ref, ".") { // the common case, and faster
		return true
	}
	return !hasAny(ref, "/.", "..", ".lock/") && !strings.HasSuffix(ref, ".") && !strings.HasSuffix(ref, ".lock")
}

// notInRef is a table, because every listing checks thousands of tags.
var notInRef = func() (table [256]bool) {
	for b := range table {
		table[b] = b <= ' ' || b == 0x7f || strings.ContainsRune(`~^:?*[\`, rune(b))
	}
	return table
}()
