package main

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/cli"
)

type oidcCmd struct {
	AWS    oidcAWSCmd    `cmd:"" name:"aws" help:"Print the Terraform that creates a plan role and an apply role which trust this server."`
	Rotate oidcRotateCmd `cmd:"" help:"Change the key that signs tokens. Running servers follow at once."`
}

type oidcAWSCmd struct {
	cli.ConfigOptions

	Repository string `placeholder:"OWNER/NAME" help:"Repository. Default: the only one served."`
	Env        string `placeholder:"ENV" help:"Environment. Default: defaultEnv."`
	Entry      string `placeholder:"NAME" help:"Name of a credentials entry that selects roots. Default: the entry for all other roots."`
}

// Run implements the command.
func (c *oidcAWSCmd) Run(ctx context.Context, h *cli.Host) error {
	src := h.Source(c.Config, c.Set)
	text, err := app.AWSTrust(ctx, src, c.Repository, c.Env, c.Entry)
	if err != nil {
		return err
	}
	warning, err := app.AWSIssuerWarning(ctx, src)
	if warning != "" {
		_, err = fmt.Fprintln(h.Stderr, "warning:", warning)
	}
	if err == nil {
		_, err = fmt.Fprint(h.Stdout, text)
	}
	return err
}

type oidcRotateCmd struct {
	cli.ConfigOptions

	Revoke bool `help:"Replace every key, after a leak or a lost setup key. Logins can fail until the clouds have read the new keys."`
}

// Run implements the command.
func (c *oidcRotateCmd) Run(ctx context.Context, h *cli.Host) error {
	err := app.RotateKeys(ctx, h.Source(c.Config, c.Set), c.Revoke)
	if err == nil {
		_, err = fmt.Fprintln(h.Stdout, "Rotated the signing key.")
	}
	return err
}
