// Command chant is the whole program: the server, and the stages of the loop on
// a command line. Each command here is a thin file; app and app/cli do the work.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/alecthomas/kong"

	"github.com/chant-bot/chant/app/cli"
)

// commands is the command line. Every Run may take a context.Context, which
// ends with the first signal, and a *cli.Host.
type commands struct {
	Init       initCmd       `cmd:"" help:"Scan this repository and write its declaration."`
	Roots      rootsCmd      `cmd:"" help:"List the declared roots, what a change selects, and what their states hold."`
	Serve      Serve         `cmd:"" help:"Serve webhooks and pages. Without a forge, print a link to the setup page."`
	Setup      setupCmd      `cmd:"" help:"Print a new link to the setup page, to add a repository or change the forge."`
	Doctor     doctorCmd     `cmd:"" help:"Check the server's installation and name each fix."`
	Demo       Demo          `cmd:"" help:"Run a local demo, from pull request to apply."`
	Components componentsCmd `cmd:"" help:"Plan and apply the components of this checkout."`
	Run        runCmd        `cmd:"" help:"Run an Op, or components of this checkout, without a pull request."`
	Lifecycle  lifecycleCmd  `cmd:"" help:"Compare declared stacks and manifests with what is deployed."`
	CI         ciCmd         `cmd:"" name:"ci" help:"Run CI stages and tag green commits."`
	Approve    approveCmd    `cmd:"" help:"Approve exactly one plan at a gate."`
	Waive      waiveCmd      `cmd:"" help:"Waive one denial of a policy, for exactly one plan."`
	Revoke     revokeCmd     `cmd:"" help:"Revoke all existing approvals at a gate."`
	Cancel     cancelCmd     `cmd:"" help:"Cancel a queued or running plan or apply on the server."`
	Freeze     freezeCmd     `cmd:"" help:"Stop the applies of an environment or some of its roots, on every host."`
	Unfreeze   unfreezeCmd   `cmd:"" help:"End a freeze."`
	Unlock     unlockCmd     `cmd:"" help:"Unlock roots after an interrupted apply whose state cannot be recovered."`
	Gates      gatesCmd      `cmd:"" help:"List waiting gates. Open pull requests show theirs in their notes."`
	Drift      driftCmd      `cmd:"" help:"Plan the last applied commit to find changes made outside chant."`
	Audit      auditCmd      `cmd:"" help:"Trace every applied commit to its approvals and verify their signatures, offline."`
	Why        whyCmd        `cmd:"" help:"List the applied changes to a resource, with their pull requests and approvers, offline."`
	Ledger     ledgerCmd     `cmd:"" help:"Manage the branch that stores approvals and records."`
	ChangeSet  changeSetCmd  `cmd:"" name:"change-set" help:"Build and verify change-set documents."`
	Schema     schemaCmd     `cmd:"" help:"Print the JSON Schema of a file, for editors."`
	Config     configCmd     `cmd:"" help:"Inspect the server's configuration."`
	OIDC       oidcCmd       `cmd:"" name:"oidc" help:"Manage the tokens with which runs log in to clouds."`
	Migrate    migrateCmd    `cmd:"" help:"Migrate the server's database, or move it to PostgreSQL."`
	Replay     replayCmd     `cmd:"" help:"Reprocess a stored webhook."`
	Version    versionCmd    `cmd:"" help:"Print the version. Also: chant --version."`
	Build      buildCmd      `cmd:"" help:"Generate a CI pipeline that plans, records and applies."`
	Workspace  workspaceCmd  `cmd:"" help:"Check the workspace and its generated files, or list its members."`
	Completion completionCmd `cmd:"" help:"Print the completion script for bash, zsh or fish."`
	Complete   completeCmd   `cmd:"" name:"__complete" hidden:"" help:"List completions for a shell."`
}

const description = "A self-hosted forge bot: what was approved is what applies.\n\n" +
	"Results go to standard output, progress to standard error. " +
	"Exit codes: 0 done, 1 failed, 2 usage error, 3 refused or waiting."

func main() {
	os.Exit(chant())
}

// chant runs the program with the process's own arguments and streams.
func chant() int {
	dir, err := os.Getwd()
	if err != nil {
		fmt.Fprintln(os.Stderr, "chant: finding the working directory:", err)
		return cli.Failed
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	go func() {
		<-ctx.Done()
		stop() // a second signal ends the program at once; a running apply goes on under its supervisor
	}()
	return execute(ctx, os.Args[1:], &cli.Host{
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr,
		Dir: dir, Environ: os.Environ(), Version: version(), Now: time.Now,
	})
}

// execute runs one command line and returns its exit code.
func execute(ctx context.Context, args []string, host *cli.Host) int {
	var all commands
	ended := -1 // set when help was asked for
	parser, err := newParser(&all, host.Stdout, host.Stderr, func(code int) { ended = code })
	if err != nil {
		host.Report(err)
		return cli.Failed
	}
	if len(args) == 0 {
		// Somebody who tries the program out; a script that lost its command
		// still fails.
		_, _ = parser.Parse([]string{"--help"}) // ends by kong.Exit
		return cli.Misused
	}
	if args[0] == "--version" {
		args = append([]string{"version"}, args[1:]...)
	}
	line, err := parser.Parse(args)
	if ended >= 0 {
		return ended
	}
	if err != nil {
		host.Report(misused(err))
		return cli.Misused
	}
	line.BindTo(ctx, (*context.Context)(nil))
	err = line.Run(host)
	host.Report(err)
	return cli.CodeOf(err)
}

// misused is a parser's error in words for people. A refusal of ours says all by
// itself.
func misused(err error) error {
	if refused, ok := errors.AsType[*cli.ExitError](err); ok {
		return refused
	}
	help := "chant --help"
	if wrong, ok := errors.AsType[*kong.ParseError](err); ok && wrong.Context.Selected() != nil {
		help = wrong.Context.Selected().FullPath() + " --help"
	}
	return fmt.Errorf("%w; see %s", err, help)
}

func newParser(all *commands, stdout, stderr io.Writer, exit func(int)) (*kong.Kong, error) {
	return kong.New(all,
		kong.Name("chant"), kong.Description(description), kong.Writers(stdout, stderr), kong.Exit(exit),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true}),
	)
}
