package applying

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

func readApplyComments(ctx context.Context, st *stage.Stage, in ApplyInput, t Target) error {
	if !in.ReadComments || in.Site.Forge == nil {
		return nil
	}
	return ReadComments(ctx, recording.CommentReader{Stage: st, Site: in.Site, Member: in.Member, Progress: in.Progress}, t)
}

// ReadComments reads the comments on a green commit and on the pull requests it includes.
func ReadComments(ctx context.Context, r recording.CommentReader, t Target) error {
	snap, err := r.Site.Snapshot(ctx)
	if err != nil {
		return err
	}
	rows, merges, err := MergesOf(snap, t)
	if err != nil {
		return err
	}
	r.Env, r.Envs, r.Green = t.Policy.Env, t.Policy.Envs, project.OpGreen(t.Commit, r.Member)
	r.Identity = t.Policy.Identity
	if r.Answer != nil { // otherwise the apply's own report says why an approval does not count
		a := &Apply{Policy: t.Policy, Merges: merges, Correction: t.correction, Report: report.Report{Green: &report.Green{Merges: rows}}}
		r.Rule = func(gateName string, doc *changeset.Document) (*gate.ReviewRule, error) {
			return RuleAt(ctx, r.Site, a, gateName, doc)
		}
	}
	for _, m := range merges {
		if m.PR == nil {
			continue
		}
		change, err := r.Site.Forge.Change(ctx, r.Site.Repo, *m.PR)
		if err == nil {
			err = r.ReadPull(ctx, change)
		}
		if err != nil && !errors.Is(err, forges.ErrNotFound) {
			return err
		}
	}
	comments, err := r.Site.Forge.CommitComments(ctx, r.Site.Repo, t.Commit)
	if err := r.Read(ctx, comments, err); err != nil || r.Answer == nil {
		return err
	}
	for _, row := range rows {
		if err := r.ReadOvertaken(ctx, snap, row.Commit); err != nil {
			return err
		}
	}
	return nil
}

// Includes reports whether a commit of the branch is the target or older.
func Includes(t Target, commit string) bool {
	return commit == t.Commit || repository.Older(t.line, commit, t.Commit)
}
