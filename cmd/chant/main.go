// Command chant is the whole program: the server, and the stages as commands. Each command here is a thin file; app and
// app/cli do the work.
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
	"github.com/chant-bot/chant/engine/drivers/terraform"
)

func main() {
	terraform.ProxyMain(os.Args)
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
		// Show the help to a person who tries the program out. A script that lost its command still fails.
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

// misused adds a pointer to the help to an error of the parser. An ExitError is returned unchanged.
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
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, NoExpandSubcommands: true}), kong.ExplicitGroups(commandGroups),
	)
}
