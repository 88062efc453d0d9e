package main

import (
	"context"
	"runtime/debug"

	"github.com/chant-bot/chant/app/cli"
)

type configCmd struct {
	Print configPrintCmd `cmd:"" help:"Print the effective configuration, without secrets."`
}

type configPrintCmd struct{ cli.ConfigOptions }

// Run implements the command.
func (c *configPrintCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.PrintConfig(ctx, h, c.ConfigOptions)
}

type versionCmd struct{ cli.VersionOptions }

// Run implements the command.
func (c *versionCmd) Run(h *cli.Host) error { return cli.PrintVersion(h, c.VersionOptions) }

// release is the version that `make dist` sets through the linker.
var release string

// version is the release, else the module version that Go recorded, else "devel".
func version() string {
	if release != "" {
		return release
	}
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Main.Version == "" || info.Main.Version == "(devel)" {
		return "devel"
	}
	return info.Main.Version
}
