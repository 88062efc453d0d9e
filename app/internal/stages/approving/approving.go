// Package approving writes users' approvals and revocations to the ledger, the git branch with chant's records. It
// refuses an approval from the command line that could not count. Package gate decides later whether one does.
//
// A gate is a point where a run waits for an approval, and its op names what it belongs to: a pull request, a green
// commit (one that has passed its checks) or a workflow. A pending record says which plan waits at a gate. An approval
// names that plan by its digest, a hash of the changes, and by its sources, a hash of the files and settings.
package approving

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// HandApproval is an approval given on the command line.
type HandApproval struct {
	Client *repository.Client
	// Declaration is read from the base branch, never from the change.
	Declaration *project.Declaration
	Project     string // the workspace project that the op belongs to
	// Approval's digest and environment default to those of the gate's pending record. Without such a record, the
	// environment is the only one that declares the gate.
	Approval gate.Approval
	// Document and Shown are what the approver was shown. Without them the approval is
	// for the plan that the waiting gate stored, if there is one.
	Document *changeset.Document
	Shown    guards.Shown
	// ReportNamed reports that the approver chose the report with --from. A report that was only found nearby is ignored if
	// it has other sources.
	ReportNamed bool
	// Sign returns the armored SSH signature of a payload, given the fingerprints of the approver's
	// listed keys. It is nil for an unsigned approval.
	Sign func(ctx context.Context, payload []byte, listed []string) (string, error)

	inForce *guards.Policy
}

// HandApproved is an approval that was written.
type HandApproved struct {
	Line    gate.Record
	Written ledger.Written
	// WithDocument reports that the ledger stores the approved plan.
	WithDocument bool
	// Withheld reports that the plan is known but not stored, because it seems to show a secret.
	Withheld bool
	// Unseen reports that no plan with the digest is known, so the approval is for a run that is still to come.
	Unseen bool
	// Next asks to approve a newer commit, if one waits at a gate. It is otherwise empty.
	Next string
	// Holes are the plan's members that read an output without a value. Members is the number of all members.
	Holes   []string
	Members int
	// Approvers is how many people have approved this plan, if the gate needs Quorum of them.
	Approvers, Quorum int
	// Unlisted says why the key that signed the approval is not among the signers, if it is not.
	Unlisted string
}

// Approve appends one approval. A *repository.Refusal explains why nothing was written.
func Approve(ctx context.Context, st *stage.Stage, in HandApproval) (HandApproved, error) {
	var out HandApproved
	var doc *changeset.Document
	prefix := project.LedgerPrefix(in.Project)
	seen := -1
	fetched := in.Client.Look(ctx, in.branchesOf(cmp.Or(in.Approval.Env, in.onlyEnv()))[0])
	written, err := write(ctx, st, in.Client, in.Project, fetched, func(snap *ledger.Snapshot) (*preparedApproval, error) {
		out = HandApproved{}
		var err error
		in.Approval, err = in.afterMerge(ctx, snap)
		if err != nil {
			return nil, err
		}
		in.Approval.Env, err = in.offeredEnv(snap)
		if err != nil {
			return nil, err
		}
		lines, err := guards.GateLines(snap, prefix, in.Approval.Op)
		if err != nil {
			return nil, err
		}
		if seen < 0 {
			seen = len(lines)
		}
		in.Approval.Gate, err = in.gateOfPlan(snap, lines)
		if err != nil {
			return nil, err
		}
		approval, err := in.complete(lines)
		if err != nil {
			return nil, err
		}
		// The command line has no forge timestamp, so treat every ledger record that arrived during this write as newer
		// than the approval.
		if r := gate.RevokedSince(lines[min(seen, len(lines)):], approval.Op, approval.Gate, approval.Env, time.Time{}); r != nil {
			return nil, repository.Refusef("%s %s was revoked by %s while the approval was being written, so it was not recorded; approve again if the plan is correct", approval.Op, approval.Gate, r.RevokedBy)
		}
		out.Next, err = in.overtaken(ctx, snap, approval)
		if err != nil {
			return nil, err
		}
		plan, err := in.plan(snap, approval)
		if err != nil {
			return nil, err
		}
		out.Unseen, err = in.checkUnseen(snap, plan, lines, st.Now())
		if err != nil {
			return nil, err
		}
		doc = plan.document
		in := in
		in.Document = plan.document
		out.WithDocument = plan.document != nil && guards.Withheld(plan.document) == ""
		planKnown := plan.document != nil || plan.waited
		out.Withheld = planKnown && !out.WithDocument
		out.Holes, out.Members = planning.HolesOf(in.Document)
		repository.SetSnapshot(in.Client, snap) // check the approver against the same ledger
		in.inForce = in.policyInForce(ctx, snap, approval)
		if err := checkApprover(ctx, st, in, approval, guards.Objections(snap, prefix, plan.approval.Sources, in.Shown)); err != nil {
			return nil, err
		}
		policy := in.policy(approval)
		rule := policy.Rule(approval.Op, approval.Gate)
		if err := in.checkSignable(plan, rule); err != nil {
			return nil, err
		}
		if approval, err = in.bind(ctx, snap, plan, lines); err != nil {
			return nil, err
		}
		return &preparedApproval{approval, lines, plan.files, func(line gate.Record) (_ gate.Record, err error) {
			out.Line, err = in.sign(ctx, line, rule)
			if in.Sign != nil {
				out.Unlisted = gate.CheckSigner(rule, line.ResolvedBy, guards.VerifySignature(out.Line, in.Project)).Message
			}
			out.Quorum = rule.MinApprovals
			if out.Quorum > 1 && !approval.Agent && approval.Waives == "" {
				v := gate.Decide(gate.Query{Op: approval.Op, Gate: approval.Gate, Env: approval.Env, Digest: approval.Digest, Rule: rule}, gate.Facts{
					Lines: append(lines, out.Line), Sources: approval.Sources, SignedWith: func(r gate.Record) string { return guards.VerifySignature(r, in.Project) },
				})
				out.Approvers = len(v.Counted) + len(v.Partial)
			}
			return out.Line, err
		}}, nil
	})
	out.Written = written
	if err == nil && out.WithDocument {
		var snap *ledger.Snapshot
		if snap, err = in.Client.Ledger.Offline(ctx); err == nil && guards.Refused(snap, prefix, doc, out.Line.Sources) {
			out.WithDocument = false
			out.Withheld = true
		}
	}
	return out, err
}

// complete fills in the default digest and environment.
func (in HandApproval) complete(lines []gate.Record) (gate.Approval, error) {
	a := in.Approval
	var pending *gate.Record
	for i, l := range lines {
		foundOwnPlan := pending != nil && !a.Digest.IsZero() && digest.Same(pending.PlanDigest, a.Digest)
		if foundOwnPlan && !digest.Same(l.PlanDigest, a.Digest) {
			continue // another environment's plan
		}
		if !l.IsResolution() && isAtGate(l, a.Act) {
			pending = &lines[i]
		}
	}
	if a.Digest.IsZero() {
		if pending == nil || pending.PlanDigest.IsZero() {
			return a, repository.Refusef("no plan waits at %s %s; add --plan <digest> with the digest from the plan's note", a.Op, a.Gate)
		}
		a.Digest = pending.PlanDigest
	}
	if a.Env == "" && pending != nil {
		a.Env = pending.Environment
	}
	declaresGate := func(e project.Env) bool { return e.Gate == a.Gate }
	envUnknown := pending == nil && a.Env == ""
	if envUnknown && project.BaseGate(a.Gate) != a.Gate && !slices.ContainsFunc(in.Declaration.Envs(""), declaresGate) {
		return a, repository.Refusef("no plan waits at %s %s; chant gates lists those that do", a.Op, a.Gate)
	}
	if a.Env == "" {
		a.Env = in.onlyEnv()
	}
	if a.Env == "" {
		return a, repository.Refusef("cannot determine the environment of %s %s; add --env, or correct the gate's name", a.Op, a.Gate)
	}
	return a, nil
}

// isAtGate reports whether a ledger record is for the gate and environment of an approval or revocation. An empty
// environment matches any.
func isAtGate(l gate.Record, act gate.Act) bool {
	inEnv := act.Env == "" || l.Environment == "" || l.Environment == act.Env
	return l.Gate == act.Gate && inEnv
}

// offeredEnv returns the approval's environment. A hotfix gate has no pending record, so its default is the
// only environment that has offered the plan.
func (in HandApproval) offeredEnv(snap *ledger.Snapshot) (string, error) {
	a := in.Approval
	if a.Env != "" || a.Digest.IsZero() || !project.IsHotfixGate(a.Gate) {
		return a.Env, nil
	}
	plans, err := guards.AllWaitingPlans(snap, project.LedgerPrefix(in.Project), a.Digest)
	var envs []string
	for _, p := range plans {
		if p.Op == a.Op && p.Gate == a.Gate {
			envs = lists.Union(envs, []string{p.Env})
		}
	}
	if len(envs) != 1 {
		return "", err
	}
	return envs[0], err
}

// onlyEnv returns the only environment that can have the approval's gate, or "" if none or several can. A single
// declared environment matches any gate of a round or a wave, because a flag can rename those gates.
func (in HandApproval) onlyEnv() string {
	name := in.Approval.Gate
	envs := in.Declaration.Envs("")
	if base := project.BaseGate(name); base == name || len(envs) > 1 {
		envs = slices.DeleteFunc(envs, func(e project.Env) bool {
			if e.Gate == name {
				return false
			}
			if base == name {
				return true
			}
			return e.Gate != base && e.WaveGate != base
		})
	}
	if len(envs) != 1 {
		return ""
	}
	return envs[0].Name
}

// checkApprover refuses an approval that could not count. The gate checks again when it is decided.
func checkApprover(ctx context.Context, st *stage.Stage, in HandApproval, a gate.Approval, needs []gate.Need) error {
	for _, e := range in.Declaration.Envs(a.Env) {
		if e.Name != a.Env {
			continue
		}
		e := in.policy(a).Env
		if in.policy(a).Rule(a.Op, a.Gate).Signed() && in.Sign == nil && !a.Agent {
			return repository.Refusef("not recorded: %s counts only signed approvals (identity.gates); add --sign", a.Gate)
		}
		rule, err := reviewRule(ctx, st, in, e, a)
		if err != nil {
			return err
		}
		hasTeam := strings.Contains(strings.Join(e.Approvers, ""), "/") // only the forge knows who is in one
		needsForge := a.Agent || hasTeam
		if needsForge && in.Client.Forge == nil {
			return nil
		}
		reason, err := repository.CheckAct(ctx, in.Client.Approvers(e, rule), in.Project, a, needs)
		if err != nil {
			return err
		}
		nobodyListed := reason.Code == gate.CodeNotListed && len(reason.Names) == 0
		if reason.Code == gate.CodeDenied || nobodyListed {
			return repository.Refusef("not recorded: %s", reason.Message)
		}
		byReviewRule := reason.Code == gate.CodeAuthor || reason.Code == gate.CodeNoReview
		if byReviewRule && strings.HasPrefix(a.Op, "green-") && project.RepairOf(a.Op) == 0 {
			return repository.Refusef("not recorded, as it would not count: %s. %s %s", reason.Message, report.NeedsEligibleApprover, report.WithoutOutsider)
		}
		if reason.Code != "" {
			return repository.Refusef("not recorded, as it would not count: %s. %s", reason.Message, report.NeedsEligibleApprover)
		}
	}
	return nil
}

// PullApproval returns the state of a planned pull request's gate, for a host that stores no plans. pull
// is called only under the review rule.
func PullApproval(ctx context.Context, st *stage.Stage, client *repository.Client, plan planning.PullPlan, pull func() (engine.Change, error)) (report.Approval, error) {
	pending := report.Approval{Status: report.Pending}
	snap, err := client.Ledger.Snapshot(ctx)
	if err != nil {
		return pending, err
	}
	q := recording.PullQuestion{Client: client, Policy: plan.Policy, Project: plan.Project}
	if plan.Set != nil { // unreviewed merges are listed even without a forge or a pull request
		q.Plan = recording.StoredPlan{Document: plan.Set.Document, Shown: plan.Set.Shown()}
		pending.Unreviewed, err = recording.Unreviewed(ctx, snap, q)
		if err != nil {
			return pending, err
		}
	}
	var rule *gate.ReviewRule
	if plan.Policy.ReviewRules {
		change, err := pull()
		if err != nil {
			return pending, err
		}
		if rule, err = client.ReviewRule(ctx, change, plan.Report.Base); err != nil {
			return pending, err
		}
	}
	if plan.Report.PR == nil || plan.Set == nil {
		return pending, nil
	}
	q.Number = *plan.Report.PR
	q.Who = client.Approvers(plan.Policy.Env, rule)
	return recording.ApprovalOfPull(ctx, st, snap, q)
}
