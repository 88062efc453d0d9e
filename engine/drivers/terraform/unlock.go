package terraform

import (
	"context"
	"fmt"
	"regexp"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// ReleaseLock runs force-unlock, if the root's state is locked with that ID.
func (d *Driver) ReleaseLock(ctx context.Context, t engine.Target, id string) error {
	hold, err := d.opener.host.config.holdFile(t.Member)
	if err != nil {
		return err
	}
	if hold != "" { // an apply outlives the process that started it, and so its lease
		running := engine.Tell(fmt.Errorf("an earlier apply of root %s is still running on this machine; wait until it ends", t.Root.Name))
		waiting, cancel := context.WithTimeoutCause(ctx, 2*time.Second, running)
		defer cancel()
		lock, err := exec.LockFile(waiting, hold)
		if err != nil {
			return err
		}
		defer lock.Unlock()
	}
	w, err := d.opener.open(ctx, t)
	if err != nil {
		return err
	}
	defer w.close()
	w.tf.writesStates = true // the lock of a local state is a file beside it
	if err := w.backend.init(ctx, nil); err != nil {
		return err
	}
	if err := w.locks().checkLock(ctx, id); err != nil {
		return err
	}
	_, err = w.tf.succeed(ctx, call{args: []string{"force-unlock", "-no-color", "-force", "--", id}})
	return err
}

// lockID is first in the backend's own message. The lock's details that follow may be those of the refused attempt.
var lockID = regexp.MustCompile(`(?m)(?:locked:\s+ID=|lock ID:\s+"|^\s*ID:\s+)([^\s"]+)`)

// lockProbe takes the lock and changes nothing.
func lockProbe() call {
	return call{args: []string{"untaint", "-no-color", "-allow-missing", "-lock-timeout=0s", "chant_probe.lock"}}
}

// checkLock compares the ID, which the http backend does not. It reads it from the error of lockProbe.
func (l locker) checkLock(ctx context.Context, id string) error {
	probe := lockProbe()
	res, err := l.tf.run(ctx, probe)
	switch text := string(res.Stderr); {
	case err != nil:
		return err
	case res.ExitCode == 0:
		return engine.Tell(fmt.Errorf("the state of root %s is not locked, so nothing was released", l.tf.target.Root.Name))
	case !says(text, "acquiring the state lock"):
		return l.tf.failure(probe, res)
	}
	switch found := lockID.FindSubmatch(res.Stderr); {
	case found == nil:
		return l.tf.failure(probe, res)
	case string(found[1]) != id:
		return engine.Tell(fmt.Errorf("the lock of root %s has another ID, %s, so it was not released; check who holds it", l.tf.target.Root.Name, found[1]))
	}
	return nil
}
