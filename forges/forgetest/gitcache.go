package forgetest

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync"
)

// gitCache stores the output of git commands that only read, since starting git is most of what a fake forge costs.
type gitCache struct {
	mu      sync.Mutex
	refs    string // a digest of the refs that the outputs are valid for
	outputs map[string]string
}

func (c *gitCache) get(refs, key string) (string, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	out, ok := c.outputs[key]
	return out, ok && refs == c.refs
}

func (c *gitCache) put(refs, key, out string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if refs != c.refs {
		c.refs, c.outputs = refs, map[string]string{}
	}
	c.outputs[key] = out
}

// query runs a git command that only reads, or returns its earlier output if the refs are the same.
func (r *Repo) query(ctx context.Context, stdin string, env []string, args ...string) (string, error) {
	run := func() (string, error) { return r.f.gitEnv(ctx, r.dir, strings.NewReader(stdin), env, args...) }
	refs, err := refsDigest(r.dir)
	if err != nil {
		return run()
	}
	key := fmt.Sprintf("%q %q %q", stdin, env, args)
	if out, ok := r.cache.get(refs, key); ok {
		return out, nil
	}
	out, err := run()
	if after, _ := refsDigest(r.dir); err == nil && after == refs {
		r.cache.put(refs, key, out)
	}
	return out, err
}

// maxRefFiles is about the number of files that cost as much to read as starting git.
const maxRefFiles = 100

// maxPackedRefs is the same in bytes of packed refs.
const maxPackedRefs = 128 << 10

var errTooManyRefs = errors.New("too many refs to read for each query")

// refsDigest hashes a repository's refs. It reads their files, because tests also move refs without the forge. It
// includes the times of the directories, so that a ref that comes and goes during a query changes the hash too.
func refsDigest(dir string) (string, error) {
	files, sum := os.DirFS(dir), sha256.New()
	if packed, err := fs.Stat(files, "packed-refs"); err == nil && packed.Size() > maxPackedRefs {
		return "", errTooManyRefs
	}
	add := func(name string) error {
		data, err := fs.ReadFile(files, name)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		fmt.Fprintf(sum, "%q %q\n", name, data)
		return err
	}
	seen := 0
	err := fs.WalkDir(files, "refs", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if seen++; seen > maxRefFiles {
			return errTooManyRefs
		}
		if !entry.IsDir() {
			return add(name)
		}
		info, err := entry.Info()
		if err == nil {
			fmt.Fprintln(sum, name, info.ModTime().UnixNano())
		}
		return err
	})
	if err := errors.Join(err, add("packed-refs"), add("HEAD"), add("config")); err != nil {
		return "", err
	}
	return string(sum.Sum(nil)), nil
}
