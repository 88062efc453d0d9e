//go:build e2e || soak

// Package soundness_test checks, on the real server, git and Terraform, that only what was approved applies, whatever
// is killed, lost, repeated, reordered or forged. It observes only the forge, the ledger and what Terraform did. The
// server has no hooks for these tests.
package soundness_test

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"testing"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/dev/servertest"
	"github.com/chant-bot/chant/engine/drivers/terraform"
)

// serveArg makes this test binary the server: the process that gets killed.
const serveArg = "__serve"

// readyFD is the file descriptor on which the server writes its address, once it accepts deliveries.
const readyFD = 3

func TestMain(m *testing.M) {
	terraform.ProxyMain(os.Args)
	if len(os.Args) == 3 && os.Args[1] == serveArg {
		if err := serve(os.Args[2]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	flag.Parse()
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "test.parallel" })
	if !given { // tests mostly wait for other processes, so run more in parallel
		_ = flag.Set("test.parallel", "4") // cannot fail for a number
	}
	os.Exit(m.Run())
}

// serve is `chant serve` with an address told through a pipe.
func serve(path string) error {
	c, err := config.Load(config.ServerSource{Source: config.Source{Path: path, Environ: os.Environ()}})
	if err != nil {
		return err
	}
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // so that a second signal ends the process
	server, err := app.New(ctx, c, "test", log)
	if err != nil {
		return err
	}
	syscall.CloseOnExec(readyFD)
	ready := os.NewFile(readyFD, "ready")
	addr, done, err := servertest.Start(ctx, server, c.Listen)
	if err != nil {
		return err
	}
	fmt.Fprintln(ready, addr)
	_ = ready.Close()
	return <-done
}
