// Command bench measures every performance figure that this project promises. If one misses its limit, it names it and
// exits with 1. A speed is a ratio to a baseline that runs in the same minutes, so that a slow or busy machine is slow
// for both. It runs the real, unmodified program against a forge on loopback. BAR is the name of a benchmark.
//
//	go run ./app/internal/dev/bench [-short] [-chant bin/chant] [-before PATH] [BAR ...]
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// bars returns the benchmarks in the order in which they run. Those that most need a quiet machine come first.
func bars() []bar {
	return []bar{
		{"idle", "start and memory of a server that has nothing to do", idle},
		{"digest", "bytes of a plan to its digest", digests},
		{"compose", "composing a change set", composing},
		{"derive", "what runs, in which order and together with what", derive},
		{"cover", "which approval covers which member", covered},
		{"diff", "the diff of lists with 1,000 and 10,000 elements", diffs},
		{"init", "chant init on 100 and 1,000 roots", initRoots},
		{"scale", "planning 1 changed root among 10 and 1,000", scale},
		{"rules", "planning 1 changed root among 10 and 2,000 that a rule declares", scaleByRule},
		{"ledger", "appending to the ledger", ledgers},
		{"audit", "auditing 1,000 and 10,000 signed applies", audits},
		{"age", "CPU for one pull request after 5,000 merges and after 5", age},
		{"old", "a server's CPU for a pull request and for each list, after 20,000 merges and after 200", oldServer},
		{"roots", "the list of 100 and 1,000 roots, with ten runs for each", rootList},
		{"repository", "the page of a repository with 1,000 and 10,000 merges", repositoryPage},
		{"notes", "delivery to note without a provider", notes},
		{"policies", "what a conftest policy adds to a note", policies},
		{"apply", "merge to applied", applies},
		{"git", "pushes to the forge for one pull request", gitPushes},
		{"hotfix", "merge to applied beside a blocked apply", hotfix},
		{"small", "the note of 1 root beside two plans of 200", smallPlan},
		{"shared", "the note of 100 slow roots on four replicas and on one", sharedPlan},
		{"aws1", "1 root with the AWS provider: note, apply, memory, first plan and downloads", awsLoad{roots: 1, note: 0.15, applied: 0.30, memory: 0.55, cold: 1.1}.measure},
		{"aws4", "4 roots with the AWS provider: note, apply and downloads", awsLoad{roots: 4, note: 0.15, applied: 0.30}.measure},
		{"unlocked1", "1 AWS root without a lock file", awsLoad{roots: 1, noLock: true, note: 0.20}.measure},
		{"unlocked4", "4 AWS roots without a lock file", awsLoad{roots: 4, noLock: true, note: 0.20}.measure},
		{"aws40", "1 root with 40 AWS resources of 15 types", awsLoad{roots: 1, more: moreResources, note: 0.35}.measure},
		{"reads", "calls to a slow cloud for 150 AWS resources: five pushes, a push without inputs, ten open pull requests", reads},
		{"clouds", "planning 200 ARM or GCP resources", clouds},
		{"terragrunt", "planning 10 Terragrunt units", terragruntUnits},
		{"crash", "kill -9 with deliveries acknowledged", crash},
		{"pushes", "a storm of pushes", pushes},
		{beforeBar, "a note and a storm, against the earlier build that -before names", againstBefore},
		{"github", "API use of 100 idle repositories on GitHub, and lost webhooks", apiUse(engine.GitHub)},
		{"gitlab", "the same on GitLab", apiUse(engine.GitLab)},
	}
}

func main() {
	// The benchmark also starts itself, as a stand-in for Terraform or as one measured run.
	if planner, ok := actingPlanner(os.Args); ok {
		end(planner.run(os.Args[1:]))
	}
	if len(os.Args) > 1 && os.Args[1] == "digest-once" {
		end(digestOnce(os.Args[2:]))
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM) //nolint:forbidigo // the program's own
	defer stop()
	end(run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}

func end(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1) //nolint:forbidigo // this is main
	}
	os.Exit(0) //nolint:forbidigo // this is main
}

func run(ctx context.Context, args []string, out, progress io.Writer) error {
	flags := flag.NewFlagSet("bench", flag.ContinueOnError)
	flags.SetOutput(progress)
	short := flags.Bool("short", false, "small sizes and few rounds, to see that everything works; the figures mean little")
	tool := flags.Bool("real", false, "plan the storm of pushes with terraform itself, which takes ten minutes and more; otherwise a stand-in plans it")
	chant := flags.String("chant", "bin/chant", "the program to measure")
	before := flags.String("before", "", "the `path` of an earlier build of chant, for the bar "+beforeBar)
	flags.Usage = func() {
		fmt.Fprintln(progress, "usage: bench [flags] [BAR ...]")
		flags.PrintDefaults()
		for _, b := range bars() {
			fmt.Fprintf(progress, "  %-10s %s\n", b.name, b.about)
		}
	}
	if err := flags.Parse(args); err != nil {
		return err
	}
	b, err := newBench(*chant, progress)
	if err != nil {
		return err
	}
	defer os.RemoveAll(b.dir)
	b.short, b.real = *short, *tool
	b.before, err = findBefore(*before, flags.Args())
	if err != nil {
		return err
	}
	chosen, err := choose(flags.Args())
	if err != nil {
		return err
	}
	if err := dropFromPageCache(ctx, b.chant); err != nil {
		return err
	}
	for _, one := range chosen {
		fmt.Fprintf(progress, "%s: %s\n", one.name, one.about)
		b.bar = one.name
		if err := one.measure(ctx, b); err != nil {
			b.print(out)
			return fmt.Errorf("measuring %s: %w", one.name, err)
		}
	}
	b.print(out)
	return b.missed()
}

func choose(names []string) ([]bar, error) {
	if len(names) == 0 {
		return bars(), nil
	}
	var chosen []bar
	for _, one := range bars() {
		for _, name := range names {
			if one.name == name {
				chosen = append(chosen, one)
			}
		}
	}
	if len(chosen) != len(names) {
		return nil, fmt.Errorf("there is no such bar among %s; see -h", strings.Join(names, ", "))
	}
	return chosen, nil
}

func newBench(chant string, progress io.Writer) (*bench, error) {
	path, err := filepath.Abs(chant)
	if err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		return nil, fmt.Errorf("finding the program to measure: %w; make build makes it", err)
	}
	terraform, err := testenv.FindPlanner()
	if err != nil {
		return nil, err
	}
	if terraform, err = filepath.Abs(terraform); err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "chant-bench-")
	return &bench{chant: path, terraform: terraform, self: self, dir: dir, progress: progress}, err
}
