package main

import "github.com/chant-bot/chant/app/cli"

type changeSetCmd struct {
	Part    partCmd            `cmd:"" help:"Convert a plan to a change-set part."`
	Compose composeCmd         `cmd:"" help:"Join parts into one document."`
	Verify  verifyCmd          `cmd:"" help:"Recompute the digest of a document."`
	Digest  digestCmd          `cmd:"" help:"Compute the digest of a subject."`
	Summary summaryCmd         `cmd:"" help:"Group the members of a document by change, and name every destroy."`
	Schema  changeSetSchemaCmd `cmd:"" help:"Print the JSON Schema of a document."`
}

type partCmd struct{ cli.PartOptions }

// Run implements the command.
func (c *partCmd) Run(h *cli.Host) error { return cli.Part(h, c.PartOptions) }

type composeCmd struct{ cli.ComposeOptions }

// Run implements the command.
func (c *composeCmd) Run(h *cli.Host) error { return cli.Compose(h, c.ComposeOptions) }

type verifyCmd struct{ cli.VerifyOptions }

// Run implements the command.
func (c *verifyCmd) Run(h *cli.Host) error { return cli.Verify(h, c.VerifyOptions) }

type digestCmd struct{ cli.DigestOptions }

// Run implements the command.
func (c *digestCmd) Run(h *cli.Host) error { return cli.Digest(h, c.DigestOptions) }

type summaryCmd struct{ cli.SummaryOptions }

// Run implements the command.
func (c *summaryCmd) Run(h *cli.Host) error { return cli.Summary(h, c.SummaryOptions) }
