package tfscan

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"strings"
	"sync"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// Tree reads one checkout, which must not change, and caches what roots share. It follows
// no link out of the checkout and is safe for concurrent use.
type Tree struct {
	fsys  fs.FS
	files map[string][]byte // see Known
	cache *Cache

	mu       sync.Mutex
	err      error // the first failed read; every later result is invalid
	dirs     map[string]map[string]fs.FileMode
	configs  map[string]*config
	mentions map[string][]mention
	subtrees map[string]*subtree
	common   map[string][]string // see commonNames
	hashes   map[string]string
	commands map[string]commandUse
	reads    map[read]bool // of the running scan, if it will be cached
	answers  map[read][sha256.Size]byte
	scans    map[string]*Root // by slot
	room     room
	second   *Tree
}

// NewTree returns a Tree of the checkout.
func NewTree(checkout fs.FS) *Tree {
	return &Tree{
		fsys: checkout, dirs: map[string]map[string]fs.FileMode{}, configs: map[string]*config{},
		mentions: map[string][]mention{}, hashes: map[string]string{}, commands: map[string]commandUse{},
		subtrees: map[string]*subtree{}, common: map[string][]string{},
	}
}

// Known is what the caller has already read of a checkout, so that a Tree need not read it again. Any part may be
// missing.
type Known struct {
	// Dirs has the type of each entry of a directory, and Files the content of a regular file, by
	// path without links.
	Dirs  map[string]map[string]fs.FileMode
	Files map[string][]byte
	Scans *Cache
}

// Tree is NewTree for a checkout of which k has a part.
func (k Known) Tree(checkout fs.FS) *Tree {
	t := NewTree(checkout)
	if k.Dirs != nil {
		t.dirs = maps.Clone(k.Dirs)
	}
	t.files, t.cache, t.answers = k.Files, k.Scans, map[read][sha256.Size]byte{}
	t.scans = map[string]*Root{}
	return t
}

// twin returns another Tree of the checkout, which can scan at the same time.
func (t *Tree) twin() *Tree {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.second == nil {
		t.second = Known{Dirs: t.dirs, Files: t.files, Scans: t.cache}.Tree(t.fsys)
	}
	return t.second
}

func (t *Tree) ok(err error) bool {
	t.err = cmp.Or(t.err, err)
	return err == nil
}

// list returns the type of each entry of dir, and nothing unless dir is a real directory.
func (t *Tree) list(dir string) map[string]fs.FileMode {
	t.note(readList, dir)
	return t.entries(dir)
}

func (t *Tree) entries(dir string) map[string]fs.FileMode {
	if entries, cached := t.dirs[dir]; cached {
		return entries
	}
	if mode, _ := t.typeOf(dir); !mode.IsDir() {
		return nil
	}
	found, err := fs.ReadDir(t.fsys, dir)
	t.ok(err)
	entries := make(map[string]fs.FileMode, len(found))
	for _, e := range found {
		if fs.ValidPath(e.Name()) {
			entries[e.Name()] = e.Type()
		}
	}
	t.dirs[dir] = entries
	return entries
}

// names lists the files and links of a directory.
func (t *Tree) names(dir string) []string {
	entries := t.list(dir)
	var names []string
	for name, mode := range entries {
		if !mode.IsDir() {
			names = append(names, name)
		}
	}
	return names
}

// stat returns the type of a path without following links.
func (t *Tree) stat(name string) (mode fs.FileMode, exists bool) {
	t.note(readType, name)
	return t.typeOf(name)
}

func (t *Tree) typeOf(name string) (mode fs.FileMode, exists bool) {
	if name == "." {
		return fs.ModeDir, true
	}
	dir, base := ".", name
	if before, after, found := strings.CutLast(name, "/"); found {
		dir, base = before, after
		if dir == "." {
			return 0, false
		}
	}
	entries, listed := t.dirs[dir] // a cached listing has only valid names
	if !listed && fs.ValidPath(name) {
		entries = t.entries(dir)
	}
	mode, exists = entries[base]
	return mode, exists
}

// link returns the target of a link, and "" for anything else.
func (t *Tree) link(name string) string {
	t.note(readLink, name)
	if mode, _ := t.typeOf(name); mode&fs.ModeSymlink == 0 {
		return ""
	}
	to, err := fs.ReadLink(t.fsys, name)
	t.ok(err)
	return to
}

// maxLinks is the number of links after which Linux gives up on a path.
const maxLinks = 40

// resolve returns name without links, and the links on the way. The result need not
// exist. It is empty if name leaves the checkout.
func (t *Tree) resolve(name string) (target string, links []string) {
	target = "."
	for rest := strings.Split(name, "/"); len(rest) > 0; {
		next := path.Join(target, rest[0])
		rest = rest[1:]
		if !fs.ValidPath(next) {
			return "", links
		}
		if mode, _ := t.stat(next); mode&fs.ModeSymlink == 0 {
			target = next
			continue
		}
		links = append(links, next)
		to := t.link(next)
		if to == "" || path.IsAbs(to) || len(links) > maxLinks {
			return "", links
		}
		rest = append(strings.Split(to, "/"), rest...)
	}
	return target, links
}

func (t *Tree) exists(name string) bool {
	target, links := t.resolve(name)
	_, found := t.stat(target)
	return found || len(links) > 0
}

// maxSearched is how many bytes of a file are searched for the names of other files.
const maxSearched = 64 << 20

// text returns the content of a text file, and nil for anything else.
func (t *Tree) text(name string) []byte {
	t.note(readText, name)
	if data, known := t.files[name]; known && bytes.IndexByte(data, 0) < 0 {
		return data
	}
	target, _ := t.resolve(name)
	if mode, found := t.stat(target); !found || !mode.IsRegular() {
		return nil
	}
	f, err := t.fsys.Open(target)
	if !t.ok(err) {
		return nil
	}
	defer f.Close()
	r := bufio.NewReader(f)
	if head, _ := r.Peek(r.Size()); bytes.IndexByte(head, 0) >= 0 && !tffiles.IsConfig(name) {
		return nil
	}
	data, err := io.ReadAll(io.LimitReader(r, maxSearched))
	t.ok(err)
	return data
}

// hash identifies a link by its target, and a file by its content and executable bit.
func (t *Tree) hash(name string) (string, error) {
	if sum, cached := t.hashes[name]; cached {
		return sum, nil
	}
	if mode, _ := t.stat(name); mode&fs.ModeSymlink != 0 {
		to, err := fs.ReadLink(t.fsys, name)
		return "link " + to, err
	}
	f, err := t.fsys.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", err
	}
	t.hashes[name] = fmt.Sprintf("%03o %x", uint32(info.Mode()&0o100), h.Sum(nil))
	return t.hashes[name], nil
}
