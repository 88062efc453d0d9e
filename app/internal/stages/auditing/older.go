package auditing

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// inferChanges derives the changes of old applies that have no record of them, from their last plan.
func (e *environment) inferChanges(ctx context.Context, recorded []record.Changes) (runs []record.Changes, _ error) {
	applies, err := e.unlisted(recorded)
	if err != nil || len(applies) == 0 {
		return nil, err
	}
	if _, err := e.readBranch(ctx); err != nil {
		return nil, err
	}
	last := ""
	for _, r := range applies {
		run, err := e.changesOf(r)
		if err != nil {
			return nil, err
		}
		runs, last = append(runs, run), max(last, r.Timestamp)
	}
	e.gap("", codeMissing, fmt.Sprintf("until %s, an earlier version of chant applied: failed attempts, moves and later rounds are missing, and approvers are those of the whole apply", last))
	return runs, nil
}

// unlisted returns the applies that changed something and have no record of their changes.
func (e *environment) unlisted(recorded []record.Changes) ([]record.Apply, error) {
	applies, err := e.readAllApplies()
	starts := map[string][]string{}
	for _, run := range recorded {
		starts[run.Commit] = append(starts[run.Commit], run.Timestamp)
	}
	return slices.DeleteFunc(applies, func(r record.Apply) bool {
		return r.Via == record.ViaNothing || r.Digest.IsZero() || len(starts[r.Commit]) > 0 && slices.Min(starts[r.Commit]) <= r.Timestamp
	}), err
}

// readAllApplies includes the partial applies and the drift corrections.
func (e *environment) readAllApplies() ([]record.Apply, error) {
	applies, appliesErr := e.readApplies()
	parts, partsErr := e.readParts()
	paths, pathsErr := e.listShards(record.CorrectionPath(e.prefix, e.name, "00", 1))
	corrections, err := e.readRecords(paths)
	return slices.Concat(applies, parts, corrections), errors.Join(appliesErr, partsErr, pathsErr, err)
}

func (e *environment) changesOf(r record.Apply) (record.Changes, error) {
	run := record.Changes{Env: r.Env, Commit: r.Commit, Timestamp: r.Timestamp, Cause: causeOf(r)}
	plan, err := guards.ApprovedSide(e.snap, e.prefix, r.Digest, "")
	if err != nil || plan.Doc == nil {
		e.gap(r.Commit, codeMissing, "the plan that was applied at "+project.Short(r.Commit)+" is not on the ledger, so its changes are missing")
		return run, err
	}
	origins, err := e.originsOf(r)
	run.Roots = plannedChanges(r, plan.Doc, origins)
	return run, err
}

// plannedChanges returns the changes in an apply's plan, as if all of them had been applied.
func plannedChanges(r record.Apply, plan *changeset.Document, origins lineage.Origins) (roots []record.RootChanges) {
	for _, name := range applygates.MembersOf(plan) {
		if isPart(r) && !slices.Contains(r.Members, name) {
			continue
		}
		root := record.RootChanges{Root: name, Outcome: record.OutcomeApplied}
		for _, entry := range plan.EntriesOf(name) {
			for _, c := range applying.ChangesOf(entry) {
				c.Pulls = origins.Pulls(entry)
				c.Approvers = r.ApprovedBy
				root.Resources = append(root.Resources, c)
			}
		}
		if len(root.Resources) > 0 {
			roots = append(roots, root)
		}
	}
	return roots
}

func (e *environment) originsOf(r record.Apply) (lineage.Origins, error) {
	if _, known := e.index[r.Base]; !known {
		e.gap(r.Commit, codeOffBranch, "the history of "+project.Short(r.Commit)+" is not in this clone, so its pull requests are missing; fetch its branch in full")
		return nil, nil
	}
	merges, unreadable := e.records().Merges(repository.SHAs(repository.Between(e.line, r.Commit, r.Base)))
	for _, file := range unreadable {
		e.gap(r.Commit, codeUnreadable, file.Err.Error())
	}
	return e.records().Origins(slices.DeleteFunc(merges, func(m record.Merge) bool { return m.Status == string(report.Nothing) }))
}
