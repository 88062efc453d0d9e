package main

import "github.com/chant-bot/chant/app/cli"

type schemaCmd struct{ cli.SchemaOptions }

// Run implements the command.
func (c *schemaCmd) Run(h *cli.Host) error { return cli.Schema(h, c.SchemaOptions) }

type changeSetSchemaCmd struct{}

// Run implements the command.
func (changeSetSchemaCmd) Run(h *cli.Host) error {
	return cli.Schema(h, cli.SchemaOptions{Name: "change-set"})
}
