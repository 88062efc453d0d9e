package tfscan

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/json"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// MaxCacheSize bounds an encoded Cache, in bytes.
const MaxCacheSize = 32 << 20

// minUnused is how many entries a Cache may keep beyond those in use, however few these are.
const minUnused = 8192

// Cache has the scans of any checkouts of one repository. A scan is reused if the files and directories
// that it read are unchanged. It is safe for concurrent use.
//
// A scan quotes the configuration, where somebody may have committed a password. So each entry is
// encrypted with a key made from the request and the root's own files. That also detects damage.
type Cache struct {
	build string

	mu      sync.Mutex
	entries map[string][]byte
	order   []string // the most recently used first, as of the last Encode
	used    map[string]bool
	changed bool
}

// NewCache returns the cache that Encode wrote, or what is intact of it. It is empty if another
// build of the program wrote it. It keeps encoded, which must not change.
func NewCache(build string, encoded []byte) *Cache {
	c := &Cache{build: build, entries: map[string][]byte{}, used: map[string]bool{}}
	writer, rest := cutText(encoded)
	for string(writer) == build && len(rest) > 0 {
		name, after := cutText(rest)
		c.order = append(c.order, string(name))
		c.entries[c.order[len(c.order)-1]], rest = cutText(after)
	}
	return c
}

// Encode serialises the cache for NewCache, without the least recently used entries if there are too many. It returns nil
// if no scan was added since its last call.
func (c *Cache) Encode() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.changed {
		return nil
	}
	unused := slices.DeleteFunc(c.order, func(name string) bool { return c.used[name] })
	c.changed, c.order = false, append(slices.Collect(maps.Keys(c.used)), unused[:min(len(unused), max(minUnused, len(c.used)))]...)
	room := len(c.build) + 8
	for _, name := range c.order {
		room += len(name) + len(c.entries[name]) + 8
	}
	out := &codec{data: make([]byte, 0, min(room, MaxCacheSize))}
	out.text(&c.build)
	for _, name := range c.order {
		size := len(out.data)
		out.text(&name)
		out.data = appendText(out.data, c.entries[name])
		if len(out.data) > MaxCacheSize {
			out.data = out.data[:size]
		}
	}
	return out.data
}

// room has the buffers that a Tree reuses from one cached scan to the next. New memory is a large part of their cost.
type room struct {
	request        bytes.Buffer
	entry, answers []byte
	reads          []read
}

// slot is the name and the encryption key of one root's cache entry.
type slot struct {
	name string
	key  cipher.AEAD
}

// get decrypts a slot's entry and appends it to room.
func (c *Cache) get(s slot, room []byte) ([]byte, error) {
	c.mu.Lock()
	sealed, found := c.entries[s.name]
	if found {
		c.used[s.name] = true
	}
	c.mu.Unlock()
	return s.key.Open(room, nil, sealed, nil)
}

func (c *Cache) put(s slot, data []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries[s.name] = s.key.Seal(nil, nil, data, nil) // the key draws its own nonce
	c.used[s.name] = true
	c.changed = true
}

// slotOf derives a cache slot from the request and the root's own files, so that the scans before and after a change do
// not evict each other.
func (t *Tree) slotOf(req Request) (s slot, ok bool) {
	req.Root.Line = 0 // no scan uses it, and adding a root shifts the others' lines
	request := &t.room.request
	request.Reset()
	err := json.NewEncoder(request).Encode(&req)                         //nolint:musttag // only hashed
	if err != nil || bytes.Contains(request.Bytes(), []byte(`\ufffd`)) { // invalid UTF-8 is lost in JSON
		return s, false
	}
	dir, _ := t.resolve(path.Join(req.ProjectDir, req.Root.Dir))
	var own []read
	for _, name := range t.commonNames(dir) {
		if strings.Contains(name, ".tf") || strings.Contains(name, ".tofu") || name == unitName {
			own = append(own, read{readText, path.Join(dir, name)})
		}
	}
	for _, name := range slices.Concat(req.Root.VarFiles, req.Root.BackendFiles) {
		own = append(own, read{readText, path.Join(dir, name)})
	}
	request.WriteString(t.fingerprint(own))
	request.WriteString(t.cache.build)
	key := sha256.Sum256(request.Bytes())
	name := sha256.Sum256(key[:])
	block, err := aes.NewCipher(key[:])
	s.name = string(name[:16])
	if err == nil {
		s.key, err = cipher.NewGCMWithRandomNonce(block)
	}
	return s, err == nil
}

// cachedScan returns a root's scan from the cache, scanning and storing it if needed. It returns nil if the cache cannot
// be used.
func (t *Tree) cachedScan(req Request) *Root {
	if t.cache == nil || req.Environ != nil {
		return nil
	}
	at, ok := t.slotOf(req)
	if !ok {
		return nil
	}
	if t.scans[at.name] == nil { // each environment asks for every root
		t.scans[at.name] = t.scanInto(at, req)
	}
	return t.scans[at.name]
}

func (t *Tree) scanInto(at slot, req Request) *Root {
	if data, err := t.cache.get(at, t.room.entry[:0]); err == nil {
		t.room.entry = data
		if e := t.decode(data); e.fingerprint == t.fingerprint(e.reads) {
			return e.root
		}
	}
	var e entry
	t.reads = map[read]bool{}
	e.root = t.scanRoot(req)
	e.reads, t.reads = slices.Collect(maps.Keys(t.reads)), nil
	e.fingerprint = t.fingerprint(e.reads)
	// What the codec does not restore exactly, such as a unit of a stack, is scanned every time.
	if data := e.encode(); t.err == nil && reflect.DeepEqual(t.decode(data).root, e.root) { //nolint:govet // both have one Tree, and so one error
		t.cache.put(at, data)
	}
	return e.root
}
