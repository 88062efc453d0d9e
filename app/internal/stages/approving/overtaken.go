package approving

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// overtaken refuses an approval at a commit's gate if no apply would use it any more. Otherwise it returns the command
// that approves a newer commit, if one waits.
func (in HandApproval) overtaken(ctx context.Context, snap *ledger.Snapshot, a gate.Approval) (next string, err error) {
	if project.RepairOf(a.Op) > 0 {
		if r, err := repository.OpenRepairOf(snap, a.Op); err != nil || r != nil {
			return "", err
		}
		return "", repository.Refusef("not recorded: %s is not an open request; ask for the replacement again", a.Op)
	}
	since, err := in.commitsSinceGreen(ctx, snap, a)
	if err != nil || len(since) == 0 {
		return "", err
	}
	prefix := project.LedgerPrefix(in.Project)
	env, err := repository.ReadEnv(snap, prefix, a.Env)
	if err != nil {
		return "", err
	}
	// A drift correction is at a commit that is already applied. Only the apply of a newer commit makes it obsolete.
	drift := project.DriftOf(a.Gate) > 0
	newest := a
	done := false
	for _, c := range slices.Backward(since) {
		op := project.OpGreen(c.SHA, in.Project)
		lines, err := guards.GateLines(snap, prefix, op)
		if err != nil {
			return "", err
		}
		if env.Attempted() == c.SHA || slices.ContainsFunc(lines, func(l gate.Record) bool { return l.Environment == a.Env }) {
			newest.Op = op
		}
		correctsThisCommit := drift && op == a.Op
		if env.IsApplied(c.SHA) && !correctsThisCommit {
			done = true
			newest.Op = ""
		}
	}
	switch {
	case done && newest.Op == "":
		return "", repository.Refusef("not recorded: %s is already applied to %s, and no newer commit waits", a.Op, a.Env)
	case done:
		return "", in.withCurrentLine(snap, newest, repository.Refusef("not recorded: %s is already applied to %s", a.Op, a.Env))
	case newest.Op == a.Op:
		return "", nil
	case !drift && in.onlyForItsCommit(a):
		return "", in.withCurrentLine(snap, newest, repository.Refusef("not recorded: %s has overtaken %s, and the gate of a wave or a component counts only for its own commit", newest.Op, a.Op))
	}
	line, err := guards.CurrentLine(snap, prefix, newest.Op, a.Env)
	if err != nil || line.Digest.IsZero() {
		return "", err
	}
	return guards.OfferText(snap, prefix, a.Env, line), nil
}

// onlyForItsCommit reports whether the gate is a wave's or a component's, whose approval no newer commit can use. It is
// false for an undeclared name, which may be the main gate as named by --gate.
func (in HandApproval) onlyForItsCommit(a gate.Approval) bool {
	kind := applygates.KindOf(a.Gate, in.policy(a).Env.Gate)
	return kind != applygates.Other && !kind.OutlivesCommit()
}

// commitsSinceGreen lists the branch from its tip down to the commit of a green op. It is empty
// for any other op.
func (in HandApproval) commitsSinceGreen(ctx context.Context, snap *ledger.Snapshot, a gate.Approval) ([]git.Commit, error) {
	if !strings.HasPrefix(a.Op, "green-") {
		return nil, nil
	}
	tip, err := in.tipOf(ctx, a.Env)
	if errors.Is(err, repository.ErrGone) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	line, err := repository.MainlineOf(in.Client, snap, a.Env, in.Project).Walk(ctx, tip, git.Walk{Max: repository.SearchDepth})
	return line[:1+slices.IndexFunc(line, func(c git.Commit) bool { return project.OpGreen(c.SHA, in.Project) == a.Op })], err
}
