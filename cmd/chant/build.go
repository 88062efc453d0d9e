package main

import (
	"context"

	"github.com/alecthomas/kong"

	"github.com/chant-bot/chant/app/cli"
)

type buildCmd struct{ cli.BuildOptions }

// Run implements the command.
func (c *buildCmd) Run(h *cli.Host) error { return cli.Build(h, c.BuildOptions) }

type workspaceCmd struct{ cli.WorkspaceOptions }

// Run implements the command.
func (c *workspaceCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.Workspace(ctx, h, c.WorkspaceOptions, parseBuild)
}

func parseBuild(args []string) (cli.BuildOptions, error) {
	var o cli.BuildOptions
	parser, err := kong.New(&o, kong.NoDefaultHelp())
	if err == nil {
		_, err = parser.Parse(args)
	}
	return o, err
}
