package git

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// pusher moves the remote's refs, each only if it still has the expected value.
type pusher struct {
	cmd    *runner
	repo   *repository
	refs   *refStore
	http   *httpRemote
	packer packer
}

// PushRef sets the remote's ref to sha, if it still has the value expected. sha is an object ID or a local ref,
// and an empty one deletes the ref. An empty expected means that the ref must not exist. It is no error if the
// remote already has sha.
//
// The error is a *Rejected if the remote refused. After ErrUnreachable, the push may or may not have happened.
func (c *Clone) PushRef(ctx context.Context, sha, ref, expected string) error {
	return c.pusher.push(ctx, []Move{{Ref: ref, Old: expected, New: sha}}, "")
}

// PushAndDelete is PushRef for move, and deletes another ref in the same push. The remote does both or neither.
func (c *Clone) PushAndDelete(ctx context.Context, move Move, ref, expected string) error {
	return c.pusher.push(ctx, []Move{move, {Ref: ref, Old: expected}}, "")
}

// push is PushRef with a push option, which is dropped if the remote accepts none. Only the first move sends objects.
func (p *pusher) push(ctx context.Context, moves []Move, option string, settings ...setting) error {
	sha, ref, expected := moves[0].New, moves[0].Ref, moves[0].Old
	if p.cmd.remote == "" {
		return fmt.Errorf("pushing %s: the repository has no remote", ref)
	}
	p.http.listed.forget()
	defer p.http.listed.forget()
	pushed, err := p.pushDirectly(ctx, moves, option)
	if err != nil {
		return fmt.Errorf("pushing %s: %w", ref, err)
	}
	if pushed {
		return nil
	}
	var flags []string
	if option != "" {
		flags = append(flags, "--push-option="+option)
	}
	if len(moves) > 1 {
		flags = append(flags, "--atomic")
	}
	push := call{remote: true, args: p.cmd.pushArgs(moves, flags...), settings: settings, objects: p.packer.openOutbox(ctx, sha, expected)}
	if push.objects != "" {
		defer os.RemoveAll(push.objects)
		push.settings = append(slices.Clip(settings), setting{"push.negotiate", "false"})
		push.env = append(p.repo.withoutPackedRefs(push.objects, moves), shallowAt(push.objects))
	}
	res, err := p.cmd.run(ctx, push)
	if err != nil {
		return fmt.Errorf("pushing %s: %w", ref, err)
	}
	err = failure("git push", res)
	if err == nil {
		return nil
	}
	stderr := string(res.Stderr)
	if reason, refused := rejection(string(res.Stdout)); refused {
		// If a branch "chant" blocks "chant/lifecycle", git's error reads like a lost race, but no retry helps.
		stale := isStale(reason) && !hasAny(reason+stderr, "exists; cannot create")
		return &Rejected{Ref: ref, Reason: printable(reason), Stale: stale, Remote: remoteLines(stderr)}
	}
	if strings.Contains(stderr, "unable to access") && strings.Contains(stderr, "returned error: 403") {
		return &Rejected{Ref: ref, Reason: "no permission to push (HTTP 403)", Remote: remoteLines(stderr)}
	}
	if option != "" && strings.Contains(stderr, "does not support push options") {
		return p.push(ctx, moves, "", settings...)
	}
	if sha == "" && strings.Contains(stderr, "remote ref does not exist") {
		return nil
	}
	if errors.Is(err, ErrStaleLock) || errors.Is(err, ErrUnreachable) {
		return fmt.Errorf("pushing %s: %w", ref, err)
	}
	// After any other failure, the remote may or may not have changed.
	return fmt.Errorf("pushing %s: %w: %w", ref, ErrUnreachable, err)
}

// pushArgs returns a git push that makes each move only if the remote has its old value.
func (g *runner) pushArgs(moves []Move, flags ...string) []string {
	args := append([]string{"push", "--porcelain", "--no-verify", "--no-follow-tags", "--no-signed", "--recurse-submodules=no"}, flags...)
	operands := []string{"--", g.remote}
	for _, m := range moves {
		args, operands = append(args, "--force-with-lease="+m.Ref+":"+m.Old), append(operands, m.New+":"+m.Ref)
	}
	return append(args, operands...)
}

// rejection finds the refused ref's line, "!\t<from>:<to>\t[rejected] (<why>)".
func rejection(stdout string) (reason string, refused bool) {
	for line := range strings.Lines(stdout) {
		fields := strings.SplitN(strings.TrimSpace(line), "\t", 3)
		if len(fields) == 3 && fields[0] == "!" {
			return fields[2], true
		}
	}
	return "", false
}

// isStale reports whether a push was rejected because the ref had moved, and not because it is forbidden.
func isStale(reason string) bool {
	return hasAny(reason, "stale info", "non-fast-forward", "fetch first", "failed to update ref",
		"cannot lock ref", "failed to lock", "incorrect old value", "reference already exists", "remote ref updated since checkout")
}
