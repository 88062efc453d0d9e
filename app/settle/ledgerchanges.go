package settle

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

const ledgerTipTarget = "ledger-tip"

// raiseDecidedPulls reconciles the pull requests that were approved or revoked on the command line
// since the last call. No webhook names them, so their notes would wait for the next sweep.
func (s *Settler) raiseDecidedPulls(ctx context.Context, site *usecase.Site, snap *ledger.Snapshot) error {
	seen, err := loadPost[string](ctx, s.Poster.Posts, site.Repo, ledgerTipTarget)
	if err != nil || seen == snap.Tip() || snap.Tip() == "" {
		return err
	}
	var files []string
	if seen != "" {
		files, err = site.Clone.ChangedFiles(ctx, seen, snap.Tip())
	}
	if seen == "" || errors.Is(err, git.ErrUnknownRevision) { // the sweep finds anything older
		files, err = site.Clone.LastChanged(ctx, snap.Tip())
	}
	if err != nil {
		return err
	}
	for _, file := range files {
		prefix, isGate := strings.CutSuffix(path.Dir(file), "_gates")
		op := strings.TrimSuffix(path.Base(file), ".jsonl")
		number, _, ofPull := project.PullOf(op)
		if !isGate || !ofPull {
			continue
		}
		lines, err := gating.GateLines(snap, prefix, op)
		if err == nil && slices.ContainsFunc(lines, func(r gate.Record) bool { return r.Origin != "forge" }) {
			err = s.Next.Raise(ctx, site.Repo, PullOf(number))
		}
		if err != nil {
			return err
		}
	}
	return savePost(ctx, s.Poster.Posts, site.Repo, ledgerTipTarget, snap.Tip())
}
