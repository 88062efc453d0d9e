package exercise

import (
	"context"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/auditing"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges"
)

const fixReport = "report this as a fault in chant, with the output of --json"

// unapplied returns the result of a step that still waits after the merge, from the apply's commit status.
func (r *run) unapplied(ctx context.Context) (result, error) {
	status, err := r.status(ctx, project.StageApply)
	return r.unfinished(status), err
}

func (r *run) recorded(ctx context.Context) (result, error) {
	snap, err := r.client.Ledger.Snapshot(ctx)
	if err != nil {
		return result{}, err
	}
	merge, err := repository.ReadMerge(snap, "", envName, r.change.MergeCommit)
	switch {
	case err != nil:
		return result{}, err
	case merge == nil || merge.Provisional:
		return r.unapplied(ctx)
	case merge.PR == nil || *merge.PR != r.change.Number:
		return failed("the record does not link %.12s to the pull request", merge.Commit).fixBy(fixReport), nil
	case merge.Approved == nil:
		return failed("no approval covers the merge").fixBy("read the note on " + r.pullURL()), nil
	}
	return passed("the ledger links the commit to #%d, approved by %s", *merge.PR, strings.Join(merge.Approval.ApprovedBy, ", ")), nil
}

func (r *run) tagged(ctx context.Context) (result, error) {
	refs, err := r.client.Clone.RemoteRefs(ctx, "refs/tags/"+green.GreenPrefix+r.change.MergeCommit)
	if err == nil && len(refs) == 0 {
		return r.unapplied(ctx)
	}
	return passed("the server tagged the commit"), err
}

func (r *run) applied(ctx context.Context) (result, error) {
	status, err := r.status(ctx, project.StageApply)
	if status.State != forges.StatusSuccess {
		return r.unfinished(status), err
	}
	snap, err := r.client.Ledger.Snapshot(ctx)
	if err != nil {
		return result{}, err
	}
	apply, err := repository.ReadApply(snap, "", envName, r.change.MergeCommit)
	switch {
	case apply == nil:
		return pending("%s says %q, but the ledger has no apply of the commit", status.Context, status.Description), err
	case apply.Via == record.ViaNothing:
		return failed("the server found nothing to apply").fixBy(fixReport), err
	}
	return passed("the ledger has the apply, and %s says %q", status.Context, status.Description), err
}

func (r *run) released(ctx context.Context) (result, error) {
	ref := leasePrefix + project.LeaseKey(envName, "")
	held, err := r.client.Clone.RemoteRefs(ctx, ref)
	if len(held) > 0 {
		return pending("%s exists", ref), nil
	}
	return passed("the apply left no lease"), err
}

func (r *run) audit(ctx context.Context) (result, error) {
	tip, err := r.fetchTip(ctx)
	if err != nil {
		return result{}, err
	}
	declaration, err := r.client.Declaration(ctx, tip)
	if err != nil {
		return result{}, err
	}
	report, err := auditing.Run(ctx, &r.client, declaration)
	if err != nil {
		return result{}, err
	}
	if len(report.Gaps) > 0 {
		return failed("the audit has a gap at %.12s: %s", report.Gaps[0].Commit, report.Gaps[0].Message), nil
	}
	for _, apply := range report.Applies {
		if apply.Commit == r.change.MergeCommit && len(apply.Approvals) > 0 {
			return passed("it traces the apply to %s, and has no gaps", apply.Approvals[0].Approver), nil
		}
	}
	return failed("the audit has no approved apply of %.12s", r.change.MergeCommit), nil
}
