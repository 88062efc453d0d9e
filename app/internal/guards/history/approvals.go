package history

import (
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Approvals reads the approved plans that can cover the apply of a commit: those of its pull requests, and those at the
// gates of earlier commits.
type Approvals struct {
	Stage  *stage.Stage
	Client *repository.Client
	Policy guards.Policy
	Scope  applygates.Scope
	// Release has the approval settings for the gates of a release. It is nil for an apply.
	Release *guards.ManualGates
	// Unstored returns the plan with a digest if the caller has it, because the ledger stores no plan that
	// shows a secret. It may be nil.
	Unstored func(digest.Digest) *gate.Plan

	// newest is the scope of the commit that is being applied. It is set only while Scope is temporarily that of an
	// older commit, to decide that commit's gate.
	newest *applygates.Scope
	// ownOnly ignores approvals at the gates of older commits. It ends the recursion when one of those is being
	// checked.
	ownOnly bool
}

// KeyOf returns the key that identifies an approved plan. Stored applies contain these keys.
func KeyOf(m *cover.Merge) string {
	if m.Partial {
		return m.Op + " " + m.Gate + voteMark + m.Approvers[0] + " " + m.Digest.String()
	}
	if m.AtGate {
		return m.Op + " " + m.Gate + " " + m.Digest.String()
	}
	return m.Commit
}

// IsKeyOf reports whether a key from [KeyOf] identifies the plan with digest d, at any gate of an op.
func IsKeyOf(key, op string, d digest.Digest) bool {
	return strings.HasPrefix(key, op+" ") && strings.HasSuffix(key, " "+d.String())
}

// Plans returns the approved plans to pass to cover.Decide with fresh, newest first.
func (a Approvals) Plans(ctx context.Context, snap *ledger.Snapshot, fresh cover.Side) ([]cover.Merge, error) {
	scope, err := withAccounts(ctx, a.Client, a.Scope)
	if err != nil {
		return nil, err
	}
	a.Scope = scope
	r := planReader{Approvals: a, Records: a.records(snap)}
	plans, err := r.read(ctx)
	if err != nil {
		return nil, err
	}
	return plans, r.requireFileOwners(ctx, plans, gate.Plan{Side: fresh})
}

// Recheck reads again the approved plans whose keys only accepts, to tell whether they are still approved. It does not
// load their documents.
func (a Approvals) Recheck(ctx context.Context, snap *ledger.Snapshot, only func(key string) bool) ([]cover.Merge, error) {
	return planReader{Approvals: a, Records: a.records(snap), only: only}.read(ctx)
}

func (a Approvals) records(snap *ledger.Snapshot) Records {
	return In(snap, project.LedgerPrefix(a.Scope.Project), a.Policy.Env.Name)
}

// AtGates returns the approval records at the gates of the commit scope.Merges[position] that approve a plan.
func (r Records) AtGates(scope applygates.Scope, position int) ([]gate.Record, error) {
	lines, err := r.lines(scope.OpAt(position))
	return slices.DeleteFunc(lines, func(l gate.Record) bool { return !scope.ApprovesPlan(position, l) }), err
}

// CountAtGates counts the approvals that AtGates returns for all commits, so that a caller can notice a new one. If the
// environment applies all roots together, it also counts the approvals at the newest commit's main gate that may complete
// a quorum with approvals given elsewhere.
func (r Records) CountAtGates(scope applygates.Scope) (n int, _ error) {
	for position := range scope.Merges {
		lines, err := r.AtGates(scope, position)
		if err != nil {
			return 0, err
		}
		n += len(lines)
	}
	if scope.ByRoot() || scope.Env.MinApprovals < 2 {
		return n, nil
	}
	all, err := r.ballots(scope)
	own := slices.DeleteFunc(slices.Clone(all), func(b ballot) bool { return b.Op != scope.OpAt(0) || b.Gate != scope.Env.Gate })
	if len(own) < len(all) {
		n += len(own)
	}
	return n, err
}

type planReader struct {
	Approvals
	Records

	// only, if not nil, selects the plans by key, and leaves out their documents.
	only func(key string) bool
}

func (r planReader) wants(key string) bool { return r.only == nil || r.only(key) }

func (r planReader) read(ctx context.Context) (plans []cover.Merge, _ error) {
	var unapproved []cover.Included
	if r.Policy.ReviewRules {
		unapproved = r.Scope.UnreviewedIn(nil)
	}
	for i, named := range slices.Backward(r.Scope.Merges) {
		if m := r.Scope.Record(named.Commit); m != nil {
			valid := m.Approved != nil
			if valid && r.wants(m.Commit) {
				plan, err := r.ofMerge(ctx, *m)
				if err != nil {
					return nil, err
				}
				plan.Includes = slices.Clip(unapproved)
				valid = !plan.Revoked
				plans = append(plans, plan)
			}
			if r.Policy.ReviewRules {
				unapproved = append(unapproved, applygates.Unapproved(named, valid)...)
			}
		}
		atGates, err := r.ofGates(ctx, i)
		if err != nil {
			return nil, err
		}
		plans = append(plans, atGates...)
	}
	slices.Reverse(plans)
	return plans, nil
}

func (r planReader) ofMerge(ctx context.Context, m record.Merge) (cover.Merge, error) {
	v, err := CheckMerge(ctx, r.Client, r.snap, r.prefix, r.Policy, m)
	if err != nil {
		return cover.Merge{}, err
	}
	plan := cover.Merge{PR: *m.PR, Commit: m.Commit, Op: m.Op, Gate: m.Gate, Digest: *m.Approved}
	if r.only == nil {
		plan.Side, err = MergeSide(r.snap, r.prefix, r.Policy, m)
		if err != nil {
			return plan, err
		}
	}
	r.complete(&plan, v)
	if !v.Open {
		return plan, nil
	}
	lost, err := r.invalidDependency(ctx, m)
	if lost != "" {
		plan.LoseReliance(lost, m.Sources, m.ApprovedSources)
	}
	return plan, err
}

// invalidDependency returns the op of the first approval in m.ReliesOn that is no longer valid, or "".
func (r planReader) invalidDependency(ctx context.Context, m record.Merge) (string, error) {
	for _, reliance := range m.ReliesOn {
		together := slices.DeleteFunc(slices.Clone(m.ReliesOn), func(other record.Reliance) bool { return other.Commit != reliance.Commit || other.Approver == "" })
		if reliance.Approver != "" && len(together) < r.Needed() { // the quorum has been raised
			return reliance.Op, nil
		}
		if valid, err := RelianceValid(ctx, r.Stage, r.Client, r.snap, r.prefix, r.Policy, reliance); err != nil || !valid {
			return reliance.Op, err
		}
	}
	return "", nil
}

// complete adds a gate's verdict to an approved plan.
func (r planReader) complete(plan *cover.Merge, v gate.Verdict) {
	plan.Revoked = !v.Open
	plan.Invalid = v.Message
	plan.Lacks = v.Lacks
	if !plan.AtGate {
		plan.Lacks, plan.Unwaived = v.ForMerge()
	}
	plan.Approvers = gate.Names(v.Counted)
	plan.Reviewers = v.Reviewers
	plan.Quorum = r.Policy.Rule(plan.Op, plan.Gate).MinApprovals
	if !v.Open {
		return
	}
	plan.Owners = ownersOf(v)
	plan.Timestamp = v.Basis.GivenAt()
	plan.Base = v.Basis.Base
	if plan.AtGate {
		plan.Base = plan.Commit
		plan.Approvers = lists.Union(plan.Approvers, lists.Among(v.Reviewers, v.ApprovedBy()))
	}
	plan.Applied = AppliedUnder(r.snap, r.prefix, r.Policy, *v.Basis, plan.Base, plan.Commit)
	plan.OnTopOf = lineage.OnTopOf(r.Scope.Commits, plan.Base)
}

// ofGates returns the plans approved at the gates of the commit Scope.Merges[position], oldest first.
func (r planReader) ofGates(ctx context.Context, position int) (plans []cover.Merge, _ error) {
	lines, err := r.AtGates(r.Scope, position)
	if err != nil {
		return nil, err
	}
	seen := map[string]bool{}
	for _, l := range lines {
		plan := cover.Merge{AtGate: true, Commit: r.Scope.Merges[position].Commit, Op: l.Op, Gate: l.Gate, Digest: l.PlanDigest}
		key := KeyOf(&plan)
		if !r.wants(key) || seen[key] {
			continue
		}
		seen[key] = true
		v, err := r.checkGate(ctx, position, l)
		if err == nil && v.Open && r.only == nil {
			plan.Side, err = r.sideOf(*v.Basis)
		}
		if err != nil {
			return nil, err
		}
		r.complete(&plan, v)
		plans = append(plans, plan)
	}
	return plans, nil
}

// checkGate decides an earlier commit's gate as the apply of that commit would.
func (r planReader) checkGate(ctx context.Context, position int, approval gate.Record) (gate.Verdict, error) {
	doc := guards.ApprovedDocument(r.snap, r.prefix, approval)
	var known []gate.Plan
	if doc == nil && r.Unstored != nil {
		if plan := r.Unstored(approval.PlanDigest); plan != nil {
			doc = plan.Doc
			known = append(known, *plan)
		}
	}
	v, err := r.decideGate(ctx, position, approval, doc, "", known...)
	if err != nil || !v.Open {
		return v, err
	}
	revoked, err := r.revokedAfter(r.Scope, position, *v.Basis, doc)
	if revoked != "" {
		v = gate.Verdict{Reason: gate.Reason{Code: gate.CodeRevoked, Message: revoked}}
	}
	return v, err
}

// decideGate decides the gate where an approval was given, counting only the authors up to that gate's commit. sources, if
// not "", selects one of the plans that share the approval's digest.
func (r planReader) decideGate(ctx context.Context, position int, approval gate.Record, doc *changeset.Document, sources string, known ...gate.Plan) (gate.Verdict, error) {
	then := r.Approvals
	then.newest = &r.Scope
	then.Scope = r.Scope.At(position)
	q, err := then.Question(ctx, applygates.Gate{Op: approval.Op, Name: approval.Gate, Digest: approval.PlanDigest}, doc)
	if err != nil {
		return gate.Verdict{}, err
	}
	q.Query.Related = r.related(ctx, position)
	return guards.DecideGate(ctx, r.snap, r.prefix, q.Query, q.Approvers, gate.Facts{Sources: sources, Owners: gate.Owners{ByMember: true}}, known...)
}
