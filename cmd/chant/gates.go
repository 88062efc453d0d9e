package main

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/cli"
)

type approveCmd struct {
	cli.ApproveOptions

	RelayedBy later `hidden:"" instead:"have the approver approve in person"`
	Expire    later `hidden:"" instead:"use chant revoke <op> <gate>"`
}

// Run implements the command.
func (c *approveCmd) Run(ctx context.Context, h *cli.Host) error {
	delayFirstCollection()
	return cli.Approve(ctx, h, c.ApproveOptions)
}

type revokeCmd struct{ cli.RevokeOptions }

// Run implements the command.
func (c *revokeCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.Revoke(ctx, h, c.RevokeOptions)
}

type unlockCmd struct{ cli.UnlockOptions }

// Run implements the command.
func (c *unlockCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.Unlock(ctx, h, c.UnlockOptions)
}

type gatesCmd struct{ cli.GatesOptions }

// Run implements the command.
func (c *gatesCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.Gates(ctx, h, c.GatesOptions)
}

type ledgerCmd struct {
	Accept ledgerAcceptCmd `cmd:"" help:"Accept the remote ledger after it was rewound or diverged, or was edited by someone else under the server's rules. Find the cause first. After a redaction, it also deletes the earlier history from the clone."`
	Redact ledgerRedactCmd `cmd:"" help:"Rewrite the ledger's history without the values on standard input, one on each line."`
}

type ledgerRedactCmd struct{ cli.RedactOptions }

// Run implements the command.
func (c *ledgerRedactCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.RedactLedger(ctx, h, c.RedactOptions)
}

// ledgerAcceptCmd trusts the remote's ledger again, in the checkout that it runs in or in a server's clone.
type ledgerAcceptCmd struct {
	Config     string `help:"Server configuration file. Accepts the ledger in that server's clone instead of this checkout; repeat for each server." placeholder:"FILE" type:"existingfile" and:"server"`
	Repository string `help:"Repository whose ledger the server accepts." placeholder:"OWNER/NAME" and:"server"`
}

// Run implements the command.
func (c *ledgerAcceptCmd) Run(ctx context.Context, h *cli.Host) error {
	if c.Config == "" {
		return cli.AcceptLedger(ctx, h)
	}
	settings, err := h.Settings(ctx, h.Source(c.Config, nil))
	if err != nil {
		return err
	}
	tip, err := app.AcceptLedger(ctx, settings, c.Repository)
	if err != nil {
		return err
	}
	if tip == "" {
		tip = "nothing: it does not exist"
	}
	_, err = fmt.Fprintf(h.Stdout, "accepted: the ledger of %s is at %s\n", c.Repository, tip)
	return err
}

type waiveCmd struct{ cli.WaiveOptions }

func (c *waiveCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.Waive(ctx, h, c.WaiveOptions)
}
