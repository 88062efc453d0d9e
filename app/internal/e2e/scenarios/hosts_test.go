//go:build e2e || soak

package scenarios_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/dev/servertest"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// hosts start a host, and return what it does after an event.
var hosts = map[string]func(*world) func(event, *forgetest.Pull){"server": server, "job": jobs, "poller": poller}

// selectHosts returns the hosts on which this run plays a scenario. names is one of these:
//
//	"server job"        CI plays it on the named hosts, and the soak on all
//	"soak"              the soak plays it on all hosts
//	"only server"       the other hosts lack the feature
//	"only server soak"  likewise, and CI does not play it
func selectHosts(names string) []string {
	names, soakOnly := strings.CutSuffix(names, "soak")
	names, limited := strings.CutPrefix(names, "only ")
	if soakOnly && !testenv.Soak {
		return nil
	}
	if testenv.Soak && !limited {
		return slices.Collect(maps.Keys(hosts))
	}
	return strings.Fields(names)
}

// runCase runs a row of a table as a subtest, if this run has a host for it.
func runCase(t *testing.T, name, hostNames string, test func(t *testing.T, host string)) {
	t.Helper()
	if len(selectHosts(hostNames)) == 0 {
		return
	}
	t.Run(name, func(t *testing.T) { onHosts(t, hostNames, test) })
}

// onHosts runs a test on each host that selectHosts returns.
func onHosts(t *testing.T, names string, test func(t *testing.T, host string)) {
	t.Helper()
	t.Parallel()
	for _, host := range selectHosts(names) {
		t.Run(host, func(t *testing.T) {
			t.Parallel()
			test(t, host)
		})
	}
}

// server is driven by the forge's webhooks.
func server(w *world) func(event, *forgetest.Pull) {
	w.serverDir = w.t.TempDir()
	w.t.Cleanup(func() { w.stop() })
	w.start()
	return func(event, *forgetest.Pull) {}
}

// serverConfig writes the server's settings, and loads them.
func (w *world) serverConfig() *config.Config {
	settings := fmt.Sprintf(`{listen: "127.0.0.1:0", externalUrl: "http://chant.test", stateDir: %q, terraform: %q, writablePaths: [%q],
		isolation: none, sweepInterval: 24h, repositories: [%q], github: {token: %q, webUrl: %q, apiUrl: %q, webhookSecrets: [secret]}, %s}`,
		filepath.Join(w.serverDir, "state"), w.terraform, w.dir, w.served(), w.token, w.forge.URL(), strings.TrimSuffix(w.forge.APIURL(), "/"), w.settings)
	file := filepath.Join(w.serverDir, "chant.yaml")
	w.check(os.WriteFile(file, []byte(settings), 0o600))
	return forgetest.Must(config.Load(config.ServerSource{Source: config.Source{Path: file}}))
}

func (w *world) served() string { return strings.TrimPrefix(w.forge.URL(), "http://") + "/acme/infra" }

func (w *world) start() {
	w.stop = func() {}
	log := slog.New(slog.NewTextHandler(w.t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	c := w.serverConfig()
	s := forgetest.Must(app.New(w.t.Context(), c, "test", log))
	ctx, cancel := context.WithCancel(w.t.Context())
	listening, done, err := servertest.Start(ctx, s, c.Listen)
	if err != nil {
		cancel()
		w.t.Fatal(err)
	}
	w.forge.Deliver("http://"+listening+"/webhooks/github", "secret")
	w.stop = func() {
		w.stop = func() {}
		cancel()
		w.check(<-done)
	}
	w.watch = &servertest.Server{Database: filepath.Join(w.serverDir, "state", "chant.db"), Deliver: w.forge.Quiesce}
	w.check(w.watch.Idle(w.t.Context()))
}

// repairLedger edits the ledger as an operator does. A server believes the edit only once it is accepted.
func (w *world) repairLedger(edit func()) {
	w.t.Helper()
	if w.host != "server" {
		edit()
		return
	}
	w.check(w.watch.Idle(w.t.Context()))
	w.stop()
	edit()
	forgetest.Must(app.AcceptLedger(w.t.Context(), w.serverConfig(), w.served()))
	w.start()
}

// jobs runs the jobs of a generated pipeline for each environment.
func jobs(w *world) func(event, *forgetest.Pull) {
	c := newCheckout(w)
	return func(e event, p *forgetest.Pull) {
		gittest.Run(w.t, c.dir, "fetch", "-q")
		c.follow(e)
		for _, env := range w.envs {
			flags := " --forge github --env " + env
			switch e {
			case pushed:
				run(c, cli.JobPlan, fmt.Sprintf("--base origin/main --pr %d --head %s", p.Number, p.Head())+flags+c.planner)
			case merged:
				run(c, cli.JobRecord, "--base="+c.recorded+flags+c.planner)
				run(c, cli.Tick, "")
				run(c, cli.JobApply, "--if-due"+flags+c.planner)
			case commented:
				w.check(os.WriteFile(c.outputs, nil, 0o600))
				run(c, cli.JobComment, fmt.Sprint("--pr ", p.Number)+flags)
				if string(forgetest.Must(os.ReadFile(c.outputs))) == "apply=true\n" {
					run(c, cli.JobApply, flags+c.planner)
				}
			}
		}
		c.recorded = forgetest.Must(w.repo.Head("main"))
	}
}

// poller polls once for each environment.
func poller(w *world) func(event, *forgetest.Pull) {
	c := newCheckout(w)
	return func(e event, _ *forgetest.Pull) {
		c.follow(e)
		for _, env := range w.envs {
			run(c, cli.CIServe, "--once --apply-on-merge --forge github --env "+env+c.planner)
		}
	}
}

type checkout struct {
	*world

	dir, outputs, planner, recorded string
}

func newCheckout(w *world) *checkout {
	c := &checkout{world: w, dir: w.t.TempDir(), outputs: filepath.Join(w.dir, "outputs"), planner: " --isolation none --terraform " + w.terraform + " --writable " + w.dir}
	gittest.Run(w.t, c.dir, "clone", "-q", w.repo.Dir(), ".") // by path, which takes fewer processes than HTTP
	return c
}

// follow checks out main after a merge, because a command accepts only the environments of its checkout.
func (c *checkout) follow(e event) {
	if e == merged {
		gittest.Run(c.t, c.dir, "fetch", "-q")
		gittest.Run(c.t, c.dir, "reset", "-q", "--hard", "origin/main")
	}
}

// run runs a command. A stage may wait or fail, but only with a report.
func run[Options any](c *checkout, command func(context.Context, *cli.Host, Options) error, flags string) {
	c.t.Helper()
	var o Options
	forgetest.Must(kong.Must(&o).Parse(strings.Fields(flags)))
	err := command(c.t.Context(), c.cliHost(), o)
	if exit, ok := errors.AsType[*cli.ExitError](err); !ok || exit.Err != nil {
		c.check(err)
	}
}

func (c *checkout) cliHost() *cli.Host {
	return &cli.Host{Stdout: c.t.Output(), Stderr: c.t.Output(), Dir: c.dir, Now: c.forge.Now, Environ: append(gittest.Env(c.dir),
		"CHANT_FORGE_TOKEN="+c.token, "GITHUB_REPOSITORY=acme/infra", "GITHUB_API_URL="+c.forge.APIURL(), "GITHUB_SERVER_URL="+c.forge.URL(), "GITHUB_OUTPUT="+c.outputs,
	)}
}
