package terraform

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/providers"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

const lockFileName = ".terraform.lock.hcl"

// readLock reads the root's lock file; a missing one is empty.
func (w *workdir) readLock() (providers.Lock, error) {
	name := filepath.Join(w.rel, lockFileName)
	text, found, err := w.readSmall(name)
	if _, notLink := w.tree.Readlink(name); err == nil && !found && notLink == nil {
		text, err = tffiles.Read(w.base.FS(), name) // the link leaves the root's own directories
	}
	var lock providers.Lock
	if err == nil {
		lock, err = providers.ParseLock(name, text)
	}
	if err != nil {
		return nil, engine.Tell(fmt.Errorf("root %s: %w; create the lock file again with %s providers lock", w.t.Root.Name, err, w.d.planner))
	}
	return lock, nil
}

// writeLock replaces the working copy of the lock file.
func (w *workdir) writeLock(text []byte) error {
	w.lockText = text
	name := filepath.Join(w.rel, lockFileName)
	if len(text) == 0 {
		return w.tree.RemoveAll(name)
	}
	return replaceFile(w.tree, name, text)
}

// keepLockFile saves the plan's provider selections with their checksums.
func (w *workdir) keepLockFile() error {
	if err := w.runDir.WriteFile(locksFile, w.pins.Text(nil), 0o600); err != nil {
		return fmt.Errorf("saving the lock file of root %s: %w", w.t.Root.Name, err)
	}
	return nil
}

// restoreLockFile makes the next init select the plan's providers.
func (w *workdir) restoreLockFile() error {
	text, err := w.runDir.ReadFile(locksFile)
	if err == nil {
		w.pins, err = providers.ParseLock(locksFile, text)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("restoring the lock file of root %s: %w", w.t.Root.Name, err)
	}
	return nil
}
