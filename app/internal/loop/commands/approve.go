package commands

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/report"
)

// approve records an approval of exactly the plan that the command names, or says why not.
func (q *request) approve(ctx context.Context) (answer, error) {
	gates, err := q.gates(ctx)
	if err != nil {
		return answer{}, err
	}
	approve := q.approveByLine
	if q.cmd.Code != "" {
		approve = codeRequest{q}.approveByCode
	}
	a, err := approve(ctx, gates)
	if a.refused != nil {
		a.refused.Overtaken = q.readAfterMerge()
	}
	return a, err
}

func (q *request) approveByLine(ctx context.Context, gates []openGate) (answer, error) {
	gates, err := q.orEarlierOffer(ctx, gates)
	if err != nil {
		return answer{}, err
	}
	return q.approveAmong(ctx, gates, "")
}

// line returns the parts of an approve line that the command has.
func (q *request) line() report.Line {
	return report.Line{Op: q.cmd.Op, Gate: q.cmd.Gate, Digest: q.cmd.Digest, Sources: q.cmd.Sources}
}

// pick returns the index of the gate that the command names; see [reconcile.Pull.Pick].
func (q *request) pick(gates []openGate) (int, reconcile.Refusal) {
	facts := make([]reconcile.Gate, len(gates))
	for i, g := range gates {
		facts[i] = reconcile.Gate{Line: g.line, Since: g.since, Unenforced: len(g.policy.Refuse) > 0, Signed: g.policy.Rule(g.line.Op, g.line.Gate).Signed(), ByRoot: g.policy.Env.ByRoot}
	}
	return q.pull().Pick(facts, reconcile.Approval{Line: q.line(), Written: repository.CommentTime(q.comment)})
}

// refusedAt returns the details of a refusal that offers the approve line of a gate.
func (q *request) refusedAt(g openGate) note.Refused {
	return note.Refused{
		Op: g.line.Op, Gate: g.line.Gate, Given: q.cmd.Digest, Now: g.line.Digest, Sources: g.line.Sources, RunURL: g.pageURL,
		Code: q.Codes(q.client.Repo).Of(g.policy.Env.Name, g.line), Names: g.policy.Refuse, Forge: q.client.Repo.Instance, Central: g.policy.Env.Central,
	}
}

// approveAmong approves the one of some gates that the command names. ledgerNote, if any, is stored with the approval.
func (q *request) approveAmong(ctx context.Context, gates []openGate, ledgerNote string) (answer, error) {
	i, why := q.pick(gates)
	switch {
	case why == reconcile.NothingWaits && len(q.duplicates) > 0:
		return refusal(note.SeveralNotes, note.Refused{Names: q.duplicates}), nil
	case why == reconcile.NothingWaits && project.IsHotfixGate(q.cmd.Gate):
		return refusal(note.NotDone, note.Refused{Detail: "no hotfix with this plan is on offer. If the note has a hotfix line, copy that one whole"}), nil
	case i < 0:
		return refusal(note.Kind(why), note.Refused{}), nil
	}
	g := gates[i]
	if why.NamesGate() && !q.Job.Owns(g.policy.Env.Name, g.line.Project) {
		return answer{elsewhere: true}, nil
	}
	offer := q.refusedAt(g)
	needs, err := q.findings(ctx, g)
	g.needs = needs
	if err != nil {
		return answer{}, err
	}
	if why == reconcile.NeedsSignature && repository.IsRuleChange(q.cmd.Finding, needs) {
		why = "" // unsigned is fine: recording the merge verifies the comment
	}
	kind := note.Kind(why)
	switch why {
	case "":
		kind, err = q.record(ctx, g, ledgerNote, &offer)
	case reconcile.UnknownPlan:
		kind, err = q.unknownOrEarlier(ctx, gates)
	default:
	}
	if err == nil && kind != "" {
		offer.Plan = new(note.Asked)
		*offer.Plan, err = q.planAt(ctx, g)
	}
	if err != nil || kind != "" {
		return refusal(kind, offer), err
	}
	a := answer{reply: acceptedReply(q.comment.Ref.Kind, g), env: g.policy.Env.Name, rule: "approval of the digest shown", digest: q.cmd.Digest}
	if _, _, ofPull := project.PullOf(g.line.Op); ofPull && g.document != nil {
		snap, err := q.client.Ledger.Offline(ctx)
		if err != nil {
			return answer{}, err
		}
		if guards.Refused(snap, project.LedgerPrefix(g.line.Project), g.document, g.line.Sources) {
			a.reply = note.PushRefused(g.line.Op, g.line.Gate)
		}
	}
	if q.cmd.Finding != "" {
		a.reply = "Waived " + note.Inline(q.cmd.Finding) + " for this plan. A waiver is not an approval.\n"
		a.rule = "waiver of " + q.cmd.Finding
	}
	if shown := g.shown.Origin; q.Job != nil && shown != nil && shown.Head != q.change.Head {
		a.reply += "Counted for " + note.Inline(project.Short(shown.Head)) + ", which is no longer the head. The plan of the new head shows whether this approval covers it.\n"
	}
	return a, q.raiseAffected(ctx)
}

// findings returns the policy findings and required owners of a gate's plan. For a waiver, it reads them from the ledger if
// the note does not have them.
func (q *request) findings(ctx context.Context, g openGate) ([]gate.Need, error) {
	if q.cmd.Finding == "" || g.needs != nil {
		return g.needs, nil
	}
	snap, err := q.client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	return guards.Objections(snap, project.LedgerPrefix(g.line.Project), g.line.Sources, g.shown), nil
}

// record checks the approver and writes the approval. It adds the details of a refusal to offer.
func (q *request) record(ctx context.Context, g openGate, ledgerNote string, offer *note.Refused) (note.Kind, error) {
	if err := repository.NoteRename(ctx, q.client, q.comment.Author); err != nil {
		return "", err
	}
	rule, err := g.reviewRule(ctx)
	if err != nil {
		return "", err
	}
	act := gate.Approval{Act: q.act(g.line.Op, g.line.Gate, g.policy.Env.Name), Digest: g.line.Digest, Sources: q.cmd.Sources, Waives: q.cmd.Finding}
	act.Note = cmp.Or(ledgerNote, redact.Text(q.cmd.Reason))
	act.Fingerprints = gate.Fingerprints(g.needs)
	if reason, err := repository.CheckAct(ctx, q.client.Approvers(g.policy.Env, rule), g.line.Project, act, g.needs); err != nil || reason.Code != "" {
		offer.Names = reason.Names
		if reason.Code == gate.CodeDenied {
			offer.Detail = reason.Message
		}
		if reason.Code == gate.CodeNoReview {
			offer.Names = slices.DeleteFunc(slices.Clone(rule.Reviewers), rule.Wrote)
		}
		return replyTo(reason), err
	}
	err = approving.FromForge(ctx, q.Stage, q.client, approving.ForgeApproval{
		Approval: act, Project: g.line.Project, Document: g.document, Shown: g.shown, ShownSources: g.line.Sources, Scope: g.scope,
	})
	revoked, isRevoked := errors.AsType[*approving.RevokedError](err)
	_, several := errors.AsType[*repository.Refusal](err)
	switch {
	case errors.Is(err, approving.ErrNoReason):
		offer.Detail = strings.TrimPrefix(approving.ErrNoReason.Error(), "not recorded: ")
		return note.NotDone, nil
	case isRevoked && revoked.ActedAt == "":
		offer.Since, _ = revoked.RevokedBefore()
		return note.RevokedByHand, nil
	case isRevoked:
		return note.Revoked, nil
	case errors.Is(err, gate.ErrSkew):
		return note.ClockAhead, nil
	case several:
		return note.NeedsReport, nil
	}
	return "", err
}

func (q *request) act(op, gateName, env string) gate.Act {
	return gate.Act{
		Op: op, Gate: gateName, Env: env, By: q.principal(), Account: q.comment.Author.ID,
		URL: q.comment.URL, Origin: gate.OriginForge, At: repository.CommentTime(q.comment),
	}
}

// acceptedReply returns the reply to an accepted approval. Usually a reaction is enough, and it is "". A reply is needed if
// the comment cannot have a reaction, no note shows its gate, or the approval covers less than it seems to.
func acceptedReply(kind engine.CommentKind, g openGate) string {
	if what := guards.Withheld(g.document); what != "" {
		return note.Withheld(g.line.Op, g.line.Gate, what)
	}
	holes, members := planning.HolesOf(g.document)
	onlyHoles := len(holes) > 0 && len(holes) >= members
	if kind != engine.Review && project.DriftOf(g.line.Gate) == 0 && !onlyHoles {
		return ""
	}
	return note.Approved(g.line.Op, g.line.Gate, g.line.Digest, holes, members)
}

// replyTo returns the reply to a rejected approver.
func replyTo(reason gate.Reason) note.Kind {
	return cmp.Or(map[gate.Code]note.Kind{
		gate.CodeNotListed:     note.NotAnApprover,
		gate.CodeAuthor:        note.WroteChange,
		gate.CodeUnknownAuthor: note.AuthorsUnknown,
		gate.CodeUnrecorded:    note.NotRecorded,
		gate.CodeDenied:        note.NotWaived,
		gate.CodeNoReview:      note.NoReview,
	}[reason.Code], note.NoPermission)
}

// unknownOrEarlier says whether the command's digest is that of an earlier stored plan.
func (q *request) unknownOrEarlier(ctx context.Context, gates []openGate) (note.Kind, error) {
	for _, g := range gates {
		if g.document == nil || !q.aboutPull() {
			continue
		}
		earlier, err := q.Store.Earlier(ctx, q.client.Repo, q.change.Number, g.policy.Env.Name, g.line.Project, g.line.Digest)
		if err != nil || slices.ContainsFunc(earlier, func(p hosting.Plan) bool { return digest.Same(p.Report.Digest, q.cmd.Digest) }) {
			return note.OlderPlan, err
		}
	}
	return note.UnknownPlan, nil
}
