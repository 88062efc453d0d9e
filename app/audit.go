package app

import (
	"context"
	"log/slog"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
)

// loggedAudit also writes each approval and other command to the server's log.
type loggedAudit struct {
	trail hosting.Audit
	log   *slog.Logger
}

// Audit implements hosting.Audit.
func (a loggedAudit) Audit(ctx context.Context, repo engine.Repo, row hosting.AuditRow) error {
	if err := a.trail.Audit(ctx, repo, row); err != nil {
		return err
	}
	log := a.log.With("action", row.Action, "actor", row.Actor, "result", row.Result, "rule", row.Rule)
	if strings.HasSuffix(row.Action, " approve") {
		log.InfoContext(ctx, "approval", "digest", row.Digest.String())
	} else {
		log.InfoContext(ctx, "command")
	}
	return nil
}
