package recording

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/lists"
	"github.com/chant-bot/chant/app/internal/planning"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// tracer finds out who changed a member's source between an approved plan and a later one.
type tracer struct {
	*stage.Stage
	PullQuestion

	snap     *ledger.Snapshot
	approval gate.Record

	revs *planning.Revisions // nil until load
	// then is the approved plan's commit and now the later one's. replayed has the approved
	// changes on the later base.
	then, now, replayed       planning.Revision
	nowCommit, replayedCommit string
	since                     []baseChange // newest first
	valid                     map[record.Reliance]bool
}

// baseChange is a merge or a push on the base branch.
type baseChange struct {
	from, to string
	merge    *record.Merge
	applied  *record.Apply // the apply that included it
}

type trace struct {
	cover.History

	reliesOn []record.Reliance
	cause    record.Uncovered // of a history that is not all approved, where it is known
}

func (t *tracer) load(ctx context.Context) error {
	if t.revs != nil {
		return nil
	}
	t.revs, t.valid = planning.NewRevisions(t.Stage, t.Site, t.Policy.Env, t.Member, t.Plan.Shown), map[record.Reliance]bool{}
	origin, base := planning.OriginOf(t.Plan.Shown), t.approval.Base
	then, err := t.Site.PlannedCommit(ctx, t.Number, base, t.approval.Head)
	if err != nil || then == "" {
		return err
	}
	if t.then, err = t.revs.At(ctx, then); err != nil {
		return err
	}
	if t.nowCommit, err = t.Site.PlannedCommit(ctx, t.Number, origin.Base, origin.Head); err != nil || t.nowCommit == "" {
		return err
	}
	if t.now, err = t.revs.At(ctx, t.nowCommit); err != nil {
		return err
	}
	if reached, err := t.walk(ctx, base, origin.Base); err != nil || !reached {
		return err
	}
	if t.replayedCommit, err = t.Site.Clone.Replay(ctx, base, then, origin.Base); err == nil {
		t.replayed, err = t.revs.At(ctx, t.replayedCommit)
	}
	return err
}

// walk lists the changes from base to tip. reached is false if tip does not continue base.
func (t *tracer) walk(ctx context.Context, base, tip string) (reached bool, err error) {
	line, err := t.Site.Clone.FirstParents(ctx, tip, git.Walk{Stop: base})
	if err != nil {
		return false, err
	}
	var applied *record.Apply
	for _, c := range line {
		if applied, err = applyIncluding(t.snap, t.prefix(), t.Policy.Env.Name, c.SHA, applied); err != nil {
			return false, err
		}
		if c.SHA != tip { // an earlier commit of a rebase merge
			continue
		}
		change := baseChange{from: c.Parent, to: c.SHA, applied: applied}
		if change.merge, err = repository.ReadMerge(t.snap, t.prefix(), t.Policy.Env.Name, c.SHA); err != nil {
			return false, err
		}
		if change.merge != nil {
			change.from = change.merge.Base
		}
		t.since, tip = append(t.since, change), change.from
	}
	return tip == base, nil
}

// applyIncluding returns the apply that included a commit, given the one that included its child.
func applyIncluding(snap *ledger.Snapshot, prefix, env, sha string, ofChild *record.Apply) (*record.Apply, error) {
	own, err := repository.ReadApply(snap, prefix, env, sha)
	if err != nil || own != nil || ofChild == nil || ofChild.Base == sha {
		return own, err
	}
	return ofChild, nil
}

func (t *tracer) trace(ctx context.Context, member, approved string) (tr trace, err error) {
	if err := t.load(ctx); err != nil || t.nowCommit == "" || approved == "" {
		return tr, err
	}
	switch {
	case t.then.Sources[member] != approved:
		tr.cause.Reason = "the planner's version or the environment's settings changed after the approval"
		return tr, nil
	case t.replayedCommit == "":
		tr.cause.Reason = "the approved changes no longer merge into the base branch"
		return tr, nil
	case t.replayed.Sources[member] != t.Plan.Shown.Sources[member]:
		files, err := t.revs.Changed(ctx, t.now, member, t.replayedCommit, t.nowCommit)
		tr.cause = ChangedFiles(files, "in the pull request after the approval", t.approval.Head, planning.OriginOf(t.Plan.Shown).Head)
		return tr, err
	}
	tr.OwnChangesApproved = true
	var unapproved []string
	var from, to string
	for _, change := range slices.Backward(t.since) {
		files, err := t.revs.Changed(ctx, t.now, member, change.from, change.to)
		if err != nil {
			return tr, err
		}
		if len(files) == 0 {
			continue
		}
		doc, reliance, err := t.approvalOf(ctx, change, member)
		if err != nil {
			return tr, err
		}
		pending := change.applied == nil || endOf(change.applied).After(planning.OriginOf(t.Plan.Shown).Started)
		tr.Others, tr.reliesOn = append(tr.Others, cover.Other{Approved: doc, Pending: pending}), append(tr.reliesOn, reliance)
		if doc == nil {
			if unapproved, to = lists.Union(unapproved, files), change.to; from == "" {
				from = change.from
			}
		}
	}
	tr.cause = ChangedFiles(unapproved, "on the base branch without a valid approval", from, to)
	return tr, nil
}

// approvalOf finds a valid approval of what a change did to a member: that of its pull request,
// or one given at a gate of the apply that included it. The document is nil if there is none.
func (t *tracer) approvalOf(ctx context.Context, change baseChange, member string) (*changeset.Document, record.Reliance, error) {
	m := change.merge
	if m == nil {
		return nil, record.Reliance{}, nil
	}
	var candidates []gate.Record
	if m.Approved != nil && m.ApprovedSources[member] != "" {
		candidates = append(candidates, gate.Record{Op: m.Op, Gate: m.Gate, PlanDigest: *m.Approved})
	}
	if change.applied != nil {
		lines, err := gating.GateLines(t.snap, t.prefix(), project.OpGreen(change.applied.Commit, t.Member))
		if err != nil {
			return nil, record.Reliance{}, err
		}
		candidates = append(candidates, slices.DeleteFunc(lines, func(l gate.Record) bool {
			// The approver of a drift correction may have written the code.
			return !l.IsResolution() || l.PlanDigest.IsZero() || project.DriftOf(l.Gate) > 0
		})...)
	}
	for _, c := range candidates {
		doc := gating.ApprovedDocument(t.snap, t.prefix(), c)
		if !cover.Shows(doc, member) || c.Op != m.Op && cover.Nothing(doc, member, true) {
			continue
		}
		r := record.Reliance{Commit: m.Commit, Op: c.Op, Gate: c.Gate, Digest: c.PlanDigest}
		if _, known := t.valid[r]; !known {
			var err error
			if t.valid[r], err = RelianceValid(ctx, t.Stage, t.Site, t.snap, t.prefix(), t.Policy, r); err != nil {
				return nil, r, err
			}
		}
		if t.valid[r] {
			return doc, r, nil
		}
	}
	return nil, record.Reliance{}, nil
}

// RelianceValid reports whether the approval of another commit's code is still valid.
func RelianceValid(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, prefix string, p gating.Policy, r record.Reliance) (bool, error) {
	m, err := repository.ReadMerge(snap, prefix, p.Env.Name, r.Commit)
	if err != nil || m == nil {
		return false, err
	}
	if m.Approved != nil && r.Op == m.Op {
		return MergeApprovalValid(ctx, site, snap, prefix, p, *m)
	}
	var rule *gate.ReviewRule
	if p.ReviewRules {
		rule = repository.AuthorsRule(m.Authors)
	}
	q := gating.Query(st, p, r.Op, r.Digest)
	q.Gate, q.Rule = r.Gate, p.Rule(r.Op, r.Gate)
	v, err := gating.Decide(ctx, snap, prefix, q, site.Approvers(p.Env, rule), gate.Facts{})
	return v.Open, err
}

// MergeApprovalValid reports whether the approval in a merge record is still valid.
func MergeApprovalValid(ctx context.Context, site *repository.Site, snap *ledger.Snapshot, prefix string, p gating.Policy, m record.Merge) (bool, error) {
	rule, err := gating.CurrentRule(ctx, site, p, m)
	if err != nil {
		return false, err
	}
	q, facts := MergeQuery(p, m)
	v, err := gating.Decide(ctx, snap, prefix, q, site.Approvers(p.Env, rule), facts)
	if err != nil || !v.Open || !q.Rule.Signed() {
		return v.Open, err
	}
	if v.Basis.Sources != facts.Sources {
		return false, nil
	}
	return confirmMerge(ctx, site, m)
}

// MergeQuery returns what to ask the gate of an approved merge.
func MergeQuery(p gating.Policy, m record.Merge) (gate.Query, gate.Facts) {
	q := gate.Query{Op: m.Op, Gate: m.Gate, Env: p.Env.Name, Digest: *m.Approved, OnlyEnv: p.OnlyEnv, Refuse: p.Refuse, Rule: mergeRule(p, m)}
	return q, gate.Facts{MergedAt: m.Timestamp, Sources: cover.SourcesHash(m.Sources)}
}

// mergeRule does not use the record's op, which could name a gate without a rule.
func mergeRule(p gating.Policy, m record.Merge) project.ApprovalRule {
	return p.Rule(project.OpPull(*m.PR, ""), m.Gate)
}

// MergeSide loads the plan that an approved merge covers. Of the record, a signature vouches only
// for Sources.
func MergeSide(snap *ledger.Snapshot, prefix string, p gating.Policy, m record.Merge) (cover.Side, error) {
	side, err := gating.ApprovedSide(snap, prefix, *m.Approved, "")
	if err != nil || side.Doc == nil {
		return side, err
	}
	if side.Sources = m.Sources; mergeRule(p, m).Signed() {
		return side, nil
	}
	side.Code = m.Code
	return side.WithSources(m.ApprovedSources), nil
}
