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
func (in *installer) readLock() (providers.Lock, error) {
	name := filepath.Join(in.tf.rel, lockFileName)
	text, found, err := readSmall(in.tf.tree, name)
	if _, notLink := in.tf.tree.Readlink(name); err == nil && !found && notLink == nil {
		text, err = tffiles.Read(in.tf.base.FS(), name) // the link leaves the root's own directories
	}
	var lock providers.Lock
	if err == nil {
		lock, err = providers.ParseLock(name, text)
	}
	if err != nil {
		return nil, engine.Tell(fmt.Errorf("root %s: %w; create the lock file again with %s providers lock", in.tf.target.Root.Name, err, in.tf.planner))
	}
	return lock, nil
}

// writeLock replaces the working copy of the lock file.
func (in *installer) writeLock(text []byte) error {
	in.lockText = text
	name := filepath.Join(in.tf.rel, lockFileName)
	if len(text) == 0 {
		return in.tf.tree.RemoveAll(name)
	}
	return replaceFile(in.tf.tree, name, text)
}

// keepLockFile saves the plan's provider selections with their checksums.
func (in *installer) keepLockFile() error {
	if err := in.tf.runDir.WriteFile(locksFile, in.pins.Text(nil), 0o600); err != nil {
		return fmt.Errorf("saving the lock file of root %s: %w", in.tf.target.Root.Name, err)
	}
	return nil
}

// restoreLockFile makes the next init select the plan's providers.
func (in *installer) restoreLockFile() error {
	text, err := in.tf.runDir.ReadFile(locksFile)
	if err == nil {
		in.pins, err = providers.ParseLock(locksFile, text)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("restoring the lock file of root %s: %w", in.tf.target.Root.Name, err)
	}
	return nil
}
