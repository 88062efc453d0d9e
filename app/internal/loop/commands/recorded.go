package commands

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// acceptIfRecorded accepts a refused approval that is already on the ledger. The host may have crashed
// before it could answer, and the gate may have changed since.
func (q *request) acceptIfRecorded(ctx context.Context, a answer, err error) (answer, error) {
	namesPlan := !q.cmd.Digest.IsZero() || q.cmd.Code != ""
	if err != nil || a.refused == nil || !namesPlan || a.refused.Kind == note.LedgerUnusable || q.Job != nil {
		return a, err
	}
	ops, err := q.possibleOps(ctx)
	if err != nil {
		return a, err
	}
	if found, err := q.recorded(ctx, q.client, q.comment, q.cmd, ops); err != nil || !found {
		return a, err
	}
	return answer{rule: "approval recorded before", digest: q.cmd.Digest}, nil
}

// possibleOps returns the ops under which the command's approval could have been recorded.
func (q *request) possibleOps(ctx context.Context) (ops []string, _ error) {
	if q.cmd.Op != "" && q.cmd.Code == "" {
		return []string{q.cmd.Op}, nil
	}
	if err := q.locate(ctx); err != nil {
		return nil, err
	}
	snap, err := q.client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	for _, at := range q.places {
		repairs, repairsErr := repository.ReadRepairs(snap, project.LedgerPrefix(at.Project))
		commits, err := q.commitsSinceMerge(ctx, at)
		if err := errors.Join(repairsErr, err); err != nil {
			return nil, err
		}
		own := []string{project.OpPull(q.change.Number, at.Project)}
		for _, c := range commits {
			own = append(own, project.OpGreen(c.SHA, at.Project))
		}
		for _, r := range repairs {
			if r.PR == q.change.Number {
				own = append(own, project.OpRepair(r.Number, at.Project))
			}
		}
		ops = lists.Union(ops, own)
	}
	return ops, nil
}

// commitsSinceMerge returns the recent commits of the branch whose gates a note on the comment's pull request can have
// shown, newest first.
func (q *request) commitsSinceMerge(ctx context.Context, at place) ([]git.Commit, error) {
	if q.change.Number != 0 && q.change.State != engine.Merged {
		return nil, nil
	}
	tip, err := q.client.TipOf(ctx, q.branch)
	if err != nil {
		return nil, hosting.UnlessGone(err)
	}
	line, err := repository.MainlineOf(q.client, nil, at.Env.Name, at.Project).Walk(ctx, tip, git.Walk{Max: repository.SearchDepth})
	if i := slices.IndexFunc(line, func(c git.Commit) bool { return c.SHA == q.change.MergeCommit }); i >= 0 {
		line = line[:i+1]
	}
	return line, err
}

// isForPlan reports whether a gate record is for the plan that a command names.
func (h Handler) isForPlan(repo engine.Repo, l gate.Record, cmd command.Command) bool {
	if cmd.Code == "" {
		return digest.Same(l.PlanDigest, cmd.Digest)
	}
	return cmd.Code == h.Codes(repo).Of(l.Environment, report.Line{Op: l.Op, Gate: l.Gate, Digest: l.PlanDigest, Sources: l.Sources})
}

// recorded reports whether the ledger already has a comment's approval or revocation. ops name the plans and applies to look
// under.
func (h Handler) recorded(ctx context.Context, client *repository.Client, c forges.Comment, cmd command.Command, ops []string) (bool, error) {
	isLine := func(l gate.Record) bool {
		if l.Origin != gate.OriginForge || l.URL != c.URL || cmd.Gate != "" && cmd.Gate != l.Gate {
			return false
		}
		if cmd.Verb != command.Revoke {
			return l.IsResolution() && l.Waives == cmd.Finding && h.isForPlan(client.Repo, l, cmd)
		}
		return l.RevokedBy != "" && (cmd.Op == "" || cmd.Op == l.Op) && h.Job.Owns(l.Environment, project.ProjectOfOp(l.Op))
	}
	for _, op := range slices.DeleteFunc(ops, func(op string) bool { return !project.OfChange(op) }) {
		if lines, err := gather.GateLines(ctx, client, project.ProjectOfOp(op), op); err != nil || slices.ContainsFunc(lines, isLine) {
			return true, err
		}
	}
	return false, nil
}
