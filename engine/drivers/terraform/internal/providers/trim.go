package providers

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// useLock is a lock file. A run holds it shared from choosing packages until it has claimed them, and a removal holds
	// it exclusively.
	useLock = ".use"
	// trimmedFile, at the top, has the limit that the caches were last found to be within.
	trimmedFile = ".trimmed"
)

func (c Cache) lock(how int) (release func(), err error) {
	f, err := os.OpenFile(filepath.Join(c.Dir, useLock), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	for err = syscall.EINTR; errors.Is(err, syscall.EINTR); {
		err = syscall.Flock(int(f.Fd()), how)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return func() { _ = f.Close() }, nil
}

// Hold keeps Trim from removing any package of the cache until release is called.
func (c Cache) Hold() (release func(), err error) { return c.lock(syscall.LOCK_SH) }

// Claim marks a package as just used, and keeps it for as long as a run's directory exists. That
// directory outlives chant's process, with the saved plan and the supervised apply.
func (c Cache) Claim(p Package, runDir string) error {
	runDir, err := filepath.Abs(runDir)
	if err != nil {
		return err
	}
	dir, now := c.claims(key(p.Hash)), time.Now()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if all, _ := os.ReadDir(dir); len(all)%64 == 63 { // drop old claims here too, because Trim does so only above the limit
		claimed(dir)
	}
	file := filepath.Join(dir, key(runDir))
	if _, err := os.Stat(file); err != nil {
		if err := os.WriteFile(file, []byte(runDir), 0o600); err != nil {
			return err
		}
	}
	return os.Chtimes(c.record(p), now, now)
}

func (c Cache) claims(id string) string { return filepath.Join(c.Dir, "claims", id) }

// claimed deletes the claims of runs that have ended, and reports whether any is left.
func claimed(dir string) (inUse bool) {
	files, _ := os.ReadDir(dir)
	for _, f := range files {
		file := filepath.Join(dir, f.Name())
		runDir, _ := os.ReadFile(file)
		if _, err := os.Stat(string(runDir)); len(runDir) > 0 && errors.Is(err, fs.ErrNotExist) {
			_ = os.Remove(file)
		} else if len(runDir) > 0 {
			inUse = true
		}
	}
	return inUse
}

// grew records that the cache has grown, so that the next Trim measures the caches again.
func (c Cache) grew() {
	if c.Top != "" {
		_ = os.Remove(filepath.Join(c.Top, trimmedFile))
	}
}

// item is one package with its records and schemas.
type item struct {
	cache Cache
	id    string
	paths []string // records first, so that none names a missing package
	size  int64
	used  time.Time
}

// Trim removes the least recently used packages of all caches below Top until they are within a limit
// in bytes. It never waits. If it has to spare packages that are in use, the next call tries again.
func (c Cache) Trim(limit int64) error {
	if c.Top == "" || limit <= 0 {
		return nil
	}
	mark, within := filepath.Join(c.Top, trimmedFile), strconv.FormatInt(limit, 10)
	if last, _ := os.ReadFile(mark); string(last) == within {
		return nil
	}
	err := os.WriteFile(mark, []byte(within), 0o600) // first, so that adding a package meanwhile removes the mark
	items, excess, done := itemsBelow(c.Top), -limit, true
	for _, it := range items {
		excess += it.size
	}
	slices.SortFunc(items, func(a, b *item) int { return a.used.Compare(b.used) })
	for _, it := range items {
		if excess <= 0 {
			break
		}
		release, busy := it.cache.lock(syscall.LOCK_EX | syscall.LOCK_NB)
		if !claimed(it.cache.claims(it.id)) {
			excess -= it.size // count it even if it is in use, so that no newer package is removed instead
			for i := 0; i < len(it.paths) && busy == nil; i++ {
				err = errors.Join(err, os.RemoveAll(it.paths[i]))
			}
			done = done && busy == nil
		}
		if busy == nil {
			release()
		}
	}
	if excess > 0 || !done || err != nil {
		c.grew()
	}
	return err
}

// itemsBelow finds the caches in a directory, and in the directories of its repositories.
func itemsBelow(top string) (items []*item) {
	for _, pattern := range []string{"*/records", "*/*/records"} {
		found, _ := fs.Glob(os.DirFS(top), pattern) // the pattern is valid
		for _, records := range found {
			items = append(items, Cache{Dir: filepath.Join(top, filepath.Dir(records))}.items()...)
		}
	}
	return items
}

func (c Cache) items() []*item {
	items := map[string]*item{}
	add := func(id, path string) {
		if items[id] == nil {
			items[id] = &item{cache: c, id: id}
		}
		it := items[id]
		it.paths, it.size = append(it.paths, path), it.size+sizeOf(path)
		if info, err := os.Lstat(path); err == nil && strings.HasSuffix(path, ".json") && info.ModTime().After(it.used) {
			it.used = info.ModTime()
		}
	}
	records, _ := fs.Glob(os.DirFS(c.Dir), "records/*/*.json")
	for _, name := range records {
		if p, ok := read(filepath.Join(c.Dir, name)); ok {
			for _, path := range []string{filepath.Join(c.Dir, name), c.SchemaFile(p), c.SchemaFile(p) + ".lock"} {
				add(key(p.Hash), path)
			}
		}
	}
	packages, _ := os.ReadDir(filepath.Join(c.Dir, "packages"))
	for _, p := range packages { // a package without a record counts as the oldest
		add(p.Name(), filepath.Join(c.Dir, "packages", p.Name()))
	}
	for id, it := range items {
		it.paths = append(it.paths, c.claims(id))
	}
	return slices.Collect(maps.Values(items))
}

func sizeOf(path string) (size int64) {
	_ = filepath.Walk(path, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().IsRegular() {
			size += info.Size()
		}
		return nil
	})
	return size
}
