package recording

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// approvalOf finds a valid approval of what the change t.since[at] did to some of a member's inputs: that of its pull
// request, or that of a later plan which had those inputs. The returned plan has no document if there is none.
func (t *tracer) approvalOf(ctx context.Context, at int, member string, files []string) (cover.Side, []record.Reliance, error) {
	change := t.since[at]
	if change.Merge == nil {
		return cover.Side{}, nil, nil
	}
	for _, later := range slices.Backward(t.since[:at+1]) {
		side, reliesOn, err := t.byPull(ctx, change, later, member, files)
		if err == nil && side.Doc == nil {
			side, reliesOn, err = t.byGreenGate(ctx, change, later, member, files)
		}
		if err != nil || side.Doc != nil {
			return side, reliesOn, err
		}
	}
	return t.byQuorum(ctx, *change.Merge, member, files)
}

// byQuorum looks for single approvals of several plans that add up to a quorum for the merge.
func (t *tracer) byQuorum(ctx context.Context, m record.Merge, member string, files []string) (none cover.Side, reliesOn []record.Reliance, err error) {
	if t.Policy.Env.MinApprovals < 2 {
		return none, nil, nil
	}
	var since rootstate.Span
	for _, l := range t.since {
		since.Commits = append(since.Commits, l.To)
		if l.Merge != nil {
			since.Records = append(since.Records, *l.Merge)
		}
	}
	since = since.WithMerges(since.Commits, since.Records)
	if t.votes == nil {
		t.votes = new(rootstate.Quorum)
		*t.votes, err = t.atGates(ctx, t.Stage, t.snap, since)
		if err != nil {
			return none, nil, err
		}
	}
	if t.Policy.ReviewRules {
		m.Authors, err = repository.ResolveAuthors(ctx, t.Client, m)
	}
	votes := since.Approving(*t.votes, applygates.AsIncluded(m), member)
	if err != nil || len(votes) == 0 {
		return none, nil, err
	}
	for _, v := range votes {
		r := record.Reliance{Commit: m.Commit, Op: v.Op, Gate: v.Gate, Digest: v.Digest, Approver: v.Approval.ResolvedBy}
		if ok, err := t.vouches(ctx, r, v.Commit, member, files); err != nil || !ok {
			return none, nil, err
		}
		reliesOn = append(reliesOn, r)
	}
	return votes[0].Side, reliesOn, nil
}

// byPull looks on the pull request of the merge later for an approval that covers the merge change. They may be the
// same merge.
func (t *tracer) byPull(ctx context.Context, change, later lineage.Landing, member string, files []string) (none cover.Side, _ []record.Reliance, _ error) {
	m := later.Merge
	if m == nil || m.Approved == nil || m.ApprovedSources[member] == "" {
		return none, nil, nil
	}
	v, err := t.checkMerge(ctx, *m)
	lacks, _ := v.ForMerge()
	if err != nil || !v.Open || lacks[member] != "" {
		return none, nil, err
	}
	side, err := history.MergeSide(t.snap, t.prefix(), t.Policy, *m)
	if err != nil || !cover.Shows(side.Doc, member) {
		return none, nil, err
	}
	reliesOn := []record.Reliance{{Commit: m.Commit, Op: m.Op, Gate: m.Gate, Digest: *m.Approved}}
	if later.To == change.To {
		files, err = t.pushedLate(ctx, change, *v.Basis, files)
	} else {
		// Record the approval under the earlier commit too, so that its approver is also checked against that commit's
		// authors.
		reliesOn = append(reliesOn, record.Reliance{Commit: change.Merge.Commit, Op: m.Op, Gate: m.Gate, Digest: *m.Approved})
		if planned, _ := t.Client.Clone.IsAncestor(ctx, change.To, v.Basis.Base); !planned || cover.Nothing(side.Doc, member, true) {
			return none, nil, nil
		}
	}
	if err != nil {
		return none, nil, err
	}
	if ok, err := t.vouches(ctx, reliesOn[len(reliesOn)-1], later.To, member, files); err != nil || !ok {
		return none, nil, err
	}
	return side, reliesOn, nil
}

// byGreenGate looks at the gates of the merge later for an approval that covers the merge change.
func (t *tracer) byGreenGate(ctx context.Context, change, later lineage.Landing, member string, files []string) (none cover.Side, _ []record.Reliance, _ error) {
	lines, err := guards.GateLines(t.snap, t.prefix(), project.OpGreen(later.To, t.Project))
	if err != nil {
		return none, nil, err
	}
	for _, l := range lines {
		// The approver of a drift correction may have written the code.
		if !l.IsResolution() || l.PlanDigest.IsZero() || project.DriftOf(l.Gate) > 0 {
			continue
		}
		side, err := guards.SideUnder(project.ApprovalRule{}, t.snap, t.prefix(), l)
		if err != nil {
			return none, nil, err
		}
		if !cover.Shows(side.Doc, member) || cover.Nothing(side.Doc, member, true) {
			continue
		}
		r := record.Reliance{Commit: change.Merge.Commit, Op: l.Op, Gate: l.Gate, Digest: l.PlanDigest}
		if ok, err := t.vouches(ctx, r, later.To, member, files); err != nil || ok {
			return side, []record.Reliance{r}, err
		}
	}
	return none, nil, nil
}

// pushedLate returns those of files that the merge changed differently than its approved head did.
func (t *tracer) pushedLate(ctx context.Context, change lineage.Landing, approval gate.Record, files []string) ([]string, error) {
	planned, err := t.Client.PlannedCommit(ctx, *change.Merge.PR, approval.Base, approval.Head)
	if err != nil || planned == "" {
		return files, err
	}
	replayed, conflicts, err := t.Client.Clone.DraftReplay(ctx, approval.Base, planned, change.From)
	if err != nil {
		return files, err
	}
	differing, err := t.Client.Clone.ChangedFiles(ctx, replayed, change.To)
	differing = append(differing, conflicts...)
	return lists.Among(files, differing), err
}

// vouches reports whether an approval is valid, and its plan at a commit had the files as inputs.
func (t *tracer) vouches(ctx context.Context, r record.Reliance, commit, member string, files []string) (ok bool, err error) {
	if len(files) > 0 {
		if files, err = t.revs.Unread(ctx, commit, member, files); err != nil || len(files) > 0 {
			return false, err
		}
	}
	if _, known := t.valid[r]; !known {
		t.valid[r], err = history.RelianceValid(ctx, t.Stage, t.Client, t.snap, t.prefix(), t.Policy, r)
	}
	return t.valid[r], err
}

func (t *tracer) checkMerge(ctx context.Context, m record.Merge) (v gate.Verdict, err error) {
	v, known := t.merges[m.Commit]
	if !known {
		v, err = history.CheckMerge(ctx, t.Client, t.snap, t.prefix(), t.Policy, m)
		t.merges[m.Commit] = v
		t.valid[record.Reliance{Commit: m.Commit, Op: m.Op, Gate: m.Gate, Digest: *m.Approved}] = v.Open
	}
	return v, err
}
