package recording

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// write decides each project's approval on the current ledger and stores all records in one
// write.
func (r *recording) write(ctx context.Context) ([]record.Merge, error) {
	var out []record.Merge
	written, err := r.in.Client.Ledger.UpdateFetched(ctx, "Merge record", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		out = nil
		var files []ledger.File
		for _, d := range r.drafts {
			earlier, err := repository.ReadMerge(snap, project.LedgerPrefix(d.projectName), r.policy.Env.Name, r.commit.SHA)
			if err != nil {
				return nil, err
			}
			late := ReviewedLate(snap, earlier)
			if late && earlier.Approved != nil && !r.replaces(*earlier, d) {
				m, err := r.renewed(snap, *earlier)
				if err != nil {
					return nil, err
				}
				out = append(out, m)
				files = append(files, r.files(m)[0])
				continue
			}
			if late && d.plan.Document != nil {
				earlier = nil // record it again, so that the late approval counts
			}
			if earlier != nil && !r.replaces(*earlier, d) {
				continue
			}
			m, supplied, err := r.record(ctx, snap, d, earlier)
			if err == nil && r.hold != nil && approvesRules(m) {
				return nil, r.hold
			}
			var rules []ledger.File
			if err == nil {
				m.HeldRules, rules, err = r.heldRules(ctx, snap, m)
			}
			if err == nil {
				m.Own, err = r.ownChanges(ctx, snap, d)
			}
			if err == nil {
				err = errors.Join(r.addSameCode(ctx, &m, d.plan), r.addAdopted(ctx, snap, &m, d), r.addNeeds(ctx, snap, &m, d), r.addReverts(ctx, snap, &m, d))
			}
			if err != nil {
				return nil, err
			}
			own := r.files(m)
			if len(m.Own)+len(supplied) > 0 {
				own[0].Instead = &ledger.File{Path: own[0].Path, Content: withoutPlan(m, len(supplied) > 0).JSON()}
			}
			out = append(out, m)
			files = slices.Concat(files, supplied, rules, own)
		}
		if len(files) == 0 {
			return nil, nil
		}
		accounts, err := repository.AccountFiles(snap, r.accounts...)
		return append(files, accounts...), err
	})
	if err := repository.Pushed(written, err); err != nil || len(out) == 0 {
		return out, err
	}
	return r.asStored(ctx, out)
}

// withoutPlan is the record to write if the forge refuses the plan: it has no list of changes, and no
// approval if the approved plan was to be stored with it.
func withoutPlan(m record.Merge, supplied bool) record.Merge {
	m.Own = nil
	if supplied {
		m.Approval = record.Approval{Status: "pending"}
		m.Approved = nil
		m.Sources = nil
		m.Code = nil
		m.ApprovedSources = nil
		m.ReliesOn = nil
		m.Evidence = ""
		m.Downloads = nil
	}
	return m
}

// asStored replaces each record whose approval did not reach the ledger, because the forge refused its plan, with the
// stored one.
func (r *recording) asStored(ctx context.Context, records []record.Merge) ([]record.Merge, error) {
	snap, err := r.in.Client.Ledger.Offline(ctx)
	for i := 0; i < len(records) && err == nil; i++ {
		var stored *record.Merge
		stored, err = repository.ReadMerge(snap, project.LedgerPrefix(records[i].Project), records[i].Env, records[i].Commit)
		if stored != nil && stored.Approved == nil && records[i].Approved != nil {
			records[i] = *stored
		}
	}
	return records, err
}

// replaces reports whether an earlier record must be written again: it is provisional, lacks its pull request, or has
// the wrong base.
func (r *recording) replaces(earlier record.Merge, d draftRecord) bool {
	nowFinal := earlier.Provisional && !r.provisional(d)
	foundPull := earlier.Direct() && r.merged
	knowsBase := r.merged || earlier.PR == nil
	wrongBase := knowsBase && earlier.Base != r.base()
	return nowFinal || foundPull || wrongBase
}

// files returns the ledger file of a record, followed by those for the earlier commits of its merge.
func (r *recording) files(m record.Merge) []ledger.File {
	prefix := project.LedgerPrefix(m.Project)
	files := []ledger.File{{Path: record.MergePath(prefix, m.Env, m.Commit), Content: m.JSON()}}
	for _, c := range r.rebased {
		part := record.Merge{
			Commit: c.SHA, Base: c.Parent, PartOf: m.Commit, Env: m.Env, Project: m.Project, Gate: m.Gate, Status: string(report.Nothing),
			Approval: record.Approval{Status: "pending"}, Authors: m.Authors, MergedBy: m.MergedBy, Timestamp: m.Timestamp, HeldRules: m.HeldRules,
		}
		files = append(files, ledger.File{Path: record.MergePath(prefix, m.Env, c.SHA), Content: part.JSON()})
	}
	return files
}

func (r *recording) provisional(d draftRecord) bool { return d.uncertain && !r.in.LastTry }

func (r *recording) question(d draftRecord) PullQuestion {
	rule := r.rule
	if !r.policy.ReviewRules {
		rule = nil
	}
	return PullQuestion{
		Client: r.in.Client, Policy: r.policy, Project: d.projectName, Number: r.change.Number,
		Plan: d.plan, Who: r.in.Client.Approvers(r.policy.Env, rule), reproduced: d.reproduced, partly: r.policy.Env.ByRoot,
	}
}

// record returns one project's record, and the approved plan if the ledger lacks it.
func (r *recording) record(ctx context.Context, snap *ledger.Snapshot, d draftRecord, earlier *record.Merge) (record.Merge, []ledger.File, error) {
	m := record.Merge{
		Commit: r.commit.SHA, Base: r.base(), Env: r.policy.Env.Name, Project: d.projectName,
		Gate: r.policy.Env.Gate, Status: d.plan.Status, Message: d.message, Authors: r.authors,
		Approval: record.Approval{Status: "pending"}, Timestamp: gate.Timestamp(r.Now()),
		Changed: planning.OriginOf(d.plan.Shown).Changed, Renamed: planning.OriginOf(d.plan.Shown).Renamed, Provisional: r.provisional(d),
		Readers: lineage.Readers(d.plan.Document), Feeds: lineage.Feeds(d.plan.side()), Previews: lineage.Previews(d.plan.side()),
	}
	if d.plan.Document != nil {
		m.Digest = d.plan.Document.Digest
	}
	if !r.merged {
		return m, nil, nil
	}
	m.PR = &r.change.Number
	m.Op = project.OpPull(r.change.Number, d.projectName)
	if login := r.change.MergedBy.Login; login != "" {
		m.MergedBy = r.in.Client.Repo.Instance.Principal(login)
	}
	if d.plan.Document == nil {
		return m, nil, nil
	}
	q, err := r.questionInForce(ctx, snap, d)
	if err != nil {
		return m, nil, err
	}
	if earlier != nil {
		q.mergedAt = earlier.Timestamp
	}
	q.beforePolicies = true
	v, err := evaluatePull(ctx, r.Stage, snap, q)
	if err != nil {
		return m, nil, err
	}
	// The record must be later than every approval that it was decided on, even if their clocks ran ahead.
	at, _ := gate.Stamp(v.facts.Lines, r.Now())
	m.Timestamp = gate.Timestamp(at)
	if earlier != nil {
		m.Timestamp = earlier.Timestamp
	}
	if !v.Open || v.facts.Pull.Sources[project.RulesMember] == "" {
		m.RulesWaivedBy, err = r.rulesWaivedBy(ctx, v)
		if err != nil {
			return m, nil, err
		}
	}
	m.Uncovered = v.uncovered
	if !v.Open {
		if v.ByDigest.Mismatch != nil {
			m.Approval.Status = "changed"
		}
		files, err := q.partlyApproved(snap, v.Partial)
		return m, files, err
	}
	m.Approved = &v.Basis.PlanDigest
	m.Sources = v.approved.Sources
	m.Code = v.approved.Code
	m.ApprovedSources = v.facts.Pull.Sources
	m.ReliesOn = v.reliesOn
	m.Readers = lists.Union(m.Readers, lists.Among(lineage.Readers(v.approved.Doc), m.Feeds)) // their inputs were unknown when approved
	m.Previews = lists.Union(m.Previews, lists.Among(lineage.Previews(v.approved), m.Feeds))
	m.Approval = record.Approval{Status: "approved", ApprovedBy: v.ApprovedBy()}
	m.Downloads = v.facts.Pull.Downloads
	if len(v.approved.Evidence) > 0 {
		m.Evidence = v.approved.Hash()
	}
	if v.stored {
		return m, nil, nil
	}
	files, _, err := guards.ApprovalFiles(q.prefix(), v.approved.Doc, guards.ShownOf(v.approved))
	return m, files, err
}

// partlyApproved returns the files of the plan if it has part of a quorum, and the ledger lacks it. Those approvals can
// count after the merge only if their plan is stored.
func (q PullQuestion) partlyApproved(snap *ledger.Snapshot, partial []gate.Record) ([]ledger.File, error) {
	plan := q.Plan
	if len(partial) == 0 || partial[0].Sources != plan.Shown.Hash() || guards.NotStored(snap, q.prefix(), plan.Document, plan.Shown) {
		return nil, nil
	}
	stored, err := guards.ApprovedSide(snap, q.prefix(), plan.Document.Digest, partial[0].Sources)
	if err != nil || stored.Sources != nil {
		return nil, err
	}
	files, _, err := guards.ApprovalFiles(q.prefix(), plan.Document, plan.Shown)
	return files, err
}

// reproduce plans the approved head again, if its approval stored no plan and the merge has
// another one.
func (r *recording) reproduce(ctx context.Context, d draftRecord) (StoredPlan, error) {
	client := r.in.Client
	snap, err := client.Snapshot(ctx)
	if err != nil || !r.merged || d.plan.Document == nil {
		return StoredPlan{}, err
	}
	q := r.question(d)
	q.Who = nil // the approvers are checked when the record is written
	v, err := newestApproval(ctx, r.Stage, snap, q)
	if err != nil || v.Basis == nil {
		return StoredPlan{}, err
	}
	// Any other head has code that was never merged, and must not run in this job.
	if a := v.Basis; a.Head != r.change.Head || a.Base == r.base() || !git.IsCommitID(a.Base) {
		return StoredPlan{}, nil
	}
	t := &tracer{Stage: r.Stage, PullQuestion: q, snap: snap, approval: *v.Basis}
	if side, stored, err := t.approvedPlan(ctx); err != nil || stored || side.Sources != nil {
		return StoredPlan{}, err
	}
	if onBranch, _ := client.Clone.IsAncestor(ctx, v.Basis.Base, r.base()); !onBranch {
		return StoredPlan{}, nil
	}
	dir := filepath.Join(r.Dir, "record", r.NewID())
	defer os.RemoveAll(dir)
	plans, _, err := planning.PlanPull(ctx, r.Stage, planning.PullInput{
		Client: client, Head: v.Basis.Head, BaseTip: v.Basis.Base, BaseBranch: r.in.Branch, Number: r.change.Number,
		Env: r.policy.Env.Name, Project: d.projectName, RootOnly: true, Dir: dir, Progress: r.in.Progress,
	})
	if err != nil || len(plans) == 0 || plans[0].Set == nil {
		return StoredPlan{}, err
	}
	return StoredPlan{Document: plans[0].Set.Document, Shown: plans[0].Set.Shown()}, nil
}
