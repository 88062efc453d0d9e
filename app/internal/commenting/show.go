package commenting

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// Refresh shows the current approval of an open pull request, without reading commands.
func (in Input) Refresh(ctx context.Context, change engine.Change) error {
	p, err := in.pull(ctx, change)
	if err != nil {
		return err
	}
	return p.showApproval(ctx)
}

// showApproval updates the note and the blocking status of the planned head.
func (p pull) showApproval(ctx context.Context) error {
	snap, err := p.Site.Snapshot(ctx)
	if err != nil {
		return err
	}
	op := project.OpPull(p.change.Number, p.Member)
	if lines, err := gating.GateLines(snap, project.LedgerPrefix(p.Member), op); err != nil || len(lines) == 0 {
		return err
	}
	comments, err := p.Site.Forge.RecentComments(ctx, p.Site.Repo, p.change.Number)
	if err != nil {
		return err
	}
	posted, err := recording.NoteAmong(ctx, p.Site, comments, p.Env, p.Member)
	shown := note.ParseShown(posted.Body)
	if err != nil || len(shown) == 0 || shown[len(shown)-1].Head != p.change.Head {
		return err // a plan job is about to replace the note
	}
	plan := shown[len(shown)-1]
	approval, known, err := p.approval(ctx, snap, gating.Query(p.Stage, p.policy, op, plan.Digest), plan)
	if !known {
		return err
	}
	r := report.Report{Stage: report.Plan, Status: report.Planned, Env: p.Env, Member: p.Member, Op: op, Gate: p.policy.Env.Gate, Approval: approval}
	r.Digest, r.Sources, r.Head = plan.Digest, plan.Sources, plan.Head
	body := note.Restate(posted.Body, note.Input{Report: r, Ask: Ask(p.policy), BaseTip: plan.Base, Forge: p.Site.Repo.Instance})
	if body == posted.Body {
		return nil
	}
	// The status goes first, because an unchanged note is what makes the next read try again.
	if err := p.setStatus(ctx, r); err != nil {
		return err
	}
	_, err = p.Site.Forge.EditNote(ctx, p.Site.Repo, p.change.Number, posted.Ref.ID, body)
	return err
}

// approval returns the state of the head's approval. known is false if that takes a comparison
// of plans, which the plan job has made.
func (p pull) approval(ctx context.Context, snap *ledger.Snapshot, q gate.Query, plan note.ShownPlan) (a report.Approval, known bool, err error) {
	rule, err := p.rule()
	if err != nil {
		return a, false, err
	}
	v, err := gating.Decide(ctx, snap, project.LedgerPrefix(p.Member), q, p.Site.Approvers(p.policy.Env, rule), gate.Facts{})
	if err != nil || v.Basis == nil {
		return report.Approval{Status: report.Pending}, err == nil, err
	}
	if plan.Sources != "" && v.Basis.Sources != "" {
		return report.ApprovalOf(v), v.Open && v.Basis.Sources == plan.Sources, nil
	}
	return report.ApprovalOf(v), v.Open && v.Basis.Head == p.change.Head, nil
}

func (p pull) setStatus(ctx context.Context, r report.Report) error {
	s, err := p.Site.Forge.Status(ctx, p.Site.Repo, p.change.Head, p.context)
	if err != nil && !errors.Is(err, forges.ErrNotFound) {
		return err
	}
	s.Context, s.State, s.Description = p.context, forges.StatusSuccess, "planned: plan "+r.Digest.Short()+" is approved"
	if r.Approval.Status != report.Approved {
		s.Description = "waits for approval of plan " + r.Digest.Short()
		if p.policy.Env.BlockMerge {
			s.State = forges.StatusPending
		}
	}
	return p.Site.Forge.SetStatus(ctx, p.Site.Repo, p.change.Head, s)
}

// Ask returns what a job's note says about who may approve.
func Ask(p gating.Policy) note.Ask {
	return note.Ask{MinApprovals: p.Env.MinApprovals, Approvers: p.Env.Approvers, Review: p.ReviewRules, Unenforced: p.Refuse, SignFlags: gating.PullSignFlags(p)}
}
