package stage

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/chant-bot/chant/engine"
)

// Machine identifies the directory with the locks that running applies hold.
func (p *DriverPool) Machine() (Machine, error) {
	dir := p.Settings(engine.Repo{}, "", "", ForApply).StateDir
	p.mu.Lock()
	defer p.mu.Unlock()
	id, idErr := directoryID(dir)
	host, err := os.Hostname()
	if err := errors.Join(idErr, err); err != nil {
		return Machine{}, fmt.Errorf("identifying this machine: %w", err)
	}
	return Machine{ID: id, Host: host}, nil
}

// directoryID hashes a random file with its inode, so that a copy of the directory has another ID.
func directoryID(dir string) (string, error) {
	path := filepath.Join(dir, "machine")
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(text) == 0 {
		text = []byte(rand.Text())
		err = errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(path, text, 0o600))
	}
	info, statErr := os.Stat(path)
	if err := errors.Join(err, statErr); err != nil {
		return "", err
	}
	if at, ok := info.Sys().(*syscall.Stat_t); ok {
		text = fmt.Append(text, at.Ino)
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(text)), nil
}
