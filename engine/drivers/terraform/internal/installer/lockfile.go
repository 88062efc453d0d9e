package installer

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/providers"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// ReadLock reads the root's lock file; a missing one is empty.
func (in *Installer) ReadLock() (providers.Lock, error) {
	name := filepath.Join(in.tf.Rel, layout.LockFileName)
	text, found, err := safefile.ReadSmall(in.tf.Tree, name)
	if _, notLink := in.tf.Tree.Readlink(name); err == nil && !found && notLink == nil {
		text, err = tffiles.Read(in.tf.Base.FS(), name) // the link leaves the root's own directories
	}
	var lock providers.Lock
	if err == nil {
		lock, err = providers.ParseLock(name, text)
	}
	if err != nil {
		return nil, engine.Tell(fmt.Errorf("root %s: %w; create the lock file again with %s providers lock", in.tf.Target.Root.Name, err, in.tf.Planner))
	}
	return lock, nil
}

// WriteLock replaces the working copy of the lock file.
func (in *Installer) WriteLock(text []byte) error {
	in.LockText = text
	name := filepath.Join(in.tf.Rel, layout.LockFileName)
	if len(text) == 0 {
		return in.tf.Tree.RemoveAll(name)
	}
	return safefile.Replace(in.tf.Tree, name, text)
}

// SaveLockFile saves the plan's provider selections with their checksums.
func (in *Installer) SaveLockFile() error {
	if err := in.tf.RunDir.WriteFile(layout.LocksFile, in.Pins.Text(nil), 0o600); err != nil {
		return fmt.Errorf("saving the lock file of root %s: %w", in.tf.Target.Root.Name, err)
	}
	return nil
}

// RestoreLockFile makes the next init select the plan's providers.
func (in *Installer) RestoreLockFile() error {
	text, err := in.tf.RunDir.ReadFile(layout.LocksFile)
	if err == nil {
		in.Pins, err = providers.ParseLock(layout.LocksFile, text)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("restoring the lock file of root %s: %w", in.tf.Target.Root.Name, err)
	}
	return nil
}
