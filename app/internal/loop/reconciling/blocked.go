package reconciling

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
)

// blocked says why a merge cannot be applied yet. The zero value means that nothing blocks it.
type blocked struct {
	State       string // note.Pending while checks run, otherwise note.Failure
	Description string // for a status
	Details     string // Markdown for the note and for chant explain
}

// whyBlocked says why a merge is in no green commit, or which rejected push holds it up.
// It reads git and what the last tick stored, not the forge's API.
func (r *Reconciler) whyBlocked(ctx context.Context, client *repository.Client, change engine.Change) (blocked, error) {
	tip, err := client.TipOf(ctx, change.BaseBranch)
	if err != nil {
		return blocked{}, unlessGone(err)
	}
	if rejected, err := r.rejectedWrite(ctx, client, change.BaseBranch); err != nil || rejected != nil {
		return blockedByPush(rejected), err
	}
	d, err := client.Declaration(ctx, tip)
	if err != nil || d.Green == nil || d.Green.Branch != change.BaseBranch {
		return blocked{}, err
	}
	line, tags, err := client.Carriers(ctx, change.BaseBranch, change.MergeCommit)
	if err != nil {
		return blocked{}, err
	}
	var last obstacle
	if i := slices.IndexFunc(line, func(c git.Commit) bool { return tags.Green[c.SHA] }); i >= 0 {
		if last, err = r.obstacleAt(ctx, client, tickTarget(line[i].SHA)); err != nil || len(last.Failed) == 0 {
			return blocked{}, err
		}
		return blockedByPush(last.Rejected), nil // of the tag that would revoke it
	}
	for _, c := range line {
		if last, err = r.obstacleAt(ctx, client, tickTarget(c.SHA)); err != nil || last.Rejected != nil {
			return blockedByPush(last.Rejected), err
		}
	}
	return blockedByChecks(*d.Green, change.MergeCommit, tags.Revoked[change.MergeCommit], last.Failed), nil
}

func blockedByChecks(g project.Green, commit string, revoked bool, failed []string) blocked {
	short, names := project.Short(commit), strings.Join(failed[:min(len(failed), 10)], ", ")
	merge := "The merge, " + note.Inline(short) + ", "
	switch {
	case revoked:
		return blocked{note.Failure, short + " was revoked and is not green; the next green commit includes this change",
			merge + "was revoked: it is not green, and re-running its checks does not change that. The next green commit includes this change.\n"}
	case len(failed) > 0:
		return blocked{note.Failure, note.Description(short + " is not green: " + names + " failed"),
			merge + "is not green: " + note.Inline(names) + " failed. Re-run the check, or merge a fix.\n"}
	case g.OnMerge:
		return blocked{note.Pending, waitsForGreen(commit), merge + "waits for its green tag.\n"}
	}
	var required []string
	for _, phase := range g.Require {
		required = append(required, g.Phases[phase].Runs...)
	}
	return blocked{note.Pending, waitsForGreen(commit), merge + "waits for its required checks: " + note.Inline(strings.Join(required, ", ")) + ".\n"}
}

// whyNotOnMerge says why the server does not apply a green commit although applyOnMerge is set, or returns "".
func (r *Reconciler) whyNotOnMerge(ctx context.Context, client *repository.Client, at place, t applying.Target) (string, error) {
	if r.Job != nil || !at.Env.ApplyOnMerge || t.Commit == "" || t.Policy.Env.ApplyOnMerge {
		return "", nil
	}
	tip := t.Policy.Env.DeclaredAt
	snap, snapErr := client.Snapshot(ctx)
	d, err := client.Declaration(ctx, tip)
	if err := errors.Join(snapErr, err); err != nil {
		return "", err
	}
	recorded, err := repository.ReadMerge(snap, project.LedgerPrefix(at.Member), at.Env.Name, tip)
	switch {
	case err != nil:
		return "", err
	case recorded != nil:
		return "applyOnMerge was turned on without an approval; approve and merge a pull request with any edit to " + d.File, nil
	case at.Env.InCI():
		return "applyOnMerge takes effect when " + project.Short(tip) + " is recorded; run its record job again if that has failed", nil
	}
	return "applyOnMerge takes effect when " + project.Short(tip) + " is recorded", nil
}

func waitsForGreen(commit string) string {
	return fmt.Sprintf("waits for %s to go green", project.Short(commit))
}

// explainMerge is whyBlocked for chant explain, with the current state of each check.
func (r *Reconciler) explainMerge(ctx context.Context, client *repository.Client, change engine.Change) (string, error) {
	why, err := r.whyBlocked(ctx, client, change)
	if err != nil || why.State == "" {
		return "", err
	}
	b, _, err := client.BoundNow(ctx, change.BaseBranch)
	if err != nil || b.Green == nil {
		return why.Details, err
	}
	runs, err := client.CheckRuns(ctx, *b.Green, change.MergeCommit)
	if err != nil {
		return "", err
	}
	checks := note.NotGreen(change.MergeCommit, green.WaitsFor(*b.Green, runs))
	if why.State == note.Pending && checks != "" {
		return checks, nil
	}
	_, list, _ := strings.Cut(checks, "\n") // Details replaces the first line
	return why.Details + list, nil
}
