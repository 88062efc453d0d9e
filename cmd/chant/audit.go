package main

import (
	"context"

	"github.com/chant-bot/chant/app/cli"
)

type auditCmd struct{ cli.AuditOptions }

// Run implements the command.
func (c *auditCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.Audit(ctx, h, c.AuditOptions)
}
