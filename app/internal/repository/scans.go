package repository

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"

	"github.com/chant-bot/chant/engine/drivers/tfscan"
)

// build identifies this program's binary, or is empty. It is read at startup, before an upgrade can replace the file.
var build = identifyBuild()

// identifyBuild looks at the binary's file as well as its version, because builds with uncommitted changes share a
// version.
func identifyBuild() string {
	program, _ := os.Executable()
	file, err := os.Stat(program)
	info, ok := debug.ReadBuildInfo()
	if err != nil || !ok {
		return ""
	}
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, info, program, file.Size(), file.ModTime().UnixNano())))
}

// scanFile is the cache of parsed Terraform code in a git directory.
type scanFile struct {
	name  string
	cache *tfscan.Cache
	// saving is locked while a write is under way.
	saving *sync.Mutex
}

func (s *Client) readScans() scanFile {
	if build == "" {
		return scanFile{}
	}
	name := filepath.Join(s.Clone.CacheDir(), "scans")
	var data []byte
	if info, err := os.Stat(name); err == nil && info.Size() <= tfscan.MaxCacheSize {
		data, _ = os.ReadFile(name)
	}
	return scanFile{name, tfscan.NewCache(build, data), &sync.Mutex{}}
}

// SaveScans stores a checkout's parsed Terraform code for later checkouts, in the background. A failure, or two writers
// at once, can only cause cache misses.
func SaveScans(c *Checkout) {
	if f := c.scans; f.cache != nil {
		f.saving.Lock()
		go func() {
			defer f.saving.Unlock()
			f.write()
		}()
	}
}

func (f scanFile) write() {
	data, dir := f.cache.Encode(), filepath.Dir(f.name)
	if data == nil || errors.Join(MakeDir(filepath.Dir(dir)), os.MkdirAll(dir, 0o700)) != nil {
		return
	}
	if next := f.name + ".new"; os.WriteFile(next, data, 0o600) == nil {
		_ = os.Rename(next, f.name)
	}
}

// wait returns once no write is under way.
func (f scanFile) wait() {
	if f.cache != nil {
		f.saving.Lock()
		defer f.saving.Unlock()
	}
}
