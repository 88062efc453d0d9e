package git

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
)

// refStore reads and moves a clone's local refs.
type refStore struct {
	cmd     *runner
	repo    *repository
	objects *objectStore
	listed  *remoteRefs // forgotten whenever a ref moves
	updater *resident
	packed  atomic.Pointer[packedFile]
}

// Ref reads the object id a full ref name holds now, "" when there is none.
func (c *Clone) Ref(ctx context.Context, ref string) (string, error) {
	return c.refs.read(ctx, ref)
}

func (rs *refStore) read(ctx context.Context, ref string) (string, error) {
	if !strings.HasPrefix(ref, "refs/") {
		return "", fmt.Errorf("reading %q: not a full ref name", ref)
	}
	o, err := rs.objects.cat.info(ctx, ref)
	if errors.Is(err, ErrUnknownRevision) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("reading %s: %w", ref, err)
	}
	return o.oid, nil
}

// Move takes one ref from Old to New. An empty Old means that it must not
// exist, an empty New deletes it.
type Move struct{ Ref, Old, New string }

// MoveRefs moves refs all together or not at all, each only from its old value.
// It returns ErrRefMoved when one holds another value, ErrStaleLock when a lock
// file is in the way, each with the ref's name.
func (c *Clone) MoveRefs(ctx context.Context, moves ...Move) error {
	return c.refs.move(ctx, moves...)
}

func (rs *refStore) move(ctx context.Context, moves ...Move) error {
	var input strings.Builder
	for _, m := range moves {
		old, verb := m.Old, "update"
		if old == "" {
			old = rs.repo.hash.none()
		}
		switch {
		case m.Old == m.New:
			continue
		case m.New == "":
			verb = "delete"
			fmt.Fprintf(&input, "%s %s\x00%s\x00", verb, m.Ref, old)
		default:
			fmt.Fprintf(&input, "%s %s\x00%s\x00%s\x00", verb, m.Ref, m.New, old)
		}
	}
	if input.Len() == 0 {
		return nil
	}
	defer rs.listed.forget()
	err := rs.transact(ctx, input.String())
	if errors.Is(err, ErrStaleLock) && rs.cmd.clearLocks() {
		err = rs.transact(ctx, input.String())
	}
	if err == nil {
		return nil
	}
	if errors.Is(err, ErrStaleLock) {
		return fmt.Errorf("moving %s: %w", moves[0].Ref, err)
	}
	for _, m := range moves {
		now, readErr := rs.read(ctx, m.Ref)
		if readErr == nil && now != m.Old {
			return fmt.Errorf("moving %s from %s: %w: it is at %s", m.Ref, shown(m.Old), ErrRefMoved, shown(now))
		}
	}
	return fmt.Errorf("moving %s: %w", moves[0].Ref, err)
}

// transact runs commands of git update-ref as one transaction.
func (rs *refStore) transact(ctx context.Context, commands string) error {
	r := rs.updater
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.request(ctx, func(v *conversation) error { return v.confirmed("", "start") }); err != nil {
		return err
	}
	if r.live == nil {
		return context.Cause(ctx)
	}
	return r.talk(ctx, func(v *conversation) error { return v.confirmed(commands, "commit") })
}

// confirmed sends commands that end with verb. git update-ref exits if it cannot confirm them.
func (v *conversation) confirmed(commands, verb string) error {
	line, err := "", v.send(commands+verb+"\x00")
	if err == nil {
		line, err = v.line()
	}
	switch {
	case err != nil:
		return &brokenError{cmp.Or(v.wait(), err)}
	case line != verb+": ok":
		return &brokenError{fmt.Errorf("unexpected answer %q", line)}
	}
	return nil
}

func shown(oid string) string {
	if oid == "" {
		return "nothing"
	}
	return oid
}

// RemoteRefs returns the objects of the remote's refs that match patterns. A pattern is a full ref name, and may
// end in *. Nothing is fetched.
func (c *Clone) RemoteRefs(ctx context.Context, patterns ...string) (map[string]string, error) {
	return c.cmd.listRemote(ctx, patterns...)
}

func (g *runner) listRemote(ctx context.Context, patterns ...string) (map[string]string, error) {
	if g.remote == "" || len(patterns) == 0 {
		return nil, nil
	}
	res, err := g.run(ctx, call{remote: true, args: append([]string{"ls-remote", "--quiet", "--refs", "--", g.remote}, patterns...)})
	if err == nil {
		err = failure("git ls-remote", res)
	}
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", strings.Join(patterns, " "), err)
	}
	refs := map[string]string{}
	for line := range strings.Lines(string(res.Stdout)) {
		oid, ref, _ := strings.Cut(strings.TrimSpace(line), "\t")
		if slices.ContainsFunc(patterns, func(p string) bool { return matches(p, ref) }) {
			refs[ref] = oid
		}
	}
	return refs, nil
}
