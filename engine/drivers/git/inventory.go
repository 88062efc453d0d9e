package git

import (
	"encoding/hex"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// Bounds of the content that an inventory holds in memory, in bytes.
const (
	maxHeldFile = 256 << 10
	maxHeld     = 16 << 20
)

var errNotExported = errors.New("it has something that no export writes")

// inventory is what a directory holds, by path, with object ids computed from its bytes.
// The zero value is an empty directory.
type inventory map[string]*item

type item struct {
	entry

	entries []entry // of a directory, in git's order
	data    []byte  // of a small file
	size    int64
}

// inspection builds an inventory. It makes its own system calls, because package os needs twice as many for each
// file.
type inspection struct {
	hash  hashFormat
	dir   string
	fresh unix.Stat_t // the status of a new directory, which gives the expected owner and mode

	read, held atomic.Int64
}

// wideDir is the number of entries from which several processors read a directory.
const wideDir = 64

// directory adds the directory at, which is name in parent.
func (s *inspection) directory(found inventory, parent int, name, at string) (*item, error) {
	fd, stat, err := s.open(parent, name)
	if err != nil {
		return nil, err
	}
	f := os.NewFile(uintptr(fd), s.dir+"/"+at)
	defer func() { _ = f.Close() }()
	listed, err := f.ReadDir(-1)
	modeChanged := at != "" && stat.Mode != s.fresh.Mode
	if err != nil || modeChanged {
		return nil, errors.Join(err, errNotExported)
	}
	dir := &item{entry: entry{mode: modeTree}, entries: make([]entry, len(listed))}
	if err := s.entries(found, fd, at, listed, dir.entries); err != nil {
		return nil, err
	}
	slices.SortFunc(dir.entries, inTreeOrder)
	raw := make([]byte, 0, 64*len(dir.entries))
	for _, e := range dir.entries {
		raw = append(append(append(append(raw, e.mode...), ' '), e.name...), 0)
		raw, _ = hex.AppendDecode(raw, []byte(e.oid))
	}
	dir.oid = s.hash.id("tree", raw)
	return dir, nil
}

// entries fills out with what a directory lists. It reads the halves of a wide one at the same time.
func (s *inspection) entries(found inventory, fd int, at string, listed []fs.DirEntry, out []entry) error {
	read := func(found inventory, from, to int) error {
		for i, e := range listed[from:to] {
			p := join(at, e.Name())
			it, err := s.entry(found, fd, e, p)
			if err != nil {
				return err
			}
			it.name = e.Name()
			found[p], out[from+i] = it, it.entry
		}
		return nil
	}
	if len(listed) < wideDir {
		return read(found, 0, len(listed))
	}
	half, second, done := len(listed)/2, make(inventory, len(listed)), make(chan error)
	go func() { done <- read(second, half, len(listed)) }()
	err := errors.Join(read(found, 0, half), <-done)
	maps.Copy(found, second)
	return err
}

func (s *inspection) entry(found inventory, parent int, e fs.DirEntry, at string) (*item, error) {
	switch err := checkName(e.Name()); {
	case err != nil:
		return nil, err
	case e.IsDir():
		return s.directory(found, parent, e.Name(), at)
	case e.Type().IsRegular():
		return s.file(parent, e.Name())
	}
	to, err := os.Readlink(filepath.Join(s.dir, at))
	if to != confined(at, to) {
		return nil, errNotExported
	}
	return &item{entry: entry{mode: modeLink, oid: s.hash.id("blob", []byte(to))}}, err
}

func (s *inspection) file(parent int, name string) (*item, error) {
	fd, stat, err := s.open(parent, name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = unix.Close(fd) }()
	it, mode := &item{entry: entry{mode: modeFile}, size: stat.Size}, s.fresh.Mode&0o666
	if stat.Mode&0o100 != 0 {
		it.mode, mode = modeExec, s.fresh.Mode&0o777
	}
	if stat.Mode != unix.S_IFREG|mode || stat.Nlink != 1 || s.read.Add(stat.Size) > maxSpareSize {
		return nil, errNotExported
	}
	data := make([]byte, stat.Size)
	if n, err := unix.Read(fd, data); err != nil || n != len(data) {
		return nil, errors.Join(err, errNotExported)
	}
	it.oid = s.hash.id("blob", data)
	if stat.Size <= maxHeldFile && s.held.Add(stat.Size) <= maxHeld {
		it.data = data
	}
	return it, nil
}

func (s *inspection) open(parent int, name string) (fd int, stat unix.Stat_t, err error) {
	if fd, err = unix.Openat(parent, name, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0); err != nil {
		return 0, stat, err
	}
	if err = unix.Fstat(fd, &stat); err != nil || stat.Uid != s.fresh.Uid || stat.Gid != s.fresh.Gid {
		return 0, stat, errors.Join(err, unix.Close(fd), errNotExported)
	}
	return fd, stat, nil
}

// forget drops a path and everything below it.
func (v inventory) forget(at string) {
	for _, e := range v[at].entries {
		v.forget(join(at, e.name))
	}
	delete(v, at)
}
