package recording

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

func (r CommentReader) hasGate(name string) bool {
	// A wave gate may come from a flag that this job does not have, and a component's gate
	// from a file that it has not read.
	return strings.Contains(name, "-wave-") || strings.Contains(name, ".") || slices.ContainsFunc(append([]project.Env{r.Env}, r.Envs...), func(e project.Env) bool {
		return name == e.Gate || project.RoundOf(e.Gate, name) > 0
	})
}

// gatesOf returns act for each gate that a command is about, or nothing if it was recorded before.
func (r CommentReader) gatesOf(snap *ledger.Snapshot, act gate.Act, cmd command.Command) ([]gate.Act, error) {
	prefix, pull, revokes := project.LedgerPrefix(r.Member), project.OpPull(r.change.Number, r.Member), cmd.Verb == command.Revoke
	// On a merged pull request, pr-N means the green commit that was waiting at the time.
	exact := cmd.Op == r.Green
	if cmd.Op == pull && r.Green != "" && !revokes && r.afterMerge(act.At) {
		cmd.Op = r.Green
	}
	named := func(op, gateName string) bool { return cmd.Op == "" || cmd.Op == op && cmd.Gate == gateName }
	var gates []gate.Act
	add := func(op, gateName string) {
		if act.Op, act.Gate = op, gateName; named(op, gateName) && !slices.Contains(gates, act) {
			gates = append(gates, act)
		}
	}
	if r.change.Number > 0 && (revokes || r.Green == "") {
		add(pull, r.Env.Gate)
	}
	for _, op := range []string{pull, r.Green} {
		lines, err := gating.GateLines(snap, prefix, op)
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			if l.Environment != act.Env || !revokes && !digest.Same(l.PlanDigest, cmd.Digest) {
				continue
			}
			if l.URL == act.URL && l.IsResolution() != revokes && named(op, l.Gate) {
				return nil, nil
			}
			// An approval that names no green op may be about an earlier commit with the same digest.
			waited, _ := l.Time()
			if op == r.Green && (revokes || exact || act.At.After(waited)) {
				add(op, l.Gate)
			}
		}
	}
	switch {
	case len(gates) > 0 || r.Answer == nil || revokes:
		return gates, nil
	case exact || r.Green == "":
		return nil, r.unmatched(snap, act, cmd)
	}
	return nil, r.overtaken(snap, act, cmd)
}

// outdatedLineError refuses an approval of a plan that does not wait. current is zero if none does.
type outdatedLineError struct {
	why     string
	current report.Line
}

func (e *outdatedLineError) Error() string { return e.why }

// outdated returns an *outdatedLineError with the line that the note shows now.
func (r CommentReader) outdated(snap *ledger.Snapshot, why string) (err error) {
	refusal := &outdatedLineError{why: why}
	if r.Green != "" {
		refusal.current, err = gating.CurrentLine(snap, project.LedgerPrefix(r.Member), r.Green, r.Env.Name)
	} else if n := len(r.shown); n > 0 && r.change.State == engine.Open {
		refusal.current = report.Line{Op: project.OpPull(r.change.Number, r.Member), Gate: r.Env.Gate, Digest: r.shown[n-1].Digest, Sources: r.shown[n-1].Sources}
	}
	if err != nil {
		return err
	}
	return refusal
}

// overtaken refuses an approval at a gate where an earlier green commit waited, unless it was recorded
// then. Recording it now could pass a revocation that was written after the comment.
func (r CommentReader) overtaken(snap *ledger.Snapshot, act gate.Act, cmd command.Command) error {
	if !strings.HasPrefix(cmd.Op, "green-") {
		return nil
	}
	lines, err := gating.GateLines(snap, project.LedgerPrefix(r.Member), cmd.Op)
	waited := slices.ContainsFunc(lines, func(l gate.Record) bool {
		return l.Environment == act.Env && l.Gate == cmd.Gate && digest.Same(l.PlanDigest, cmd.Digest)
	})
	if err != nil || !waited || slices.ContainsFunc(lines, func(l gate.Record) bool { return l.URL == act.URL }) {
		return err
	}
	return r.outdated(snap, fmt.Sprintf("%s has overtaken %s", r.Green, cmd.Op))
}

func (r CommentReader) line(ctx context.Context, snap *ledger.Snapshot, act gate.Act, cmd command.Command) (gate.Record, error) {
	prefix := project.LedgerPrefix(r.Member)
	lines, err := gating.GateLines(snap, prefix, act.Op)
	if err != nil {
		return gate.Record{}, err
	}
	if cmd.Verb == command.Revoke {
		return gate.NewRevocation(act, lines, r.Now())
	}
	if (gating.Policy{Env: r.Env, Envs: r.Envs, Identity: r.Identity}).Rule(act.Op, act.Gate).Signed() {
		return gate.Record{}, failure.Refusef("this gate counts only signed approvals; run the line from the note in a clone")
	}
	a := gate.Approval{Act: act, Digest: cmd.Digest, Sources: cmd.Sources}
	shown, known := note.ShownAt(r.shown, act.At)
	var waiting *changeset.Document
	if act.Op == r.Green {
		waiting, a.Sources, err = gating.WaitingFor(snap, prefix, a)
		if refusal, ok := errors.AsType[*failure.Refusal](err); ok {
			err = r.outdated(snap, refusal.Message)
		}
		if err != nil {
			return gate.Record{}, err
		}
	}
	reason, err := r.checkApprover(ctx, act, waiting)
	switch {
	case err != nil:
	case reason.Code != "":
		err = &failure.Refusal{Message: reason.Message}
	case gate.RevokedSince(lines, act.Op, act.Gate, act.Env, act.At) != nil:
		err = failure.Refusef("%s %s was revoked after it", act.Op, act.Gate)
	case act.Op == r.Green:
	case r.afterMerge(act.At):
		err = failure.Refusef("it was written after the merge")
	case !known || !digest.Same(shown.Digest, cmd.Digest):
		err = r.outdated(snap, "the note for "+act.Env+" did not show this plan when it was written")
	case a.Sources != "" && shown.Sources != "" && a.Sources != shown.Sources:
		err = r.outdated(snap, "the note showed this digest with other sources when it was written")
	default:
		a.Head, a.Base, a.Sources = shown.Head, shown.Base, cmp.Or(a.Sources, shown.Sources)
	}
	if err != nil {
		return gate.Record{}, err
	}
	return gate.NewResolution(a, lines, r.Now())
}

// afterMerge reports whether a comment was written after its pull request was merged.
func (r CommentReader) afterMerge(written time.Time) bool {
	return r.change.State != engine.Open && written.After(r.change.MergedAt)
}

// unmatched refuses an approval that is meant for this environment and project, and matches no gate.
func (r CommentReader) unmatched(snap *ledger.Snapshot, act gate.Act, cmd command.Command) error {
	mine := cmd.Op != "" && project.MemberOfOp(cmd.Op) == r.Member && (len(r.Envs) <= 1 || project.BaseGate(cmd.Gate) == r.Env.Gate)
	current := r.change.State == engine.Open || cmd.Op == r.Green
	if !mine || !current {
		return nil
	}
	return r.outdated(snap, fmt.Sprintf("this plan is not waiting at %s %s in %s", cmd.Op, cmd.Gate, act.Env))
}

func (r CommentReader) checkApprover(ctx context.Context, act gate.Act, doc *changeset.Document) (_ gate.Reason, err error) {
	var rule *gate.ReviewRule
	if r.Rule != nil {
		if rule, err = r.Rule(act.Gate, doc); err != nil {
			return gate.Reason{}, err
		}
	}
	return repository.CheckApprover(ctx, r.Site.Approvers(r.Env, rule), act.By)
}
