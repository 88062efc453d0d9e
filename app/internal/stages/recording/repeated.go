package recording

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/report"
)

// span is a pair of commits. The members whose inputs differ between them are planned.
type span struct{ from, to string }

// addRepeated handles a pull request that repeats an edit which the branch already has. The merge does not change those
// members, but the approved plan shows their unapplied changes, so it adds them to the draft records.
func (r *recording) addRepeated(ctx context.Context, b repository.Bound) error {
	own, repeats, err := r.ownSpan(ctx)
	if err != nil || !repeats {
		return err
	}
	wider, err := r.plan(ctx, b, own)
	for i := 0; i < min(len(wider), len(r.drafts)) && err == nil; i++ {
		var more bool
		wider[i].reproduced = r.drafts[i].reproduced
		if more, err = r.approvesMore(ctx, wider[i], r.drafts[i]); more {
			r.drafts[i] = wider[i]
		}
	}
	return err
}

// ownSpan returns the commits between which the pull request was planned. repeats reports that it edits a file that the
// merge did not change.
func (r *recording) ownSpan(ctx context.Context) (own span, repeats bool, _ error) {
	clone := r.in.Client.Clone
	fork, err := clone.MergeBase(ctx, r.base(), r.change.Head)
	if errors.Is(err, git.ErrUnknownRevision) || fork == r.base() {
		return own, false, nil
	} else if err != nil {
		return own, false, err
	}
	edited, editedErr := clone.ChangedFiles(ctx, fork, r.change.Head)
	merged, mergedErr := clone.ChangedFiles(ctx, r.base(), r.commit.SHA)
	return span{fork, r.change.Head}, len(lists.Without(edited, merged)) > 0, errors.Join(editedErr, mergedErr)
}

// approvesMore reports whether the wider plan has all that the merge changed, and further changes that are approved.
func (r *recording) approvesMore(ctx context.Context, wider, merge draftRecord) (bool, error) {
	all := planning.OriginOf(wider.plan.Shown)
	part := planning.OriginOf(merge.plan.Shown)
	added := lists.Without(slices.Collect(maps.Keys(all.Nothing)), slices.Collect(maps.Keys(part.Nothing)))
	if wider.plan.Status != string(report.Planned) || merge.message != "" {
		return false, nil
	}
	missesRoot := len(lists.Without(part.Changed, all.Changed)) > 0
	addsChange := slices.ContainsFunc(added, func(name string) bool { return !all.Nothing[name] })
	if missesRoot || !addsChange {
		return false, nil
	}
	snap, err := r.in.Client.Snapshot(ctx)
	if err != nil {
		return false, err
	}
	v, err := evaluatePull(ctx, r.Stage, snap, r.question(wider))
	return err == nil && v.Open && len(lists.Among(added, slices.Collect(maps.Keys(v.uncovered)))) == 0, err
}
