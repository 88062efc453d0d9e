package terraform

import (
	"cmp"
	"context"
	"fmt"
	"regexp"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

// plainID matches no character that could end a code span or add a word to a command.
var plainID = regexp.MustCompile(`^[\w./:-]{1,200}$`)

// lockIDIn returns the ID of the state lock that an error names, or "".
func lockIDIn(text string) string {
	if found := lockID.FindStringSubmatch(text); found != nil && plainID.MatchString(found[1]) {
		return found[1]
	}
	return ""
}

// cutOff is the outcome of an apply that was killed together with its supervisor.
func (d *Driver) cutOff(ctx context.Context, p engine.Planned) engine.Outcome {
	out := d.opener.store().unknown(ctx, p.Target)
	if !takesLock(p) {
		return out
	}
	w, err := d.opener.openWith(ctx, p.Target, d.opener.host.ifInstalled(ctx, p.Engine))
	if err != nil {
		return out
	}
	defer w.close()
	if err := w.handover.initAsPlanned(ctx, nil); err != nil {
		return out
	}
	return w.locks().withLeftLock(ctx, p, out)
}

func takesLock(p engine.Planned) bool { return p.Stored != nil && p.Stored.Locks }

// unlockComment is the command that releases a root's state lock.
func unlockComment(t engine.Target, id string) string {
	line := fmt.Sprintf("chant unlock %s %s --lock-id %s", cmp.Or(t.Env, "ENV"), t.Root.Name, cmp.Or(id, "ID"))
	if t.Project != "" {
		line += " --member " + t.Project
	}
	return line
}

// withLeftLock names the state lock that is still held after an apply with an unknown outcome. Plans take no
// lock, so otherwise only the next apply would find it, as it does if the backend cannot be asked now.
func (l locker) withLeftLock(ctx context.Context, p engine.Planned, out engine.Outcome) engine.Outcome {
	if !out.Unknown || !takesLock(p) {
		return out
	}
	res, err := l.tf.run(ctx, lockProbe())
	if id := lockIDIn(l.tf.secrets.mask(string(res.Stderr))); err == nil && id != "" {
		out.Error = report.WithAdvice(out.Error, fmt.Sprintf(
			"The state was still locked after the interrupted apply. If no other process holds that lock, an administrator releases it with the comment `%s`.", unlockComment(p.Target, id)))
	}
	return out
}
