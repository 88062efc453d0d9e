package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/forgetest"
)

// apiUse measures what the sweep costs and what it recovers.
func apiUse(kind engine.ForgeKind) func(context.Context, *bench) error {
	return func(ctx context.Context, b *bench) error {
		f := &fleet{kind: kind, world: &world{roots: 1, code: dataRoot, post: &postOffice{}}}
		defer f.close()
		if err := f.create(ctx, b, b.of(100, 6)); err != nil {
			return err
		}
		b.say("planning %d pull requests", len(f.pulls)*pullsPerRepo)
		if err := f.warm(ctx); err != nil {
			return err
		}
		for _, measure := range []func(context.Context, *bench) error{f.idleHour, f.lostWebhooks, f.lowBudget} {
			if err := measure(ctx, b); err != nil {
				return err
			}
		}
		peak, err := statusField(f.procFile(), "VmHWM:")
		b.atMost("peak memory", []float64{peak / 1e6}, 200, " MB")
		return err
	}
}

func counted(n int) []float64 { return []float64{float64(n)} }

// idleHour counts the API calls of an hour of sweeps. It scales the limits to the number of repositories.
func (f *fleet) idleHour(ctx context.Context, b *bench) error {
	f.renewBudget()
	if err := f.sweeps(ctx, int(time.Hour/sweepInterval)); err != nil {
		return err
	}
	used, repos := f.forge.Usage(), float64(len(f.pulls))
	b.say("by route: %v", f.forge.Requests())
	b.atLeast("idle hour: repositories swept", counted(f.forge.Count("GET", "/pulls")+f.forge.Count("GET", "/merge_requests")), 12*repos, "")
	if f.kind == engine.GitLab {
		b.atMost("idle hour: API calls", counted(used.REST+used.GraphQL), 25*repos, "")
	} else {
		b.atMost("idle hour: charged REST calls", counted(used.REST), 5*repos, "")
		b.atMost("idle hour: GraphQL calls", counted(used.GraphQL), 5*repos, "")
		b.note("idle hour: free 304 responses", counted(used.Free), "")
		b.note("idle hour: calls as the app", counted(used.App), "")
	}
	b.note("idle hour: git requests", counted(used.Git), "")
	return nil
}

// loss is an event without a webhook, and how its recovery shows.
type loss struct {
	name      string
	happen    func() error
	recovered func() bool
}

// losses returns the events whose webhooks are to be lost. Each has its own repository, so that no event makes the sweep
// find another.
func (f *fleet) losses(ctx context.Context, unchecked string) []loss {
	alice := f.forge.As(f.alice)
	pushed, commented, reviewed, merged, approved := f.pulls[0][1], f.pulls[1][1], f.pulls[2][0], f.pulls[3][0], f.pulls[4][1]
	checked := f.pulls[5][0].Repo
	return []loss{
		{"push", func() error {
			_, err := pushed.Push(map[string]string{rootFile(rootName(0)): rootText("pushed")}, f.bob)
			return err
		}, func() bool { return planned(pushed) }},
		{"comment", func() error {
			_, err := alice.Comment(commented, approveCommand(commented))
			return err
		}, func() bool { return shownApproved(commented) }},
		{"review", func() error { return alice.Dismiss(reviewed.Reviews()[0]) }, func() bool { return !shownApproved(reviewed) }},
		{"merge", func() error {
			_, err := merged.Merge("merge", f.alice)
			return err
		}, func() bool {
			return strings.Contains(merged.Repo.Status(merged.Head(), "chant/apply").Description, "waits for the checks")
		}},
		{"ledger approval", func() error { return f.approveInClone(ctx, approved) }, func() bool { return shownApproved(approved) }},
		{"check", func() error {
			_, err := checked.SetCheck(unchecked, "unit", "completed", "success")
			return err
		}, func() bool {
			tags, err := checked.Tags()
			return err == nil && slices.ContainsFunc(tags, func(t forgetest.Tag) bool { return t.Name == "ci/green/"+unchecked })
		}},
	}
}

func (f *fleet) lostWebhooks(ctx context.Context, b *bench) error {
	for _, pr := range []*forgetest.Pull{f.pulls[1][1], f.pulls[4][1]} {
		if _, err := f.forge.As(f.alice).Review(pr, "APPROVE", ""); err != nil {
			return err
		}
	}
	unchecked, err := f.pulls[5][0].Repo.Commit("main", map[string]string{"README.md": "pushed"}, f.alice)
	if err != nil {
		return err
	}
	if err := f.sweeps(ctx, 3); err != nil { // until those changes are no longer recent
		return err
	}
	losses := f.losses(ctx, unchecked)
	for _, l := range losses {
		if err := l.happen(); err != nil {
			return fmt.Errorf("%s: %w", l.name, err)
		}
		if l.recovered() {
			return fmt.Errorf("the %s shows without a sweep", l.name)
		}
	}
	if err := f.sweeps(ctx, 1); err != nil {
		return err
	}
	for _, l := range losses {
		b.atLeast("lost "+l.name+" recovered by one sweep", flag01(l.recovered()), 1, "")
	}
	return nil
}

func flag01(ok bool) []float64 {
	if ok {
		return counted(1)
	}
	return counted(0)
}

// approveInClone runs the note's approve command on the command line.
func (f *fleet) approveInClone(ctx context.Context, pr *forgetest.Pull) error {
	dir := filepath.Join(f.dir, "clone")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	instance := engine.Instance{Kind: f.kind, Host: strings.TrimPrefix(f.forge.URL(), "http://")}
	approve := append(strings.Fields(approveCommand(pr)), "--head", pr.Head(), "--approver", instance.Principal(f.alice.Login))
	approve[0] = f.program
	for _, args := range [][]string{{"git", "clone", "--quiet", pr.Repo.Dir(), "."}, approve} {
		cmd := osexec.CommandContext(ctx, args[0], args[1:]...)
		cmd.Dir, cmd.Env = dir, []string{"HOME=" + f.dir, "PATH=" + os.Getenv("PATH")} //nolint:forbidigo // without a CI job's variables
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w\n%s", args[0], err, out)
		}
	}
	return nil
}

// lowBudget gives the sweep more to read than the budget allows, then delivers a command.
func (f *fleet) lowBudget(ctx context.Context, b *bench) error {
	for _, pulls := range f.pulls {
		for _, pr := range pulls {
			if _, err := f.forge.As(f.bob).Comment(pr, "Any news?"); err != nil {
				return err
			}
		}
	}
	f.forge.SetBudget(100)
	f.forge.ResetCounts()
	// A server that spends the budget waits for its reset.
	ctx, cancel := context.WithTimeoutCause(ctx, 5*time.Minute, errors.New("the sweep used up the budget"))
	defer cancel()
	if err := f.sweeps(ctx, 2); err != nil {
		return err
	}
	b.atMost("100 calls left: spent by two sweeps", counted(f.forge.Usage().REST), 20, "")
	deliver := f.forge.Deliver
	if f.app != nil {
		deliver = f.app.Deliver
	}
	deliver(f.url()+"/webhooks/"+string(f.kind), secret)
	pr := f.pulls[0][2]
	if _, err := f.forge.As(f.alice).Review(pr, "APPROVE", approveCommand(pr)); err != nil {
		return err
	}
	err := f.drain(ctx)
	b.atLeast("100 calls left: approval served", flag01(shownApproved(pr)), 1, "")
	return err
}
