package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"syscall"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/cli"
)

// Serve runs the server until it is told to stop.
type Serve struct {
	Config string            `help:"Configuration file." type:"existingfile" placeholder:"FILE" env:"CHANT_CONFIG"`
	Set    map[string]string `help:"Override a setting, such as logLevel=debug. config print lists the settings. May be repeated." placeholder:"KEY=VALUE"`
	Pool   string            `help:"Run only this pool's plans and applies, and serve no webhooks or pages. With none, serve only those. The same as --set pool=NAME." placeholder:"NAME"`
}

// Run implements the command. SIGTERM and SIGINT stop it gracefully, and SIGHUP reloads its settings.
func (s *Serve) Run(ctx context.Context, h *cli.Host) error {
	set := map[string]string{}
	maps.Copy(set, s.Set)
	if other, given := set["pool"]; given && s.Pool != "" && other != s.Pool {
		return errors.New("--pool and --set pool name different pools; give only one")
	}
	if s.Pool != "" {
		set["pool"] = s.Pool
	}
	reload := make(chan os.Signal, 1)
	signal.Notify(reload, syscall.SIGHUP)
	defer signal.Stop(reload)
	return app.Serve(ctx, app.ServeOptions{Source: h.Source(s.Config, set), Version: h.Version, Output: h.Stderr, Reload: reload})
}

// setupCmd writes to the server's database, so it needs the server's configuration.
type setupCmd struct {
	cli.ConfigOptions

	Reset bool `help:"Discard the stored settings first. The server stops serving repositories until setup is finished again."`
}

// Run implements the command.
func (c *setupCmd) Run(ctx context.Context, h *cli.Host) error {
	invitation, err := app.SetupLink(ctx, h.Source(c.Config, c.Set), c.Reset)
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(h.Stdout, invitation)
	return err
}
