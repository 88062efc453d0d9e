package applying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// CommentReader records approve and revoke comments where no server does.
type CommentReader interface {
	recording.CommentReader
	// ReadGreen reads the comments on a green commit and on the pull requests that it includes.
	ReadGreen(ctx context.Context, st *stage.Stage, in ApplyInput, t Target) error
	// AnnounceRetry shows in the notes that a failed apply runs again, and returns how to withdraw that.
	AnnounceRetry(ctx context.Context, st *stage.Stage, in ApplyInput, t Target) (withdraw func())
}

func (in ApplyInput) announceRetry(ctx context.Context, st *stage.Stage, t Target) (withdraw func()) {
	again := t.records.StoppedAt(t.Commit) && t.correction == nil && in.Wave <= 1
	if again && in.Comments != nil && in.Client.Forge != nil {
		return in.Comments.AnnounceRetry(ctx, st, in, t)
	}
	return func() {}
}

func readApplyComments(ctx context.Context, st *stage.Stage, in ApplyInput, t Target) error {
	if in.Comments == nil || in.Client.Forge == nil {
		return nil
	}
	return in.Comments.ReadGreen(ctx, st, in, t)
}

// RuleOnLedger returns the review rule of a gate whose plan is stored on the ledger. See [RuleAt].
func RuleOnLedger(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, scope applygates.Scope, line report.Line) (*gate.ReviewRule, error) {
	approval := gate.Approval{Act: gate.Act{Op: line.Op, Gate: line.Gate, Env: scope.Env.Name}, Digest: line.Digest, Sources: line.Sources}
	doc, _, err := guards.WaitingFor(snap, project.LedgerPrefix(scope.Project), approval)
	if err != nil {
		return nil, err
	}
	return history.ReviewRule(ctx, client, scope, line.Gate, doc)
}

// Range returns the target's commit and the unapplied ones before it, newest first.
func Range(t Target) []string {
	if t.Commit == "" {
		return nil
	}
	return lists.Union([]string{t.Commit}, repository.SHAs(repository.Between(t.line, t.Commit, t.base)))
}

// Includes reports whether a commit of the branch is the target or older.
func Includes(t Target, commit string) bool {
	return commit == t.Commit || repository.Older(t.line, commit, t.Commit)
}
