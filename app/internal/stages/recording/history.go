package recording

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// A tracer finds out which changes altered a member's source between an approved plan and a later one, and whether each
// was approved.
type tracer struct {
	*stage.Stage
	PullQuestion

	snap     *ledger.Snapshot
	approval gate.Record

	revs *planning.Revisions // nil until load
	// then is the commit of the approved plan, and now that of the later one. replayed is the approved diff applied to the
	// later base.
	then, now, replayed       planning.Revision
	nowCommit, replayedCommit string
	since                     []lineage.Landing // newest first
	valid                     map[record.Reliance]bool
	merges                    map[string]gate.Verdict // by commit
	votes                     *rootstate.Quorum       // nil until byQuorum needs them
	conflicts                 []string                // of replayedCommit
}

type trace struct {
	cover.History

	reliesOn []record.Reliance
	cause    record.Uncovered // why not all of the history is approved, if known
}

func (t *tracer) load(ctx context.Context) error {
	if t.revs != nil {
		return nil
	}
	t.revs = planning.NewRevisions(t.Stage, t.Client, t.Policy.Env, t.Project, t.Plan.Shown)
	t.valid = map[record.Reliance]bool{}
	t.merges = map[string]gate.Verdict{}
	origin := planning.OriginOf(t.Plan.Shown)
	base := t.approval.Base
	then, err := t.Client.PlannedCommit(ctx, t.Number, base, t.approval.Head)
	if err != nil || then == "" {
		return err
	}
	t.then, err = t.revs.At(ctx, then)
	if err != nil {
		return err
	}
	t.nowCommit, err = t.Client.PlannedCommit(ctx, t.Number, origin.Base, origin.Head)
	if err != nil || t.nowCommit == "" {
		return err
	}
	t.now, err = t.revs.At(ctx, t.nowCommit)
	if err != nil {
		return err
	}
	if reached, err := t.walk(ctx, base, origin.Base); err != nil || !reached {
		return err
	}
	t.replayedCommit, t.conflicts, err = t.Client.Clone.DraftReplay(ctx, base, then, origin.Base)
	if err != nil {
		return err
	}
	t.replayed, err = t.revs.At(ctx, t.replayedCommit)
	return err
}

// walk sets t.since to the merges and pushes from base to tip. reached is false if base is not on tip's mainline.
func (t *tracer) walk(ctx context.Context, base, tip string) (reached bool, err error) {
	line, err := repository.MainlineOf(t.Client, t.snap, t.Policy.Env.Name, t.Project).Walk(ctx, tip, git.Walk{Stop: base})
	if err != nil {
		return false, err
	}
	t.since, err = t.records(t.snap).Landings(line)
	if len(t.since) > 0 {
		tip = t.since[len(t.since)-1].From
	}
	return err == nil && tip == base, err
}

func (t *tracer) trace(ctx context.Context, member, approved string) (tr trace, err error) {
	if err := t.load(ctx); err != nil || t.nowCommit == "" || approved == "" {
		return tr, err
	}
	switch {
	case member == project.RulesMember:
		tr.cause.Reason = "the rules changed after the approval"
		return tr, nil
	case t.then.Sources[member] == "":
		tr.cause.Reason = "the removed root changed after the approval"
		return tr, nil
	case t.then.Sources[member] != approved:
		tr.cause.Reason = "the planner's version or the environment's settings changed after the approval"
		return tr, nil
	case t.replayedCommit == "" || t.then.Reads(member, t.conflicts) || t.now.Reads(member, t.conflicts):
		tr.cause.Reason = "the approved changes no longer merge into the base branch"
		return tr, nil
	case t.replayed.Sources[member] != t.Plan.Shown.Sources[member]:
		files, err := t.revs.Changed(ctx, t.now, member, t.replayedCommit, t.nowCommit)
		onlyLayout := len(files) == 0 && t.replayed.Sources[member] != "" && t.now.Sources[member] == t.Plan.Shown.Sources[member]
		if err != nil || !onlyLayout {
			tr.cause = ChangedFiles(files, "in the pull request after the approval", t.approval.Head, planning.OriginOf(t.Plan.Shown).Head)
			return tr, err
		}
	}
	tr.OwnChangesApproved = true
	others, err := t.others(ctx, member)
	if err != nil {
		return tr, err
	}
	var unapproved []string
	var from, to string
	for _, o := range others {
		tr.Others = append(tr.Others, o.Other)
		tr.reliesOn = append(tr.reliesOn, o.reliesOn...)
		if o.Approved == nil {
			unapproved = lists.Union(unapproved, o.files)
			from = cmp.Or(from, o.edit.Base)
			to = o.edit.Commit
		}
	}
	tr.cause = ChangedFiles(unapproved, "on the base branch without a valid approval for this root", from, to)
	return tr, nil
}

// otherChange is a change of the base branch to a member's inputs.
type otherChange struct {
	cover.Other
	edit     record.Merge
	files    []string
	reliesOn []record.Reliance
}

// others returns the base branch's changes to a member since the approved plan, oldest first. It leaves out an
// unapproved one that was reverted exactly.
func (t *tracer) others(ctx context.Context, member string) (all []otherChange, _ error) {
	var edits []record.Merge
	for i, change := range slices.Backward(t.since) {
		files, err := t.revs.Changed(ctx, t.now, member, change.From, change.To)
		if err != nil {
			return nil, err
		}
		if len(files) == 0 {
			continue
		}
		side, reliesOn, err := t.approvalOf(ctx, i, member, files)
		if err != nil {
			return nil, err
		}
		pending := change.Applied == nil || endOf(change.Applied).After(planning.OriginOf(t.Plan.Shown).Started)
		edit := record.Merge{Base: change.From, Commit: change.To}
		edits = append(edits, edit)
		all = append(all, otherChange{cover.Other{Approved: side.Doc, Evidence: side.Evidence[member], Pending: pending}, edit, files, reliesOn})
	}
	if len(all) < 2 {
		return all, nil
	}
	left, err := t.revs.Uncancelled(ctx, t.now, member, edits)
	cancelled := func(o otherChange) bool {
		return !slices.ContainsFunc(left, func(m record.Merge) bool { return m.Commit == o.edit.Commit })
	}
	for i, o := range all {
		hasDownloads := o.Evidence != nil && len(o.Evidence.Downloads) > 0
		if cancelled(o) && !hasDownloads { // it was reverted, so its approval need not stay valid
			all[i].reliesOn = nil
		}
	}
	return slices.DeleteFunc(all, func(o otherChange) bool { return o.Approved == nil && cancelled(o) }), err
}

func endOf(a *record.Apply) time.Time {
	t, _ := time.Parse(time.RFC3339Nano, a.Timestamp) // checked when it was parsed
	return t
}
