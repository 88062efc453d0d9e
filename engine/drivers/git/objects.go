package git

import (
	"bufio"
	"compress/zlib"
	"context"
	"crypto/sha1" //nolint:gosec // git's object ids
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
)

// objectStore reads and writes blobs, trees, commits and tags without starting a process for each.
type objectStore struct {
	repo  *repository
	cat   *catFile
	trees *treeCache
}

// hashFormat is the repository's object format.
type hashFormat struct {
	size int // of an id, in bytes
	new  func() hash.Hash
}

func hashNamed(name string) (hashFormat, error) {
	switch name {
	case "sha1":
		return hashFormat{size: sha1.Size, new: sha1.New}, nil
	case "sha256":
		return hashFormat{size: sha256.Size, new: sha256.New}, nil
	}
	return hashFormat{}, fmt.Errorf("object format %q is not supported", name)
}

// none is the id that stands for "no object".
func (h hashFormat) none() string { return strings.Repeat("0", 2*h.size) }

func (h hashFormat) id(kind string, data []byte) string {
	sum := h.new()
	sum.Write([]byte(objectHeader(kind, data)))
	sum.Write(data)
	return hex.EncodeToString(sum.Sum(nil))
}

func objectHeader(kind string, data []byte) string {
	return kind + " " + strconv.Itoa(len(data)) + "\x00"
}

// largeTree is the size in bytes from which a tree is stored uncompressed. A tree is mostly object IDs, which do
// not compress, and a large directory is rewritten for every new file.
const largeTree = 64 << 10

// writeObject stores a loose object and returns its ID. It writes the file itself, because the format is simple
// and stable, and git would need a process for each object.
func (s *objectStore) writeObject(kind string, data []byte) (string, error) {
	if kind == "tree" && len(data) >= largeTree {
		return s.writeLargeTree(data)
	}
	oid := s.repo.hash.id(kind, data)
	path := s.loosePath(oid)
	if _, err := os.Stat(path); err == nil {
		return oid, nil
	}
	temp, err := writeTemp(filepath.Dir(path), zlib.BestSpeed, kind, data)
	if err == nil {
		err = publish(temp, path)
	}
	if err != nil {
		return "", fmt.Errorf("storing a %s: %w", kind, err)
	}
	return oid, nil
}

// writeLargeTree hashes and writes a tree concurrently. It does not check for an existing object, which is rare.
func (s *objectStore) writeLargeTree(data []byte) (string, error) {
	hashed := make(chan string, 1)
	go func() { hashed <- s.repo.hash.id("tree", data) }()
	temp, err := writeTemp(s.repo.objectDir, zlib.NoCompression, "tree", data)
	oid := <-hashed
	if err == nil {
		err = publish(temp, s.loosePath(oid))
	}
	if err != nil {
		return "", fmt.Errorf("storing a tree: %w", err)
	}
	return oid, nil
}

func (s *objectStore) loosePath(oid string) string {
	return filepath.Join(s.repo.objectDir, oid[:2], oid[2:])
}

// writeTemp writes an object to a read-only temporary file, and syncs it. git gc removes files of that name
// after a crash.
func writeTemp(dir string, level int, kind string, data []byte) (string, error) {
	if err := ensureDir(dir); err != nil {
		return "", err
	}
	f, err := os.CreateTemp(dir, "tmp_obj_*")
	if err != nil {
		return "", err
	}
	w := bufio.NewWriterSize(f, 64<<10)
	if err := errors.Join(deflate(w, level, kind, data), w.Flush(), f.Chmod(0o444), f.Sync(), f.Close()); err != nil {
		_ = os.Remove(f.Name())
		return "", err
	}
	return f.Name(), nil
}

// compressors holds unused writers by level. A new one allocates about a megabyte.
var compressors [zlib.BestSpeed + 1]sync.Pool

// deflate writes an object in the format of a loose file.
func deflate(w io.Writer, level int, kind string, data []byte) error {
	return compress(w, level, objectHeader(kind, data), data)
}

func compress(w io.Writer, level int, header string, data []byte) error {
	z, found := compressors[level].Get().(*zlib.Writer)
	if !found {
		z, _ = zlib.NewWriterLevel(w, level) // the level is valid
	}
	defer compressors[level].Put(z)
	z.Reset(w)
	_, headErr := io.WriteString(z, header)
	_, dataErr := z.Write(data)
	return errors.Join(headErr, dataErr, z.Close())
}

// publish makes a temporary file appear at path, whole or not at all.
func publish(temp, path string) error {
	err := ensureDir(filepath.Dir(path))
	if err == nil {
		err = os.Rename(temp, path)
	}
	if err != nil {
		_ = os.Remove(temp)
	}
	return err
}

func ensureDir(dir string) error {
	err := os.Mkdir(dir, 0o777) //nolint:gosec // the umask decides, as it does for git
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

// WriteBlob stores a blob and returns its object id.
func (c *Clone) WriteBlob(data []byte) (string, error) { return c.objects.writeObject("blob", data) }

// ReadBlob reads a blob by its object id; ErrUnknownRevision when it is not
// here.
func (c *Clone) ReadBlob(ctx context.Context, oid string) ([]byte, error) {
	return c.objects.readBlob(ctx, oid)
}

func (s *objectStore) readBlob(ctx context.Context, oid string) ([]byte, error) {
	o, err := s.cat.contents(ctx, oid)
	if err != nil {
		return nil, err
	}
	if o.kind != "blob" {
		return nil, fmt.Errorf("object %s is a %s, not a blob", oid, o.kind)
	}
	return o.data, nil
}

// readTree reads a tree by its id; the empty id is the empty tree.
func (s *objectStore) readTree(ctx context.Context, oid string) (*tree, error) {
	if oid == "" {
		return &tree{idSize: s.repo.hash.size}, nil
	}
	if t, found := s.trees.get(oid); found {
		return t, nil
	}
	o, err := s.cat.contents(ctx, oid)
	if err != nil {
		return nil, err
	}
	if o.kind != "tree" {
		return nil, fmt.Errorf("object %s is a %s, not a tree", oid, o.kind)
	}
	t, err := parseTree(o.data, s.repo.hash.size)
	if err != nil {
		return nil, fmt.Errorf("object %s: %w", oid, err)
	}
	s.trees.put(oid, t)
	return t, nil
}
