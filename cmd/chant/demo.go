package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"github.com/chant-bot/chant/app/demo"
)

// Demo runs a pull request from plan to apply on this machine. It needs no account, and only git and terraform or tofu.
type Demo struct {
	Composed bool `help:"Run the demo with dependent components: a group, a round, a wave gate and a resumed failure."`
	Keep     bool `help:"Keep the server running at the end."`
	Verbose  bool `help:"Print every note and every approve line in full. Default: only the first note."`
}

// demoTimeout limits a demo that runs without --keep.
const demoTimeout = 5 * time.Minute

// Run implements the command.
func (d *Demo) Run() error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	terraform, err := exec.LookPath("terraform")
	if err != nil {
		if terraform, err = exec.LookPath("tofu"); err != nil {
			return errors.New("neither terraform nor tofu is on PATH; install one of them, or let `make demo` download tofu")
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	if !d.Keep {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, demoTimeout)
		defer cancel()
	}
	return demo.Play(ctx, demo.Options{Program: program, Terraform: terraform, Out: os.Stdout, Composed: d.Composed, Keep: d.Keep, Verbose: d.Verbose})
}
