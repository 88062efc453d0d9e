package main

import (
	"github.com/alecthomas/kong"

	"github.com/chant-bot/chant/app/cli"
)

// later is a flag that chant does not support. It is refused rather than ignored, so that a run never lacks a gate or a
// signature that the user expects. The struct tag "instead" says what to do.
type later bool

// Decode refuses the flag.
func (*later) Decode(ctx *kong.DecodeContext) error {
	return cli.NotBuilt("--"+ctx.Value.Name, ctx.Value.Tag.Get("instead"))
}

// IsBool lets the flag be given without a value, so that it is refused by name either way.
func (*later) IsBool() bool { return true }
