package providers

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/sumdb/dirhash"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/snapshot"
)

// Cache holds packages and a record of each one's checksums. Packages that Mirror has
// unpacked stay there. Planned code must be able to write to neither directory.
// Top has all the caches that share a size limit, and may be empty.
type Cache struct{ Dir, Mirror, Top string }

// Package is the record of one unpacked provider.
type Package struct {
	Address string `json:"address"`
	Version string `json:"version"`
	Dir     string `json:"dir"`
	Hash    string `json:"hash"`  // h1: checksum of Dir
	Stamp   string `json:"stamp"` // of Dir's files when they were hashed
	// Zips are sets of zh: checksums. One of each set is that of the package's archive;
	// Terraform does not say which.
	Zips [][]string `json:"zips"`
}

// Packages are keyed by Pin.Path.
type Packages map[string]Package

// Has reports whether the pinned version is among the packages.
func (ps Packages) Has(p Pin) bool { return ps[p.Path()].Dir != "" }

// Cover reports whether every pinned version is among the packages.
func (ps Packages) Cover(lock Lock) bool {
	for _, p := range lock {
		if !ps.Has(p) {
			return false
		}
	}
	return true
}

func (p Package) matches(pin Pin) bool {
	listed := func(set []string) bool {
		return !slices.ContainsFunc(set, func(h string) bool { return !slices.Contains(pin.Hashes, h) })
	}
	return p.Version == pin.Version && (len(pin.Hashes) == 0 || slices.Contains(pin.Hashes, p.Hash) || slices.ContainsFunc(p.Zips, listed))
}

func key(text string) string { return fmt.Sprintf("%.12x", sha256.Sum256([]byte(text))) }

// records returns the directory of the records. Each mirror has its own, because a mirror is the only permitted
// source.
func (c Cache) records() string { return filepath.Join(c.Dir, "records", key(c.Mirror+" "+platform)) }

func (c Cache) record(p Package) string {
	return filepath.Join(c.records(), key(p.Address+" "+p.Version+" "+p.Hash)+".json")
}

// Allowed lists the cached packages that match the lock file, and those of providers
// that it does not pin. A damaged entry counts as missing.
func (c Cache) Allowed(lock Lock) Packages {
	found := Packages{}
	if c.Dir == "" {
		return found
	}
	entries, _ := os.ReadDir(c.records())
	for _, e := range entries {
		p, ok := read(filepath.Join(c.records(), e.Name()))
		if pin, pinned := lock[p.Address]; ok && (!pinned || p.matches(pin)) && c.intact(p) {
			found[Pin{Address: p.Address, Version: p.Version}.Path()] = p
		}
	}
	return found
}

func read(file string) (p Package, ok bool) {
	text, err := os.ReadFile(file)
	ok = err == nil && json.Unmarshal(text, &p) == nil
	return p, ok
}

// intact hashes a package again only if its files were touched.
func (c Cache) intact(p Package) bool {
	if p.Dir != c.stored(p) && p.Dir != c.mirrored(p) {
		return false // the cache was moved
	}
	stamp, err := snapshot.Stamp(p.Dir)
	if err != nil || stamp == p.Stamp {
		return err == nil
	}
	if hash, err := hashOf(p.Dir); err != nil || hash != p.Hash {
		_ = os.Remove(c.record(p))
		return false
	}
	p.Stamp = stamp
	return c.write(p) == nil
}

func (c Cache) stored(p Package) string {
	return filepath.Join(c.Dir, "packages", key(p.Hash))
}

// SchemaFile is where the schema of a package's provider is stored.
func (c Cache) SchemaFile(p Package) string {
	return filepath.Join(c.Dir, "schemas-1", key(p.Address+" "+p.Hash))
}

func (c Cache) mirrored(p Package) string {
	return filepath.Join(c.Mirror, p.Address, p.Version, platform)
}

func hashOf(dir string) (string, error) {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return "", err
	}
	return dirhash.HashDir(dir, "", dirhash.Hash1)
}

// Add records the package that init installed at name. asked and got are its lock
// entries before and after that init, which must have run no code of the repository.
// signed says that init added the zh: checksums from the registry to got. Calls must
// not overlap.
func (c Cache) Add(tree *os.Root, name string, asked, got Pin, signed bool) error {
	defer c.grew()
	p := Package{Address: got.Address, Version: got.Version}
	var err error
	if _, notLink := tree.Readlink(name); notLink == nil && c.Mirror != "" {
		p.Dir = c.mirrored(p)
		p.Hash, err = hashOf(p.Dir)
	} else {
		err = c.store(tree, name, &p)
	}
	if err != nil {
		return err
	}
	if !slices.Contains(got.Hashes, p.Hash) {
		return fmt.Errorf("its checksum %s is not in the lock file", p.Hash)
	}
	p.Stamp, err = snapshot.Stamp(p.Dir)
	if err != nil {
		return err
	}
	old, _ := read(c.record(p))
	p.Zips = old.Zips
	if !slices.Contains(asked.Hashes, p.Hash) { // init must have accepted it by a zh: checksum
		p.addZips(asked)
	}
	if signed || len(asked.Hashes) == 0 {
		p.addZips(got)
	}
	return c.write(p)
}

// Borrow copies pinned packages from the caches in a directory, to spare their download.
// Those caches are not trusted: the copy must match an h1: checksum of the lock file.
// Calls must not overlap with each other or with Add.
func (c Cache) Borrow(peers string, lock Lock) error {
	tree, err := os.OpenRoot(peers)
	if err != nil {
		return err
	}
	defer func() { _ = tree.Close() }()
	entries, err := os.ReadDir(peers)
	have := c.Allowed(lock)
	for _, e := range entries {
		peer := Cache{Dir: filepath.Join(peers, e.Name()), Mirror: c.Mirror}
		for name, p := range peer.Allowed(lock) {
			pin := lock[p.Address]
			if have.Has(pin) || p.Dir != peer.stored(p) || !slices.Contains(pin.Hashes, p.Hash) {
				continue
			}
			if c.Add(tree, Cache{Dir: e.Name()}.stored(p), pin, pin, false) == nil { // after a failure, init downloads the package
				have[name] = p
			}
		}
	}
	return err
}

func (p *Package) addZips(pin Pin) {
	zips := slices.DeleteFunc(slices.Clone(pin.Hashes), func(h string) bool { return !strings.HasPrefix(h, "zh:") })
	if len(zips) > 0 {
		p.Zips = append(p.Zips, zips)
	}
}

// store copies a package into the cache and hashes the copy.
func (c Cache) store(tree *os.Root, name string, p *Package) error {
	from, err := fs.Sub(tree.FS(), name)
	if err != nil {
		return err
	}
	tmp := filepath.Join(c.Dir, "packages", "new")
	defer func() { _ = os.RemoveAll(tmp) }()
	if err := errors.Join(os.RemoveAll(tmp), os.CopyFS(tmp, from)); err != nil {
		return err
	}
	p.Hash, err = hashOf(tmp)
	if err != nil {
		return err
	}
	p.Dir = c.stored(*p)
	if hash, err := hashOf(p.Dir); err == nil && hash == p.Hash {
		return nil // other runs may be using it
	}
	return errors.Join(os.RemoveAll(p.Dir), os.Rename(tmp, p.Dir))
}

func (c Cache) write(p Package) error {
	text, err := json.Marshal(p)
	if err = errors.Join(err, os.MkdirAll(c.records(), 0o700)); err != nil {
		return err
	}
	tmp, err := os.CreateTemp(c.Dir, ".record-")
	if err != nil {
		return err
	}
	_, err = tmp.Write(text)
	if err = errors.Join(err, tmp.Close()); err != nil {
		return errors.Join(err, os.Remove(tmp.Name()))
	}
	return os.Rename(tmp.Name(), c.record(p))
}
