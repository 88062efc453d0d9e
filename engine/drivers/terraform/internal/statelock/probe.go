package statelock

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
	"github.com/chant-bot/chant/engine/report"
)

// lockProbe returns a command that takes the state lock and changes nothing.
func lockProbe() sandbox.Call {
	return sandbox.Call{Args: []string{"untaint", "-no-color", "-allow-missing", "-lock-timeout=0s", "chant_probe.lock"}}
}

// ProveLock checks that a held S3 lock excludes others. Some S3-compatible stores accept
// the conditional write that takes the lock without enforcing it.
func (l Locker) ProveLock(ctx context.Context) error {
	kind, _, err := l.Backend.Settings()
	if err != nil || kind != "s3" {
		return err
	}
	res, err := l.TF.Run(ctx, lockProbe())
	if err == nil && res.ExitCode == 0 {
		return engine.Tell(fmt.Errorf(`root %s: its backend let two processes take the state lock, so nothing was applied; use a store that enforces locks, or set terraform.compose to "off"`, l.TF.Target.Root.Name))
	}
	return err
}

// CheckLock fails unless the state is locked with an ID. The http backend's force-unlock does not check that
// itself.
func (l Locker) CheckLock(ctx context.Context, id string) error {
	probe := lockProbe()
	res, err := l.TF.Run(ctx, probe)
	switch text := string(res.Stderr); {
	case err != nil:
		return err
	case res.ExitCode == 0:
		return engine.Tell(fmt.Errorf("the state of root %s is not locked, so nothing was released", l.TF.Target.Root.Name))
	case !tfoutput.Contains(text, "acquiring the state lock"):
		return l.TF.Failure(probe, res)
	}
	switch found := tfoutput.LockID.FindSubmatch(res.Stderr); {
	case found == nil:
		return l.TF.Failure(probe, res)
	case string(found[1]) != id:
		return engine.Tell(fmt.Errorf("the lock of root %s has another ID, %s, so it was not released; check who holds it", l.TF.Target.Root.Name, found[1]))
	}
	return nil
}

// TakesLock reports whether the apply of a plan locks a remote state.
func TakesLock(p engine.Planned) bool { return p.Stored != nil && p.Stored.Locks }

// WithLeftLock adds advice to an unknown outcome if the apply left its state locked. Plans take no lock, so
// otherwise only the next apply would notice.
func (l Locker) WithLeftLock(ctx context.Context, p engine.Planned, out engine.Outcome) engine.Outcome {
	if !out.Unknown || !TakesLock(p) {
		return out
	}
	res, err := l.TF.Run(ctx, lockProbe())
	if id := tfoutput.LockIDIn(l.TF.Secrets.Mask(string(res.Stderr))); err == nil && id != "" {
		out.Error = report.WithAdvice(out.Error, fmt.Sprintf(
			"The state was still locked after the interrupted apply. If no other process holds that lock, an administrator releases it with the comment `%s`.", sandbox.UnlockComment(p.Target, id)))
	}
	return out
}
