package terraform

import (
	"context"
	"fmt"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
)

// ReleaseLock runs force-unlock, if the root's state is locked with that ID.
func (d *Driver) ReleaseLock(ctx context.Context, t engine.Target, id string) error {
	hold, err := d.opener.Host.Config.ApplyLockFile(t.Member)
	if err != nil {
		return err
	}
	if hold != "" { // an apply can still be running after its lease has expired
		running := engine.Tell(fmt.Errorf("an earlier apply of root %s is still running on this machine; wait until it ends", t.Root.Name))
		waiting, cancel := context.WithTimeoutCause(ctx, 2*time.Second, running)
		defer cancel()
		lock, err := exec.LockFile(waiting, hold)
		if err != nil {
			return err
		}
		defer lock.Unlock()
	}
	w, err := d.opener.Open(ctx, t)
	if err != nil {
		return err
	}
	defer w.Close()
	w.TF.WritesStates = true // the lock of a local state is a file beside it
	if err := w.Backend.Init(ctx, nil); err != nil {
		return err
	}
	if err := w.Locks().CheckLock(ctx, id); err != nil {
		return err
	}
	_, err = w.TF.Succeed(ctx, sandbox.Call{Args: []string{"force-unlock", "-no-color", "-force", "--", id}})
	return err
}
